/**
 * The planning rules that unit tests take from a resource's schema. They pass
 * the same `tests/lifecycle_cases.json` as the real planner, but do not call
 * equality functions.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import type { Members } from "../provider.ts";
import { SchemaCursor } from "../schema_cursor.ts";
import { canonicalJson, childOf, isContainer, isEmpty } from "../values.ts";
import { sameOnWire } from "./call.ts";

/** Converts the strings that an `x-equality` rule equates to one value. */
const NORMAL_FORMS: Record<string, (text: string) => unknown> = {
  "case-insensitive": (text) => text.toLowerCase(),
  json: (text) => canonicalJson(JSON.parse(text)),
  timestamp: (text) => new Date(text).toISOString(),
};

/** The rules for one value. */
export class Rules {
  readonly #cursor: SchemaCursor;
  readonly #parent: Rules | undefined;
  readonly #isRequired: boolean;

  /** The rules at `cursor`. */
  constructor(cursor: SchemaCursor, parent?: Rules, isRequired = false) {
    this.#cursor = cursor;
    this.#parent = parent;
    this.#isRequired = isRequired;
  }

  /** The rules of one part of a response to `schema`. */
  static of(schema: Members, part: string): Rules {
    // A prop that is also an output is filled in by the server.
    const outputs = SchemaCursor.of(schema.state, schema.sensitiveState).fields
      .filter((name) => SchemaCursor.of(schema.props).fields.includes(name))
      .map((name) => [name, { "x-computed": true }]);
    const shared = { properties: Object.fromEntries(outputs) };
    return new Rules(SchemaCursor.of(schema[part], part === "props" && shared));
  }

  /** Whether the configuration asks for a value other than the stored one. */
  changed(wanted: unknown, stored: unknown): boolean {
    return this.#differences(wanted, stored).length > 0;
  }

