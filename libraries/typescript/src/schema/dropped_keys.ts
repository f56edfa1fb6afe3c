/**
 * Finds the configured keys that parsing drops: the undeclared fields of an
 * object, and the map keys that schema libraries drop to protect prototypes.
 *
 * Write-only props and a function's arguments are not searched.
 *
 * @module
 */

import type { CallContext, PlanContext } from "../protocol/context.ts";
import { DiagnosticsError } from "../errors/diagnostics.ts";
import { toJsonSchema } from "../json_schema.ts";
import { parseLeniently, resolveBranch } from "./lenient.ts";
import type { Schema } from "./schema.ts";
import { SchemaCursor } from "./schema_cursor.ts";
import {
  getAtPath,
  isContainer,
  isRecord,
  isSameJson,
} from "../values/values.ts";
import {
  describesContainer,
  getChildSchema,
  getDefinition,
  unwrap,
} from "./zod_structure.ts";

/** The steps from the props to a key. */
type KeyPath = string[];

/** Returns the keys that the library of `schema` drops from a map. */
function getDroppedKeys(schema: Schema): string[] {
  const { "~standard": standard } = schema as {
    "~standard"?: { vendor?: string };
  };

  return standard?.vendor === "valibot"
    ? ["__proto__", "constructor", "prototype"]
    : ["__proto__"];
}

/** Throws if the script would not receive a key that is new or changed. */
export async function rejectDroppedKeys(
  schema: Schema,
  props: unknown,
  currentProps: unknown,
  unknownPaths: PlanContext["unknownPaths"],
): Promise<void> {
  const unknown = unknownPaths.map((path) => path.map(String));
  const dropped = getDefinition(schema)
    ? await findInZod(schema, props, [], unknown)
    : await findInResult(schema, props, true);

  // An unknown value arrives as null. Its refusal must not follow a deletion.
  const changed = dropped.filter((path) => {
    const value = getAtPath(props, path);
    if (value === null) return unknown.some((other) => isSameJson(other, path));

    return !isSameJson(value, getAtPath(currentProps, path));
  });
  if (changed.length === 0) return;

  throw new DiagnosticsError(changed.map((path) => ({
    severity: "error",
    summary: `The key "${path.at(-1)}" would be ignored`,
    detail:
      "The schema drops this key, so the script would not receive it.\n\nhint: correct its name, or declare it in the schema. To accept any key, use a loose object, such as `z.looseObject`. A Terraform destroy needs `-refresh=false` until then",
    propPath: ["props", ...path],
  })));
}

/** Checks the props of a component that stores none. Only a script class may drop a key. */
export async function checkDroppedKeys(
  schema: Schema,
  props: unknown,
  context: CallContext,
  refusesLoss: boolean | undefined,
): Promise<void> {
  if (refusesLoss) await rejectDroppedKeys(schema, props, null, []);
  await warnAboutDroppedKeys(schema, props, context);
}

/** Warns about each key in `props` that is dropped to protect prototypes. */
export async function warnAboutDroppedKeys(
  schema: Schema,
  props: unknown,
  context: CallContext,
): Promise<void> {
  for (const path of await findInResult(schema, props, false)) {
    context.warn(
      `The key "${path.at(-1)}" is ignored`,
      "The schema library drops this key, so the script does not receive it.\n\nhint: rename the key",
      ["props", ...path.slice(0, -1)],
    );
  }
}

/** Returns the keys that a Zod schema drops from `value`, which is at `path`. */
async function findInZod(
  schema: Schema,
  value: unknown,
  path: KeyPath,
  unknownPaths: KeyPath[],
): Promise<KeyPath[]> {
  if (!isContainer(value)) return [];

  // An unknown part may select another branch. The apply plans again.
  const hasUnknown = unknownPaths.some((other) => startsWith(other, path));
  if (hasUnknown && getDefinition(unwrap(schema))?.options) return [];

  const def = getDefinition(await resolveBranch(schema, value));
  const search = (part: Schema): Promise<KeyPath[]> =>
    findInZod(part, value, path, unknownPaths);

  // The function of `z.preprocess` receives every key, because it has no fields.
  if (def?.in) return await search(def.in);

  // An intersection keeps each key that one of its sides keeps.
  if (def?.left && def.right) {
    const [left, right] = [await search(def.left), await search(def.right)];
    const within = (keys: KeyPath[], others: KeyPath[]): KeyPath[] =>
      keys.filter((key) => others.some((other) => startsWith(key, other)));
    return [...within(left, right), ...within(right, left)].filter(isFirstCopy);
  }

  if (!def || !describesContainer(def, value)) return [];

  const dropped: KeyPath[] = [];
  for (const [key, child] of Object.entries(value)) {
    const childSchema = key === "__proto__"
      ? undefined
      : getChildSchema(def, key);
    const childPath = [...path, key];

    if (!childSchema) {
      dropped.push(childPath);
    } else if (isContainer(child)) {
      dropped.push(
        ...await findInZod(childSchema, child, childPath, unknownPaths),
      );
    }
  }
  return dropped;
}

/**
 * Returns the undeclared keys that the parsed props lack. The fields of a closed
 * object only count if `includesFields` is set.
 */
async function findInResult(
  schema: Schema,
  props: unknown,
  includesFields: boolean,
): Promise<KeyPath[]> {
  const protectedKeys = getDroppedKeys(schema);
  const isProtected = (path: KeyPath): boolean =>
    protectedKeys.includes(path.at(-1)!);

  const keys = listKeys(props, []).filter((path) =>
    includesFields || (isProtected(path) && getAtPath(props, path) !== null)
  );
  if (keys.length === 0) return [];

  const parsed = await parseLeniently(schema, props);
  const missing = keys.filter((path) => {
    const map = getAtPath(parsed, path.slice(0, -1));
    return isContainer(map) && isRecord(map) &&
      !Object.hasOwn(map, path.at(-1)!);
  });
  if (missing.length === 0) return [];

  // A transform may rename a declared field, or the keys of a map.
  const root = SchemaCursor.of(toJsonSchema(schema, "input"));
  return missing.filter((path) => {
    const steps = path.slice(0, -1);
    const { fields, isLoose } = steps.reduce(
      (parent, step) => parent.child(step),
      root,
    );

    const isClosed = fields.length > 0 && !isLoose;
    return !fields.includes(path.at(-1)!) && (isClosed || isProtected(path));
  });
}

/** Returns the path of each key in `value`. */
function listKeys(value: unknown, path: KeyPath): KeyPath[] {
  if (!isContainer(value)) return [];

  return Object.entries(value).flatMap(([key, child]) => {
    const childPath = [...path, key];
    return [childPath, ...listKeys(child, childPath)];
  });
}

function startsWith(path: KeyPath, prefix: KeyPath): boolean {
  return prefix.every((step, index) => step === path[index]);
}

function isFirstCopy(path: KeyPath, index: number, paths: KeyPath[]): boolean {
  return paths.findIndex((other) => isSameJson(other, path)) === index;
}
