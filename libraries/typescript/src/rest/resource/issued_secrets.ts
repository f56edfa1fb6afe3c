/**
 * Repeats the secrets that the server has issued, so that an update does not
 * erase them.
 *
 * @module
 */

import { rawRequest } from "../../protocol/context.ts";
import type { Step } from "../../schema/schema.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  copyTree,
  getChild,
  isEmpty,
  isRecord,
  isSameJson,
  type PlainObject,
  setField,
  toArray,
  toRecord,
} from "../../values/values.ts";
import { narrowToProps } from "./branches.ts";
import { holdsIssuedValue, readChosenProps } from "./chosen_props.ts";
import { isSent, readMaskedProp } from "./conversion.ts";
import { findCounterparts } from "./counterparts.ts";
import { contains } from "./facts.ts";
import type { Layout } from "./layout.ts";
import { unmask } from "./masks.ts";
import type { Remote } from "./remote.ts";

/** One place in the props. */
interface Place {
  schema: SchemaCursor;
  path: Step[];
  configured: unknown;
  /** The value in the state, or in the response to the create. */
  issued: unknown;
  /** The value in a read, without masks. */
  returned: unknown;
  /** Whether the read has the object around this place. */
  hasParent: boolean;
}

/** The secrets that a request would erase. */
export interface IssuedSecrets {
  /** The props that need a secret, with that secret. */
  filled: PlainObject;
  /** The secrets of existing objects that are neither stored nor returned. */
  unknownPaths: Step[][];
}

/** Returns the element of `list` for each of the configured `items`. */
type Pairing = (
  schema: SchemaCursor,
  items: unknown[],
  list: unknown,
) => unknown[];

const pairByFields: Pairing = (schema, items, list) => {
  const names = new Map(schema.fields.map((name) => [name, name]));
  return findCounterparts(items, list, names);
};

/** Returns the props that need a secret from a create's `response`, with that secret. */
export function getRepeatedProps(
  remote: Remote,
  response: unknown,
): PlainObject {
  const issued = readChosenProps(remote, [response]);
  return collect(remote, issued, undefined, pairByFields).filled;
}

/** Finds the secrets that an update must repeat. `read` takes precedence over the state. */
export function findIssuedSecrets(
  remote: Remote,
  read: unknown,
): IssuedSecrets {
  const stored = getChild(remote.context[rawRequest], "chosenProps");

  // The provider has already put each list into the order of the props.
  return collect(remote, stored, read, (_, _items, list) => toArray(list));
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

function collect(
  remote: Remote,
  issuedProps: unknown,
  read: unknown,
  pair: Pairing,
): IssuedSecrets {
  const { fields, layout, props } = remote;
  const secrets: IssuedSecrets = { filled: {}, unknownPaths: [] };

  for (const name of layout.propNames) {
    const schema = layout.props.child(name);
    const issued = getChild(issuedProps, name);
    if (!isSent(layout, "update", name) || !mayHoldOne(schema, issued)) {
      continue;
    }

    const configured = props?.[name];
    const returned = unmask(schema, readMaskedProp(remote, read, name), null);

    // A `null` says that the object has no such secret.
    const hasParent = read !== undefined && fields.read(read, name) !== null;
    const root = { schema, path: [name], configured, issued, returned };

    for (const place of findOmitted(layout, { ...root, hasParent }, pair)) {
      const value = complete(place) ?? getReturnedSecret(layout, place);
      if (value !== undefined) {
        secrets.filled[name] ??= copyTree(configured);
        setField(secrets.filled, place.path.map(String), value);
      } else if (isUnknownSecret(place)) {
        secrets.unknownPaths.push(place.path);
      }
    }
  }
  return secrets;
}

/** Yields the places that the server chooses, and that a request would erase. */
function* findOmitted(
  layout: Layout,
  place: Place,
  pair: Pairing,
): Generator<Place> {
  const { schema, path, configured } = place;
  if (!mayHoldOne(schema, place.issued)) return;

  if (configured === undefined) {
    if (schema.isComputed && !keepsOmitted(layout, path)) yield place;
  } else if (Array.isArray(configured)) {
    const issued = pair(schema.child(0), configured, place.issued);
    const returned = pairByFields(schema.child(0), configured, place.returned);

    for (const index of configured.keys()) {
      const element = enter({ ...place, issued, returned }, index);
      yield* findOmitted(layout, element, pair);
    }
  } else if (isRecord(configured)) {
    const branch = { ...place, schema: narrowToProps(schema, configured) };
    const keys = new Set([...branch.schema.fields, ...Object.keys(configured)]);

    for (const key of keys) {
      yield* findOmitted(layout, enter(branch, key), pair);
    }
  }
}

function enter(parent: Place, key: Step): Place {
  return {
    schema: parent.schema.child(key),
    path: [...parent.path, key],
    configured: getChild(parent.configured, key),
    issued: getChild(parent.issued, key),
    returned: getChild(parent.returned, key),
    hasParent: parent.returned != null,
  };
}

/** Whether a value of `schema` can be or contain an issued secret. */
function mayHoldOne(schema: SchemaCursor, issued: unknown): boolean {
  const isHidden = (field: SchemaCursor): boolean =>
    field.isSensitive || field.is("x-unreadable");

  return holdsIssuedValue(schema, issued) ||
    contains(schema, (field) => field.isComputed && contains(field, isHidden));
}

/** Returns the read's value with the issued secrets that it lacks, if it lacks any. */
function complete(place: Place): unknown {
  const { schema, issued, returned } = place;
  if (!holdsIssuedValue(schema, issued)) return undefined;
  if (isEmpty(returned)) return issued;
  if (!isRecord(returned)) return undefined;

  const completed = { ...returned };
  for (const key of Object.keys(toRecord(issued))) {
    const value = complete(enter(place, key));
    if (value !== undefined) completed[key] = value;
  }
  return isSameJson(completed, returned) ? undefined : completed;
}

/** Returns a secret of the read for a partial body. A whole one repeats it anyway. */
function getReturnedSecret(
  layout: Layout,
  { schema, returned }: Place,
): unknown {
  const isNeeded = !layout.sendsWholeObject("update") &&
    !schema.is("x-unreadable") && holdsIssuedValue(schema, returned);
  return isNeeded ? returned : undefined;
}

function isUnknownSecret({ schema, returned, hasParent }: Place): boolean {
  return hasParent && schema.isSensitive && isEmpty(returned);
}

/** Whether the server keeps the value at `path` if an update leaves it out. */
function keepsOmitted(layout: Layout, path: Step[]): boolean {
  if (layout.sendsWholeObject("update")) return false;

  const isTopLevel = path.length === 1 && !layout.isNested(String(path[0]));
  return isTopLevel || layout.canOmit(path);
}
