/**
 * Test helpers for actions.
 *
 * @module
 */

import type { ActionProvider } from "../action.ts";
import type { Diagnostic } from "../diagnostics.ts";
import { call, type CallOptions, warningsOf } from "./call.ts";

/** The result of invoking an action. */
export interface Invoked {
  /** The reported progress messages, in order. */
  progress: string[];
  /** The reported warnings. */
  warnings: Diagnostic[];
}

/** Invokes an action. */
export async function invoke<TProps>(
  provider: ActionProvider<TProps>,
  props: TProps,
  options: CallOptions = {},
): Promise<Invoked> {
  const progress: string[] = [];
  const answer = await call(provider, "invoke", { props }, {
    ...options,
    progress: (message) => {
      progress.push(message);
      options.progress?.(message);
    },
  });
  if (answer.done === false) throw new Error('"invoke" returned done: false');
  return { progress, warnings: warningsOf(answer) };
}
