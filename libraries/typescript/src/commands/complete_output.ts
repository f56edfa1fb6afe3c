/**
 * Stores all of a command's stdout, and detects where that is impossible.
 *
 * @module
 */

/** The text of stdout, up to the length that a string can have. */
export class CompleteOutput {
  readonly #program: string;
  readonly #overflow = new AbortController();
  readonly #exactDecoder = new TextDecoder("utf-8", {
    fatal: true,
    ignoreBOM: true,
  });

  /** The stored text. */
  text = "";
  /** The first difference between the text and the printed bytes. */
  change: string | undefined;

  constructor(program: string) {
    this.#program = program;
  }

  /** Aborted with an error once the text is too long for a string. */
  get overflow(): AbortSignal {
    return this.#overflow.signal;
  }

  /** Adds the `part` that `bytes` decode to. The last call has no bytes. */
  append(part: string, bytes?: Uint8Array): void {
    if (this.overflow.aborted) return;
    this.change ??= this.#findChange(part, bytes);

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

  #findChange(part: string, bytes?: Uint8Array): string | undefined {
    try {
      const stream = bytes !== undefined;
      if (this.#exactDecoder.decode(bytes, { stream }) === part) return;

      return "starts with a byte order mark, which `run` removed";
    } catch {
      return "is not valid UTF-8, so `run` replaced bytes with U+FFFD";
    }
  }
}
