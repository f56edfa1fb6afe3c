/**
 * Detects integers that lose digits when JavaScript parses a request.
 *
 * @module
 */

import type { Diagnostic } from "../errors/diagnostics.ts";
import { getChild, reviveExactInteger } from "../values/values.ts";

/** The methods that act on configured props. */
const METHODS_WITH_PROPS = ["create", "update", "read", "open", "invoke"];

/** The parameters that hold configured props. */
const PROPS_PARAMETERS = [
  "props",
  "nextProps",
  "writeOnlyProps",
  "nextWriteOnlyProps",
];

/** Every integer above 2^53 has at least 16 digits. */
const LONG_INTEGER = /\d{16}/;

const HINT =
  "hint: pass the value as a string, or set `exactIntegers: true` in the script's options";

/**
 * Returns an error for each prop whose new value the script would receive
 * rounded. A plan lacks the write-only props, so those fail before their write.
 */
export function roundingErrors(
  method: string,
  line = "",
): Diagnostic[] {
  const isChecked = ["modifyPlan", "create", "update"].includes(method);
  if (!isChecked || !LONG_INTEGER.test(line)) return [];

  const { params } = JSON.parse(line, reviveExactInteger);
  const values = {
    modifyPlan: params.nextProps,
    create: params.writeOnlyProps,
    update: params.writeOnlyChanged && params.nextWriteOnlyProps,
  }[method];
  const current = method === "modifyPlan" ? params.currentProps : undefined;

  return Object.entries(values ?? {})
    .filter(([name, value]) =>
      hasRoundedInteger(value, getChild(current, name))
    )
    .map(([name]) => ({
      severity: "error",
      summary: "The script would receive a rounded integer",
      detail: describeRounding(name),
      propPath: ["props", name],
    }));
}

/**
 * Returns a warning for each prop that reached a method with a rounded integer.
 * `line` is the request's JSON text. A warning quotes no value, because the
 * value may be secret.
 */
export function roundingWarnings(
  method: string,
  params: unknown,
  line = "",
): Diagnostic[] {
  // A refresh receives the stored props, which already caused a warning.
  const isRefresh = method === "read" && getChild(params, "id") !== undefined;
  if (isRefresh || !METHODS_WITH_PROPS.includes(method)) return [];
  if (!LONG_INTEGER.test(line)) return [];

  const exactParams = getChild(JSON.parse(line, reviveExactInteger), "params");

  return PROPS_PARAMETERS
    .flatMap((name) => Object.entries(getChild(exactParams, name) ?? {}))
    .filter(([, value]) => hasRoundedInteger(value))
    .map(([name]) => ({
      severity: "warning",
      summary: "The script received a rounded integer",
      detail: describeRounding(name),
      propPath: ["props", name],
    }));
}

function describeRounding(name: string): string {
  return `\`${name}\` has an integer above 2^53, which a JavaScript number cannot hold exactly.\n\n${HINT}`;
}

/**
 * Whether `value` contains an integer whose digits change in a `number`, and
 * which `current` does not have in the same place.
 */
function hasRoundedInteger(value: unknown, current?: unknown): boolean {
  if (typeof value === "object" && value !== null) {
    return Object.entries(value).some(([key, child]) =>
      hasRoundedInteger(child, getChild(current, key))
    );
  }
  if (typeof value !== "bigint" || value === current) return false;

  const number = Number(value);
  if (!Number.isFinite(number)) return true;

  // 1e30 is not an exact double, but JavaScript prints the same digits again.
  const [digits] = number.toExponential().replace(".", "").split("e");
  const isPrintedExactly = digits === String(value).replace(/0+$/, "");
  return !isPrintedExactly && BigInt(number) !== value;
}
