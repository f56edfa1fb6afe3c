// IDs, failed creates and schema keywords in the `resource` test helper.
import { deepEqual, equal, rejects } from "node:assert/strict";
import {
  type JsonSchema,
  ResourceProvider,
  type ResourceProviderMethods,
} from "../mod.ts";
import { resource, type ResourceUnderTest } from "../testing.ts";

type Fields = Record<string, unknown>;

function subject(
  methods: Partial<ResourceProviderMethods<Fields, Fields, unknown>>,
  props?: JsonSchema,
): ResourceUnderTest<Fields, Fields, unknown> {
  const state = { a: 1, b: 2 };
  return resource(
    new ResourceProvider<Fields, Fields, unknown>({
      create: () => ({ id: "x", state }),
      read: (_id, props, { state }) => ({ props: props!, state: state! }),
      update: () => state,
      delete: () => {},
      ...methods,
    }, { schema: props ? { props } : undefined }),
  );
}

Deno.test("numeric IDs are stored as exact strings", async () => {
  for (const id of [0, 5, 9007199254740993n]) {
    const object = subject({ create: () => ({ id, state: {} }) });
    await object.apply({});
    equal(object.id, `${id}`);
  }
});

Deno.test("invalid IDs are rejected", async () => {
  for (const id of ["", NaN]) {
    const returns = subject({ create: () => ({ id, state: {} }) });
    await rejects(returns.apply({}), /must return an id/);
    const reports = subject({
      create: (_props, { reportId }) =>
        reportId(id).then(() => ({ id: "x", state: {} })),
    });
    await rejects(reports.apply({}), /reportId requires/);
  }
});

Deno.test("a create that fails after reportId is replaced", async () => {
  const deleted: unknown[] = [];
  const object = subject({
    async create(_props, context) {
      await context.reportId(7);
      if (deleted.length === 0) throw new Error("not ready");
      return { id: 8, state: {} };
    },
    delete: (id) => void deleted.push(id),
  });
  await rejects(object.apply({}), /not ready/);
  equal((await object.apply({})).action, "replace");
  deepEqual([deleted, object.id], [["7"], "8"]);
  equal((await object.plan({})).action, "none");
});

Deno.test("modifyPlan may add defaults and plan part of the state", async () => {
  const object = subject({
    modifyPlan: () => ({ modifiedProps: { size: 3 }, plannedState: { a: 1 } }),
  });
  await object.apply({ name: "n" });
  deepEqual(object.props, { name: "n", size: 3 });
  equal((await object.plan({ name: "n" })).action, "none");
  const wrong = subject({ modifyPlan: () => ({ plannedState: { a: 9 } }) });
  await rejects(wrong.apply({}), /differs from plannedState/);
});

Deno.test("schema keywords decide replacement and drift", async () => {
  const object = subject({
    read: (_id, props, { state }) => ({
      props: { ...props, zone: "z", name: "N" },
      state: state!,
    }),
  }, {
    type: "object",
    properties: {
      name: { "x-equality": "case-insensitive" },
      zone: { "x-computed": true, "x-replaces": true },
      disks: { items: { anyOf: [{ $ref: "#/$defs/disk" }] } },
    },
    $defs: { disk: { properties: { kind: { "x-replaces": true } } } },
  });
  await object.apply({ name: "n", disks: [{ kind: "ssd" }] });
  await object.refresh();
  const action = async (disk: Fields): Promise<string> =>
    (await object.plan({ name: "N", disks: [disk] })).action;
  equal(await action({ kind: "ssd" }), "none");
  equal(await action({ kind: "ssd", size: 2 }), "update");
  equal(await action({ kind: "hdd" }), "replace");
  await rejects(object.apply({ zone: "other" }), /returned unexpected props/);
});

Deno.test("only a removed x-reset prop is reset", async () => {
  const object = subject({}, {
    type: "object",
    properties: { tier: { type: "string", "x-reset": "free" } },
  });

  await object.apply({});
  equal(object.props.tier, undefined);

  await object.apply({ tier: "gold" });
  equal((await object.apply({})).action, "update");
  equal(object.props.tier, "free");
  equal((await object.plan({})).action, "none");
});
