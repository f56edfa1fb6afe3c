/**
 * Finds out whether an `update` function depends on the option `updateBody`.
 *
 * @module
 */

import type { PlainObject } from "../../values/values.ts";
import { isSent } from "./conversion.ts";
import { omitsServerValue } from "./fields.ts";
import type { AnyDefinition, Layout } from "./layout.ts";

/** Captures a function's destructured parameter, or else the name of its parameter. */
const PARAMETER = /^[^(=]*(?:\(\s*\{(.*?)\}\s*\)|\(\s*([\w$]+))/s;

/**
 * Whether the source of the `update` function shows that it reads `body`. Only
 * a call reveals a read inside a helper.
 */
export function readsBody({ update }: AnyDefinition): boolean {
  if (typeof update !== "function") return false;

  const source = String(update);
  const [, pattern, name] = PARAMETER.exec(source) ?? [];
  if (name === undefined) return /\bbody\b|\.\.\./.test(pattern ?? "");

  const destructured = source.match(/\{[^{}]*\bbody\b[^{}]*\}\s*=\s*([\w$]+)/);
  return source.includes(`${name}.body`) || destructured?.[1] === name;
}

/** Returns the props that only the whole object has. */
export function getWholeOnlyProps(layout: Layout): string[] {
  return layout.propNames.filter((name) =>
    layout.isWritten(name) && !layout.parents.includes(name) &&
    !isSent(layout, "update", name)
  );
}

/** Whether the `update` function's partial body lacks a value of the whole object. */
export function hasPartialBody(
  layout: Layout,
  props: PlainObject | null,
): boolean {
  if (typeof layout.definition.update !== "function") return false;

  return getWholeOnlyProps(layout).some((name) => props?.[name] != null) ||
    omitsServerValue(layout.props, props);
}
