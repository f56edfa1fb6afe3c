// The ID that `read` returns, and a `delete` that lacks an output.
import { deepEqual, equal, match } from "node:assert/strict";
import { z } from "@zod/zod";
import { resource, ResourceProvider, ZodResourceProvider } from "../mod.ts";
import type { Diagnostic } from "../src/errors/diagnostics.ts";
import { call, resource as underTest } from "../testing.ts";

const Props = z.object({});
const State = z.object({
  location: z.string(),
  note: z.string().optional(),
  sensitive: z.object({ token: z.string() }),
});
type State = z.infer<typeof State>;

const create = (): never => ({ id: "old" }) as never;

Deno.test("only an import stores the ID from read", async () => {
  const read = () => ({ id: 7, props: {} });
  const providers = [
    resource(Props).methods({ create, read }),
    new ZodResourceProvider(Props, { create, read }),
    new ResourceProvider<Record<string, never>>({ create, read }),
  ];

  for (const provider of providers) {
    const imported = underTest(provider);
    await imported.import("shop/7");
    await imported.refresh();
    deepEqual([imported.id, imported.warnings], ["7", []]);

    const created = underTest(provider);
    await created.apply({});
    equal(created.id, "old");
    equal(created.warnings[0].summary, "The returned ID was not stored");
  }
});

Deno.test("an import keeps its ID if read cannot find the returned one", async () => {
  const provider = resource(Props).methods({
    create,
    read: ({ id }) => id === "ops" ? { id: 7 } : { exists: false },
  });

  const imported = underTest(provider);
  await imported.import("ops");

  equal(imported.id, "ops");
});

Deno.test("delete warns about a missing output that it uses", async () => {
  const cases: [object, (state: State) => unknown, RegExp?][] = [
    [{}, (state) => state.location + state.location, /`state\.location`/],
    [{}, (state) => state.sensitive.token, /`state\.sensitive\.token`/],
    [{ location: "a" }, (state) => state.location],
    [{ note: "a" }, (state) => state.location ?? "added later"],
    [{}, (state) => state.note],
    [{}, (state) => [structuredClone(state), JSON.stringify({ ...state })]],
    [{}, (state) => "location" in state && state.location],
  ];

  for (const [state, use, expected] of cases) {
    const methods = {
      create,
      delete: (_id: string, _props: unknown, state: State) => void use(state),
    };
    const providers = [
      resource(Props, State).methods({
        create,
        delete: ({ state }) => use(state),
      }),
      new ZodResourceProvider(Props, State, methods),
      new ResourceProvider<unknown, State>(methods, {
        schema: { state: State },
      }),
    ];

    for (const provider of providers) {
      const params = { id: "a", props: {}, state, sensitiveState: {} };
      const response = await call(provider, "delete", params);
      const warnings = (response.diagnostics ?? []) as Diagnostic[];

      equal(response.done, true);
      equal(warnings.length, expected ? 1 : 0);
      if (expected) match(warnings[0].detail ?? "", expected);
    }
  }
});
