// Declares the cases, and checks their outcomes.
import { deepEqual, ok } from "node:assert/strict";
import { z } from "@zod/zod";
import {
  defineApi,
  type Json,
  RestDataSource,
  RestResource,
} from "../../rest.ts";
import type { Server } from "./server.ts";

/** The result of a command in the embedded host. */
export interface Outcome {
  /** Each starts with "error: " or "warning: ". */
  diagnostics: string[];
  action?: string;
  /** The attributes that are not null. */
  state?: Json;
}

/** The commands for one resource. An apply also plans, but does not refresh. */
export interface Run {
  server: Server;
  plan(config: Json): Promise<Outcome>;
  apply(config: Json): Promise<Outcome>;
  refresh(): Promise<Outcome>;
  importId(id: string): Promise<Outcome>;
  destroy(): Promise<Outcome>;
  /** Turns the state into one of an earlier release, with these attributes. */
  age(attributes: Json): Promise<Outcome>;
  /** Reads a data source. */
  read(config: Json): Promise<Outcome>;
}

interface Case {
  sentence: string;
  /** The options of a resource, or of a data source if they have `result`. `api` has the API's options. */
  definition: Json;
  test(run: Run): Promise<void>;
}

/** An update that sends the props as the whole object. */
export const WHOLE = { method: "PUT", merge: false };

export const cases: Case[] = [];

/** Declares the test of a sentence in the manual. */
export function promise(
  sentence: string,
  definition: Json,
  test: Case["test"],
): void {
  cases.push({ sentence, definition, test });
}

/** Returns a props schema with `name` and these fields. */
export function props(fields: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ name: z.string(), ...fields });
}

/** Returns the schema of an optional string with these keywords. */
export function text(...keywords: string[]): z.ZodType {
  const entries = keywords.map((keyword) => [keyword, true]);
  return z.string().optional().meta(Object.fromEntries(entries));
}

/** Creates the provider of a case's script. */
export function define(index: number, baseUrl: string): Json {
  const { api: options, ...overrides } = cases[index].definition;
  const api = defineApi(() => ({
    baseUrl,
    lag: 0,
    verifyPath: false,
    paging: { style: "link" },
    retry: { delay: 1 },
    ...options,
  }));

  const definition = { path: "/things/{id}", props: props(), ...overrides };
  return definition.result
    ? new RestDataSource(api, definition)
    : new RestResource(api, { update: { partial: true }, ...definition });
}

/** Asserts that there are no diagnostics. */
export function quiet(outcome: Outcome): Outcome {
  deepEqual(outcome.diagnostics, []);
  return outcome;
}

/** Asserts that there are only warnings, and that one contains `message`. */
export function warns(outcome: Outcome, message: string): Outcome {
  const others = outcome.diagnostics.filter((it) => !it.startsWith("warning"));
  deepEqual(others, []);
  return expectDiagnostic(outcome, "warning", message);
}

/** Asserts that an error contains `message`. */
export function fails(outcome: Outcome, message: string): Outcome {
  return expectDiagnostic(outcome, "error", message);
}

function expectDiagnostic(
  outcome: Outcome,
  severity: string,
  message: string,
): Outcome {
  ok(
    outcome.diagnostics.some((it) =>
      it.startsWith(severity) && it.includes(message)
    ),
    `no ${severity} with "${message}" in ${JSON.stringify(outcome)}`,
  );
  return outcome;
}
