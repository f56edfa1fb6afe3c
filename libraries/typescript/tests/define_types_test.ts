// `deno check` verifies that each mistake is an error at its own line.
import { throws } from "node:assert/strict";
import { z } from "@zod/zod";
import { action, dataSource, ephemeralResource, resource } from "../mod.ts";
import type { Call, ResourceDefinition, UpdateCall } from "../mod.ts";
import "../testing.ts";

const Props = z.object({ name: z.string(), size: z.number().default(1) });
const State = z.object({ status: z.enum(["ready", "failed"]) });

const stateful = resource(Props, State);
const stateless = resource(Props);

// The manual's way to omit a required, unreadable prop from `read`.
const Account = z.object({
  name: z.string(),
  password: z.string().meta({ "x-unreadable": true }),
});
export const defineAccount = () =>
  resource(Account).methods({
    create: () => {},
    read: () => ({ props: { name: "a" } as z.output<typeof Account> }),
  });

// A script can build an update's argument without `writeOnlyChanged`.
type Named = { name: string };
const buildUpdate = (call: Call, props: Named) => ({
  ...call,
  id: props.name,
  props,
  previousProps: props,
  state: undefined,
});
const isRotation = (call: UpdateCall<Named, undefined>): boolean =>
  call.writeOnlyChanged;
const upsert: ResourceDefinition<Named, undefined, never> = {
  create: (call) => upsert.update?.(buildUpdate(call, call.props)),
  update: (call) => void isRotation(buildUpdate(call, call.props)),
};
stateless.methods({
  create() {},
  update(call) {
    isRotation(call);
    // @ts-expect-error: the field is a boolean.
    call.writeOnlyChanged satisfies string;
  },
});
resource(z.object({ name: z.string() })).methods(upsert);

stateful.options({ stateVersion: 2 }).methods({
  async create({ props, waitFor }) {
    const id = await waitFor("an ID", () => props.size > 0 && props.name);
    return { id, state: { status: "ready" } };
  },
  async read({ id, run }) {
    const name = await run("echo", [id]);
    if (name === "") return { exists: false };
    return { props: { name, size: 1 }, state: { status: "failed" } };
  },
  update: ({ state }) => ({ state }),
  delete: ({ id }) => fetch(id),
  modifyPlan({ props, previousProps }) {
    if (props?.name === previousProps?.name) return;
    return { requiresReplacement: true, plannedState: { status: "ready" } };
  },
});

stateful.methods({
  create: () => ({ state: { status: "ready" } }),
  read: () => ({}),
  update: ({ id }) => JSON.parse(id),
});

stateless.methods({
  async create({ run }) {
    await run("true");
  },
  update: ({ props }) => Deno.mkdir(props.name),
});

dataSource(Props, State).methods({
  async read({ run }) {
    await run("true");
    return { result: { status: "ready" } };
  },
});

ephemeralResource(Props, State, z.string()).methods({
  open: () => ({ result: { status: "ready" }, privateData: "lease" }),
  close: ({ privateData }) => fetch(privateData),
});

stateful.methods({
  // @ts-expect-error: the outputs belong under `state`
  create: () => ({ id: "a", status: "ready" }),
  // @ts-expect-error: a missing object is `{ exists: false }`
  read: () => null,
  // @ts-expect-error: the outputs are missing
  update() {},
  // @ts-expect-error: the field is called `requiresReplacement`
  modifyPlan: () => ({ replace: true }),
});

stateful.methods({
  // @ts-expect-error: the field is called `id`
  create: ({ props }) => ({ ID: props.name, state: { status: "ready" } }),
  // @ts-expect-error: the field is called `state`
  read: ({ props }) => ({ props: props!, outs: {} }),
  // @ts-expect-error: the enum lacks this value
  update: ({ id }) => ({ id, state: { status: "done" } }),
});

stateless.methods({
  // @ts-expect-error: outputs need a schema
  create: ({ props }) => ({ id: props.name, state: { status: "ready" } }),
  // @ts-expect-error: the props are under `props`
  delete: ({ name }) => name,
});

stateless.methods({
  // @ts-expect-error: the ID belongs under `id`
  create: ({ props }) => props.name,
});

dataSource(Props, State).methods({
  // @ts-expect-error: the outputs belong under `result`
  read: () => ({ status: "ready" }),
});

Deno.test("misplaced names also fail without a type check", () => {
  const create = () => {};

  // @ts-expect-error: the method is called `delete`
  throws(() => stateless.methods({ create, destroy() {} }), /`destroy`/);
  // @ts-expect-error: an option is not a method
  throws(() => stateless.methods({ create, alwaysPlan: true }), /alwaysPlan/);
  // @ts-expect-error: options have their own step
  throws(() => stateless.methods({ create }, { name: "A" }), /\.options/);
  // @ts-expect-error: methods have their own step
  throws(() => resource(Props, { create }), /\.methods/);
  // @ts-expect-error: only a resource has this option
  throws(() => action(Props).options({ alwaysPlan: true }), /Unknown option/);
  // @ts-expect-error: `create` is missing
  throws(() => stateless.methods({}), /`create` is required/);
});
