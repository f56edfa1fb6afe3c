/**
 * Tells a value that the server has respelled from one that it has ignored.
 *
 * After a refresh, a respelled value looks like an ignored change: the plan
 * changes it, and the next read returns the stored value again. The host
 * therefore stores a digest of each configured value together with the value
 * that the read after its write returned.
 *
 * @module
 */

import { extraResult, rawRequest } from "../../protocol/context.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getAtPath,
  getChild,
  isSameJson,
  type PlainObject,
  toCanonicalJson,
  toRecord,
} from "../../values/values.ts";
import { type Change, findChanges, findIgnoredValues } from "./changes.ts";
import { Comparison } from "./comparison.ts";
import { isAlike } from "./confirmation.ts";
import { extractProps } from "./conversion.ts";
import { isNoDrift, propMatches } from "./drift.ts";
import { contains } from "./facts.ts";
import { isWithheld } from "./masks.ts";
import type { Remote } from "./remote.ts";

/** A value may be a secret, and the host may store the digests in plaintext. */
const PBKDF2_ROUNDS = 10_000;
const DIGEST_BITS = 128;

/** The field `respelledValues` of an update's params, and of a write's result. */
interface Respellings {
  salt: string;
  /** The digest of the configured and the read value, by that of their path. */
  digests: PlainObject;
}

/** A prop whose change a read does not show. */
export interface IgnoredChange {
  name: string;
  /** Whether the server has only kept values that the configuration omits. */
  isRemoval: boolean;
}

/**
 * Returns the props that changed since `storedProps`, but still have their old
 * value in the API's object.
 */
export async function findIgnoredChanges(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject,
): Promise<IgnoredChange[]> {
  const ignored = new Map<string, boolean>();

  for (const change of findChanges(remote, storedProps, object)) {
    const { path: [name], planned, observed } = change;
    if (await isRecorded(remote, planned, observed)) continue;

    // Without a refresh, the stored value still has the configured spelling.
    const isPrevious = await isRecorded(remote, change.stored, observed);
    const stored = isPrevious ? observed : change.stored;

    for (const value of findIgnoredValues({ ...change, stored })) {
      ignored.set(name, (ignored.get(name) ?? true) && value == null);
    }
  }

  return [...ignored].map(([name, isRemoval]) => ({ name, isRemoval }));
}

/**
 * Warns about each prop whose change `object` shows in another spelling, and
 * records those values. `before` is the object before the write, if it was read.
 */
export async function reportRespellings(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject,
  before?: PlainObject,
): Promise<void> {
  const { context, layout } = remote;

  // `denobridge check` finds and reports these differences itself.
  if (!layout.readsFields || layout.check) return;

  const earlierProps = before && extractProps(remote, before);
  const written = [
    ...findChanges(remote, storedProps, object),
    ...findRewrittenValues(remote, storedProps, earlierProps, object),
  ];

  const changes = [];
  for (const change of written) {
    if (await isRespelled(remote, change, object)) changes.push(change);
  }
  if (changes.length === 0) return;

  for (const name of new Set(changes.map(({ path }) => path[0]))) {
    context.warn(
      "The server respelled a value",
      `The server accepted \`${name}\`, but returns another value, so each refresh shows a change.\n\n` +
        "hint: configure the value that the server returns. If both mean the same, give the prop `x-equality` in the script",
      ["props", name],
    );
  }

  const { salt = crypto.randomUUID(), digests: stored } = getRecord(remote);
  const digests = { ...stored };

  for (const { path, planned, observed } of changes) {
    // A value that the server already had may be drift that the write left.
    if (earlierProps && isAlike(getAtPath(earlierProps, path), observed)) {
      continue;
    }
    digests[await digest(salt, path)] = await digest(salt, [planned, observed]);
  }

  const respelledValues: Respellings = { salt, digests };
  Object.assign(context[extraResult] ?? {}, { respelledValues });
}

/** Warns if the `response` to an update has another secret than the configured one, which `read` withholds. */
export function warnAboutReplacedSecrets(
  remote: Remote,
  response: PlainObject,
  read: PlainObject,
): void {
  // A response need not have the form of a read, so only decode it if necessary.
  const isIssuable = (schema: SchemaCursor): boolean =>
    isWithheld(schema, undefined);
  if (!contains(remote.layout.props, isIssuable)) return;

  const changes = findChanges(remote, {}, response);
  const readProps = extractProps(remote, read);

  for (const { path, schema, planned, observed } of changes) {
    const isReplaced = planned != null && observed != null &&
      !isAlike(planned, observed);
    if (!isReplaced || !isWithheld(schema, getAtPath(readProps, path))) {
      continue;
    }

    // With a path, Terraform would quote the line that has the secret.
    remote.context.warn(
      "The server returned another secret",
      `The response to the update has another \`${
        path.join(".")
      }\`. The state has the configured one, which may no longer work.\n\n` +
        "hint: if the server issues a new secret in each update, remove the value from the configuration. The next update then stores it",
    );
  }
}

/**
 * Returns the values that an update has only sent again, but that the server no
 * longer has. It may respell a value in an update, but not in a create.
 */
function findRewrittenValues(
  remote: Remote,
  storedProps: PlainObject,
  earlierProps: PlainObject | undefined,
  object: PlainObject,
): Change[] {
  if (!earlierProps) return [];

  return findChanges(remote, {}, object).filter(({ path, planned, observed }) =>
    isSameJson(getAtPath(storedProps, path), planned) &&
    !isAlike(getAtPath(earlierProps, path), observed)
  );
}

/** Whether a read shows neither the configured value nor the previous one. */
async function isRespelled(
  remote: Remote,
  change: Change,
  object: PlainObject,
): Promise<boolean> {
  const { layout, props } = remote;
  const { path: [name], schema, planned, observed } = change;
  if (planned == null || typeof planned === "boolean") return false;
  if (!layout.isUpdatable(name)) return false;

  const pair = { schema, expected: planned, actual: observed };
  if (await new Comparison(layout.functions, isNoDrift).matches(pair)) {
    return false;
  }

  // An enclosing value may have a rule that accepts the difference.
  const actual = extractProps(remote, object)[name];
  if (await propMatches(layout, name, props?.[name], actual, isNoDrift)) {
    return false;
  }

  return findIgnoredValues(change).length === 0 ||
    await isRecorded(remote, planned, observed);
}

/** Whether an earlier write of `configured` was read as `observed`. */
async function isRecorded(
  remote: Remote,
  configured: unknown,
  observed: unknown,
): Promise<boolean> {
  const { salt, digests = {} } = getRecord(remote);
  if (salt === undefined) return false;

  // The path is not compared, so a record outlives the rename of its prop.
  const expected = await digest(salt, [configured, observed]);
  return Object.values(digests).includes(expected);
}

function getRecord({ context }: Remote): Partial<Respellings> {
  return toRecord(getChild(context[rawRequest], "respelledValues"));
}

async function digest(salt: string, value: unknown): Promise<string> {
  const encoder = new TextEncoder();
  const text = encoder.encode(toCanonicalJson(value));
  const key = await crypto.subtle.importKey("raw", text, "PBKDF2", false, [
    "deriveBits",
  ]);

  const algorithm = {
    name: "PBKDF2",
    hash: "SHA-256",
    salt: encoder.encode(salt),
    iterations: PBKDF2_ROUNDS,
  };
  const bits = await crypto.subtle.deriveBits(algorithm, key, DIGEST_BITS);
  return btoa(String.fromCharCode(...new Uint8Array(bits)));
}
