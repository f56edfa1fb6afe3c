/**
 * Extracts a server's explanation from a response in any format.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import { isContainer } from "../values.ts";
import { isCredentialName, redact } from "./secrets.ts";

const MAX_LENGTH = 1000;
const MAX_DEPTH = 8;
const MAX_ENTRIES = 50;
/** How much of a text response is searched for the explanation. */
const MAX_TEXT = 65_536;

const EXPLANATION =
  /message|msg|detail|err|reason|title|description|summary|violation|invalid|issue|cause|fault|^code$/i;

/** Fields that repeat the request or expose the server's internals. */
const OMITTED =
  /^(request|request_?body|input|payload|headers|(rejected_?|attempted_?)?value|stack|(stack_?)?trace(back)?)$/i;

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
    const start = redact(body, secrets).slice(0, MAX_TEXT);
    text = stripMarkup(start);
  } else {
    const explanation = selectExplanation(body);
    text = formatValue(explanation, 0);
  }

  const line = redact(text, secrets).replace(/[\s\p{Cc}]+/gu, " ").trim();
  if (line.length <= MAX_LENGTH) return line;

  // denobridge redacts further secrets, but would not recognize half of one.
  const end = line.lastIndexOf(" ", MAX_LENGTH);
  return `${line.slice(0, Math.max(end, 0))} …`;
}

/** Whether a body is HTML or XML. */
export function isWebPage(body: unknown): boolean {
  return typeof body === "string" && /^\s*</.test(body);
}

/** Reduces a web page to its text. Returns any other string unchanged. */
function stripMarkup(text: string): string {
  if (!isWebPage(text)) return text;

  return text
    .replace(/<(script|style)\b.*?(<\/\1>|$)/gis, " ")
    .replace(/<[^<>]*>/g, " ")
    .replace(/&#?\w+;/g, (entity) => ENTITIES[entity] ?? entity);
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

  // A code or a flag alone explains nothing.
  const isInformative = entries.some(([name, value]) =>
    name !== "code" && value && value !== true
  );
  return isInformative ? Object.fromEntries(entries) : body;
}

/** Whether a field, or any field inside it, looks like an explanation. */
function isExplanation(name: string, value: unknown, depth: number): boolean {
  if (EXPLANATION.test(name) || Array.isArray(value)) return true;
  if (!isRecord(value) || depth >= MAX_DEPTH) return false;

  const entries = Object.entries(value);
  return entries.some(([key, field]) => isExplanation(key, field, depth + 1));
}

/** Formats a JSON value as text, without its confidential fields. */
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
  // A list under such a name holds the complaints about the field of that name.
  const isStringList = Array.isArray(value) &&
    value.every((item) => typeof item === "string");
  if (isStringList && name !== "input") return false;

  return OMITTED.test(name) || isCredentialName(name);
}
