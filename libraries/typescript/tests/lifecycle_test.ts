// Runs the lifecycle cases that the Rust planner must pass too.
import { deepEqual, equal, rejects } from "node:assert/strict";
import { type JsonSchema, ResourceProvider } from "../mod.ts";
import { resource } from "../testing.ts";
import cases from "./lifecycle_cases.json" with { type: "json" };

type Fields = Record<string, unknown>;

interface Case {
  name: string;
  props: Record<string, JsonSchema>;
  required?: string[];
  state?: Record<string, JsonSchema>;
  steps: Partial<
    & Record<"server" | "once" | "plan" | "apply" | "stored", Fields>
    & { action: string; import: boolean; fails: boolean }
  >[];
}

for (
  const { name, props, required, state, steps } of cases as unknown as Case[]
) {
  Deno.test(name, async () => {
    let [server, once]: Fields[] = [{}, {}];
    const part = (declared: Fields = {}): Fields =>
      Object.fromEntries(
        Object.entries(server).filter(([it]) => it in declared),
      );
    const object = resource(
      new ResourceProvider<Fields, Fields>({
        create: () => ({ id: "x", state: { ...part(state), ...once } }),
        read: () => ({ props: part(props), state: part(state) }),
        update: () => ({ ...part(state), ...once }),
        delete() {},
      }, {
        schema: {
          props: { properties: props, required },
          state: { properties: state },
        },
      }),
    );
    for (const step of steps) {
      [server, once] = [step.server ?? server, step.once ?? {}];
      const label = JSON.stringify(step);
      if (step.action) {
        equal(
          (await object.plan(step.plan ?? step.apply!)).action,
          step.action,
          label,
        );
      }
      if (step.fails) await rejects(object.apply(step.apply!), /x-stable/);
      else if (step.apply) await object.apply(step.apply);
      else if (step.import) await object.import("x");
      else if (!step.plan) await object.refresh();
      const stored = { ...object.props, ...object.state };
      for (const [field, expected] of Object.entries(step.stored ?? {})) {
        deepEqual(stored[field] ?? null, expected, `${field} in ${label}`);
      }
    }
  });
}
