/**
 * Lines of text in a stream of bytes.
 *
 * @module
 */

/** Yields each line as soon as it is complete, without its line ending. */
export async function* lines(
  readable: AsyncIterable<Uint8Array>,
): AsyncGenerator<string> {
  const decoder = new TextDecoder();

  // Join the pieces of a line only once, because a large message may have many.
  let pieces: string[] = [];
  for await (const chunk of readable) {
    const text = decoder.decode(chunk, { stream: true });

    // The text up to the first line break continues the current line.
    const [continuation, ...lineStarts] = text.split("\n");
    pieces.push(continuation);

    for (const lineStart of lineStarts) {
      yield trimCarriageReturn(pieces.join(""));
      pieces = [lineStart];
    }
  }

  // The stream may end without a line break.
  pieces.push(decoder.decode());
  const lastLine = trimCarriageReturn(pieces.join(""));
  if (lastLine !== "") yield lastLine;
}

/** Removes the `\r` that remains of a Windows line ending. */
function trimCarriageReturn(line: string): string {
  return line.endsWith("\r") ? line.slice(0, -1) : line;
}
