/**
 * Keeps a merge from writing back the empty string that a read has in place of
 * a sensitive output.
 *
 * @module
 */

import { rawRequest } from "../../protocol/context.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getChild,
  isEmpty,
  isRecord,
  isSameJson,
  type PlainObject,
  toRecord,
} from "../../values/values.ts";
import type { Remote } from "./remote.ts";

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
