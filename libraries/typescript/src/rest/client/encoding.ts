/**
 * Serializes the body of a request as JSON, as a form or as it is.
 *
 * @module
 */

import {
  ensureArray,
  isContainer,
  isEmpty,
  isRecord,
  jsonReplacer,
} from "../../values/values.ts";
import { createHeaders } from "./headers.ts";
import type { Encoding, RequestOptions } from "./options.ts";
import type { Message } from "./transport.ts";

/** The values of the `encoding` option. */
const ENCODINGS: Encoding[] = ["form", "form-brackets", "multipart", "query"];

const FORM_TYPE = "application/x-www-form-urlencoded";
const BINARY_TYPE = "application/octet-stream";

/** A type such as `application/json` or `application/ld+json; charset=utf-8`. */
const JSON_TYPE = /^[^;]*[/+]json\s*(;|$)/i;

/** An XML or binary type, under which no server expects JSON. */
const FOREIGN_TYPE =
  /^(audio|font|image|multipart|video)\/|^[^;]*[/+.-](xml|octet-stream|g?zip|tar|pdf|protobuf|msgpack|cbor)\s*(;|$)/i;

/** The `boundary` parameter of a multipart type. */
const BOUNDARY = /\s*;\s*boundary=("[^"]*"|[^;]*)/i;

/** The classes whose content is lost in JSON and in text. */
const OPAQUE_CLASSES = [
  Blob,
  FormData,
  URLSearchParams,
  ArrayBuffer,
  Request,
  Response,
];

