import { equal, match, ok } from "node:assert/strict";
import { z } from "@zod/zod";
import {
  action,
  ActionProvider,
  dataSource,
  DatasourceProvider,
  ephemeralResource,
  type Provider,
  resource,
  ResourceProvider,
} from "../mod.ts";
import {
  type ResultName,
  type ResultRule,
  RESULTS,
} from "../src/results/results.ts";
import { call } from "../testing.ts";

const Props = z.object({});
const State = z.object({
  createdAt: z.string().optional(),
  disks: z.array(z.object({ sizeGb: z.number().default(0) })).optional(),
});

/** Calls a method that returns `result`, and returns what the call reports. */
type Reporter = (result: unknown) => Promise<string>;

/** Returns the error or the warnings of a call, or an empty string. */
async function report(provider: Provider, method: string): Promise<string> {
  const params = { id: "a", props: {}, nextProps: {}, currentProps: {} };
  try {
    const { diagnostics } = await call(provider, method, params);
    return diagnostics ? `warning: ${JSON.stringify(diagnostics)}` : "";
  } catch (error) {
    return `error: ${error}`;
  }
}

function ofResource(method: string, state: z.ZodType | null = State): Reporter {
  return (result) => {
    const methods = { create() {}, read: () => ({}), [method]: () => result };
    const provider = state
      ? resource(Props, state).methods(methods as never)
      : resource(Props).methods(methods as never);
    return report(provider, method);
  };
}

function ofEphemeral(method: string): Reporter {
  return (result) => {
    const methods = { open: () => ({ result: {} }), [method]: () => result };
    const provider = ephemeralResource(Props, State).methods(methods as never);
    return report(provider, method);
  };
}

/** For each row: its method, a valid result, and an unknown field's severity. */
const ROWS: Record<ResultName, [Reporter, object, string?]> = {
  create: [ofResource("create"), { id: 1, state: {} }, "warning"],
  find: [ofResource("find"), { id: 1 }],
  read: [ofResource("read"), { exists: true, state: {} }, "error"],
  update: [ofResource("update"), { id: "a", state: {} }, "warning"],
  "update without a state field": [ofResource("update", null), {}],
  delete: [ofResource("delete"), {}],
  modifyPlan: [
    ofResource("modifyPlan"),
    { requiresReplacement: "", plannedState: { createdAt: "now" } },
    "error",
  ],
  migrateState: [ofResource("migrateState"), { attributes: {} }, "error"],
  list: [ofResource("list"), { objects: ["a"], cursor: 2 }, "warning"],
  "list item": [
    (item) => ofResource("list")({ objects: [item] }),
    { id: "a", displayName: "A" },
    "warning",
  ],
  "read of a data source": [
    (result) => {
      const read = () => result as never;
      return report(dataSource(Props, State).methods({ read }), "read");
    },
    { result: {} },
    "error",
  ],
  "read without a result field": [
    (result) => report(new DatasourceProvider({ read: () => result }), "read"),
    {},
  ],
  open: [ofEphemeral("open"), { result: {}, renewAt: new Date() }, "warning"],
  renew: [ofEphemeral("renew"), { renewAt: 2e9, privateData: 1 }, "warning"],
  close: [ofEphemeral("close"), {}],
  invoke: [
    (result) =>
      report(action(Props).methods({ invoke: () => result }), "invoke"),
    {},
  ],
};

const INVALID_VALUES: Record<string, unknown[]> = {
  any: [],
  boolean: [null, 0, "false"],
  "boolean or null": [1, "true"],
  "string or number": [{}, ""],
  "Date or Unix time in seconds": ["soon", new Date(NaN)],
};

for (const name of Object.keys(RESULTS) as ResultName[]) {
  const { fields = {}, successStatuses = [] }: ResultRule = RESULTS[name];
  const [run, valid, severity] = ROWS[name];

  Deno.test(`${name}: accepts a valid result`, async () => {
    equal(await run(valid), "");
    if (!severity) equal(await run({ ...valid, extra: 1 }), "");

    for (const status of successStatuses) {
      equal(await run(new Response(null, { status })), "");
    }
  });

  Deno.test(`${name}: reports an invalid result`, async () => {
    if (severity) {
      const reported = await run({ ...valid, extra: 1 });
      match(reported, new RegExp(`^${severity}: .*\`extra\``));
    }

    for (const [field, type] of Object.entries(fields)) {
      for (const value of INVALID_VALUES[type]) {
        const reported = await run({ ...valid, [field]: value });
        match(reported, new RegExp(`^warning: .*\`${field}\``));
      }
    }

    // The host rejects a migration without attributes.
    if (name === "migrateState") return;
    ok(await run(new Error("failed")));
    ok(await run(new Response(null, { status: 500 })));
  });
}

Deno.test("only a failed response warns", async () => {
  for (const method of ["create", "update", "delete"]) {
    const run = ofResource(method, null);

    equal(await run(new Response()), "");
    match(await run(new Response(null, { status: 403 })), /^warning: .*403/);
  }
});

Deno.test("a class may return protocol fields", async () => {
  const create: Reporter = (result) =>
    report(new ResourceProvider({ create: () => result as never }), "create");

  equal(await create({ id: "a", sensitiveState: {} }), "");
  match(await create({ id: "a", outs: {} }), /^warning: .*`outs`/);
});

Deno.test("an action class reports a returned error", async () => {
  const provider = new ActionProvider({ invoke: () => new Error() as never });

  match(await report(provider, "invoke"), /^warning: .*`Error`/);
});

Deno.test("one warning names all unknown fields", async () => {
  const reported = await ofResource("create")({ state: {}, a: 1, b: 2 });

  match(reported, /the fields `a`, `b`/);
});

Deno.test("an ID in the state warns if create gave none", async () => {
  const create = ofResource("create");
  const state = { id: "a" };

  match(await create({ state }), /^warning: .*`id` inside `state`/);
  equal(await create({ id: "a", state }), "");

  const declaring = ofResource("create", z.object({ id: z.string() }));
  match(await declaring({ state }), /^warning: .*`id` inside `state`/);
  equal(await declaring({ id: "a", state }), "");

  const reporting = resource(Props, State).methods({
    async create({ reportId }) {
      await reportId("a");
      return { state: state as never };
    },
  });
  equal(await report(reporting, "create"), "");
});

Deno.test("a stripped field warns if it is a misspelt output", async () => {
  const fields = [
    ["create", "state"],
    ["read", "state"],
    ["update", "state"],
    ["open", "result"],
    ["read of a data source", "result"],
  ] as const;

  for (const [name, field] of fields) {
    const run: Reporter = (outputs) => ROWS[name][0]({ [field]: outputs });

    match(await run({ created_at: "now" }), /`created_at`.*`createdAt`/);
    match(await run({ disks: [{ SizeGB: 1 }] }), /`SizeGB`.*`sizeGb`/);
    equal(await run({ created_at: "now", createdAt: "now", etag: 1 }), "");
  }
});

Deno.test("a schema may rename a field", async () => {
  const rename = (row: { created_at: string }) => ({
    createdAt: row.created_at,
  });
  const create = ofResource("create", z.preprocess(rename, State));

  equal(await create({ state: { created_at: "now" } }), "");
});

Deno.test("an undeclared planned output warns", async () => {
  const result = { plannedState: { created: "now" } };

  match(await ofResource("modifyPlan")(result), /`plannedState.created`/);
  equal(await ofResource("modifyPlan", State.loose())(result), "");
});
