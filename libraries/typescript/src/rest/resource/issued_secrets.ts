/**
 * Repeats the secrets that the server has issued and that its reads hide, so
 * that an update does not erase them.
 *
 * @module
 */

import { rawRequest } from "../../protocol/context.ts";
import type { Step } from "../../schema/schema.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getChild,
  isEmpty,
  isRecord,
  isSameJson,
  type PlainObject,
  toArray,
  toRecord,
} from "../../values/values.ts";
import { holdsIssuedValue, readChosenProps } from "./chosen_props.ts";
import { readMaskedProp } from "./conversion.ts";
import { findCounterparts } from "./counterparts.ts";
import type { Layout } from "./layout.ts";
import { unmask } from "./masks.ts";
import type { Remote } from "./remote.ts";

/** One place in the props. */
interface Place {
  schema: SchemaCursor;
  path: Step[];
  configured: unknown;
  issued: unknown;
  /** What a read has there. Inside a list, one value for each element. */
  returned: unknown[];
}

/** Returns the element of `issued` for each of the configured `items`. */
type Pairing = (
  schema: SchemaCursor,
  items: unknown[],
  issued: unknown[],
) => unknown[];

/** Returns the props that need a secret from a create's `response`, with that secret. */
export function getRepeatedProps(
  remote: Remote,
  response: unknown,
): PlainObject {
  const pair: Pairing = (schema, items, issued) => {
    const names = new Map(schema.fields.map((name) => [name, name]));
    return findCounterparts(items, issued, names);
  };
  return fillProps(remote, readChosenProps(remote, [response]), {}, pair);
}

/** Returns the props that need a stored secret that `read` lacks, with that secret. */
export function getUnreadProps(remote: Remote, read: unknown): PlainObject {
  const stored = toRecord(getChild(remote.context[rawRequest], "chosenProps"));

  // The provider has already put each list into the order of the props.
  return fillProps(remote, stored, read, (_schema, _items, issued) => issued);
}

/** Returns both sides of an update that sends the props in `filled`. */
export function withSecrets(
  remote: Remote,
  currentProps: PlainObject | null,
  filled: PlainObject,
): [Remote, PlainObject] {
  // An omitted prop must not look like a change. A configured one may be one.
  const omitted = Object.entries(filled).filter(([name]) =>
    remote.props?.[name] === undefined
  );
  return [
    remote.withId(remote.id, { ...remote.props, ...filled }),
    { ...currentProps, ...Object.fromEntries(omitted) },
  ];
}

/** Returns a merge patch that sets each sensitive output that `read` has as `""`. */
export function createOutputPatch(remote: Remote, read: unknown): PlainObject {
  const { context, fields, layout } = remote;
  const { currentState, currentSensitiveState } = toRecord(context[rawRequest]);
  const patch: PlainObject = {};

  const groups = [
    [layout.state, currentState],
    [layout.state.child("sensitive"), currentSensitiveState],
  ] as const;
  for (const [group, stored] of groups) {
    for (const name of group.fields) {
      const mapping = fields.getMapping(name);
      if (mapping.decode || !isSameJson(mapping.read, mapping.write)) continue;

      const schema = group.child(name);
      const value = pickBlanked(
        schema,
        getChild(stored, name),
        fields.read(read, name, schema),
        group.isSensitive,
      );
      if (!isEmpty(value)) fields.write(patch, name, schema, { value });
    }
  }
  return patch;
}

/** Returns the secrets in `stored` for which `returned` has `""`. */
function pickBlanked(
  schema: SchemaCursor,
  stored: unknown,
  returned: unknown,
  isInSecret: boolean,
): unknown {
  const isSecret = isInSecret || schema.isSensitive;
  if (!isRecord(stored)) return isSecret && returned === "" ? stored : null;

  const entries = Object.entries(stored).map(([key, value]) => [
    key,
    pickBlanked(schema.child(key), value, getChild(returned, key), isSecret),
  ]);
  return Object.fromEntries(entries.filter(([, value]) => !isEmpty(value)));
}

function fillProps(
  remote: Remote,
  issuedProps: PlainObject,
  read: unknown,
  pair: Pairing,
): PlainObject {
  const { layout, props } = remote;

  const entries = Object.entries(issuedProps).map(([name, issued]) => {
    const schema = layout.props.child(name);
    const shown = unmask(schema, readMaskedProp(remote, read, name), undefined);
    const place = { schema, path: [name], configured: props?.[name], issued };
    return [name, fill(layout, { ...place, returned: [shown] }, pair)] as const;
  });
  return Object.fromEntries(
    entries.filter(([name, value]) =>
      value !== undefined && !isSameJson(value, props?.[name])
    ),
  );
}

/** Returns the configured value of a place, with the secrets that a request would erase. */
function fill(layout: Layout, place: Place, pair: Pairing): unknown {
  const { schema, path, configured, issued, returned } = place;
  if (!holdsIssuedValue(schema, issued)) return configured;

  if (configured === undefined) {
    const isAtRisk = schema.isComputed && !keepsOmitted(layout, path);
    return isAtRisk ? complete(place) : undefined;
  }

  if (Array.isArray(configured)) {
    const partners = pair(schema.child(0), configured, toArray(issued));
    return configured.map((item, index) =>
      fill(layout, {
        schema: schema.child(index),
        path: [...path, index],
        configured: item,
        issued: partners[index],
        returned: returned.flatMap(toArray),
      }, pair)
    );
  }
  if (!isRecord(configured)) return configured;

  return mapFields(place, configured, (field) => fill(layout, field, pair));
}

/**
 * Returns the value of a place that the server chooses as a whole, or nothing if
 * the read has all of its secrets.
 */
function complete(place: Place): unknown {
  if (!holdsIssuedValue(place.schema, place.issued)) return undefined;

  const [shown] = place.returned.filter((value) => !isEmpty(value));
  if (shown === undefined) return place.issued;

  // Inside a list, the read's value may be that of another element.
  const isInList = place.path.some((step) => typeof step === "number");
  if (!isRecord(shown) || isInList) return undefined;

  const completed = mapFields(place, shown, complete);
  return isSameJson(completed, shown) ? undefined : completed;
}

/** Returns `object` with what `resolve` returns for each issued field. */
function mapFields(
  { schema, path, configured, issued, returned }: Place,
  object: PlainObject,
  resolve: (field: Place) => unknown,
): PlainObject {
  const entries = Object.entries(toRecord(issued)).map(([key, value]) => [
    key,
    resolve({
      schema: schema.child(key),
      path: [...path, key],
      configured: getChild(configured, key),
      issued: value,
      returned: returned.map((parent) => getChild(parent, key)),
    }),
  ]);

  const resolved = entries.filter(([, value]) => value !== undefined);
  return { ...object, ...Object.fromEntries(resolved) };
}

/** Whether the server keeps the value at `path` if an update leaves it out. */
function keepsOmitted(layout: Layout, path: Step[]): boolean {
  if (layout.sendsWholeObject("update")) return false;

  const isTopLevel = path.length === 1 && !layout.isNested(String(path[0]));
  return isTopLevel || layout.canOmit(path);
}
