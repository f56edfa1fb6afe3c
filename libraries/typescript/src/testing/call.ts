/**
 * Calls a provider's protocol methods from a test.
 *
 * @module
 */

import type { Caller, FakeRun } from "../protocol/context.ts";
import {
  type Diagnostic,
  type Diagnostics,
  hasError,
  isDiagnostics,
} from "../errors/diagnostics.ts";
import { isRecord, jsonReplacer, type PlainObject } from "../values/values.ts";
import { code, RpcError } from "../protocol/json_rpc.ts";
import { normalizeId } from "../values/object_id.ts";
import { dispatch, type Provider } from "../components/provider.ts";

/**
 * For each key of `context.lock`, a promise that all its calls have finished.
 */
const locks = new Map<string, Promise<unknown>>();

/** Options for a test call. */
export interface CallOptions {
  /** Cancels the call. */
  signal?: AbortSignal;
  /** Receives each progress message. */
  progress?: (message: string) => void;
  /** Receives each ID that `create` reports. */
  reportId?: (id: string) => void;
  /** Replaces `run`, so that no command starts. */
  run?: FakeRun;
}

/** Thrown when the provider returns error diagnostics. */
export class OperationFailed extends Error {
  /** All diagnostics in the response. */
  readonly diagnostics: Diagnostic[];
  /** The full response. After a failed `create`, it may contain an ID. */
  readonly answer: PlainObject;

  /** Creates the error from a method's response. */
  constructor(method: string, response: PlainObject & Diagnostics) {
    const { diagnostics } = response;
    const lines = diagnostics.map(formatDiagnostic);
    super([`"${method}" failed:`, ...lines].join("\n  "));

    this.name = "OperationFailed";
    this.diagnostics = diagnostics;
    this.answer = response;
  }
}

/**
 * Formats a diagnostic, for example as `error: Invalid (props.name): too long`.
 */
function formatDiagnostic(diagnostic: Diagnostic): string {
  const { severity, summary, detail, propPath } = diagnostic;

  let text = `${severity}: ${summary}`;
  if (propPath) text += ` (${propPath.join(".")})`;
  if (detail) text += `: ${detail}`;
  return text;
}

/**
 * Calls a protocol method with raw params and returns the raw response. Both
 * pass through JSON, as they would with a real host.
 *
 * @throws {OperationFailed} if the response has error diagnostics.
 * @throws {RpcError} if the provider does not implement the method.
 */
export async function call(
  provider: Provider,
  method: string,
  params: PlainObject,
  options: CallOptions = {},
): Promise<PlainObject> {
  const finished = Promise.withResolvers<void>();
  const caller = createTestCaller(options, finished.promise);

  let returned: unknown;
  try {
    returned = await provider[dispatch](method, roundTrip(params), caller);
  } finally {
    finished.resolve();
  }

  const serializable = stringifyBigIntIds(returned);
  const response = roundTrip(serializable) as PlainObject;
  if (isDiagnostics(response) && hasError(response.diagnostics)) {
    throw new OperationFailed(method, response);
  }
  return response;
}

/**
 * Creates a stand-in for the host during one call. If the call acquires a lock,
 * it holds the lock until `finished` resolves.
 */
function createTestCaller(
  options: CallOptions,
  finished: Promise<void>,
): Caller {
  let heldKeys: string | undefined;

  return {
    signal: options.signal ?? new AbortController().signal,
    reportId: options.reportId,
    fakeRun: options.run,

    progress(message) {
      options.progress?.(message);
      return Promise.resolve();
    },

    async lock(names) {
      const keys = names.map((name) => name.toLowerCase());
      if (heldKeys === JSON.stringify(keys)) return;
      if (heldKeys !== undefined) {
        throw new Error("a call can hold only one lock");
      }
      heldKeys = JSON.stringify(keys);

      // Queue up behind the calls that requested a key earlier.
      const previous = Promise.all(keys.map((key) => locks.get(key)));
      for (const key of keys) locks.set(key, Promise.all([previous, finished]));
      await previous;
    },
  };
}

/**
 * Converts the `bigint` IDs of a response and its listed objects to strings,
 * because parsing JSON would round them.
 */
function stringifyBigIntIds(response: unknown): unknown {
  if (!isRecord(response)) return response;

  const { id, objects } = response;
  const converted = { ...response };
  if (typeof id === "bigint") converted.id = normalizeId(id);
  if (Array.isArray(objects)) {
    converted.objects = objects.map(stringifyBigIntIds);
  }

  return converted;
}

/** Calls an optional method. Returns `undefined` if it is not implemented. */
export async function callOptional(
  ...args: Parameters<typeof call>
): Promise<PlainObject | undefined> {
  try {
    return await call(...args);
  } catch (error) {
    if (error instanceof RpcError && error.code === code.methodNotFound) {
      return undefined;
    }
    throw error;
  }
}

/** Returns the warnings in a successful response. */
export function getWarnings(response: PlainObject): Diagnostic[] {
  return isDiagnostics(response) ? response.diagnostics : [];
}

/** Round-trips a value through JSON. */
export function roundTrip(value: unknown): unknown {
  const text = JSON.stringify(value, jsonReplacer);
  return text === undefined ? null : JSON.parse(text);
}

/**
 * Whether two values have the same JSON, ignoring key order and null fields.
 */
export function isSameOnWire(left: unknown, right: unknown): boolean {
  return toNormalizedJson(left) === toNormalizedJson(right);
}

/** Serializes a value with sorted keys and without null fields. */
function toNormalizedJson(value: unknown): string {
  return JSON.stringify(roundTrip(value), normalizeFields);
}

/** A JSON replacer that sorts fields, and treats null fields as absent. */
function normalizeFields(_key: string, value: unknown): unknown {
  if (!isRecord(value)) return value;

  const entries = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(entries.sort());
}
