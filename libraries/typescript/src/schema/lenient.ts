/**
 * Parsing that never fails, for stored values and server responses. They need
 * not satisfy today's schema, and must never block a refresh or a destroy.
 *
 * @module
 */

import { parse, type Schema } from "./schema.ts";
import {
  getChildCounterpart,
  getElementCounterparts,
  type Translation,
} from "../values/translation.ts";
import {
  getChild,
  isContainer,
  isRecord,
  isSameJson,
  mapChildren,
} from "../values/values.ts";
import {
  type Definition,
  describesContainer,
  getChildSchema,
  getDeclaredFields,
  getDefinition,
  unwrap,
} from "./zod_structure.ts";

/** The result of parsing a valid value. */
interface ValidResult {
  value: unknown;
}

/**
 * Parses `value` without failing. If it is invalid, parses each of its parts
 * instead: valid parts get their defaults and transforms, and invalid parts are
 * kept.
 */
export async function parseLeniently(
  schema: Schema,
  value: unknown,
): Promise<unknown> {
  const parsed = await tryParse(schema, value);
  if (parsed) return parsed.value;

  // Only a Zod schema has a definition that describes its parts.
  const resolved = await resolveBranch(schema, value);
  const def = getDefinition(resolved);
  if (!def || value === undefined || value === null) return value;

  // A pipe applies two schemas in turn.
  if (def.in && def.out) {
    const intermediate = await parseLeniently(def.in, value);
    return await parseLeniently(def.out, intermediate);
  }

  // An intersection applies two schemas to the same object.
  if (def.left && def.right && isRecord(value)) {
    const left = await parseLeniently(def.left, value);
    const right = await parseLeniently(def.right, value);
    return Object.assign({}, left, right);
  }

  if (!describesContainer(def, value)) return reviveFromJson(def.type, value);
  return await parseChildren(def, value);
}

/** Parses each field or element, and drops those that `def` does not allow. */
function parseChildren(def: Definition, container: object): Promise<unknown> {
  const parseChild = (child: unknown, key: string): unknown => {
    const schema = getChildSchema(def, key);
    return schema ? parseLeniently(schema, child) : undefined;
  };

  return mapChildren(container, parseChild, getDeclaredFields(def));
}

/**
 * Converts a JSON value back to the `Date`, `bigint`, `Set` or `Map` that the
 * Zod type `type` expects. Returns any other value unchanged.
 */
function reviveFromJson(type: string, value: unknown): unknown {
  switch (type) {
    case "date":
      return typeof value === "string" ? new Date(value) : value;
    case "bigint":
      return Number.isInteger(value) ? BigInt(value as number) : value;
    case "set":
      return Array.isArray(value) ? new Set(value) : value;
    case "map":
      return isContainer(value) ? new Map(Object.entries(value)) : value;
    default:
      return value;
  }
}

/**
 * Parses a value that the schema itself produced earlier. Adds defaults and
 * restores types such as `Date`, but does not apply a transform twice.
 */
export async function parseOutput(
  schema: Schema,
  stored: unknown,
): Promise<unknown> {
  const parsed = await parseLeniently(schema, stored);
  return await preferStored(stored, parsed);
}

/**
 * Merges a stored value with the result of parsing it again. `parsed` supplies
 * missing parts (defaults) and parts with the same JSON (such as a `Date`). Any
 * other difference may come from a repeated transform, so `stored` wins.
 */
function preferStored(stored: unknown, parsed: unknown): unknown {
  if (stored === undefined || isSameJson(stored, parsed)) return parsed;
  if (!isContainer(stored) || !isContainer(parsed)) return stored;

  return mapChildren(
    stored,
    (child, key) => preferStored(child, getChild(parsed, key)),
    Object.keys(parsed),
  );
}

/**
 * Converts props that a method returned to the format that users write.
 *
 * Transforms cannot be inverted, so this relies on `counterpart`: the same
 * props as the user wrote them (`input`) and as the schema parsed them
 * (`output`). If `"1h"` was parsed to `3600`, a returned `3600` becomes `"1h"`
 * again.
 */
