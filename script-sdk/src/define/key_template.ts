/**
 * Converts between an object's key and its ID, by a template such as
 * `{group}/{user}`.
 *
 * @module
 */

import { getChild } from "../values.ts";

/** The values of the props that name an object. */
export type Key = Record<string, unknown>;

/** The type of a key's prop. */
export type PartType = "string" | "number" | "boolean";

const PLACEHOLDER = /\{([^{}]+)\}/g;
const PUNCTUATION = /[^\p{L}\p{N}]/gu;

/** Returns the placeholders of the option's template. Throws at other braces. */
export function getPlaceholders(option: string, template: unknown): string[] {
  const isValid = typeof template === "string" && template !== "" &&
    !/[{}]/.test(template.replace(PLACEHOLDER, ""));
  if (!isValid) {
    throw new TypeError(
      `The option \`${option}\` must be a template such as "{group}/{user}", without other braces`,
    );
  }

  return Array.from(template.matchAll(PLACEHOLDER), ([, name]) => name);
}

/** Replaces each placeholder with the text that `getText` returns for it. */
export function fill(
  template: string,
  getText: (name: string) => string,
): string {
  return template.replace(PLACEHOLDER, (_match, name) => getText(name));
}

/**
 * The format of an ID. Every part but the last escapes `%` and the punctuation
 * between the parts, so the key `a/b`, `c/d` has the ID `a%2Fb/c/d`.
 */
export class KeyTemplate {
  /** The props of the key, in order. */
  readonly names: string[];

  readonly #template: string;
  readonly #types: PartType[];
  readonly #pattern: RegExp;
  /** The escape of each reserved character. */
  readonly #escapes: Map<string, string>;

  /** Throws unless an ID in this format has exactly one key. */
  constructor(template: string, getType: (name: string) => PartType) {
    this.names = getPlaceholders("id", template);
    this.#template = template;
    this.#types = this.names.map(getType);

    if (new Set(this.names).size < this.names.length) {
      throw new TypeError("The option `id` contains a prop twice");
    }

    const literals = template.split(/\{[^{}]+\}/);
    const separators = literals.slice(1, -1);
    if (
      separators.some((text) => text.includes("%") || !text.match(PUNCTUATION))
    ) {
      throw new TypeError(
        "The option `id` needs punctuation other than `%` between its placeholders, such as `/`",
      );
    }

    const reserved = `%${separators.join("")}`.match(PUNCTUATION) ?? [];
    this.#escapes = new Map(reserved.map((text) => [text, toEscape(text)]));

    // The groups are lazy, so any further separators end up in the last part.
    const quoted = literals.map((text) => text.replace(/\W/g, "\\$&"));
    this.#pattern = new RegExp(`^${quoted.join("(.*?)")}$`, "s");
  }

  /** Returns the ID of a key. */
  format(key: Key): string {
    return fill(this.#template, (name) => {
      const text = String(key[name]);
      if (name === this.names.at(-1)) return text;

      return Array.from(text, (it) => this.#escapes.get(it) ?? it).join("");
    });
  }

  /**
   * Returns the key of an object. Its props come first, because an object that
   * is older than the template may have any ID.
   */
  getKey(props: unknown, id = ""): Key {
    const entries = this.names.map((name, index) => [
      name,
      getChild(props, name) ?? this.#parsePart(id, index),
    ]);
    return Object.fromEntries(entries);
  }

  /** Returns one part of an ID, with the type of its prop. */
  #parsePart(id: string, index: number): unknown {
    const part = this.#pattern.exec(id)?.[index + 1];
    const isLast = index === this.names.length - 1;
    const text = isLast || part === undefined ? part : this.#unescape(part);

    const value = toValue(text, this.#types[index]);
    if (value === undefined || String(value) !== text) {
      throw new Error(
        `The ID "${id}" does not have the format ${this.#template}`,
      );
    }
    return value;
  }

  /** Decodes the escapes of the reserved characters, and no others. */
  #unescape(part: string): string {
    const pattern = new RegExp([...this.#escapes.values()].join("|"), "gi");
    return part.replace(pattern, decodeURIComponent);
  }
}

/** Percent-encodes a character, even one that a URL allows. */
function toEscape(character: string): string {
  const bytes = new TextEncoder().encode(character);
  const codes = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0"));
  return `%${codes.join("%").toUpperCase()}`;
}

/** Converts the text of a part, or returns `undefined` if that is impossible. */
function toValue(text: string | undefined, type: PartType): unknown {
  if (type === "string") return text;
  if (type === "boolean") return text === "true";

  const number = Number(text);
  return Number.isFinite(number) ? number : undefined;
}
