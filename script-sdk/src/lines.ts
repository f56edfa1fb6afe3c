/**
 * Lines of text in a stream of bytes.
 *
 * @module
 */

/** Yields each line as soon as it is complete, without its line ending. */
export async function* lines(
  readable: ReadableStream<Uint8Array>,
): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  // Join the chunks only once, because a large message may have many.
  let begun: string[] = [];
  for await (const chunk of readable) {
    const [rest, ...further] = decoder.decode(chunk, { stream: true }).split(
      "\n",
    );
    begun.push(rest);
    for (const next of further) {
      yield withoutReturn(begun.join(""));
      begun = [next];
    }
  }
  const last = withoutReturn(begun.join("") + decoder.decode());
  if (last !== "") yield last;
}

function withoutReturn(line: string): string {
  return line.endsWith("\r") ? line.slice(0, -1) : line;
}
