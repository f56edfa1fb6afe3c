/**
 * Stores all of a command's stdout, and detects where that is impossible.
 *
 * @module
 */

/** The text of stdout, up to the length that a string can have. */
export class CompleteOutput {
  readonly #program: string;
  readonly #overflow = new AbortController();

  /** The stored text. */
  text = "";
  /** Whether the text has U+FFFD, which stands for invalid UTF-8. */
  hasReplacement = false;

  constructor(program: string) {
    this.#program = program;
  }

  /** Aborted with an error once the text is too long for a string. */
  get overflow(): AbortSignal {
    return this.#overflow.signal;
  }

  /** Adds the next part of the stream. */
  append(part: string): void {
    if (this.overflow.aborted) return;
    this.hasReplacement ||= part.includes("\uFFFD");

    try {
      this.text += part;
    } catch {
      // This kind of error tells the host that the work may be partly done.
      const error = new Deno.errors.BrokenPipe(
        `\`${this.#program}\` printed more than \`run\` can return (about 512 MiB), so it was stopped\n` +
          'hint: redirect its output to a file, as in `run("sh", ["-c", "COMMAND > FILE"])`',
      );
      this.text = "";
      this.#overflow.abort(error);
    }
  }
}
