/**
 * Builds request headers. The errors of `Headers` do not name the header, and
 * quote its value, which may be a secret.
 *
 * @module
 */

/** The characters that HTTP allows in the name of a header. */
const VALID_NAME = /^[\w!#$%&'*+.^`|~-]+$/;

/** A header that cannot be sent. The message never has its value. */
export class HeaderError extends TypeError {
  constructor(name: string) {
    // An invalid name may be a whole line, such as `Authorization: SECRET`.
    super(
      VALID_NAME.test(name)
        ? `The header "${name}" has invalid characters\n` +
          "hint: a header holds one line of Latin-1 text. Encode other text as the API expects, such as with `encodeURIComponent`"
        : "The name of a header has invalid characters",
    );
  }
}

/** Like `new Headers`, but throws a {@linkcode HeaderError}. */
export function createHeaders(fields?: Record<string, string>): Headers {
  const scratch = new Headers();
  for (const [name, value] of Object.entries(fields ?? {})) {
    setHeader(scratch, name, value);
  }

  return new Headers(fields);
}

/** Like `headers.set`, but throws a {@linkcode HeaderError}. */
export function setHeader(headers: Headers, name: string, value: string): void {
  // Deno sends an empty value for several lines with whitespace around them.
  if (/[\r\n]/.test(String(value).trim())) throw new HeaderError(name);

  try {
    headers.set(name, value);
  } catch {
    throw new HeaderError(name);
  }
}