  /** Whether a value marked `x-replaces` has changed. */
  replaces(wanted: unknown, stored: unknown): boolean {
    return this.#differences(wanted, stored).some(([rules, isUnrecorded]) =>
      !isUnrecorded && rules.#inherited("x-replaces").includes(true)
    );
  }

  /** Whether `read` found a difference that no equality rule can explain. */
  drifted(wanted: unknown, found: unknown): boolean {
    return this.#differences(wanted, found)
      .some(([rules]) => !rules.#inherited("x-equality").some(isRecord));
  }

  /** Whether an update has changed an output that is marked `x-stable`. */
  destabilized(before: unknown, after: unknown): boolean {
    return this.#differences(before, after).some(([rules]) =>
      rules.#inherited("x-stable").includes(true)
    );
  }

  /** The result of `read`, with the stored values that it cannot return. */
  refreshed(stored: unknown, found: unknown): unknown {
    if (this.#cursor.is("x-unreadable")) return stored;
    if (found == null && this.#parent) {
      const isKept = this.#isRequired ||
        ["x-replaces", "x-stable"].some((keyword) => this.#cursor.is(keyword));
      return isKept ? stored : found;
    }
    return this.#merge("refreshed", stored, found);
  }

  /** Adds the server's values for the top-level props that it chooses. */
  withChosen(props: unknown, found: unknown): unknown {
    const chosen = keysOf(found)
      .filter((key) =>
        childOf(props, key) == null && this.#child(key).#isFilledIn
      )
      .map((key) => [key, childOf(found, key)]);
    return isRecord(props)
      ? { ...props, ...Object.fromEntries(chosen) }
      : props;
  }

  /** Records the defaults of unreadable props, unless the object was imported. */
  withUnreadableDefaults(props: unknown, stored: unknown): unknown {
    const defaults = this.#cursor.fields.flatMap((key) => {
      const field = this.#cursor.child(key);
      const isRecorded = stored === undefined || childOf(stored, key) != null;
      return isRecorded && field.is("x-unreadable") && field.default != null
        ? [[key, field.default]]
        : [];
    });
    return defaults.length > 0
      ? withDefaults(props, Object.fromEntries(defaults))
      : props;
  }

  get #isFilledIn(): boolean {
    return this.#cursor.is("x-computed") || this.#cursor.is("x-stable") ||
      this.#cursor.all("x-default-function").length > 0;
  }

  /** The outputs of an update, with the unreadable ones that it omits. */
  updated(stored: unknown, returned: unknown): unknown {
    if (this.#cursor.is("x-unreadable") && isEmpty(returned)) return stored;
    if (returned == null && this.#parent) {
      return this.#isRequired ? stored : returned;
    }
    return this.#merge("updated", stored, returned);
  }

  #merge(
    method: "refreshed" | "updated",
    stored: unknown,
    value: unknown,
  ): unknown {
    const merged = (key: string | number): unknown =>
      this.#child(key)[method](childOf(stored, key), childOf(value, key));
    if (Array.isArray(value)) {
      return value.map((item, index) =>
        this.#child(index)[method](predecessor(stored, item, index), item)
      );
    }
    if (value != null && !isRecord(value)) return value;
    const entries = [...new Set([value, stored].flatMap(keysOf))]
      .map((key) => [key, merged(key)])
      .filter(([, child]) => child !== undefined);
    return value || entries.length > 0 ? Object.fromEntries(entries) : null;
  }

  /** The rules of each differing value, and whether it was never recorded. */
  #differences(wanted: unknown, actual: unknown): [Rules, boolean][] {
    const cursor = this.#cursor;
    if (wanted == null && (this.#isFilledIn || actual == null)) return [];
    if (actual == null && (this.#isRequired || cursor.is("x-unreadable"))) {
      return [[this, true]];
    }
    wanted ??= cursor.default;
    actual ??= cursor.default;
    if (this.#equates(wanted, actual)) return [];
    if (Array.isArray(wanted) && Array.isArray(actual)) {
      actual = this.#inOrderOf(wanted, actual);
    }
    const hasParent = actual != null || !this.#parent;
    const nested = [...new Set([wanted, actual].flatMap(keysOf))].flatMap((
      key,
    ) =>
      this.#child(key, hasParent)
        .#differences(childOf(wanted, key), childOf(actual, key))
    );
    const sameStructure = Array.isArray(wanted) && Array.isArray(actual)
      ? wanted.length === actual.length
      : [wanted, actual].every((it) => isRecord(it) || !this.#parent && !it);
    return sameStructure ? nested : [[this, false], ...nested];
  }

  #equates(left: unknown, right: unknown): boolean {
    if (sameOnWire(left, right)) return true;
    if (isEmpty(left) && isEmpty(right)) {
      return this.#cursor.all("x-equality").includes("empty-is-absent");
    }
    if (typeof left !== "string" || typeof right !== "string") return false;
    return this.#inherited("x-equality").some((rule) => {
      const normal = NORMAL_FORMS[String(rule)];
      try {
        return normal !== undefined && normal(left) === normal(right);
      } catch {
        return false;
      }
    });
  }

  /** Sorts an unordered array, so that equal elements share a position. */
  #inOrderOf(wanted: unknown[], actual: unknown[]): unknown[] {
    if (!this.#cursor.all("x-equality").includes("unordered")) return actual;
    const rest = [...actual];
    const matches = wanted.map((item, index) => {
      const at = rest.findIndex((it) => !this.#child(index).changed(item, it));
      return at < 0 ? [] : rest.splice(at, 1);
    });
    return matches.flatMap((it) => it.length > 0 ? it : rest.splice(0, 1))
      .concat(rest);
  }

  /** The values of a keyword here and on all parents. */
  #inherited(keyword: string): unknown[] {
    const outer = this.#parent ? this.#parent.#inherited(keyword) : [];
    return [...outer, ...this.#cursor.all(keyword)];
  }

  #child(key: string | number, exists = true): Rules {
    const isRequired = exists && this.#cursor.requires(String(key));
    return new Rules(this.#cursor.child(key), this, isRequired);
  }
}

/** A JSON value with the fields that it omits taken from `defaults`. */
export function withDefaults(value: unknown, defaults: unknown): unknown {
  if (Array.isArray(value)) {
    return value.map((item, at) => withDefaults(item, childOf(defaults, at)));
  }
  if (!isRecord(value) || !isRecord(defaults)) {
    return value ?? defaults ?? value;
  }
  const keys = Object.keys({ ...value, ...defaults });
  return Object.fromEntries(
    keys.map((key) => [key, withDefaults(value[key], defaults[key])]),
  );
}

/** The element of `stored` with the same `id` or `name`, or else the same position. */
function predecessor(stored: unknown, item: unknown, index: number): unknown {
  const elements = Array.isArray(stored) ? [stored[index], ...stored] : [];
  const key = ["id", "name"].find((key) =>
    childOf(item, key) != null &&
    elements.some((it) => childOf(it, key) != null)
  );
  return elements.find((it) => !key || childOf(it, key) === childOf(item, key));
}

function keysOf(value: unknown): string[] {
  return isContainer(value) ? Object.keys(value) : [];
}
