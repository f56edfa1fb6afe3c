/**
 * Keeps the result of a `create` whose state cannot be written as JSON. The
 * object exists by then, so its ID must reach the host.
 *
 * @module
 */

import type { CreateContext } from "./context.ts";
import { type Diagnostic, isRecord } from "./diagnostics.ts";
import { jsonValue } from "./json_rpc.ts";
import { storedId } from "./object_id.ts";
import type { Members } from "./provider.ts";
import { messageOf } from "./thrown.ts";

/** The fields of a response that hold outputs, and their names in a script. */
const OUTPUT_FIELDS = { state: "state", sensitiveState: "state.sensitive" };

/** Converts the result of `create`, and reports its ID if that fails. */
export async function reportIdOnError<T>(
  returned: unknown,
  context: CreateContext,
  convert: () => T | Promise<T>,
): Promise<T> {
  try {
    return await convert();
  } catch (error) {
    const result = returned as { id?: unknown } | null | undefined;
    const id = storedId(result?.id);
    if (id !== undefined) await context.reportId(id);
    throw error;
  }
}

/** Replaces each output that JSON cannot hold with an error that names it. */
export function withStorableOutputs(response: Members): Members {
  if (serializationError(response) === undefined) return response;

  const reported = response.diagnostics as Diagnostic[] | undefined;
  const diagnostics = [...reported ?? []];
  const storable: Members = { id: response.id, diagnostics };

  for (const [field, path] of Object.entries(OUTPUT_FIELDS)) {
    storable[field] = storableValue(response[field], path, diagnostics);
  }
  return storable;
}

/** Returns `value` without the fields that JSON cannot hold. */
function storableValue(
  value: unknown,
  path: string,
  diagnostics: Diagnostic[],
): unknown {
  const error = serializationError(value);
  if (error === undefined) return value;

  if (!isRecord(value)) {
    diagnostics.push(unstorableOutput(path, error));
    return undefined;
  }

  const fields: Members = {};
  for (const [name, field] of Object.entries(value)) {
    const fieldError = serializationError(field);
    if (fieldError === undefined) {
      fields[name] = field;
    } else {
      diagnostics.push(unstorableOutput(`${path}.${name}`, fieldError));
    }
  }
  return fields;
}

/**
 * Returns the reason why `value` cannot be written as JSON, if there is one.
 */
function serializationError(value: unknown): string | undefined {
  try {
    JSON.stringify(value, jsonValue);
    return undefined;
  } catch (error) {
    const [firstLine] = messageOf(error).split("\n");
    return firstLine;
  }
}

function unstorableOutput(path: string, reason: string): Diagnostic {
  return {
    severity: "error",
    summary: "An output cannot be stored",
    detail:
      `\`${path}\` cannot be converted to JSON (${reason}). The object is stored without it.\n\n` +
      "hint: return plain values instead of a client's response object",
  };
}
