import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import {
  action,
  dataSource,
  ephemeralResource,
  type Provider,
  resource,
} from "../mod.ts";
import { getAtPath } from "../src/values/values.ts";
import { call, resource as manage } from "../testing.ts";

const Props = z.object({ name: z.string().trim() });
const State = z.object({ history: z.string() });
const props = { name: "a" };

Deno.test("a resource's methods receive named fields", async () => {
  const deleted: unknown[] = [];
  const provider = resource(Props, State).methods({
    create: ({ props }) => ({ id: 7, state: { history: props.name } }),
    read: () => ({}),
    update({ id, props, previousProps, state }) {
      const history = `${state.history},${previousProps.name}>${props.name}`;
      return { id, state: { history } };
    },
    delete: ({ id, props, state }) => deleted.push(id, props, state),
  });

  const object = manage(provider);
  await object.apply({ name: " a " });
  await object.apply({ name: "b" });
  await object.destroy();

  deepEqual(deleted, ["7", { name: "b" }, { history: "a,a>b" }]);
  deepEqual(object.warnings, []);
});

Deno.test("an omitted ID is the reported one, or else random", async () => {
  const random = resource(Props).methods({ create() {} });
  match(String((await call(random, "create", { props })).id), /^[\w-]{36}$/);

  const reported = resource(Props).methods({
    create: ({ reportId }) => reportId("early"),
  });
  equal((await call(reported, "create", { props })).id, "early");

  const lost = resource(Props).methods({ create: () => ({ id: undefined }) });
  equal((await call(lost, "create", { props })).id, undefined);
});

Deno.test("wrong results are reported without a type check", async () => {
  const diagnostics = [{ severity: "error", summary: "In use", detail: "" }];
  const provider = resource(Props).methods({
    create: () => ({ id: "a", outs: {} }) as never,
    read: () => null as never,
    delete: () => ({ diagnostics }),
  });

  const created = await call(provider, "create", { props });
  equal(created.id, "a");
  match(JSON.stringify(created.diagnostics), /warning.*`outs`/);

  await rejects(call(provider, "read", { id: "a", props }), /no object/);
  await rejects(call(provider, "delete", { id: "a", props }), /In use/);
});

Deno.test("migrations and lists receive named fields", async () => {
  const provider = resource(Props).methods({
    create() {},
    migrateState: ({ fromVersion }) => ({ attributes: { fromVersion } }),
    list: ({ limit }) => ({ objects: [limit!] }),
  });

  const migrated = await call(provider, "migrateState", { fromVersion: 1 });
  deepEqual(migrated, { attributes: { fromVersion: 1 } });
  deepEqual(await call(provider, "list", { limit: 3 }), {
    objects: [{ id: 3 }],
  });
});

Deno.test("the other kinds receive named fields", async () => {
  const seen: string[] = [];

  const source = dataSource(Props, Props).methods({
    read: ({ props }) => ({ result: props }),
  });
  deepEqual(await call(source, "read", { props }), { result: props });

  const lease = ephemeralResource(Props, Props, z.string()).methods({
    open: ({ props }) => ({ result: props, privateData: "opened" }),
    renew: ({ privateData }) => ({ privateData: `${privateData}, renewed` }),
    close: ({ privateData }) => seen.push(privateData),
  });
  const opened = await call(lease, "open", { props });
  await call(lease, "close", await call(lease, "renew", opened));

  const notice = action(Props).methods({
    invoke: ({ props }) => seen.push(props.name),
  });
  await call(notice, "invoke", { props });

  deepEqual(seen, ["opened, renewed", "a"]);
});

Deno.test("isolated and exclusive scripts cannot share", async () => {
  const getFact = async (provider: Provider, name: string) =>
    getAtPath(await call(provider, "schema", {}), [
      "props",
      "x-component",
      name,
    ]);
  const methods = { create() {} };

  for (const options of [{}, { exactIntegers: true }]) {
    const provider = resource(Props).options(options).methods(methods);
    equal(await getFact(provider, "canShareProcess"), true);
  }

  for (const options of [{ isolated: true }, { concurrent: false }]) {
    const provider = resource(Props).options(options).methods(methods);
    equal(await getFact(provider, "canShareProcess"), undefined);
    equal(await getFact(provider, "warnings"), undefined);
  }
});

Deno.test("a read without a state keeps the stored one", async () => {
  const Doubled = z.object({ size: z.number().transform((size) => size * 2) });
  const provider = resource(Props, Doubled).methods({
    create: () => ({ state: { size: 1 } }),
    read: () => ({}),
  });

  const created = await call(provider, "create", { props });
  const read = await call(provider, "read", { ...created, props });
  deepEqual(read, { props, state: { size: 2 } });
});
