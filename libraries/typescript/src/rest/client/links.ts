/**
 * Parses the `Link` header of RFC 8288.
 *
 * @module
 */

/** One link, such as `</items?page=2>; rel="next"`. Captures the target and the parameters. */
const LINK = /<([^>]*)>((?:"(?:\\.|[^"\\])*"|[^"<])*)/g;

/** One parameter. Captures its name, and its quoted or its bare value. */
const PARAMETER = /;\s*([\w*-]+)\s*=\s*(?:"((?:\\.|[^"\\])*)"|([^;,]*))/g;

/**
 * Returns the target of the link to the next page, or `null` if the header marks
 * that page as empty, as Sentry does with `results="false"`.
 */
export function findNextLink(headers: Headers): string | null | undefined {
  for (const [, target, text] of (headers.get("link") ?? "").matchAll(LINK)) {
    const parameters = new Map<string, string>();
    for (
      const [, name, quoted, bare] of text.toLowerCase().matchAll(PARAMETER)
    ) {
      if (!parameters.has(name)) parameters.set(name, (quoted ?? bare).trim());
    }

    if (!parameters.get("rel")?.split(/\s+/).includes("next")) continue;
    return parameters.get("results") === "false" ? null : target;
  }
  return undefined;
}
