/**
 * Decodes the body of a response.
 *
 * @module
 */

/** Captures `utf-8` in `text/plain; charset="utf-8"`. */
const CHARSET = /;\s*charset\s*=\s*"?([^\s";]+)/i;

/** The text of a body. */
export interface DecodedText {
  /** The text, with U+FFFD in place of any invalid bytes. */
  text: string;
  /** The name of the charset, if the body has bytes that are invalid in it. */
  violatedCharset?: string;
}

/** Decodes a body in the charset that its headers declare, or else as UTF-8. */
export function decodeText(bytes: Uint8Array, headers: Headers): DecodedText {
  const charset = getCharset(headers);

  // ISO-8859-1 was HTTP's default, so frameworks also attach it to UTF-8.
  const candidates = charset === "windows-1252"
    ? ["utf-8", charset]
    : [charset];

  for (const candidate of candidates) {
    const text = tryDecode(bytes, candidate);
    if (text !== undefined) return { text };
  }

  const text = new TextDecoder(charset).decode(bytes);
  return { text, violatedCharset: charset.toUpperCase() };
}

/**
 * Returns the standard name of the declared charset, which is `windows-1252`
 * for ISO-8859-1 and ASCII. A missing or unknown charset counts as UTF-8.
 */
function getCharset(headers: Headers): string {
  const match = CHARSET.exec(headers.get("content-type") ?? "");

  try {
    return new TextDecoder(match?.[1]).encoding;
  } catch {
    return "utf-8";
  }
}

/** Decodes bytes, or returns `undefined` if they are invalid in `charset`. */
function tryDecode(bytes: Uint8Array, charset: string): string | undefined {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
