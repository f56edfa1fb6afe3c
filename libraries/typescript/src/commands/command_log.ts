/**
 * Sends a command's output to the host in whole lines, because a part of a
 * secret would escape redaction.
 *
 * @module
 */

import type { CommandHost } from "../protocol/context.ts";

/** The size at which the host truncates a line, in characters. */
const MAX_LINE_LENGTH = 1024 * 1024;

/** The size of one message, unless it has a longer line. */
const BATCH_LENGTH = 64 * 1024;

/** The log of one stream. */
export class CommandLog {
  readonly #host: CommandHost;
  readonly #show: boolean;
  /** The start of an unfinished line. */
  #line = "";

  /** With `show`, the user sees the lines even without a debug log. */
  constructor(host: CommandHost, show: boolean) {
    this.#host = host;
    this.#show = show;
  }

  /** Sends the lines that `text` completes. */
  write(text: string): void {
    const parts = text.split(/[\r\n]/);
    const unfinished = parts.pop() ?? "";

    let batch = "";
    for (const part of parts) {
      this.#append(part);
      batch += `${this.#line}\n`;
      this.#line = "";

      if (batch.length >= BATCH_LENGTH) {
        this.#send(batch);
        batch = "";
      }
    }

    this.#send(batch);
    this.#append(unfinished);
  }

  /** Sends the last line, which has no line break. */
  end(): void {
    this.write("\n");
  }

  /** Keeps enough of a long line for the host to know that it is truncated. */
  #append(text: string): void {
    this.#line += text.slice(0, MAX_LINE_LENGTH + 1 - this.#line.length);
  }

  #send(lines: string): void {
    if (lines.trim() !== "") this.#host.log(lines, this.#show);
  }
}
