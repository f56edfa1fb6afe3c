/**
 * Reports the required props that a read lacks. Their stored values stay, so no
 * refresh can show that they have changed.
 *
 * @module
 */

import { DiagnosticsError } from "../../errors/diagnostics.ts";
import {
  getField,
  isEmpty,
  isRecord,
  type PlainObject,
} from "../../values/values.ts";
import type { Remote } from "./remote.ts";

const WRAPPED_SUMMARY = "The response has none of the props";

/** Warns about the required props that `object` lacks without a reason. */
export function warnAboutAbsentProps(
  remote: Remote,
  object: PlainObject,
): void {
  const { context, layout, props } = remote;

  const wrapper = findWrapper(remote, object);
  if (wrapper !== undefined) {
    return context.warn(WRAPPED_SUMMARY, describeWrapper(wrapper));
  }

  for (const name of getReadableProps(remote)) {
    // A secret is rarely returned, and many servers omit an empty value.
    const isExpected = layout.props.requires(name) &&
      !layout.props.child(name).isSensitive &&
      Boolean(props?.[name]) && !isEmpty(props?.[name]);
    const hasOwnWarning = layout.replaceOnChangeProps.includes(name);
    if (!isExpected || hasOwnWarning || hasProp(remote, object, name)) continue;

    context.warn(
      "The server did not return a configured value",
      `The server omitted \`${name}\`, so the plan cannot show whether it has changed.\n\n` +
        "hint: check the value on the server. If such a response means that the object was deleted or reset, set `isDeleted` in the script\n" +
        "hint: otherwise, map the prop in `fields`, or mark it `x-unreadable` if the API never returns it",
      ["props", name],
    );
  }
}

/** Throws if `object` is an envelope, which cannot show the result of a write. */
export function ensureUnwrapped(remote: Remote, object: PlainObject): void {
  const wrapper = findWrapper(remote, object);
  if (wrapper === undefined || remote.layout.check?.isTrial) return;

  const detail = describeWrapper(wrapper);
  throw new DiagnosticsError([
    { severity: "error", summary: WRAPPED_SUMMARY, detail },
  ]);
}

/** Returns the configured secrets that `object` lacks, which are unreadable in effect. */
export function findAbsentSecrets(
  remote: Remote,
  object: PlainObject,
): string[] {
  return getReadableProps(remote).filter((name) =>
    remote.layout.props.child(name).isSensitive &&
    remote.props?.[name] != null && !hasProp(remote, object, name)
  );
}

/** Returns the field of `object` that has the props, if `object` has no declared field. */
function findWrapper(remote: Remote, object: PlainObject): string | undefined {
  const { id, state } = remote.layout;
  const names = getReadableProps(remote);

  const declared = [...names, ...id.names, ...state.fields];
  if (declared.some((name) => hasProp(remote, object, name))) return undefined;

  return Object.keys(object).find((key) =>
    isRecord(object[key]) &&
    names.some((name) => hasProp(remote, object[key], name))
  );
}

function describeWrapper(wrapper: string): string {
  return `The server wraps the object in the field "${wrapper}".\n\n` +
    `hint: in \`defineApi\` or the resource, set \`unwrap: "${wrapper}"\``;
}

/** Returns the props that only the fields of a response can supply. */
function getReadableProps({ layout }: Remote): string[] {
  if (!layout.readsFields) return [];

  return layout.propNames.filter((name) =>
    !layout.id.names.includes(name) && layout.isWritten(name) &&
    !layout.props.child(name).is("x-unreadable")
  );
}

function hasProp({ fields }: Remote, object: unknown, name: string): boolean {
  return getField(object, fields.getMapping(name).read) !== undefined;
}
