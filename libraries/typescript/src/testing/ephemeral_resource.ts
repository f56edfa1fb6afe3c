/**
 * Test helpers for ephemeral resources.
 *
 * @module
 */

import type { EphemeralResourceProvider } from "../components/ephemeral_resource.ts";
import { joinSensitive } from "../protocol/wire.ts";
import { call, callOptional, type CallOptions } from "./call.ts";

/** An open ephemeral resource. `await using` closes it automatically. */
export interface Opened<TResult> extends AsyncDisposable {
  /** The result of `open`, with secrets under `sensitive`. */
  readonly result: TResult;
  /** The next renewal time, as a Unix timestamp in seconds. */
  readonly renewAt: number | undefined;
  /** Renews the resource. */
  renew(): Promise<void>;
  /** Closes the resource, if the provider implements `close`. */
  close(): Promise<void>;
}

/**
 * Opens an ephemeral resource.
 *
 * ```ts
 * import { open } from "@denobridge/script-sdk/testing";
 * import session from "./session.ts";
 *
 * await using opened = await open(session, { user: "ada" });
 * await opened.renew();
 * ```
 */
export async function open<TProps, TResult, TPrivateData>(
  provider: EphemeralResourceProvider<TProps, TResult, TPrivateData>,
  props: TProps,
  options?: Pick<CallOptions, "run">,
): Promise<Opened<TResult>> {
  const opened = await call(provider, "open", { props }, options);
  let renewAt = opened.renewAt as number | undefined;

  // Requests omit private data that is `null`.
  let privateData = opened.privateData ?? undefined;

  async function renew(): Promise<void> {
    const renewed = await call(provider, "renew", { privateData }, options);
    renewAt = renewed.renewAt as number | undefined;
    privateData = renewed.privateData ?? privateData;
  }

  async function close(): Promise<void> {
    const params = { privateData };
    const closed = await callOptional(provider, "close", params, options);
    if (closed?.done === false) throw new Error('"close" returned done: false');
  }

  return {
    result: joinSensitive(opened.result, opened.sensitiveResult) as TResult,
    get renewAt() {
      return renewAt;
    },
    renew,
    close,
    [Symbol.asyncDispose]: close,
  };
}
