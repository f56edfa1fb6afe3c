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
  const decoder = createDecoder(headers);

  try {
    return { text: decoder.decode(bytes) };
  } catch {
    // An error response still needs its reason, and a delete its confirmation.
    const text = new TextDecoder(decoder.encoding).decode(bytes);
    return { text, violatedCharset: decoder.encoding.toUpperCase() };
  }
}

function createDecoder(headers: Headers): TextDecoder {
  const charset = CHARSET.exec(headers.get("content-type") ?? "")?.[1];

  try {
    return new TextDecoder(charset, { fatal: true });
  } catch {
    // Servers also declare UTF-8 under unknown names, such as `utf8mb4`.
    return new TextDecoder("utf-8", { fatal: true });
  }
}