export async function toInput(
  schema: Schema | undefined,
  value: unknown,
  counterpart: Translation,
): Promise<unknown> {
  if (isSameJson(value, counterpart.output)) return counterpart.input;

  if (!schema) {
    if (!isContainer(value)) return value;
    return await convertUndeclaredChildren(value, counterpart);
  }

  // The value may be in the input format already, with another spelling.
  const parsed = await tryParse(schema, value);
  const isUnchanged = parsed && isSameJson(parsed.value, counterpart.output);
  if (isUnchanged) return counterpart.input;
  if (value === undefined || value === null) return value;

  return await convertChangedValue(schema, value, counterpart, parsed);
}

/**
 * Converts a returned value that differs from `counterpart.output` to the
 * format that users write. `parsed` is the result of parsing `value`, if it is
 * valid.
 */
async function convertChangedValue(
  schema: Schema,
  value: NonNullable<unknown>,
  counterpart: Translation,
  parsed: ValidResult | undefined,
): Promise<unknown> {
  const branchSchema = await resolveBranch(schema, value);
  const def = getDefinition(branchSchema);
  if (def && describesContainer(def, value)) {
    return await convertDeclaredChildren(def, value, counterpart);
  }

  // The value may have moved here from another element of an array.
  const alternative = await findAlternative(schema, value, counterpart);
  if (alternative) return alternative.input;

  // Unlike a plain transform, a Zod codec can be inverted.
  const isCodec = def?.reverseTransform !== undefined;
  if (isCodec) return await encode(branchSchema, value);

  if (!isContainer(value)) return await convertScalar(schema, value, parsed);
  return await convertOpaqueContainer(def, value, counterpart, parsed);
}

/**
 * Returns the parsed scalar if parsing it again changes nothing, as with
 * `trim`. Otherwise returns `value`, because the result will be parsed again.
 */
async function convertScalar(
  schema: Schema,
  value: unknown,
  parsed: ValidResult | undefined,
): Promise<unknown> {
  if (!parsed) return value;

  const isIdempotent = await parsesToItself(schema, parsed.value);
  return isIdempotent ? parsed.value : value;
}

/**
 * Converts an array or object whose definition does not list its children: a
 * pipe, a schema such as `z.unknown()`, or a schema of another library.
 */
async function convertOpaqueContainer(
  def: Definition | undefined,
  container: object,
  counterpart: Translation,
  parsed: ValidResult | undefined,
): Promise<unknown> {
  if (!def?.in) {
    return await convertUndeclaredChildren(
      container,
      counterpart,
      def,
      parsed?.value,
    );
  }

  // In a pipe, the end that is not a transform describes the container.
  const isPreprocess = getDefinition(def.in)?.type === "transform";
  const containerSchema = isPreprocess ? def.out : def.in;
  return await toInput(containerSchema, container, counterpart);
}

/**
 * Applies {@linkcode toInput} to each field or element of `container`, with its
 * schema from `def`. Drops those that have no schema.
 */
function convertDeclaredChildren(
  def: Definition,
  container: object,
  counterpart: Translation,
): Promise<unknown> {
  const findCounterpart = createCounterpartFinder(container, counterpart, def);

  const convertChild = (child: unknown, key: string): unknown => {
    const schema = getChildSchema(def, key);
    if (!schema) return undefined;
    return toInput(schema, child, findCounterpart(key));
  };

  return mapChildren(container, convertChild, getDeclaredFields(def));
}

/**
 * Applies {@linkcode toInput} to each field or element of a container whose
 * children have no schemas. If the `parsed` container is given, drops the
 * fields that parsing removed.
 */
function convertUndeclaredChildren(
  container: object,
  counterpart: Translation,
  def?: Definition,
  parsed?: unknown,
): Promise<unknown> {
  const findCounterpart = createCounterpartFinder(container, counterpart, def);

  return mapChildren(container, (child, key) => {
    const isDropped = isRecord(container) && isRecord(parsed) &&
      !(key in parsed);
    if (isDropped) return undefined;

    return toInput(undefined, child, findCounterpart(key));
  });
}

