/**
 * Formats requests and responses for the HTTP log, without their secrets.
 *
 * @module
 */

import { jsonReplacer, reviveExactInteger } from "../protocol/json_rpc.ts";
import {
  collectStrings,
  isCredentialName,
  redactValues,
  REPLACEMENT,
} from "../rest/secrets.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import type { JsonObject } from "../json_schema.ts";
import { isContainer, toRecord } from "../values/values.ts";
import type { Exchange, HttpMessage } from "./http_log.ts";

/** Part of the name of a header or a parameter that may hold a credential. */
const CREDENTIAL_WORD =
  /auth|cookie|credential|jwt|key|pass|secret|session|sig|token/i;

/** The parts of a script's schema that are secret as a whole. */
const SECRET_SCHEMA = /^(sensitive|writeOnly)/;

/** How deep to search schemas, which can be recursive. */
const MAX_DEPTH = 5;

/** The host shows less, but must see the end of a secret to recognize it. */
const MAX_BODY_LENGTH = 65_536;

/** The normalized names of the fields that a script marks as secret. */
const secretFields = new Set<string>();

/** Redacts the fields that the response to `schema` marks as secret. */
export function learnSecretFields(description: unknown): void {
  const visit = (schema: SchemaCursor, depth: number, isSecret: boolean) => {
    if (depth === MAX_DEPTH) return;
    if (schema.getAll("items").length > 0) {
      visit(schema.child(0), depth + 1, isSecret);
    }

    for (const name of schema.fields) {
      const field = schema.child(name);
      const isMarked = isSecret || field.is("x-sensitive");
      if (isMarked) addSecretFields([name, ...field.getAll("x-api-name")]);
      else visit(field, depth + 1, false);
    }
  };

  for (const [part, schema] of Object.entries(toRecord(description))) {
    if (!isContainer(schema)) continue;

    const cursor = SchemaCursor.of(schema as JsonObject);
    visit(cursor, 0, SECRET_SCHEMA.test(part) || cursor.is("x-sensitive"));
  }
}

/** Redacts the fields with these names, in any spelling. */
export function addSecretFields(names: unknown[]): void {
  for (const name of names) secretFields.add(normalize(String(name)));
}

/** Whether the log hides the value of a field in a body. */
export function isSecretField(name: string): boolean {
  return isCredentialName(name) || secretFields.has(normalize(name));
}

function normalize(name: string): string {
  return name.replaceAll(/[-_]/g, "").toLowerCase();
}

/** Returns the URL of a request without its credentials. */
export function redactUrl({ url, secrets }: Exchange): string {
  const values = [...url.searchParams]
    .filter(([name]) => CREDENTIAL_WORD.test(name) || isSecretField(name))
    .map(([, value]) => value);

  const query = redactValues(url.search, collectStrings(values));
  return redactValues(url.origin + url.pathname + query, secrets);
}

/** Returns a line for each header and body: `>` for the request, `<` for the response. */
export function describeMessages(
  exchange: Exchange,
  { request, response }: Partial<Exchange> = exchange,
): string[] {
  const { secretHeaders = [] } = exchange;
  const isSecretHeader = (name: string): boolean =>
    CREDENTIAL_WORD.test(name) || secretHeaders.includes(name);

  // A response may repeat a secret of its request under another name.
  const secrets = [...exchange.secrets];
  for (const [name, value] of exchange.request.headers ?? []) {
    if (isSecretHeader(name)) secrets.push(...value.match(/[^\s;]{8,}/g) ?? []);
  }

  const describe = (sign: string, message: HttpMessage = {}): string[] => {
    const lines = [...message.headers ?? []].map(([name, value]) =>
      `${name}: ${isSecretHeader(name) ? REPLACEMENT : value}`
    );
    if (message.body) lines.push(formatBody(message, secrets));

    return lines.map((line) =>
      `${sign} ${redactValues(line, secrets)}`.slice(0, MAX_BODY_LENGTH)
    );
  };
  return [...describe(">", request), ...describe("<", response)];
}

/** Returns a body as text, and adds the values of its secret fields to `secrets`. */
function formatBody({ body, headers }: HttpMessage, secrets: string[]): string {
  if (typeof body !== "string") return "(not text)";

  const hide = (name: string, value: unknown): unknown => {
    if (!isSecretField(name) || value == null) return jsonReplacer(name, value);

    secrets.push(...collectStrings(value));
    return REPLACEMENT;
  };

  try {
    // Serializing again also removes escapes that would disguise a secret.
    return JSON.stringify(JSON.parse(body, reviveExactInteger), hide);
  } catch {
    if (!headers?.get("content-type")?.includes("urlencoded")) return body;
  }

  // The field of `a[b]=1` is `b`.
  for (const [name, value] of new URLSearchParams(body)) {
    for (const step of name.split(/[[\]]/)) hide(step, value);
  }
  return body;
}
