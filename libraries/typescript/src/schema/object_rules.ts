/**
 * Runs the rules of a Zod object that has unknown fields. A rule's result only
 * counts if the rule has not touched one of them.
 *
 * @module
 */

import {
  findViolations,
  parseOrThrow,
  type Schema,
  type Violation,
} from "./schema.ts";
import { getChild, groupByFirstStep, type Path } from "../values/values.ts";
import {
  describesContainer,
  getChildSchema,
  getDefinition,
  getDelegate,
  withDefinition,
} from "./zod_structure.ts";

/** The objects that exist only while one of their fields is set. */
const GROUPS = ["sensitive", "writeOnly"];

/** A Zod object, and its checks up to the first transform. */
interface RuledObject {
  object: Schema;
  rules: unknown[];
  isTransformed: boolean;
}

/** Returns the issues that an object's rules find in its known fields. */
export async function runObjectRules(
  schema: Schema,
  value: unknown,
  unknownPaths: readonly Path[],
): Promise<Violation[]> {
  const found = findObject(schema, value);
  if (!found?.rules.length) return [];

  // A rule may catch the error, so count the touches too.
  let touches = 0;
  const view = await createView(found.object, value, unknownPaths, () => {
    touches++;
    throw new Error("The value is unknown until apply");
  }).catch(() => undefined);
  if (!view) return [];

  // Zod would read every field, so it parses `{}` and a check swaps the value.
  let payload: { value: unknown } = { value: view };
  const check = (next: typeof payload) =>
    payload = Object.assign(next, { value: view });
  const swap = { _zod: { def: {}, onattach: [], check } };

  const issues: Violation[] = [];
  for (const rule of found.rules) {
    touches = 0;
    const single = withDefinition(found.object, {
      shape: {},
      checks: [swap, rule],
    });
    const result = await findViolations({ schema: single, value: {} }).catch(
      () => [],
    );
    if (touches === 0) issues.push(...result);

    // The remaining rules expect the value that this check has produced.
    if (getDefinition(rule)?.check === "overwrite" || payload.value !== view) {
      break;
    }
  }

  return issues;
}

/** Returns the Zod object that parses `value` first, if there is one. */
function findObject(
  schema: Schema | undefined,
  value: unknown,
): RuledObject | undefined {
  const def = getDefinition(schema);
  if (!schema || !def) return undefined;

  const rules = def.checks ?? [];
  if (def.type === "object" && describesContainer(def, value)) {
    return { object: schema, rules, isTransformed: false };
  }

  const delegate = getDelegate(def, value);
  const inner = findObject(delegate ?? def.in, value);
  if (!inner) return undefined;
  if (!delegate || inner.isTransformed) {
    return { ...inner, isTransformed: true };
  }

  return { ...inner, rules: [...inner.rules, ...rules] };
}

/**
 * Parses the known fields into an object that calls `onTouch` at any access to
 * the others. An array with an unknown element is unknown as a whole, because
 * a set can still change its length and order.
 */
async function createView(
  object: Schema,
  value: unknown,
  unknownPaths: readonly Path[],
  onTouch: () => never,
): Promise<object> {
  const def = getDefinition(object)!;
  const unknown = groupByFirstStep(unknownPaths);
  const selectKnown = <T>(fields: Record<string, T>): Record<string, T> =>
    Object.fromEntries(
      Object.entries(fields).filter(([key]) =>
        !unknown.has(key) && getChildSchema(def, key)
      ),
    );

  const known = await parseOrThrow({
    schema: withDefinition(object, {
      shape: selectKnown(def.shape!),
      checks: [],
    }),
    value: selectKnown(value as Record<string, unknown>),
  }) as Record<string, unknown>;

  for (const [key, paths] of unknown) {
    const child = getChild(value, key);
    const nested = findObject(getChildSchema(def, key), child);
    const isUnknown = paths.some((path) => path.length === 0);
    if (isUnknown || !nested || nested.isTransformed) continue;

    // Any check other than `refine` can replace the nested object.
    const types = nested.rules.map((rule) => getDefinition(rule)?.type);
    if (types.some((type) => type !== "custom")) continue;

    const isUnset = Object.values(child!).every((field) => field === null);
    if (isUnset && GROUPS.includes(key)) continue;

    known[key] = await createView(nested.object, child, paths, onTouch);
    unknown.delete(key);
  }

  const guard =
    <T>(read: (target: object, key: PropertyKey) => T) =>
    (target: object, key: PropertyKey): T =>
      unknown.has(key as string) ? onTouch() : read(target, key);

  return new Proxy(known, {
    get: guard(Reflect.get),
    has: guard(Reflect.has),
    getOwnPropertyDescriptor: guard(Reflect.getOwnPropertyDescriptor),
    ownKeys: (target) => unknown.size > 0 ? onTouch() : Reflect.ownKeys(target),
  });
}
