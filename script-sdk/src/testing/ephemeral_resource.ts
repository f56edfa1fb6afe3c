/**
 * Test helpers for ephemeral resources.
 *
 * @module
 */

import type { EphemeralResourceProvider } from "../ephemeral_resource.ts";
import type { Members } from "../provider.ts";
import { joinSensitive } from "../wire.ts";
import { call, callOptional } from "./call.ts";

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

/** Opens an ephemeral resource. */
export async function open<TProps, TResult, TPrivateData>(
  provider: EphemeralResourceProvider<TProps, TResult, TPrivateData>,
  props: TProps,
): Promise<Opened<TResult>> {
  const answer = await call(provider, "open", { props });
  let { renewAt, privateData } = answer as Members & { renewAt?: number };
  const params = () => privateData == null ? {} : { privateData };
  const close = async () => {
    const answer = await callOptional(provider, "close", params());
    if (answer?.done === false) throw new Error('"close" returned done: false');
  };
  return {
    result: joinSensitive(answer.result, answer.sensitiveResult) as TResult,
    get renewAt() {
      return renewAt;
    },
    async renew() {
      const renewed = await call(provider, "renew", params());
      renewAt = renewed.renewAt as number | undefined;
      privateData = renewed.privateData ?? privateData;
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
