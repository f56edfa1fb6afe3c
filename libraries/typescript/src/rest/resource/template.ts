/**
 * Templates for paths and IDs, such as `/teams/{org}/{id}`.
 *
 * @module
 */

/** The values of a template's placeholders. */
export type Parameters = Record<string, string>;

/**
 * `{name}`, or `{+name}`, which keeps the slashes in a value. Captures the plus
 * sign and the name.
 */
const PLACEHOLDER = /\{(\+?)(\w+)\}/g;

/** Splits `/a/{b}/c` into `/a/` and `/c`. */
const SPLIT_DROPPING_PLACEHOLDERS = /\{\+?\w+\}/;

/** Splits `/a/{b}/c` into `/a/`, `{b}` and `/c`. */
const SPLIT_KEEPING_PLACEHOLDERS = /(\{\+?\w+\})/;

/** The `/?full=1` in `/users/?full=1`. Both parts are optional. */
const TRAILING_SLASH_AND_QUERY = /\/?(\?.*)?$/;

/** A character that may be special in a regular expression, such as `.`. */
const NON_WORD_CHARACTER = /\W/g;

/** An escape from `%20` to `%7F`. Captures the hexadecimal digits. */
const ASCII_ESCAPE = /%([2-7][0-9A-F])/gi;

/**
 * A tag for template literals that encodes each value as one path segment.
 *
 * It rejects `""`, `"."` and `".."`, which would address another object.
 *
 * ```ts
 * import { path } from "@denobridge/script-sdk/rest";
 *
 * path`/labels/${"help wanted"}`; // "/labels/help%20wanted"
 * ```
 */
export function path(
  parts: TemplateStringsArray,
  ...values: (string | number | bigint)[]
): string {
  const segments = values.map((value) => encodeSegment(value, "A value"));

  // Despite its name, `String.raw` only interleaves the two lists here.
  return String.raw({ raw: parts }, ...segments);
}

/** Returns the names of the placeholders, in order. */
export function getPlaceholders(template: string): string[] {
  const matches = [...template.matchAll(PLACEHOLDER)];
  return matches.map(([, , name]) => name);
}

/**
 * Fills a path template with percent-encoded values. The value `a/b` becomes
 * `a%2Fb` for `{name}`, and stays `a/b` for `{+name}`. Throws if a segment would
 * be empty, `.` or `..`.
 */
export function expand(
  template: string,
  parameters: Partial<Parameters>,
): string {
  return template.replace(PLACEHOLDER, (_match, modifier, name) => {
    const value = parameters[name];
    const keepsSlashes = modifier === "+";
    const segments = keepsSlashes && value ? value.split("/") : [value];

    const subject = `\`${name}\``;
    const encoded = segments.map((segment) => encodeSegment(segment, subject));
    return encoded.join("/");
  });
}

/** Removes the query and the trailing slash from a path template. */
export function trimPath(template: string): string {
  return template.replace(TRAILING_SLASH_AND_QUERY, "");
}

/**
 * Returns the values of the placeholders, if the URL's path ends with the
 * template. `/users/{id}` matches `/v1/users/7` with `{ id: "7" }`.
 */
export function matchPath(template: string, url: URL): Parameters | undefined {
  const path = trimPath(template);
  const match = createPathPattern(path).exec(url.pathname);
  if (!match) return undefined;

  const values = match.slice(1).map(decodeURIComponent);
  const names = getPlaceholders(path);
  const entries = names.map((name, index) => [name, values[index]]);
  return Object.fromEntries(entries);
}

/**
 * Builds a pattern for the end of a path, with a group for each placeholder.
 */
function createPathPattern(template: string): RegExp {
  // Literal text and placeholders alternate.
  const parts = template.split(SPLIT_KEEPING_PLACEHOLDERS);

  const patterns = parts.map((part, index) => {
    const isLiteral = index % 2 === 0;
    if (isLiteral) return escapeRegExp(part);

    const allowsSlashes = part.startsWith("{+");
    return allowsSlashes ? "(.+?)" : "([^/]+)";
  });
  return new RegExp(`${patterns.join("")}/?$`);
}

/** Escapes `text` so that a regular expression matches it literally. */
function escapeRegExp(text: string): string {
  return text.replace(NON_WORD_CHARACTER, "\\$&");
}

/**
 * Encodes a value as one path segment. Throws if it is empty, `.` or `..`. The
 * error refers to the value as `subject`.
 */
function encodeSegment(value: unknown, subject: string): string {
  const text = String(value ?? "");

  // Such a segment would address the parent, which a DELETE would then remove.
  if (text === "" || text === "." || text === "..") {
    const description = text === "" ? "empty" : `"${text}"`;
    throw new Error(
      `${subject} is part of a path, and cannot be ${description}`,
    );
  }

  return encodeURIComponent(text);
}

/**
 * Converts between an ID and its parts. Only the last part may contain
 * separators unescaped: with `{org}/{name}`, the parts `a/b` and `c/d` form the
 * ID `a%2Fb/c/d`.
 */
export class IdTemplate {
  /** The names of the parts. */
  readonly names: string[];
  readonly template: string;
  readonly #pattern: RegExp;
  readonly #reservedCharacters: Set<string>;

  /** Takes a template such as `{org}/{name}`. */
  constructor(template: string) {
    this.names = getPlaceholders(template);
    this.template = template;

    const literals = template.split(SPLIT_DROPPING_PLACEHOLDERS);

    // The text between placeholders separates the parts. `%` starts an escape.
    const separators = literals.slice(1, -1).join("");
    this.#reservedCharacters = new Set(`%${separators}`);

    // The groups are lazy, so any further separators end up in the last part.
    const pattern = literals.map(escapeRegExp).join("(.+?)");
    this.#pattern = new RegExp(`^${pattern}$`, "s");
  }

  /** Joins the parts of an ID, and escapes separators in all but the last. */
  format(parameters: Parameters): string {
    const lastName = this.names.at(-1);

    return this.template.replace(PLACEHOLDER, (_match, _modifier, name) => {
      const part = parameters[name];
      return name === lastName ? part : this.#escape(part);
    });
  }

  /** Like `format`, but returns `undefined` if a part is missing. */
  formatIfComplete(parameters: Parameters): string | undefined {
    const isComplete = this.names.every((name) => name in parameters);
    return isComplete ? this.format(parameters) : undefined;
  }

  /** Splits an ID into its parts. Throws if it does not match the template. */
  parse(id: string): Parameters {
    const match = this.#pattern.exec(id);
    if (!match) {
      throw new Error(
        `The ID "${id}" does not have the format ${this.template}`,
      );
    }

    const parts = match.slice(1);
    const entries = parts.map((part, index) => {
      const isLast = index === parts.length - 1;
      return [this.names[index], isLast ? part : unescapePart(part)];
    });
    return Object.fromEntries(entries);
  }

  /** Percent-encodes `%` and the separators in a part of an ID. */
  #escape(part: string): string {
    let escaped = "";

    for (const character of part) {
      if (this.#reservedCharacters.has(character)) {
        const hex = character.charCodeAt(0).toString(16).toUpperCase();
        escaped += `%${hex}`;
      } else {
        escaped += character;
      }
    }

    return escaped;
  }
}

/** Decodes the percent-encoded ASCII characters in a part of an ID. */
function unescapePart(part: string): string {
  return part.replace(ASCII_ESCAPE, (_match, hex) => {
    const code = parseInt(hex, 16);
    return String.fromCharCode(code);
  });
}
