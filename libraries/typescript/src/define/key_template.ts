/**
 * Converts between an object's key and its ID, by a template such as
 * `{group}/{user}`.
 *
 * @module
 */

import { getChild } from "../values/values.ts";

/** The values of the props that name an object. */
export type Key = Record<string, unknown>;

/** The schema of a key's prop. */
export interface Part {
  type: "string" | "number" | "boolean";
  /** The constant default, if there is one. */
  default?: unknown;
  /** Whether a function supplies the default. */
  isGenerated?: boolean;
  /** Whether its `x-equality` ignores letter case. */
  ignoresCase?: boolean;
}

const PLACEHOLDER = /\{([^{}]+)\}/g;
/** The ID that an object gets from a script that returns none. */
const RANDOM_ID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;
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

  /** The format of an ID, as the response to `find` describes it. */
  readonly description: Record<string, string[]>;

  readonly #template: string;
  readonly #parts: Part[];
  readonly #pattern: RegExp;
  /** The escape of each reserved character. */
  readonly #escapes: Map<string, string>;

  /** Throws unless an ID in this format has exactly one key. */
  constructor(template: string, getPart: (name: string) => Part) {
    this.names = getPlaceholders("id", template);
    this.#template = template;
    this.#parts = this.names.map(getPart);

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

    const caseInsensitive = this.names.filter((_, index) =>
      this.#parts[index].ignoresCase
    );
    this.description = { names: this.names, literals, caseInsensitive };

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

  /** Returns the key of parsed props. */
  getKey(props: unknown): Key {
    return this.#toKey((name) => getChild(props, name));
  }

  /**
   * Returns the key of an existing object. Its unparsed props come first,
   * because an object that is older than the template may have any ID. A default
   * comes last, because it may have changed since the create.
   */
  getStoredKey(props: unknown, id: string): Key {
    const parsed = this.#parse(id, props);

    return this.#toKey((name, part) => {
      const value = getChild(props, name) ?? parsed?.[name] ?? part.default;
      if (value !== undefined) return value;

      const problem =
        `The ID "${id}" does not have the format ${this.#template}`;
      if (props === null) throw new Error(problem);
      throw new Error(
        `${problem}, and the state lacks \`${name}\`\n\n` +
          "hint: set the prop in `migrateState`, or remove the object from the state and import it",
      );
    });
  }

  /** Returns the key that unparsed props select for the object `stored`. */
  getNextKey(props: unknown, stored: Key): Key {
    return this.#toKey((name, part) =>
      getChild(props, name) ?? (part.isGenerated ? stored[name] : part.default)
    );
  }

  #toKey(getValue: (name: string, part: Part, index: number) => unknown): Key {
    const entries = this.names.map((name, index) => [
      name,
      getValue(name, this.#parts[index], index),
    ]);
    return Object.fromEntries(entries);
  }

  /** Returns the key in an ID, unless the ID has another format or contradicts `props`. */
  #parse(id: string, props: unknown): Key | undefined {
    const match = this.#pattern.exec(id);
    const mayBeRandom = props !== null &&
      !this.#parts.some((part) => part.isGenerated);
    if (!match || (mayBeRandom && RANDOM_ID.test(id))) return undefined;

    const key = this.#toKey((_name, { type }, index) => {
      const text = match[index + 1];
      const isLast = index === this.names.length - 1;
      return toValue(isLast ? text : this.#unescape(text), type);
    });

    const isValid = Object.entries(key).every(([name, value]) =>
      value !== undefined && (getChild(props, name) ?? value) === value
    );
    return isValid ? key : undefined;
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
function toValue(text: string, type: Part["type"]): unknown {
  if (type === "string") return text;

  const value = type === "boolean" ? text === "true" : Number(text);
  return String(value) === text && !Number.isNaN(value) ? value : undefined;
}
