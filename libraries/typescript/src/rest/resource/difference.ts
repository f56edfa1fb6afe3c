/**
 * Describes the server's value of a prop without revealing a secret. A script
 * cannot tell which values the user's configuration marks as sensitive.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import type { Remote } from "./remote.ts";
import { isCredentialName } from "../../schema/secrets.ts";

/** The ways in which servers commonly normalize a string, by description. */
const NORMALIZATIONS: Record<string, (text: string) => string> = {
  "in lower case": (text) => text.toLowerCase(),
  "in upper case": (text) => text.toUpperCase(),
  "without surrounding whitespace": (text) => text.trim(),
  "with a trailing slash": (text) => `${text}/`,
  "without its trailing slash": (text) => text.replace(/\/$/, ""),
};

/** Returns a sentence about a server's value that differs from the prop. */
export function describeDifference(
  remote: Remote,
  name: string,
  actual: unknown,
): string {
  const value = describeValue(remote, name, actual);
  return `For \`${name}\`, the server has ${value}.`;
}

/** Quotes a harmless value. Otherwise names its normalization, if possible. */
function describeValue(
  { layout, props }: Remote,
  name: string,
  actual: unknown,
): string {
  if (actual == null) return "no value";

  const schema = layout.props.child(name);
  const isSecret = schema.isSensitive || isCredentialName(name);
  if (!isSecret && isQuotable(schema, actual)) return JSON.stringify(actual);

  const configured = props?.[name];
  if (typeof configured === "string") {
    for (const [description, normalize] of Object.entries(NORMALIZATIONS)) {
      if (normalize(configured) === actual) {
        return `the configured value ${description}`;
      }
    }
  }

  return "another value";
}

/** Whether a value is a boolean, a number or a member of the schema's enum. */
function isQuotable(schema: SchemaCursor, value: unknown): boolean {
  if (typeof value === "boolean" || typeof value === "number") return true;
  return schema.getAll("enum").flat().includes(value);
}