/** The characters that would end the name of a part. */
const NAME_DELIMITERS = /["\r\n]/g;

/** The name and the value of a form's field. */
type FormField = [name: string, value: unknown];

/**
 * Serializes the body of a request. Returns it with the request's headers, to
 * which it adds any missing `Content-Type`.
 */
export function encodeBody(
  { body, encoding, headers: ownHeaders }: RequestOptions,
  jsonContentType = "application/json",
): Pick<Message, "headers" | "body"> {
  const headers = createHeaders(ownHeaders);
  if (body === undefined || encoding === "query") return { headers };

  const withType = (type: string, content: Message["body"]) => {
    if (!headers.has("content-type")) headers.set("content-type", type);
    return { headers, body: content };
  };

  const file = toBlob(body);
  if (file) return withType(file.type || BINARY_TYPE, file);

  if (isStream(body)) return withType(BINARY_TYPE, toByteStream(body));
  if (body instanceof FormData) return encodeMultipart([...body], headers);
  if (body instanceof URLSearchParams) {
    return withType(FORM_TYPE, body.toString());
  }
  if (encoding === undefined) {
    const ownType = headers.get("content-type");
    const type = ownType ?? jsonContentType;
    const isForeign = FOREIGN_TYPE.test(type);

    const isText = isForeign || (ownType !== null && !JSON_TYPE.test(ownType));
    if (typeof body === "string" && isText) return withType(type, body);

    const json = toJson(body);
    if (isForeign && typeof body === "object" && body !== null) {
      throw new Error(
        `An object cannot be sent as ${type}\nhint: pass a string or bytes, such as the result of \`JSON.stringify\``,
      );
    }
    return withType(type, json);
  }

  const fields = toFormFields(body, encoding);
  if (encoding === "multipart") return encodeMultipart(fields, headers);

  return withType(FORM_TYPE, toUrlEncoded(fields));
}

/** Returns a multipart body, and sets its type in `headers`. */
function encodeMultipart(
  fields: FormField[],
  headers: Headers,
): Pick<Message, "headers" | "body"> {
  const ownType = headers.get("content-type")?.replace(BOUNDARY, "") ?? "";
  const type = /^multipart\//i.test(ownType) ? ownType : "multipart/form-data";

  const boundary = crypto.randomUUID();
  headers.set("content-type", `${type}; boundary=${boundary}`);
  return { headers, body: toMultipart(fields, boundary) };
}

/** Returns a request's URL. With `encoding: "query"`, it holds the body's fields. */
export function encodeUrl(url: URL, { body, encoding }: RequestOptions): URL {
  if (body === undefined || encoding !== "query") return url;

  const encoded = new URL(url);
  for (const [name, value] of toFormFields(body, encoding)) {
    encoded.searchParams.append(name, toText(value));
  }
  return encoded;
}

/** Throws unless `encoding` is absent or valid. */
export function validateEncoding(encoding: Encoding | undefined): void {
  if (encoding === undefined || ENCODINGS.includes(encoding)) return;

  throw new Error(
    `Invalid \`encoding\` "${encoding}": expected one of ${
      ENCODINGS.join(", ")
    }`,
  );
}

/** Converts an object to the fields of a form. */
function toFormFields(body: unknown, encoding: Encoding): FormField[] {
  validateEncoding(encoding);
  if (!isRecord(body) || isOpaque(body)) {
    throw new Error("The body of a form must be an object");
  }

  const flatten = encoding === "form-brackets" ? nestInBrackets : repeatName;
  return Object.entries(body).flatMap(([name, value]) => flatten(name, value));
}

/** Returns one field for each element of an array, as in `a=1&a=2`. */
function repeatName(name: string, value: unknown): FormField[] {
  if (value === undefined) return [];

  // An empty array still needs a field, or the server would keep its elements.
  const items = ensureArray(toJsonValue(value));
  if (items.length === 0) return [[name, null]];

  return items.map((item) => [name, toJsonValue(item)]);
}

/** Returns one field for each nested scalar, as in `a[b][0]=1`. */
function nestInBrackets(name: string, value: unknown): FormField[] {
  if (value === undefined) return [];

  const json = toJsonValue(value);
  if (isEmpty(json)) return [[name, null]];
  if (!isContainer(json)) return [[name, json]];

  return Object.entries(json).flatMap(([key, child]) =>
    nestInBrackets(`${name}[${key}]`, child)
  );
}

/** Converts a `Date`, a `Set` or a `Map` to its equivalent in JSON. */
function toJsonValue(value: unknown): unknown {
  if (value instanceof Date) return value.toJSON();
  return typeof value === "bigint" ? value : jsonReplacer("", value);
}

/** Whether JSON or text would lose the content of a value. */
function isOpaque(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;

  return OPAQUE_CLASSES.some((type) => value instanceof type) ||
    ArrayBuffer.isView(value) || isStream(value) || isPromise(value) ||
    isOpenFile(value);
}

/** Whether a value is a web stream, a Node stream or an asynchronous generator. */
function isStream(value: unknown): value is AsyncIterable<unknown> {
  return Symbol.asyncIterator in Object(value);
}

function isPromise(value: object): boolean {
  return typeof Reflect.get(value, "then") === "function";
}

/** Whether a value is a result of `open`, from Deno or from Node. */
function isOpenFile(value: object): boolean {
  return typeof Reflect.get(value, "stat") === "function";
}

/** Converts a stream to a web stream of bytes. A Node stream can yield text. */
function toByteStream(source: AsyncIterable<unknown>): ReadableStream {
  if (source instanceof ReadableStream) return source;

  const encoder = new TextEncoder();
  return ReadableStream.from(source).pipeThrough(
    new TransformStream({
      transform: (chunk, controller) =>
        controller.enqueue(
          typeof chunk === "string" ? encoder.encode(chunk) : chunk,
        ),
    }),
  );
}

/** Returns a file or bytes as a `Blob`, and `undefined` for any other value. */
function toBlob(value: unknown): Blob | undefined {
  if (value instanceof Blob) return value;

  const isBytes = value instanceof ArrayBuffer || ArrayBuffer.isView(value);
  return isBytes ? new Blob([value as BlobPart]) : undefined;
}

/** Serializes a value as JSON. Throws if that would lose any content. */
function toJson(value: unknown): string {
  return JSON.stringify(value, function (key, child) {
    // `child` is the result of `toJSON`, which disguises a Node buffer.
    const original = this[key];
    if (!isOpaque(original)) return jsonReplacer(key, child);

    throw new Error(
      `A ${
        original.constructor.name || "stream"
      } cannot be sent as JSON or text\nhint: ${getOpaqueHint(original)}`,
    );
  });
}

function getOpaqueHint(value: object): string {
  if (isPromise(value)) return "await it";
  if (isOpenFile(value)) {
    return "send the file's bytes, or a stream such as `file.readable`";
  }
  if (value instanceof Request || value instanceof Response) {
    return "send its `body`";
  }
  return 'send it as the whole body, or send a file as a field with `encoding: "multipart"`';
}

/** Formats the value of a field. A form represents `null` as no text. */
function toText(value: unknown): string {
  if (isContainer(value) || isOpaque(value)) return toJson(value);
  return String(value ?? "");
}

/** Serializes fields as `application/x-www-form-urlencoded`. */
function toUrlEncoded(fields: FormField[]): string {
  const entries = fields.map(([name, value]) => [name, toText(value)]);
  return new URLSearchParams(entries).toString();
}

/**
 * Serializes fields as `multipart/form-data`. `FormData` is not used, because
 * it rewrites the line breaks in values.
 */
function toMultipart(fields: FormField[], boundary: string): Blob {
  const lines: (string | Blob)[] = [];

  for (const [name, value] of fields) {
    const file = toBlob(value);
    let disposition = `Content-Disposition: form-data; name=${quote(name)}`;
    if (file) {
      const fileName = file instanceof File ? file.name : "blob";
      disposition += `; filename=${quote(fileName)}`;
    }
    lines.push(`--${boundary}`, disposition);

    if (file) lines.push(`Content-Type: ${file.type || BINARY_TYPE}`);
    if (isContainer(value)) lines.push("Content-Type: application/json");
    lines.push("", file ?? toText(value));
  }

  lines.push(`--${boundary}--`);
  return new Blob(lines.flatMap((line) => [line, "\r\n"]));
}

/** Quotes the name of a part or of its file. */
function quote(name: string): string {
  return `"${name.replace(NAME_DELIMITERS, encodeURIComponent)}"`;
}
