/**
 * Parsing that never fails, for stored values and server responses. They need
 * not satisfy today's schema, and must never block a refresh or a destroy.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import { parse, type Schema } from "./schema.ts";
import { elementFinder, fieldOf, type Translation } from "./translation.ts";
import { childOf, isContainer, mapChildren, sameJson } from "./values.ts";
import {
  childSchema,
  definitionOf,
  describesContainer,
  unwrap,
} from "./zod_structure.ts";

/** Applies defaults and transforms where possible; keeps invalid parts. */
export async function parseLeniently(
  schema: Schema,
  value: unknown,
): Promise<unknown> {
  const parsed = await tryParse(schema, value);
  if (parsed) return parsed.value;
  const def = definitionOf(await resolve(schema, value));
  if (!def || value === undefined || value === null) return value;
  if (def.in && def.out) {
    return parseLeniently(def.out, await parseLeniently(def.in, value));
  }
  if (def.left && def.right && isRecord(value)) {
    const left = await parseLeniently(def.left, value);
    return Object.assign({}, left, await parseLeniently(def.right, value));
  }
  if (!describesContainer(def, value)) return revive(def.type, value);
  return mapChildren(value, (child, key) => {
    const inner = childSchema(def, key);
    return inner && parseLeniently(inner, child);
  }, Object.keys(def.shape ?? {}));
}

/** Restores a value whose type JSON does not have. */
function revive(type: string, value: unknown): unknown {
  if (type === "date" && typeof value === "string") return new Date(value);
  if (type === "bigint" && Number.isInteger(value)) {
    return BigInt(value as number);
  }
  if (type === "set" && Array.isArray(value)) return new Set(value);
  if (type === "map" && isContainer(value)) {
    return new Map(Object.entries(value));
  }
  return value;
}

/**
 * Parses a value that the schema itself produced earlier. Adds defaults and
 * restores types such as `Date`, but does not apply a transform twice.
 */
export async function parseOutput(
  schema: Schema,
  stored: unknown,
): Promise<unknown> {
  const choose = (stored: unknown, parsed: unknown): unknown => {
    if (stored === undefined || sameJson(stored, parsed)) return parsed;
    if (!isContainer(stored) || !isContainer(parsed)) return stored;
    const map = (child: unknown, key: string) =>
      choose(child, childOf(parsed, key));
    return mapChildren(stored, map, Object.keys(parsed));
  };
  return choose(stored, await parseLeniently(schema, stored));
}

/**
 * Converts props that a method returned to the format that users write.
 * Transforms cannot be inverted, so each part that equals its counterpart in
 * `known.output` becomes its counterpart in `known.input`.
 */
export async function toInput(
  schema: Schema | undefined,
  value: unknown,
  known: Translation,
): Promise<unknown> {
  if (sameJson(value, known.output)) return known.input;
  const parsed = schema && await tryParse(schema, value);
  if (parsed && sameJson(parsed.value, known.output)) return known.input;
  if (value === undefined || value === null) return value;
  const resolved = schema && await resolve(schema, value);
  const def = definitionOf(resolved);
  const structure = def && describesContainer(def, value) ? def : undefined;
  const other = schema && !structure &&
    await findAlternative(schema, value, known);
  if (other) return other.input;
  if (def?.reverseTransform) return encode(resolved as unknown as Codec, value);
  if (def?.in && isContainer(value)) {
    const isPreprocess = definitionOf(def.in)?.type === "transform";
    return toInput(isPreprocess ? def.out : def.in, value, known);
  }
  if (!structure && !isContainer(value)) {
    // Normalisation such as `trim` is safe to apply; other transforms are not.
    const twice = parsed && await tryParse(schema, parsed.value);
    return twice && sameJson(twice.value, parsed.value) ? parsed.value : value;
  }
  const counterpart = Array.isArray(value) && def?.type !== "tuple"
    ? elementFinder(known)
    : (_: unknown, key: string) => fieldOf(known, key);
  return mapChildren(value, (child, key) => {
    const inner = structure && childSchema(structure, key);
    const isDropped = structure
      ? !inner
      : isRecord(value) && isRecord(parsed?.value) && !(key in parsed.value);
    return isDropped
      ? undefined
      : toInput(inner, child, counterpart(child, key));
  }, Object.keys(structure?.shape ?? {}));
}

/** An alternative that `schema` parses to `value`. */
async function findAlternative(
  schema: Schema,
  value: unknown,
  { alternatives = [] }: Translation,
): Promise<Translation | undefined> {
  for (const other of alternatives) {
    // The other element may belong to a different branch of a union.
    const parsed = sameJson(value, other.output) &&
      await tryParse(schema, other.input);
    if (parsed && sameJson(value, parsed.value)) return other;
  }
}

interface Codec {
  encodeAsync(value: unknown): Promise<unknown>;
}

async function encode(codec: Codec, value: unknown): Promise<unknown> {
  try {
    return await codec.encodeAsync(value);
  } catch {
    return value;
  }
}

async function tryParse(
  schema: Schema,
  value: unknown,
): Promise<{ value: unknown } | undefined> {
  const parsed = await parse({ schema, value }).catch(() => undefined);
  return parsed?.issues.length === 0 ? parsed : undefined;
}

/** Unwraps a schema and chooses the branch of a union that matches best. */
async function resolve(schema: Schema, value: unknown): Promise<Schema> {
  const options = definitionOf(unwrap(schema))?.options;
  if (!options?.length) return unwrap(schema);
  const branches = await Promise.all(options.map((one) => resolve(one, value)));
  const scores = await Promise.all(branches.map((one) => score(one, value)));
  return branches[scores.indexOf(Math.max(...scores))];
}

/** How well a branch of a union matches; higher is better. */
async function score(branch: Schema, value: unknown): Promise<number> {
  if (await tryParse(branch, value)) return Infinity;
  const def = definitionOf(branch);
  if (!def || !describesContainer(def, value)) return -Infinity;
  let present = 0;
  for (const [key, field] of Object.entries(def.shape ?? {})) {
    const child = childOf(value, key);
    const isTag = definitionOf(unwrap(field))?.type === "literal";
    if (isTag && !await tryParse(field, child)) return -1;
    if (child !== undefined) present += 1;
  }
  return present;
}
