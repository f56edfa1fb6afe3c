/**
 * The planning rules that unit tests take from a resource's schema.
 *
 * These approximate the planner, and do not evaluate `x-equality`.
 * `denobridge check` runs the real planner.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import type { Members } from "../provider.ts";
import { childOf, isContainer } from "../values.ts";
import { sameOnWire } from "./call.ts";

/** The schemas that may apply to one value, across unions and references. */
export class Rules {
  readonly #root: unknown;
  readonly #schemas = new Set<Members>();

  /** The rules of `schemas`, whose references point into `root`. */
  constructor(root: unknown, schemas: unknown[] = [root]) {
    this.#root = root;
    schemas.forEach((schema) => this.#add(schema));
  }

  /** The rules of the props in a response to `schema`. */
  static ofProps({ props, state, sensitiveState }: Members): Rules {
    // A prop that is also an output is filled in by the server.
    const outputs = [state, sensitiveState]
      .flatMap((schema) => keysOf(childOf(schema, "properties")))
      .map((name) => [name, { "x-computed": true }]);
    return new Rules(props, [props, {
      properties: Object.fromEntries(outputs),
    }]);
  }

  /** Whether the configuration asks for a value other than the stored one. */
  changed(wanted: unknown, stored: unknown): boolean {
    return this.#differences(wanted, stored).length > 0;
  }

  /** Whether a value marked `x-replaces` has changed. */
  replaces(wanted: unknown, stored: unknown): boolean {
    return this.#differences(wanted, stored)
      .some((path) => path.some((rules) => rules.#keyword("x-replaces")));
  }

  /** Whether `read` found a difference that `x-equality` cannot explain. */
  drifted(wanted: unknown, found: unknown): boolean {
    return this.#differences(wanted, found)
      .some((path) => !path.some((rules) => rules.#keyword("x-equality")));
  }

  /** For each difference, the rules along its path. */
  #differences(wanted: unknown, actual: unknown): Rules[][] {
    const isFilledIn = this.#keyword("x-computed") ||
      this.#keyword("x-default-function");
    if (wanted == null && isFilledIn) return [];
    wanted ??= this.#keyword("default");
    actual ??= this.#keyword("default");
    if (sameOnWire(wanted, actual)) return [];
    const nested = [...new Set([wanted, actual].flatMap(keysOf))]
      .flatMap((key) =>
        this.#child(key).#differences(
          childOf(wanted, key),
          childOf(actual, key),
        )
      )
      .map((path) => [this, ...path]);
    const sameStructure = Array.isArray(wanted) && Array.isArray(actual)
      ? wanted.length === actual.length
      : isRecord(wanted) && isRecord(actual);
    return sameStructure ? nested : [[this], ...nested];
  }

  #add(schema: unknown): void {
    if (!isRecord(schema) || this.#schemas.has(schema)) return;
    this.#schemas.add(schema);
    const { $ref, allOf, anyOf, oneOf } = schema;
    [allOf, anyOf, oneOf].flat().forEach((part) => this.#add(part));
    if (typeof $ref === "string") {
      this.#add($ref.split("/").slice(1).reduce(childOf, this.#root));
    }
  }

  #keyword(name: string): unknown {
    return [...this.#schemas].find((schema) => name in schema)?.[name];
  }

  #child(key: string): Rules {
    const schemas = [...this.#schemas].map((schema) =>
      childOf(schema.properties ?? schema.prefixItems, key) ?? schema.items ??
        schema.additionalProperties
    );
    return new Rules(this.#root, schemas);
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

function keysOf(value: unknown): string[] {
  return isContainer(value) ? Object.keys(value) : [];
}
