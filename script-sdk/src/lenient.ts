/**
 * Parsing that never fails, for stored values and server responses. They need
 * not satisfy today's schema, and must never block a refresh or a destroy.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import { parse, type Schema } from "./schema.ts";
import {
  createElementFinder,
  getChildCounterpart,
  type Translation,
} from "./translation.ts";
import { getChild, isContainer, isSameJson, mapChildren } from "./values.ts";
import {
  type Definition,
  describesContainer,
  getChildSchema,
  getDeclaredFields,
  getDefinition,
  unwrap,
} from "./zod_structure.ts";

/** Applies defaults and transforms where possible; keeps invalid parts. */
export async function parseLeniently(
  schema: Schema,
  value: unknown,
): Promise<unknown> {
  const parsed = await tryParse(schema, value);
  if (parsed) return parsed.value;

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

  if (!describesContainer(def, value)) return revive(def.type, value);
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

/** Restores a value whose type JSON does not have. */
function revive(type: string, value: unknown): unknown {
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

/** Takes the parts of `parsed` that `stored` lacks or has as the same JSON. */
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
 * Transforms cannot be inverted, so each part that equals the same part of
 * `counterpart.output` is taken from `counterpart.input`.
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

  const parsed = await tryParse(schema, value);
  const isUnchanged = parsed && isSameJson(parsed.value, counterpart.output);
  if (isUnchanged) return counterpart.input;
  if (value === undefined || value === null) return value;

  return await convertChangedValue(schema, value, counterpart, parsed);
}

/** Converts a value that differs from its counterpart. */
async function convertChangedValue(
  schema: Schema,
  value: NonNullable<unknown>,
  counterpart: Translation,
  parsed: { value: unknown } | undefined,
): Promise<unknown> {
  const resolved = await resolveBranch(schema, value);
  const def = getDefinition(resolved);
  if (def && describesContainer(def, value)) {
    return await convertDeclaredChildren(def, value, counterpart);
  }

  // The value may have moved here from another element of an array.
  const alternative = await findAlternative(schema, value, counterpart);
  if (alternative) return alternative.input;

  if (def?.reverseTransform) return await encode(resolved, value);

  if (!isContainer(value)) {
    // Normalisation such as `trim` is safe to apply; other transforms are not.
    const isNormalized = parsed && await parsesToItself(schema, parsed.value);
    return isNormalized ? parsed.value : value;
  }

  // In a pipe, the end that is not a transform describes the container.
  if (def?.in) {
    const isPreprocess = getDefinition(def.in)?.type === "transform";
    const containerSchema = isPreprocess ? def.out : def.in;
    return await toInput(containerSchema, value, counterpart);
  }

  return await convertUndeclaredChildren(
    value,
    counterpart,
    def,
    parsed?.value,
  );
}

/** Converts the children of a container whose structure `def` describes. */
function convertDeclaredChildren(
  def: Definition,
  container: object,
  counterpart: Translation,
): Promise<unknown> {
  const findCounterpart = createCounterpartFinder(container, counterpart, def);

  const convertChild = (child: unknown, key: string): unknown => {
    const schema = getChildSchema(def, key);
    if (!schema) return undefined;
    return toInput(schema, child, findCounterpart(child, key));
  };

  return mapChildren(container, convertChild, getDeclaredFields(def));
}

/**
 * Converts the children of any other container, except those that `parsed`
 * lacks.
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
    return toInput(undefined, child, findCounterpart(child, key));
  });
}

/** Matches the elements of a list by content, and other children by key. */
function createCounterpartFinder(
  container: object,
  counterpart: Translation,
  def: Definition | undefined,
): (child: unknown, key: string) => Translation {
  const isList = Array.isArray(container) && def?.type !== "tuple";
  if (isList) return createElementFinder(counterpart);

  return (_child, key) => getChildCounterpart(counterpart, key);
}

/** Whether `value` is valid, and parsing leaves it unchanged. */
async function parsesToItself(
  schema: Schema,
  value: unknown,
): Promise<boolean> {
  const parsed = await tryParse(schema, value);
  return parsed !== undefined && isSameJson(parsed.value, value);
}

/** Finds an alternative that `schema` parses to `value`. */
async function findAlternative(
  schema: Schema,
  value: unknown,
  { alternatives = [] }: Translation,
): Promise<Translation | undefined> {
  for (const alternative of alternatives) {
    if (!isSameJson(value, alternative.output)) continue;

    // The other element may belong to a different branch of a union.
    const parsed = await tryParse(schema, alternative.input);
    if (parsed && isSameJson(value, parsed.value)) return alternative;
  }
  return undefined;
}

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
): Promise<{ value: unknown } | undefined> {
  try {
    const parsed = await parse({ schema, value });
    return parsed.issues.length === 0 ? parsed : undefined;
  } catch {
    return undefined;
  }
}

/** Unwraps a schema and chooses the branch of a union that matches best. */
async function resolveBranch(schema: Schema, value: unknown): Promise<Schema> {
  const unwrapped = unwrap(schema);
  const options = getDefinition(unwrapped)?.options ?? [];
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

/**
 * Rates how well a branch of a union matches a value. A valid value scores
 * highest. Other containers score one point for each declared field they have.
 */
async function scoreBranch(branch: Schema, value: unknown): Promise<number> {
  if (await tryParse(branch, value)) return Infinity;

  const def = getDefinition(branch);
  if (!def || !describesContainer(def, value)) return -Infinity;

  let presentFieldCount = 0;
  for (const [key, field] of Object.entries(def.shape ?? {})) {
    const child = getChild(value, key);

    // A literal field with another value selects another branch.
    const isTag = getDefinition(unwrap(field))?.type === "literal";
    if (isTag && !await tryParse(field, child)) return -1;

    if (child !== undefined) presentFieldCount++;
  }

  return presentFieldCount;
}
