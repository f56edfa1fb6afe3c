/**
 * Stores the start and the end of a stream in whole lines, because a part of a
 * secret would escape redaction.
 *
 * @module
 */

/** The characters to store from each end. The end can have twice as many. */
const END_LENGTH = 1024 * 1024;

/** The text of a stream, with `…` in place of the middle of a long one. */
export class BoundedOutput {
  /** The first lines and `…`, once lines have been dropped. */
  #start = "";
  #end = "";
  /** Whether the start of the current line has been dropped. */
  #skipsLine = false;

  /** The stored text. */
  get text(): string {
    return this.#start + this.#end;
  }

  /** Adds the next part of the stream. */
  append(part: string): void {
    this.#end += part;
    if (this.#skipsLine) this.#dropThroughLine(0);
    if (this.#end.length <= 2 * END_LENGTH) return;

    if (this.#start === "") {
      const length = this.#end.lastIndexOf("\n", END_LENGTH) + 1;
      this.#start = `${this.#end.slice(0, length)}…\n`;
    }
    this.#dropThroughLine(this.#end.length - END_LENGTH);
  }

  /** Drops the text up to the end of the line that contains `index`. */
  #dropThroughLine(index: number): void {
    const lineBreak = this.#end.indexOf("\n", index);

    this.#skipsLine = lineBreak === -1;
    this.#end = this.#skipsLine ? "" : this.#end.slice(lineBreak + 1);
  }
}
