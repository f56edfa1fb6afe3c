/**
 * Extracts a server's explanation from a response in any format.
 *
 * @module
 */

import { isContainer, isRecord } from "../../values/values.ts";
import { isCredentialName, redact } from "../../schema/secrets.ts";

/** The number of characters after which an explanation is cut off. */
const MAX_LENGTH = 1000;
/** How many levels of a JSON body are read. */
const MAX_DEPTH = 8;
/** How many entries of each object or array are shown. */
const MAX_ENTRIES = 50;
/** How much of a text response is searched for the explanation. */
const MAX_TEXT = 65_536;

/** Field names that suggest an explanation, such as `error_description`. */
const EXPLANATION_NAME =
  /message|msg|detail|err|reason|title|description|summary|violation|invalid|issue|cause|fault|^code$/i;

/** Fields that repeat the request or expose the server's internals. */
const OMITTED_NAME =
  /^(request|request_?body|input|payload|headers|(rejected_?|attempted_?)?value|stack|(stack_?)?trace(back)?)$/i;

/** A run of spaces, line breaks and control characters, such as `\r\n\t`. */
const BLANKS = /[\s\p{Cc}]+/gu;

/** The start of an HTML or XML document, such as `<!DOCTYPE html>`. */
const MARKUP_START = /^\s*</;

/** An element such as `<script>…</script>`, even if its end is cut off. */
const SCRIPT_OR_STYLE = /<(script|style)\b.*?(<\/\1>|$)/gis;

/** An opening or closing tag, such as `<p class="error">`. */
const TAG = /<[^<>]*>/g;

/** A character reference, such as `&amp;` or `&#39;`. */
const ENTITY = /&#?\w+;/g;

const ENTITIES: Record<string, string> = {
  "&amp;": "&",
  "&lt;": "<",
  "&gt;": ">",
  "&quot;": '"',
  "&#34;": '"',
  "&#39;": "'",
  "&#x27;": "'",
  "&nbsp;": " ",
};

/**
 * Returns the explanation in a body as one line of bounded length, without the
 * `secrets`. The line is empty if the body has no text.
 */
export function extractReason(body: unknown, secrets: string[]): string {
  let text: string;
  if (typeof body === "string") {
    // Redact before cutting, which could split a secret.
    const excerpt = redact(body, secrets).slice(0, MAX_TEXT);
    text = stripMarkup(excerpt);
  } else {
    const explanation = selectExplanation(body);
    text = formatValue(explanation, 0);
  }

  // Text is redacted again, because decoding `&amp;` can reveal a secret.
  const line = redact(text, secrets).replace(BLANKS, " ").trim();
  return truncateAtWord(line);
}

/**
 * Shortens a long line to whole words. denobridge redacts further secrets
 * later, but would not recognize half of one.
 */
function truncateAtWord(line: string): string {
  if (line.length <= MAX_LENGTH) return line;

  const lastSpace = line.lastIndexOf(" ", MAX_LENGTH);
  const words = lastSpace === -1 ? "" : line.slice(0, lastSpace);
  return `${words} …`;
}

/** Whether a body is HTML or XML. */
export function isWebPage(body: unknown): boolean {
  return typeof body === "string" && MARKUP_START.test(body);
}

/** Reduces a web page to its text. Returns any other string unchanged. */
function stripMarkup(text: string): string {
  if (!isWebPage(text)) return text;

  return text
    .replace(SCRIPT_OR_STYLE, " ")
    .replace(TAG, " ")
    .replace(ENTITY, (entity) => ENTITIES[entity] ?? entity);
}

/**
 * Returns the fields of a body that look like an explanation, or the whole body
 * if they explain nothing.
 */
function selectExplanation(body: unknown): unknown {
  if (!isRecord(body)) return body;

  const entries = Object.entries(body).filter(([name, value]) =>
    isExplanation(name, value, 0)
  );

  // A code or a flag alone, as in `{ code: 7, error: true }`, explains nothing.
  const isInformative = entries.some(([name, value]) => {
    const isCodeOrFlag = name === "code" || typeof value === "boolean";
    return !isCodeOrFlag && Boolean(value);
  });
  return isInformative ? Object.fromEntries(entries) : body;
}

/**
 * Whether a field, or any field inside it, is named like an explanation. Every
 * array counts too, because it may list validation errors.
 */
function isExplanation(name: string, value: unknown, depth: number): boolean {
  if (EXPLANATION_NAME.test(name) || Array.isArray(value)) return true;
  if (!isRecord(value) || depth >= MAX_DEPTH) return false;

  const entries = Object.entries(value);
  return entries.some(([key, field]) => isExplanation(key, field, depth + 1));
}

/**
 * Formats a JSON value as text, without its confidential and empty fields.
 * `{ message: "Invalid", fields: ["a", "b"] }` becomes `Invalid, fields: a; b`.
 */
function formatValue(value: unknown, depth: number): string {
  if (value == null || depth > MAX_DEPTH) return "";
  if (!isContainer(value)) return String(value);

  const isList = Array.isArray(value);
  const parts: string[] = [];
  for (const [name, field] of Object.entries(value).slice(0, MAX_ENTRIES)) {
    if (isConfidential(name, field)) continue;

    const text = formatValue(field, depth + 1);
    if (text === "") continue;

    const needsLabel = !isList && name !== "message";
    parts.push(needsLabel ? `${name}: ${text}` : text);
  }

  return parts.join(isList ? "; " : ", ");
}

/**
 * Whether a field may hold credentials, the request or the server's internals.
 */
function isConfidential(name: string, value: unknown): boolean {
  // `password: ["is too short"]` lists validation errors, not the password.
  // Only `input` may repeat a list of strings from the request.
  const isStringList = Array.isArray(value) &&
    value.every((item) => typeof item === "string");
  if (isStringList && name !== "input") return false;

  return OMITTED_NAME.test(name) || isCredentialName(name);
}
