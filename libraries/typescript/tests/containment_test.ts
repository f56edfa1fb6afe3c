// Errors and mistakes in one call must not leak secrets or affect other calls.
import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  rejects,
} from "node:assert/strict";
import { z } from "@zod/zod";
import { ZodResourceProvider } from "../mod.ts";
import { call, resource } from "../testing.ts";
import { Child } from "./child.ts";

const script = "./scripts/failing.ts";

Deno.test("thrown values give only messages and causes", async () => {
  await using child = new Child(script);
  await child.call("health", { logLevels: true });
  for (
    const [name, expected] of Object.entries({
      client:
        /"message":"denied","data":{"frames":\["[^"]*failing.ts:\d+:\d+\)?"/,
      coded: /"code":403,"message":"denied","data":{"frames":/,
      plain: /status: 403, errors: a; b/,
      opaque: /fields: request/,
      response: /status: 502/,
      aggregate: /AggregateError.*"Error: v4","v6"/,
      getter: /cannot be read/,
      nothing: /threw undefined/,
    })
  ) {
    const error = JSON.stringify(
      (await child.call("read", { props: { name } })).error,
    );
    match(error, expected);
    doesNotMatch(error, /canary/);
  }
  doesNotMatch((await child.end()).errors, /canary|<[34]>/);
});

Deno.test("unhandled errors become warnings", async () => {
  await using child = new Child(script);
  const response = JSON.stringify(
    await child.call("read", { props: { name: "stray" } }),
  );
  match(response, /"result":"done".*denied.*in a timer/);
  deepEqual((await child.call("read", { props: { name: "next" } })).result, {
    result: "done",
  });
  const { code, errors } = await child.end();
  equal(code, 0);
  doesNotMatch(response + errors, /canary/);
});

Deno.test("exclusive scripts and locks go through the host", async () => {
  await using child = new Child(script);
  match(JSON.stringify(await child.call("health")), /"exclusive":true/);
  const requestId = await child.send("read", { props: { name: "lock" } });
  const { id, method, params } = await child.next();
  deepEqual([method, params], ["lock", { key: "parent", requestId }]);
  await child.write(JSON.stringify({ id, result: null }) + "\n");
  deepEqual((await child.next()).result, { result: "done" });
});

const Props = z.object({ name: z.string() });

Deno.test("an ID from update is refused or reported", async () => {
  for (const renames of [true, false]) {
    let stored = "a";
    const State = z.object({ path: z.string() });
    const object = resource(
      new ZodResourceProvider(Props, State, {
        create: ({ name }) => ({ id: name, state: { path: "/" } }),
        read: (id) =>
          renames && id !== stored
            ? { exists: false }
            : { props: { name: stored }, state: { path: "/" } },
        update: (_id, { name }) => ({ id: stored = name, path: "/" }),
        delete() {},
      }),
    );
    await object.apply({ name: "a" });
    if (renames) await rejects(object.apply({ name: "b" }), /import.* "b"/);
    else await object.apply({ name: "b" });
    equal(object.warnings.length, renames ? 0 : 1);
  }
});

Deno.test("unreadable outputs may be missing after create", async () => {
  const token = z.string().meta({ "x-unreadable": true });
  const object = resource(
    new ZodResourceProvider(
      Props,
      z.object({ sensitive: z.object({ token }) }),
      {
        create: () => ({ id: "x", state: { sensitive: { token: "t" } } }),
        read: (_id, props) => ({ props, state: {} }) as never,
        update: () => undefined as never,
        delete() {},
      },
    ),
  );
  await object.apply({ name: "a" });
  await object.apply({ name: "b" });
  deepEqual([object.state, object.warnings], [
    { sensitive: { token: "t" } },
    [],
  ]);
});

Deno.test("objects that are listed by ID are read", async () => {
  const provider = new ZodResourceProvider(Props, {
    create: () => ({ id: "x" }),
    read: (id) => id === "gone" ? { exists: false } : { props: { name: id } },
    update() {},
    delete() {},
    list: () => ["gone", 7, { id: "b", displayName: "B" }],
  });
  deepEqual((await call(provider, "list", { includeObject: true })).objects, [
    { id: "gone" },
    { id: 7, props: { name: "7" } },
    { id: "b", displayName: "B", props: { name: "b" } },
  ]);
  match(
    JSON.stringify(await call(provider, "list", {})),
    /\[{"id":"gone"},{"id":7}/,
  );
});
