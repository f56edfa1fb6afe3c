/**
 * Keeps the result of a `create` whose state cannot be written as JSON. The
 * object exists by then, so its ID must reach the host.
 *
 * @module
 */

import type { CreateContext } from "../protocol/context.ts";
import type { Diagnostic } from "../errors/diagnostics.ts";
import { isRecord, jsonReplacer, type PlainObject } from "../values/values.ts";
import { normalizeId } from "../values/object_id.ts";
import { getMessage } from "../errors/thrown.ts";

/** The fields of a response that hold outputs, and their names in a script. */
const OUTPUT_FIELDS = { state: "state", sensitiveState: "state.sensitive" };

/**
 * Runs `convert` on behalf of a `create` that has `returned` a result. If it
 * throws, first reports the ID in that result, so that the host still tracks
 * the new object.
 */
export async function reportIdOnError<T>(
  returned: unknown,
  context: CreateContext,
  convert: () => T | Promise<T>,
): Promise<T> {
  try {
    return await convert();
  } catch (error) {
    const result = returned as { id?: unknown } | null | undefined;
    const id = normalizeId(result?.id);
    if (id !== undefined) await context.reportId(id);
    throw error;
  }
}

/**
 * Returns `response` if JSON can hold it. Otherwise, keeps only its ID,
 * diagnostics and serializable outputs, and adds an error for each dropped
 * output.
 */
export function withStorableOutputs(response: PlainObject): PlainObject {
  if (findSerializationError(response) === undefined) return response;

  const ownDiagnostics = response.diagnostics ?? [];
  const diagnostics = [...ownDiagnostics as Diagnostic[]];
  const storable: PlainObject = { id: response.id, diagnostics };

  for (const [field, path] of Object.entries(OUTPUT_FIELDS)) {
    storable[field] = dropUnstorable(response[field], path, diagnostics);
  }
  return storable;
}

/**
 * Drops the parts of `value` that JSON cannot hold, and adds an error to
 * `diagnostics` for each. An object loses only the affected top-level fields;
 * any other value becomes `undefined`. Errors refer to the value as `path`.
 */
function dropUnstorable(
  value: unknown,
  path: string,
  diagnostics: Diagnostic[],
): unknown {
  const error = findSerializationError(value);
  if (error === undefined) return value;

  if (!isRecord(value)) {
    diagnostics.push(createUnstorableDiagnostic(path, error));
    return undefined;
  }

  const fields: PlainObject = {};
  for (const [name, field] of Object.entries(value)) {
    const fieldError = findSerializationError(field);
    if (fieldError === undefined) {
      fields[name] = field;
    } else {
      diagnostics.push(
        createUnstorableDiagnostic(`${path}.${name}`, fieldError),
      );
    }
  }
  return fields;
}

/**
 * Returns the reason why `value` cannot be written as JSON, if there is one.
 */
function findSerializationError(value: unknown): string | undefined {
  try {
    JSON.stringify(value, jsonReplacer);
    return undefined;
  } catch (error) {
    const [firstLine] = getMessage(error).split("\n");
    return firstLine;
  }
}

/** Creates the error for the output at `path`, which JSON cannot hold. */
function createUnstorableDiagnostic(path: string, reason: string): Diagnostic {
  return {
    severity: "error",
    summary: "An output cannot be stored",
    detail:
      `\`${path}\` cannot be converted to JSON (${reason}). The object is stored without it.\n\n` +
      "hint: return plain values instead of a client's response object",
  };
}