/**
 * Creates a function that finds the part of `counterpart` for a child of
 * `container`. A server may reorder a list, so its elements are matched by
 * content. Fields and tuple elements are matched by key.
 */
function createCounterpartFinder(
  container: object,
  counterpart: Translation,
  def: Definition | undefined,
): (key: string) => Translation {
  const isList = Array.isArray(container) && def?.type !== "tuple";
  if (!isList) return (key) => getChildCounterpart(counterpart, key);

  const elements = getElementCounterparts(counterpart, container);
  return (key) => elements[Number(key)];
}

/** Whether `value` is valid, and parsing leaves it unchanged. */
async function parsesToItself(
  schema: Schema,
  value: unknown,
): Promise<boolean> {
  const parsed = await tryParse(schema, value);
  return parsed !== undefined && isSameJson(parsed.value, value);
}

/**
 * Searches `alternatives`, the same field in the other elements of an array,
 * for one whose input `schema` parses to `value`.
 */
async function findAlternative(
  schema: Schema,
  value: unknown,
  { alternatives = [] }: Translation,
): Promise<Translation | undefined> {
  for (const others of alternatives) {
    for (const alternative of others.withOutput(value)) {
      // The other element may belong to a different branch of a union.
      const parsed = await tryParse(schema, alternative.input);
      if (parsed && isSameJson(value, parsed.value)) return alternative;
    }
  }
  return undefined;
}

/** A Zod schema whose transform can be reversed. */
interface Codec {
  encodeAsync(value: unknown): Promise<unknown>;
}

/**
 * Applies the reverse transform of a Zod codec, or keeps a value that it
 * rejects.
 */
async function encode(codec: Schema, value: unknown): Promise<unknown> {
  try {
    return await (codec as Schema & Codec).encodeAsync(value);
  } catch {
    return value;
  }
}

/**
 * Parses a value. Returns `undefined` if it is invalid or the schema throws.
 */
async function tryParse(
  schema: Schema,
  value: unknown,
): Promise<ValidResult | undefined> {
  try {
    const parsed = await parse({ schema, value });
    return parsed.issues.length === 0 ? parsed : undefined;
  } catch {
    return undefined;
  }
}

/** Unwraps a schema and chooses the branch of a union that matches best. */
export async function resolveBranch(
  schema: Schema,
  value: unknown,
): Promise<Schema> {
  const unwrapped = unwrap(schema);
  const def = getDefinition(unwrapped);
  const options = def?.options ?? [];
  if (options.length === 0) return unwrapped;

  const branches = await Promise.all(
    options.map((option) => resolveBranch(option, value)),
  );
  const scores = await Promise.all(
    branches.map((branch) => scoreBranch(branch, value)),
  );

  const bestScore = Math.max(...scores);
  return branches[scores.indexOf(bestScore)];
}

/** The scores of a union branch that do not come from counting fields. */
const BRANCH_SCORE = {
  valid: Infinity,
  wrongDiscriminator: -1,
  wrongType: -Infinity,
} as const;

/**
 * Rates how well a branch of a union matches a value; higher is better. An
 * invalid object of the right type scores one point for each declared field
 * that it has.
 */
async function scoreBranch(branch: Schema, value: unknown): Promise<number> {
  if (await tryParse(branch, value)) return BRANCH_SCORE.valid;

  const def = getDefinition(branch);
  if (!def || !describesContainer(def, value)) return BRANCH_SCORE.wrongType;

  let presentFieldCount = 0;
  for (const [key, field] of Object.entries(def.shape ?? {})) {
    const child = getChild(value, key);

    // A literal field, such as `kind: "tcp"`, identifies its branch.
    const fieldDef = getDefinition(unwrap(field));
    const isDiscriminator = fieldDef?.type === "literal";
    if (isDiscriminator && !await tryParse(field, child)) {
      return BRANCH_SCORE.wrongDiscriminator;
    }

    if (child !== undefined) presentFieldCount++;
  }

  return presentFieldCount;
}
