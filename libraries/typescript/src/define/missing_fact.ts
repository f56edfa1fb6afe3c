/**
 * Reports an option that a script must set, because no default is safe for
 * every server.
 *
 * @module
 */

import { type CallContext, rawRequest } from "../protocol/context.ts";
import { getChild } from "../values/values.ts";
import { DiagnosticsError } from "../errors/diagnostics.ts";

/** The explanation of a missing fact. */
export interface MissingFact {
  /** `denobridge check` recognizes the fact by this summary. */
  summary: string;
  detail: string;
}

/** Explains the risk of a missing `option`. The hints show how to set it. */
export function explainFact(
  option: string,
  risk: string,
  ...hints: string[]
): MissingFact {
  return {
    summary: `Missing option \`${option}\``,
    detail: [`${risk}\n`, ...hints].join("\nhint: "),
  };
}

/** Formats a fact for `missingFacts` in `x-component`. */
export function formatFact({ summary, detail }: MissingFact): string {
  return `${summary}. ${detail.replace("\n\n", "\n")}`;
}

/** Creates the error of a call. `outcome` states what it has left undone. */
export function createFactError(
  { summary, detail }: MissingFact,
  outcome: string,
): DiagnosticsError {
  return new DiagnosticsError([
    { severity: "error", summary, detail: `${outcome} ${detail}` },
  ]);
}

/** Whether the script is embedded or remote, so that its user cannot add an option. */
export function isUneditable(context: CallContext): boolean {
  return getChild(context[rawRequest], "uneditable") === true;
}

/** Warns about a write that proceeds without a fact. */
export function warnAboutAssumption(
  context: CallContext,
  { summary, detail }: MissingFact,
): void {
  context.warn(summary, `Ask the script's author for this option. ${detail}`);
}

/**
 * Warns in the plan of an update that will fail. An error would also block a
 * destroy, which plans that update first.
 */
export function warnAboutRefusal(
  context: CallContext,
  { summary, detail }: MissingFact,
): void {
  context.warn(summary, `The update will fail. ${detail}`);
}
