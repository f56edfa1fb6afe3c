/**
 * Calls a provider's protocol methods from a test.
 *
 * @module
 */

import type { Caller } from "../context.ts";
import {
  type Diagnostic,
  type Diagnostics,
  hasError,
  isDiagnostics,
  isRecord,
} from "../diagnostics.ts";
import { code, jsonValue, RpcError } from "../json_rpc.ts";
import { storedId } from "../object_id.ts";
import { dispatch, type Members, type Provider } from "../provider.ts";

/** For each key of `context.lock`, the end of the last call that wants it. */
const locks = new Map<string, Promise<unknown>>();

/** Options for a test call. */
export interface CallOptions {
  /** Cancels the call. */
  signal?: AbortSignal;
  /** Receives each progress message. */
  progress?: (message: string) => void;
  /** Receives each ID that `create` reports. */
  reportId?: (id: string) => void;
}

/** Thrown when the provider returns error diagnostics. */
export class OperationFailed extends Error {
  /** All diagnostics in the response. */
  readonly diagnostics: Diagnostic[];
  /** The full response. After a failed `create`, it may contain an ID. */
  readonly answer: Members;

  /** Creates the error from a method's response. */
  constructor(method: string, answer: Members & Diagnostics) {
    const { diagnostics } = answer;
    const lines = diagnostics.map(formatDiagnostic);
    super([`"${method}" failed:`, ...lines].join("\n  "));

    this.name = "OperationFailed";
    this.diagnostics = diagnostics;
    this.answer = answer;
  }
}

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
  params: Members,
  options: CallOptions = {},
): Promise<Members> {
  const ended = Promise.withResolvers<void>();
  const caller = testCaller(options, ended.promise);

  let returned: unknown;
  try {
    returned = await provider[dispatch](method, roundTrip(params), caller);
  } finally {
    ended.resolve();
  }

  const response = roundTrip(withExactIds(returned)) as Members;
  if (isDiagnostics(response) && hasError(response.diagnostics)) {
    throw new OperationFailed(method, response);
  }
  return response;
}

/**
 * Creates the caller for one call, which holds its lock until `ended` resolves.
 */
function testCaller(options: CallOptions, ended: Promise<void>): Caller {
  let heldKey: string | undefined;

  return {
    signal: options.signal ?? new AbortController().signal,
    reportId: options.reportId,

    progress(message) {
      options.progress?.(message);
      return Promise.resolve();
    },

    async lock(key) {
      if (heldKey === key) return;
      if (heldKey !== undefined) {
        throw new Error("a call can hold only one lock");
      }
      heldKey = key;

      const previous = locks.get(key);
      locks.set(key, Promise.all([previous, ended]));
      await previous;
    },
  };
}

/** Converts `bigint` IDs to strings, because parsing JSON would round them. */
function withExactIds(response: unknown): unknown {
  if (!isRecord(response)) return response;

  const { id, objects } = response;
  const converted = { ...response };
  if (typeof id === "bigint") converted.id = storedId(id);
  if (Array.isArray(objects)) converted.objects = objects.map(withExactIds);

  return converted;
}

/** Calls an optional method. Returns `undefined` if it is not implemented. */
export async function callOptional(
  ...args: Parameters<typeof call>
): Promise<Members | undefined> {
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
export function warningsOf(response: Members): Diagnostic[] {
  return isDiagnostics(response) ? response.diagnostics : [];
}

/** Round-trips a value through JSON. */
export function roundTrip(value: unknown): unknown {
  const text = JSON.stringify(value, jsonValue);
  return text === undefined ? null : JSON.parse(text);
}

/** Whether two values are the same on the wire. */
export function sameOnWire(left: unknown, right: unknown): boolean {
  return normalizedJson(left) === normalizedJson(right);
}

function normalizedJson(value: unknown): string {
  return JSON.stringify(roundTrip(value), normalizeFields);
}

/** A JSON replacer that sorts fields, and treats null fields as absent. */
function normalizeFields(_key: string, value: unknown): unknown {
  if (!isRecord(value)) return value;

  const entries = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(entries.sort());
}
