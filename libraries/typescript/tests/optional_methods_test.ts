import assert from "node:assert/strict";
import { z } from "@zod/zod";
import { call, OperationFailed, resource } from "../testing.ts";
import { ResourceProvider, ZodResourceProvider } from "../mod.ts";

const Props = z.object({ name: z.string(), retries: z.number().default(3) });
const State = z.object({ files: z.array(z.string()) });

async function factsOf(provider: Parameters<typeof call>[0]) {
  const { props } = await call(provider, "schema", {});
  return (props as { "x-component"?: Record<string, unknown> })["x-component"];
}

Deno.test("replaces an edited object that has only create", async () => {
  const created: string[] = [];
  const provider = new ZodResourceProvider(Props, {
    create({ name, retries }) {
      created.push(`${name}:${retries}`);
      return { id: name };
    },
  });
  await using job = resource(provider);

  assert.equal((await job.apply({ name: "a" })).action, "create");
  assert.equal((await job.apply({ name: "a" })).action, "none");
  assert.equal(await job.refresh(), true);
  assert.equal((await job.apply({ name: "b" })).action, "replace");

  assert.deepEqual(created, ["a:3", "b:3"]);
  assert.deepEqual(await factsOf(provider), {
    missingMethods: ["read", "update", "delete"],
    validate: true,
    canShareProcess: true,
    plansDeletes: false,
  });
});

Deno.test("warns about a misnamed method", async () => {
  const methods = { create: () => ({ id: "a" }), destroy() {} };
  const facts = await factsOf(new ZodResourceProvider(Props, methods));

  assert.match(String(facts?.warnings), /never calls the method `destroy`/);
});

Deno.test("warns about `find` without its option", async () => {
  const methods = { create: () => ({ id: "a" }), find: () => undefined };
  const facts = await factsOf(new ZodResourceProvider(Props, methods));

  assert.match(String(facts?.warnings), /without the option `find: true`/);
});

Deno.test("warns about `migrateState` without `stateVersion`", async () => {
  const methods = { create: () => ({ id: "a" }), migrateState: () => ({}) };
  const unversioned = new ZodResourceProvider(Props, methods);
  const versioned = new ZodResourceProvider(Props, methods, {
    stateVersion: 1,
  });

  assert.match(String((await factsOf(unversioned))?.warnings), /stateVersion/);
  assert.equal((await factsOf(versioned))?.warnings, undefined);
});

Deno.test("warns about a flag that is not a boolean", async () => {
  const getWarnings = async (concurrent: unknown): Promise<unknown> => {
    const methods = { create: () => ({ id: "a" }) };
    const options = { concurrent: concurrent as boolean };
    const provider = new ZodResourceProvider(Props, methods, options);
    return (await factsOf(provider))?.warnings;
  };

  assert.match(String(await getWarnings(1)), /`concurrent` has no effect/);
  assert.equal(await getWarnings(true), undefined);
});

Deno.test("alwaysPlan updates when an output would change", async () => {
  let files = ["a"];
  const provider = new ZodResourceProvider(Props, State, {
    create: ({ name }) => ({ id: name, state: { files } }),
    update: () => ({ files }),
    modifyPlan: () => ({ plannedState: { files } }),
  }, { alwaysPlan: true });
  await using folder = resource(provider);

  await folder.apply({ name: "site" });
  assert.equal((await folder.plan({ name: "site" })).action, "none");

  files = ["a", "b"];
  assert.equal((await folder.apply({ name: "site" })).action, "update");
  assert.deepEqual(folder.state, { files: ["a", "b"] });
});

Deno.test("a planned secret that differs requires an update", async () => {
  const provider = new ResourceProvider<unknown, unknown>({
    create: () => ({ id: "a", state: {} }),
    modifyPlan: () => ({ plannedState: { sensitive: { key: "new" } } }),
  }, { alwaysPlan: true });
  const plan = (key: string) =>
    call(provider, "modifyPlan", { currentSensitiveState: { key } });

  assert.equal((await plan("old")).requiresUpdate, true);
  assert.equal((await plan("new")).requiresUpdate, undefined);
});

Deno.test("keeps the ID and the other outputs of a cyclic state", async () => {
  const response: Record<string, unknown> = {};
  response.self = response;
  const state = { url: "u", details: response, sensitive: { raw: response } };
  const schema = z.object({ url: z.string(), details: z.any() }).loose();
  const provider = new ZodResourceProvider(Props, schema, {
    create: () => ({ id: "job-1", state }),
  });

  const error = await call(provider, "create", { props: { name: "a" } })
    .catch((error) => error);

  assert(error instanceof OperationFailed);
  assert.equal(error.answer.id, "job-1");
  assert.deepEqual(error.answer.state, { url: "u" });
  assert.match(error.message, /`state\.details`[^]*`state\.sensitive\.raw`/);
});

Deno.test("reports the ID if the state cannot be read", async () => {
  const state = {
    get url(): string {
      throw new Error("the response was consumed");
    },
  };
  const provider = new ResourceProvider<unknown, typeof state>({
    create: () => ({ id: "job-1", state }),
  });
  const job = resource(provider);

  await assert.rejects(job.apply({}), /consumed/);
  assert.equal(job.id, "job-1");
});
