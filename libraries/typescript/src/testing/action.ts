/**
 * Test helpers for actions.
 *
 * @module
 */

import type { ActionProvider } from "../components/action.ts";
import type { Diagnostic } from "../errors/diagnostics.ts";
import { call, type CallOptions, getWarnings } from "./call.ts";

/** The result of invoking an action. */
export interface Invoked {
  /** The reported progress messages, in order. */
  progress: string[];
  /** The reported warnings. */
  warnings: Diagnostic[];
}

/**
 * Invokes an action, and collects its progress messages and warnings.
 *
 * ```ts
 * import { invoke } from "@denobridge/script-sdk/testing";
 * import restart from "./restart.ts";
 *
 * const { progress } = await invoke(restart, { service: "web" });
 * ```
 */
export async function invoke<TProps>(
  provider: ActionProvider<TProps>,
  props: TProps,
  options: CallOptions = {},
): Promise<Invoked> {
  const progress: string[] = [];
  const onProgress = (message: string): void => {
    progress.push(message);
    options.progress?.(message);
  };

  const callOptions = { ...options, progress: onProgress };
  const response = await call(provider, "invoke", { props }, callOptions);
  if (response.done === false) throw new Error('"invoke" returned done: false');

  return { progress, warnings: getWarnings(response) };
}
