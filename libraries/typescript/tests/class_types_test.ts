// The types of the classes. `deno check` verifies this file.
// deno-lint-ignore-file require-await
import { z } from "@zod/zod";
import {
  ActionProvider,
  type Infer,
  type ResourceMethods,
  ResourceProvider,
  type Schema,
  type StateOf,
  ZodActionProvider,
  ZodDatasourceProvider,
  ZodEphemeralResourceProvider,
  ZodResourceProvider,
} from "../mod.ts";
import "../testing.ts";

const Props = z.object({ name: z.string() });
const State = z.object({ status: z.enum(["ready", "failed"]) });

Deno.test("accepts the literals of enums", () => {
  new ZodResourceProvider(Props, State, {
    async create({ name }) {
      return { id: name, state: { status: "ready" } };
    },
    read: async (name) => ({ props: { name }, state: { status: "ready" } }),
    update: async (_id) => ({ status: "failed" }),
  });
  new ZodResourceProvider(Props, State, {
    create: async () => ({ id: "a", state: { status: "ready" } }),
    update: () => ({ state: { status: "failed" } }),
  }, { stateVersion: 1 });
  new ZodResourceProvider(State, {
    create: () => ({ id: "a" }),
    read: async (_id) => ({ props: { status: "ready" } }),
  });
  new ZodDatasourceProvider(Props, State, {
    read: async (_props) => ({ status: "ready" }),
  });
  new ZodDatasourceProvider(Props, State, {
    read: async () => ({ status: "ready" }),
  });
  new ZodEphemeralResourceProvider(Props, State, z.string(), {
    open: async (_props) => ({ result: { status: "ready" } }),
    close: (url) => fetch(url),
  });
});

Deno.test("accepts results that are ignored", () => {
  new ZodResourceProvider(Props, {
    create: ({ name }) => ({ id: name }),
    delete: (id) => fetch(id),
  });
  new ResourceProvider<{ name: string }>({
    create: ({ name }) => ({ id: name }),
    delete: (id) => new Set().delete(id),
  });
  new ZodActionProvider(Props, { invoke: ({ name }) => fetch(name) });
  new ActionProvider<{ name: string }>({ invoke: ({ name }) => fetch(name) });
});

Deno.test("accepts explicit types", () => {
  const methods: ResourceMethods<z.infer<typeof Props>, z.infer<typeof State>> =
    {
      create: () => ({ id: "a", state: { status: "ready" } }),
    };

  new ResourceProvider(methods);
  new ZodResourceProvider(Props, State, methods);
  new ZodResourceProvider<typeof Props, typeof State>(Props, State, methods);
  new ZodResourceProvider<typeof Props>(Props, { create: () => ({ id: "a" }) });
});

Deno.test("accepts generic schemas", () => {
  function define<P extends Schema, S extends Schema>(
    props: P,
    state: S,
    methods: ResourceMethods<Infer<P>, StateOf<S>>,
  ) {
    new ZodResourceProvider(props, { create: (_: Infer<P>) => ({ id: "a" }) });
    new ZodResourceProvider(props, State, {
      create: () => ({ id: "a", state: { status: "ready" as const } }),
    });
    new ZodResourceProvider<P, S>(props, state, methods);
    return new ZodResourceProvider(props, state, methods);
  }

  define(Props, Props, { create: (state) => ({ id: "a", state }) });
});

Deno.test("reports an error at its method", () => {
  new ZodResourceProvider(Props, {
    create: ({ name }) => ({ id: name }),
    // @ts-expect-error: `name` is a string.
    read: async (id) => ({ props: { name: id.length } }),
  });
  new ZodResourceProvider(Props, State, {
    // @ts-expect-error: the enum lacks this value.
    create: async ({ name }) => ({ id: name, state: { status: "done" } }),
  });
  new ZodResourceProvider(Props, {
    create: ({ name }) => ({ id: name }),
    // @ts-expect-error: the diagnostics are malformed.
    delete: async (_id) => ({ diagnostics: ["failed"] }),
  });
});
