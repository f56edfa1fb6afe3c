/**
 * Calls a provider's protocol methods from a test.
 *
 * @module
 */

import {
  type Diagnostic,
  type Diagnostics,
  hasError,
  isDiagnostics,
  isRecord,
} from "../diagnostics.ts";
import { jsonValue, RpcError } from "../json_rpc.ts";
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
    const texts = diagnostics.map(({ severity, summary, detail, propPath }) => {
      const place = propPath ? ` (${propPath.join(".")})` : "";
      return `\n  ${severity}: ${summary}${place}${
        detail ? `: ${detail}` : ""
      }`;
    });
    super(`"${method}" failed:${texts.join("")}`);
    this.name = "OperationFailed";
    this.diagnostics = diagnostics;
    this.answer = answer;
  }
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
  let held: string | undefined;
  const caller = {
    async lock(key: string): Promise<void> {
      if (held === key) return;
      if (held !== undefined) throw new Error("a call can hold only one lock");
      const previous = locks.get(held = key);
      locks.set(key, Promise.all([previous, ended.promise]));
      await previous;
    },
    signal: options.signal ?? new AbortController().signal,
    reportId: options.reportId,
    progress: (message: string) => {
      options.progress?.(message);
      return Promise.resolve();
    },
  };
  const answer = await provider[dispatch](method, transmitted(params), caller)
    .finally(ended.resolve);
  const received = transmitted(withExactIds(answer)) as Members;
  if (isDiagnostics(received) && hasError(received.diagnostics)) {
    throw new OperationFailed(method, received);
  }
  return received;
}

/** Converts `bigint` IDs to strings, because parsing JSON would round them. */
function withExactIds(answer: unknown): unknown {
  if (!isRecord(answer)) return answer;
  const { id, objects } = answer;
  return {
    ...answer,
    ...(typeof id === "bigint" && { id: storedId(id) }),
    ...(Array.isArray(objects) && { objects: objects.map(withExactIds) }),
  };
}

/** Calls an optional method. Returns `undefined` if it is not implemented. */
export async function callOptional(
  ...args: Parameters<typeof call>
): Promise<Members | undefined> {
  try {
    return await call(...args);
  } catch (error) {
    if (error instanceof RpcError && error.code === -32601) return undefined;
    throw error;
  }
}

/** The warnings in a response. */
export function warningsOf(answer: Members): Diagnostic[] {
  return isDiagnostics(answer) ? answer.diagnostics : [];
}

/** Round-trips a value through JSON. */
export function transmitted(value: unknown): unknown {
  const text = JSON.stringify(value, jsonValue);
  return text === undefined ? null : JSON.parse(text);
}

/** Whether two values are the same on the wire. */
export function sameOnWire(left: unknown, right: unknown): boolean {
  return sorted(left) === sorted(right);
}

function sorted(value: unknown): string {
  return JSON.stringify(
    transmitted(value),
    (_, member) =>
      typeof member === "object" && member !== null && !Array.isArray(member)
        // Null and absent fields are equivalent.
        ? Object.fromEntries(
          Object.entries(member).filter(([, inner]) => inner !== null).sort(),
        )
        : member,
  );
}
