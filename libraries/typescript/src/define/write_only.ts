/**
 * Applies the option `omitUnchanged` to a resource's methods.
 *
 * @module
 */

import { plansUpdate } from "../components/lifecycle.ts";
import {
  createFactError,
  explainFact,
  formatFact,
  isUneditable,
  warnAboutAssumption,
  warnAboutRefusal,
} from "./missing_fact.ts";
import { toJsonSchema } from "../json_schema.ts";
import { rawRequest } from "../protocol/context.ts";
import type { Schema } from "../schema/schema.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import { getDefinition } from "../schema/zod_structure.ts";
import { getChild, isRecord, isSameJson, toRecord } from "../values/values.ts";
import type { AnyDefinition } from "./resource_methods.ts";
import type { PlanCall, UpdateCall } from "./resource_types.ts";

const FACT = explainFact(
  "omitUnchanged",
  "An update that repeats an unchanged write-only value can set a password that nobody has stored, because a generated one differs in each run.",
  "to receive the values only if they have changed, add `.options({ omitUnchanged: true })`",
  "if every update needs them, as for a login, add `.options({ omitUnchanged: false })`",
);

/** Returns methods that apply the option, or that report its absence. */
export function withOmitUnchanged(
  definition: AnyDefinition,
  schema: Schema,
  options: { omitUnchanged?: boolean; alwaysPlan?: boolean },
): AnyDefinition {
  const { omitUnchanged } = options;
  if (!definition.update || omitUnchanged === false) return definition;

  const methods: Partial<AnyDefinition> = {
    update(call) {
      if (omitUnchanged) return definition.update!(withoutUnchanged(call));

      requireFact(call);
      return definition.update!(call);
    },
  };

  if (!omitUnchanged && mayHaveWriteOnly(schema)) {
    methods.modifyPlan = async (call) => {
      const changes = await definition.modifyPlan?.(call);
      if (
        plansUpdate(options, call, changes) && !changes?.requiresReplacement
      ) {
        warnAboutMissingFact(call, schema);
      }
      return changes;
    };
  }

  // The other methods may be those of a class, and may use `this`.
  return new Proxy(definition, {
    get(target, name: keyof AnyDefinition) {
      return methods[name] ?? target[name]?.bind(target);
    },
  });
}

/** Returns the `missingFacts` of a resource that does not set the option. */
export function findMissingFacts(schema: Schema): string[] {
  const props = SchemaCursor.of(toJsonSchema(schema, "input"));
  return props.fields.includes("writeOnly") ? [formatFact(FACT)] : [];
}

function withoutUnchanged<T extends UpdateCall<unknown, unknown>>(call: T): T {
  if (call.writeOnlyChanged || !isRecord(call.props)) return call;

  const { writeOnly: _, ...props } = call.props;
  return { ...call, props, writeOnly: undefined };
}

/** Throws if an update has unchanged write-only values, including their defaults. */
function requireFact(call: UpdateCall<unknown, unknown>): void {
  const values = toRecord(
    getChild(call.props, "writeOnly") ?? getChild(call, "writeOnly"),
  );
  const hasValues = Object.values(values).some((value) => value != null);
  if (call.writeOnlyChanged || !hasValues) return;

  if (!isUneditable(call)) throw createFactError(FACT, "Nothing was updated.");
  warnAboutAssumption(call, FACT);
}

function warnAboutMissingFact(
  call: PlanCall<unknown, unknown>,
  schema: Schema,
): void {
  if (getChild(call[rawRequest], "writeOnlyChanged") !== false) return;

  const props = SchemaCursor.of(toJsonSchema(schema, "input"));
  const isReplaced = props.fields.some((name) =>
    props.child(name).is("x-replaces") &&
    !isSameJson(getChild(call.props, name), getChild(call.previousProps, name))
  );
  if (isReplaced) return;

  const warn = isUneditable(call) ? warnAboutAssumption : warnAboutRefusal;
  warn(call, FACT);
}

/** Whether the props may include `writeOnly`. Only a Zod object shows that without an export. */
export function mayHaveWriteOnly(schema: Schema): boolean {
  const shape = getDefinition(schema)?.shape;
  return shape === undefined || "writeOnly" in shape;
}
