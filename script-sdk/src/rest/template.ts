/**
 * Templates for paths and IDs, such as `/teams/{org}/{id}`.
 *
 * @module
 */

/** The values of a template's placeholders. */
export type Parameters = Record<string, string>;

/** `{+name}` keeps the slashes in a value. */
const PLACEHOLDER = /\{(\+?)(\w+)\}/g;

/**
 * A tag for template literals that encodes each value as one path segment.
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
  return String.raw({ raw: parts }, ...segments);
}

/** Returns the names of the placeholders, in order. */
export function getPlaceholders(template: string): string[] {
  const matches = [...template.matchAll(PLACEHOLDER)];
  return matches.map(([, , name]) => name);
}

/** Fills a path template. Throws if a segment would be empty, `.` or `..`. */
export function expand(
  template: string,
  parameters: Partial<Parameters>,
): string {
  return template.replace(PLACEHOLDER, (_, keepsSlashes, name) => {
    const value = parameters[name];
    const subject = `\`${name}\``;
    if (!keepsSlashes || !value) return encodeSegment(value, subject);

    const parts = value.split("/");
    return parts.map((part) => encodeSegment(part, subject)).join("/");
  });
}

/** Removes the query and the trailing slash from a path template. */
export function trimPath(template: string): string {
  return template.replace(/\/?(\?.*)?$/, "");
}

/**
 * Returns the values of the placeholders, if the URL's path ends with the
 * template.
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
  const parts = template.split(/(\{\+?\w+\})/);

  const patterns = parts.map((part, index) => {
    if (index % 2 === 0) return escapeRegExp(part);
    return part.startsWith("{+") ? "(.+?)" : "([^/]+)";
  });
  return new RegExp(`${patterns.join("")}/?$`);
}

function escapeRegExp(text: string): string {
  return text.replace(/\W/g, "\\$&");
}

/**
 * Encodes a value as one path segment. Throws if it is empty, `.` or `..`, and
 * names it `subject` in the error.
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
 * separators unescaped.
 */
export class IdTemplate {
  /** The names of the parts. */
  readonly names: string[];
  readonly template: string;
  readonly #pattern: RegExp;
  readonly #reservedCharacters: Set<string>;

  constructor(template: string) {
    this.names = getPlaceholders(template);
    this.template = template;

    const literals = template.split(/\{\+?\w+\}/);
    const separators = literals.slice(1, -1).join("");
    this.#reservedCharacters = new Set(`%${separators}`);

    const pattern = literals.map(escapeRegExp).join("(.+?)");
    this.#pattern = new RegExp(`^${pattern}$`, "s");
  }

  /** Joins the parts of an ID. */
  format(parameters: Parameters): string {
    const lastName = this.names.at(-1);

    return this.template.replace(PLACEHOLDER, (_match, _slashes, name) => {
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

  /** Percent-encodes the separators in a part of an ID. */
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
  return part.replace(/%([2-7][0-9A-F])/gi, (_match, hex) => {
    const code = parseInt(hex, 16);
    return String.fromCharCode(code);
  });
}
