/**
 * The error of a failed command. Its output is never part of the message,
 * because integrations receive messages.
 *
 * @module
 */

/** The most characters that the host receives from each end of a stream. */
const MAX_OUTPUT_LENGTH = 128 * 1024;

/** The text that a command has printed. */
export interface CommandOutput {
  stdout: string;
  stderr: string;
}

/** The result of a failed command. */
interface CommandFailure extends Partial<CommandOutput> {
  exitCode: number;
  isSecret?: boolean;
  wasStopped?: boolean;
}

/**
 * Thrown by `run` if a command fails. Catch it to handle an exit code:
 *
 * ```ts ignore
 * if (error instanceof CommandError && error.exitCode === 2) return { exists: false };
 * ```
 */
export class CommandError extends Error {
  // Private, so that logging the error does not print the output.
  readonly #failure: CommandFailure;

  /** Creates the error from a command's result. */
  constructor(message: string, failure: CommandFailure) {
    super(message);
    this.#failure = failure;
  }

  /** The exit code, which can be 0 if the command {@linkcode wasStopped}. */
  get exitCode(): number {
    return this.#failure.exitCode;
  }

  /** The complete standard output. */
  get stdout(): string {
    return this.#failure.stdout ?? "";
  }

  /** The standard error. Above 2 MiB, only its first and last lines. */
  get stderr(): string {
    return this.#failure.stderr ?? "";
  }

  /** Whether the command ran with the option `secret`. */
  get isSecret(): boolean {
    return this.#failure.isSecret ?? false;
  }

  /** Whether the command was told to stop, so that its work may be incomplete. */
  get wasStopped(): boolean {
    return this.#failure.wasStopped ?? false;
  }
}

/** Returns the output to show for the command that caused `thrown`, if any. */
export function findCommandOutput(thrown: unknown): CommandOutput | undefined {
  // Iterating over a set also visits the entries that the loop adds.
  const chain = new Set([thrown]);

  for (const error of chain) {
    if (error instanceof CommandError && !error.isSecret) {
      return { stdout: getEnds(error.stdout), stderr: getEnds(error.stderr) };
    }
    if (error instanceof Error) {
      chain.add(Object.getOwnPropertyDescriptor(error, "cause")?.value);
    }
  }
  return undefined;
}

/**
 * Splits the message of a `node:child_process` error, which has no type of its
 * own, into its first line and the stderr that follows.
 */
export function splitChildProcessMessage(
  text: string,
): { message: string; commandOutput: CommandOutput } | undefined {
  const match = text.match(/^(Command failed: [^\n]*)\n(.+)$/s);
  if (match === null) return undefined;

  const [, message, stderr] = match;
  return { message, commandOutput: { stdout: "", stderr: getEnds(stderr) } };
}

/**
 * Returns the first and the last whole lines. A part of a secret would escape
 * redaction.
 */
function getEnds(text: string): string {
  if (text.length <= 2 * MAX_OUTPUT_LENGTH) return text;

  const start = text.slice(0, text.lastIndexOf("\n", MAX_OUTPUT_LENGTH) + 1);
  const lineBreak = text.indexOf("\n", text.length - MAX_OUTPUT_LENGTH);
  const end = lineBreak === -1 ? "" : text.slice(lineBreak + 1);

  return `${start}…\n${end}`;
}
