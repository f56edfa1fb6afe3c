/**
 * Collects the values that errors must not show, and redacts them.
 *
 * @module
 */

import type { SchemaCursor } from "./schema_cursor.ts";
import { isContainer } from "../values/values.ts";

/** The text in place of a secret. */
export const REPLACEMENT = "(sensitive)";

/** A URL such as `https://host/path?key=1`. Captures the part before `?`. */
const URL_WITH_QUERY = /(https?:\/\/[^\s?]{0,2048})\?[^\s)]*/g;

/** A copy of the plugin's list. Both are tested against `tests/credential_names.json`. */
const CREDENTIAL_ENDING =
  /((access|api|private|secret)key|connectionstring|credentials?|pass(phrase|wd|word)|secret|token)$/i;

/** The end of the name of a header that holds a credential. */
const HEADER_ENDING = /(authorization|cookie)$/i;

/** Whether a field or header, such as `clientSecret` or `X-Api-Key`, is likely to hold a credential. */
export function isCredentialName(name: string): boolean {
  const letters = name.replaceAll(/[^\p{L}\p{N}]/gu, "");
  return CREDENTIAL_ENDING.test(letters) || HEADER_ENDING.test(letters);
}

/** Collects the non-empty strings in a value, at any depth. */
export function collectStrings(value: unknown): string[] {
  if (isContainer(value)) return Object.values(value).flatMap(collectStrings);
  if (typeof value === "string" && value !== "") return [value];
  return [];
}

/**
 * Collects the strings that `schema` marks as sensitive, or that are named like
 * a credential.
 */
export function collectSecrets(
  value: unknown,
  schema?: SchemaCursor,
): string[] {
  if (schema?.isSensitive) return collectStrings(value);
  if (!isContainer(value) && !(value instanceof FormData)) return [];

  const entries = value instanceof FormData
    ? [...value]
    : Object.entries(value);
  return entries.flatMap(([name, field]) => {
    if (isCredentialName(name)) return collectStrings(field);
    return collectSecrets(field, schema?.child(name));
  });
}

/**
 * Like {@linkcode redactValues}, but also removes the query of every URL,
 * because it may hold a token.
 */
export function redact(text: string, secrets: readonly string[]): string {
  return redactValues(text, secrets).replace(URL_WITH_QUERY, "$1");
}

/** Replaces secrets in their usual encodings with `(sensitive)`. */
export function redactValues(text: string, secrets: readonly string[]): string {
  // A secret may contain a shorter one, so remove the longest first.
  const encodings = [...new Set(secrets.flatMap(getEncodings))];
  encodings.sort((left, right) => right.length - left.length);

  // Splitting keeps a short secret from matching inside an earlier replacement.
  let parts = text.split(REPLACEMENT);
  for (const encoding of encodings) {
    parts = parts.flatMap((part) => part.split(encoding));
  }

  return parts.join(REPLACEMENT);
}

/** Returns a secret as it appears in plain text, JSON, a URL and a form. */
function getEncodings(secret: string): string[] {
  const quoted = JSON.stringify(secret);
  const inJson = quoted.slice(1, -1);

  // `encodeURIComponent` throws for a lone surrogate.
  const inUrl = encodeURIComponent(secret.toWellFormed());

  const form = new URLSearchParams({ value: secret }).toString();
  const inForm = form.slice("value=".length);

  return [secret, inJson, inUrl, inForm];
}
