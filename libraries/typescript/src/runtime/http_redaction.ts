/**
 * Formats requests and responses for the HTTP log, without their secrets.
 *
 * @module
 */

import {
  collectSecrets,
  collectStrings,
  isCredentialName,
  redactValues,
  REPLACEMENT,
} from "../schema/secrets.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import type { JsonObject } from "../json_schema.ts";
import {
  getChild,
  isContainer,
  jsonReplacer,
  reviveExactInteger,
  toRecord,
} from "../values/values.ts";
import type { Exchange, HttpMessage } from "./http_log.ts";

/** Part of the name of a header or a parameter that may hold a credential. */
const CREDENTIAL_WORD =
  /auth|cookie|credential|jwt|key|pass|secret|session|sig|token/i;

/** A parameter of a query or a fragment. Captures the sign before it, and its name. */
const PARAMETER = /([?&#])([^?&#=\s"]+)=[^&#\s">]*/g;

/** The start of a form, whose content type is often another one. */
const FORM = /^[\w%.[\]-]+=/;

/** The parts of a script's schema that are secret as a whole. */
const SECRET_SCHEMA = /^(sensitive|writeOnly)/;

/** How deep to search schemas, which can be recursive. */
const MAX_DEPTH = 8;

/** The host shows less, but must see the end of a secret to recognize it. */
const MAX_BODY_LENGTH = 65_536;

/** The normalized names of the fields that a script marks as secret. */
const secretFields = new Set<string>();

/** Redacts the fields that the response to `schema` marks as secret. */
export function learnSecretFields(description: unknown): void {
  for (const [part, schema] of Object.entries(toRecord(description))) {
    if (!isContainer(schema)) continue;

    const cursor = SchemaCursor.of(schema as JsonObject);
    if (SECRET_SCHEMA.test(part) || isMarked(cursor)) {
      addMarkedFields(cursor, () => true);
    } else addMarkedFields(cursor, isMarked);
  }
}

/** Redacts the fields of `schema`, at any depth, that `isSecret` accepts. */
function addMarkedFields(
  schema: SchemaCursor,
  isSecret: (field: SchemaCursor) => boolean,
  depth = 0,
): void {
  if (depth === MAX_DEPTH) return;

  for (const element of getElements(schema)) {
    addMarkedFields(element, isSecret, depth + 1);
  }
  for (const name of schema.fields) {
    const field = schema.child(name);
    if (isSecret(field)) addSecretFields([name, ...field.getAll("x-api-name")]);
    else addMarkedFields(field, isSecret, depth + 1);
  }
}

/** Whether a value is sensitive, or a list or a map of sensitive values. */
function isMarked(schema: SchemaCursor, depth = 0): boolean {
  return schema.isSensitive || depth < MAX_DEPTH &&
      getElements(schema).some((element) => isMarked(element, depth + 1));
}

/** Returns the schemas of a list's items and of a map's values. */
function getElements(schema: SchemaCursor): SchemaCursor[] {
  const has = (keyword: string): boolean =>
    schema.getAll(keyword).some(isContainer);
  return [
    ...has("items") ? [schema.child(0)] : [],
    ...has("additionalProperties") ? [schema.child("")] : [],
  ];
}

/** Returns the sensitive values in the result of a call. `schemas` is the response to `schema`. */
export function collectResultSecrets(
  result: unknown,
  schemas: unknown,
): string[] {
  if (schemas === undefined) return [];

  return Object.entries(toRecord(result)).flatMap(([part, value]) => {
    if (SECRET_SCHEMA.test(part)) return collectStrings(value);

    // Each object of a list has its own props and state.
    if (Array.isArray(value)) {
      return value.flatMap((item) => collectResultSecrets(item, schemas));
    }

    const schema = getChild(schemas, part === "result" ? "state" : part);
    return collectSecrets(value, SchemaCursor.of(schema as JsonObject));
  });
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
  const text = url.origin + url.pathname + url.search;
  return redactParameters(redactValues(text, secrets));
}

/** Redacts the parameters that are named like a credential, in each URL of `text`. */
function redactParameters(text: string): string {
  return text.replace(PARAMETER, (parameter, sign, name) => {
    const isSecret = CREDENTIAL_WORD.test(name) || isSecretField(name);
    return isSecret ? `${sign}${name}=${REPLACEMENT}` : parameter;
  });
}

/** Returns a line for each header and body: `>` for the request, `<` for the response. */
export function describeMessages(
  exchange: Exchange,
  { request, response }: { request?: HttpMessage; response?: HttpMessage },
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
      `${sign} ${
        redactParameters(redactValues(line, secrets).slice(0, MAX_BODY_LENGTH))
      }`
    );
  };
  return [...describe(">", request), ...describe("<", response)];
}

/** Returns a body as text, and adds the values of its secret fields to `secrets`. */
function formatBody({ body }: HttpMessage, secrets: string[]): string {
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
    if (!FORM.test(body)) return body;
  }

  // The field of `a[b]=1` is `b`.
  for (const [name, value] of new URLSearchParams(body)) {
    for (const step of name.split(/[[\]]/)) hide(step, value);
  }
  return body;
}
