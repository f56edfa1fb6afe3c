/**
 * Checks that the props in the options `id` and `lock` can name an object.
 *
 * @module
 */

import { exportWithFixes, type Fixes } from "../components/fixes.ts";
import { exportValibotTransforms } from "../json_schema.ts";
import type { Schema } from "../schema/schema.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import { describeSecretInId, isSecretField } from "../schema/secret_id.ts";
import { getChild } from "../values/values.ts";
import {
  collectSchemas,
  getDefinition,
  unwrap,
} from "../schema/zod_structure.ts";
import { getPlaceholders, KeyTemplate, type Part } from "./key_template.ts";

const PART_TYPES: Record<string, Part["type"] | undefined> = {
  string: "string",
  number: "number",
  integer: "number",
  boolean: "boolean",
};

/** The types of Zod schemas that can replace a value. */
const ZOD_TRANSFORMS = ["pipe", "transform", "catch"];

/** The members of an ArkType schema that reveal a field's transform. */
interface ArkType {
  get?(name: string): { in: { equals(other: unknown): boolean } };
}

/** The options that select an object's key. */
export interface KeyOptions {
  id: string;
  lock?: string;
  fixes?: Fixes;
}

/** Returns the template of the option `id`. Throws if an option is invalid. */
export function createKeyTemplate(
  propsSchema: Schema,
  stateSchema: Schema | undefined,
  { id, lock, fixes }: KeyOptions,
): KeyTemplate {
  const props = SchemaCursor.of(exportWithFixes(propsSchema, "input", fixes));
  const state = SchemaCursor.of(exportWithFixes(stateSchema, "output", fixes));

  const lockNames = lock === undefined ? [] : getPlaceholders("lock", lock);
  for (const name of lockNames) {
    if (!isStored(props, name)) reject("lock", name, "is not a stored prop");
  }

  return new KeyTemplate(id, (name) => {
    if (!isStored(props, name)) reject("id", name, "is not a stored prop");
    if (isSecretField(props, state, name)) {
      const advice =
        "name public props in the option `id`, or remove the option and define `find`";
      throw new TypeError(describeSecretInId(name, advice));
    }
    if (hasTransform(propsSchema, name)) {
      reject("id", name, "has a transform that an import cannot undo");
    }

    const field = props.child(name);
    const types = field.getAll("type").map((type) => PART_TYPES[String(type)]);
    const [type, ...otherTypes] = new Set(types);
    if (type === undefined || otherTypes.length > 0) {
      reject("id", name, "is not always a string, a number or a boolean");
    }

    const isGenerated = field.get("x-default-function") !== undefined;
    if (!props.requires(name) && field.default === undefined && !isGenerated) {
      reject("id", name, "is optional and has no default");
    }

    const ignoresCase = field.getAll("x-equality").includes("case-insensitive");
    return { type, default: field.default, isGenerated, ignoresCase };
  });
}

function reject(option: string, name: string, problem: string): never {
  throw new TypeError(
    `The option \`${option}\` contains \`${name}\`, which ${problem}`,
  );
}

function isStored(props: SchemaCursor, name: string): boolean {
  return name !== "writeOnly" && props.fields.includes(name);
}

/** Whether Zod, Valibot or ArkType may change a prop while it parses it. */
function hasTransform(schema: Schema, name: string): boolean {
  if (getDefinition(schema)) {
    const field = getDefinition(unwrap(schema))?.shape?.[name];
    return [...collectSchemas(field ?? schema)].some(isZodTransform);
  }

  // ArkType's schemas are functions, with a method that selects a field.
  if (typeof schema === "function") {
    try {
      const field = (schema as ArkType).get?.(name);
      return field !== undefined && !field.in.equals(field);
    } catch {
      // ArkType 3 cannot select a field of a piped object.
      return true;
    }
  }

  const exported = SchemaCursor.of(exportValibotTransforms(schema));
  return exported.is("transforms") || exported.child(name).is("transforms");
}

function isZodTransform(schema: unknown): boolean {
  const def = getDefinition(schema);
  if (!def) return false;

  const checks = (def.checks ?? []).map((check) => getDefinition(check)?.check);
  return ZOD_TRANSFORMS.includes(def.type) || checks.includes("overwrite") ||
    getChild(def, "coerce") === true;
}
