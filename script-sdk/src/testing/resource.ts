/**
 * Test helpers for the resource lifecycle.
 *
 * @module
 */

import type { Diagnostic } from "../diagnostics.ts";
import { storedId } from "../object_id.ts";
import { lifecycle, type Members } from "../provider.ts";
import type { PlanType, ResourceProvider } from "../resource.ts";
import { childOf } from "../values.ts";
import { joinSensitive } from "../wire.ts";
import {
  call,
  callOptional,
  type CallOptions,
  OperationFailed,
  roundTrip,
  sameOnWire,
  warningsOf,
} from "./call.ts";
import { Rules, withDefaults } from "./rules.ts";

/** A planned change. */
export interface Plan {
  /** The planned action, or `none` if nothing changes. */
  action: "create" | "update" | "replace" | "delete" | "none";
  /** The `plannedState` from `modifyPlan`, if any. */
  plannedState?: unknown;
  /** The warnings from `modifyPlan`. */
  warnings: Diagnostic[];
}

const OUTPUTS = ["state", "sensitiveState"] as const;
const STORED_PARTS = ["props", ...OUTPUTS] as const;

/** An object as a host stores it. */
interface StoredObject {
  id: unknown;
  props: unknown;
  state: unknown;
  sensitiveState: unknown;
}

/**
 * Creates a test harness for a resource. Call `apply` to create the object.
 *
 * ```ts
 * import { resource } from "@denobridge/script-sdk/testing";
 * import note from "./note.ts";
 *
 * await using object = resource(note);
 * await object.apply({ path: "note.txt", text: "one" });
 * const { action } = await object.plan({ path: "note.txt", text: "two" });
 * ```
 */
export function resource<TProps, TState, TID, TInput = never>(
  provider: ResourceProvider<TProps, TState, TID> & { "~input"?: TInput },
): ResourceUnderTest<TProps, TState, TID, TInput> {
  return new ResourceUnderTest(provider);
}

/**
 * Tracks the state of one object, as a host would. With `await using`, the
 * object is deleted at the end of the test. `TInput` is the type of the props
 * before the schema applies its defaults.
 */
export class ResourceUnderTest<
  TProps,
  TState = void,
  TID = string,
  TInput = never,
> implements AsyncDisposable {
  /** Progress that the script reported. */
  readonly progress: string[] = [];
  /** Warnings that the script reported. */
  readonly warnings: Diagnostic[] = [];

  readonly #provider: ResourceProvider<TProps, TState, TID>;
  #stored: StoredObject | undefined;
  #tainted = false;

  /** Creates a harness with an empty state. */
  constructor(provider: ResourceProvider<TProps, TState, TID>) {
    this.#provider = provider;
  }

  /** Whether the state contains an object. */
  get exists(): boolean {
    return this.#stored !== undefined;
  }

  /** The object's ID. */
  get id(): TID {
    return this.#object().id as TID;
  }

  /** The stored props. */
  get props(): TProps {
    return this.#object().props as TProps;
  }

  /** The stored state, with secrets under `sensitive`. */
  get state(): TState {
    const { state, sensitiveState } = this.#object();
    return joinSensitive(state, sensitiveState) as TState;
  }

  /** Plans a change to `props`, or a deletion if `props` is `null`. */
  async plan(
    props: TProps | TInput | null,
    unknownPaths?: (string | number)[][],
  ): Promise<Plan> {
    const { plan } = await this.#plan(props as TProps | null, unknownPaths);
    return plan;
  }

  /** Returns the plan, and the props with the defaults from `modifiedProps`. */
  async #plan(
    props: TProps | null,
    unknownPaths?: (string | number)[][],
  ): Promise<{ plan: Plan; filled: TProps | null }> {
    const known = this.#stored;
    const next = withoutWriteOnly(props);
    if (!known && next === null) {
      return { plan: { action: "none", warnings: [] }, filled: null };
    }

    const planType = planTypeOf(known, next);
    const params = {
      id: known?.id ?? null,
      planType,
      nextProps: next,
      ...this.#current(),
      unknownPaths: unknownPaths?.map((path) => ["nextProps", ...path]),
    };
    const changes = await callOptional(this.#provider, "modifyPlan", params) ??
      {};

    let filled = props;
    if (changes.modifiedProps) {
      filled = withDefaults(props, changes.modifiedProps) as TProps;
    }

    let action: Plan["action"] = planType;
    if (known && next !== null) {
      action = await this.#chooseAction(filled, known.props, changes);
    }

    const { plannedState } = changes;
    const warnings = warningsOf(changes);
    return { plan: { action, plannedState, warnings }, filled };
  }

  /** Decides how to apply `props` to an existing object. */
  async #chooseAction(
    props: unknown,
    storedProps: unknown,
    changes: Members,
  ): Promise<Plan["action"]> {
    if (this.#tainted) return "replace";

    const rules = Rules.of(await this.#schema(), "props");
    const wanted = roundTrip(withoutWriteOnly(props));
    const stored = roundTrip(storedProps);

    // A script plans no change by returning the stored props.
    const { modifiedProps, requiresReplacement } = changes;
    const keepsProps = modifiedProps && sameOnWire(modifiedProps, stored);
    const isEdited = !keepsProps && rules.changed(wanted, stored);
    if (!isEdited && !this.#requestsChange(changes)) return "none";

    if (requiresReplacement === true || !this.#has("update")) return "replace";
    if (isEdited && rules.replaces(wanted, stored)) return "replace";
    return "update";
  }

  /**
   * Whether a response to `modifyPlan` changes an object that was not edited.
   */
  #requestsChange(changes: Members): boolean {
    if (!this.#provider[lifecycle].alwaysPlan) return false;
    if (changes.requiresReplacement || changes.requiresUpdate) return true;

    const state = this.#stored?.state;
    const planned = Object.entries(changes.plannedState ?? {});
    return planned.some(([name, output]) =>
      !sameOnWire(output, childOf(state, name))
    );
  }

  #has(method: string): boolean {
    const { missingMethods = [] } = this.#provider[lifecycle];
    return !missingMethods.includes(method);
  }

  /**
   * Plans and applies `props`, creating, updating or replacing the object, and
   * then reads it back. Throws if `read` reports drift, because users would see
   * a change in every plan.
   */
  async apply(given: TProps | TInput): Promise<Plan> {
    const props = given as TProps;
    const { plan, filled } = await this.#plan(props);

    if (plan.action === "replace") {
      // Hosts plan the new object as a create.
      await this.destroy();
      await this.apply(props);
      return plan;
    }

    const rules = Rules.of(await this.#schema(), "props");
    const stored = this.#stored?.props;
    const applied = rules.withUnreadableDefaults(filled ?? props, stored);
    if (plan.action === "update") await this.#update(applied);
    if (plan.action === "create") await this.#create(applied);

    assertPlannedState(plan.plannedState, this.#stored?.state);
    await this.#checkRead();
    return plan;
  }

  /** Refreshes the state. Returns `false` if the object no longer exists. */
  async refresh(): Promise<boolean> {
    this.#stored = await this.#read();
    return this.#stored !== undefined;
  }

  /** Imports an existing object by its ID. */
  async import(id: TID, props: TProps | null = null): Promise<void> {
    if (!this.#has("read")) throw new Error('Cannot import without "read"');

    this.#tainted = false;
    this.#stored = {
      id: storedId(id),
      props,
      state: null,
      sensitiveState: null,
    };

    if (!await this.refresh()) {
      throw new Error(`Cannot import non-existent object ${id}`);
    }
  }

  /** Deletes the object, if it exists. */
  async destroy(): Promise<void> {
    if (!this.#stored) return;

    if (this.#has("delete")) {
      const { done } = await this.#call("delete", { ...this.#stored });
      if (done === false) throw new Error('"delete" returned done: false');
    }

    this.#stored = undefined;
  }

  /** Deletes the object. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.destroy();
  }

  async #create(input: unknown): Promise<void> {
    const props = withoutWriteOnly(input);
    const params = { props, writeOnlyProps: writeOnlyOf(input) };
    const reportId = (id: string): void => this.#storeCreated(props, { id });
    this.#tainted = false;

    try {
      const response = await this.#call("create", params, { reportId });
      this.#storeCreated(props, response);

      const id = response.id ?? this.#stored?.id;
      if (storedId(id) === undefined) {
        throw new Error(
          `"create" must return an id that is a non-empty string or a number, not ${response.id}`,
        );
      }
    } catch (error) {
      if (error instanceof OperationFailed) {
        this.#storeCreated(props, error.answer);
      }

      // The next `apply` replaces the object, as Terraform does.
      this.#tainted = this.exists;
      throw error;
    }
  }

  /**
   * Stores a new object, if its ID is in `response` or was reported earlier.
   */
  #storeCreated(props: unknown, response: Members): void {
    const id = storedId(response.id) ?? this.#stored?.id;
    if (!id) return;

    const { state = null, sensitiveState = null } = response;
    this.#stored = { id, props, state, sensitiveState };
  }

  async #update(input: unknown): Promise<void> {
    const before = this.#object();
    const props = withoutWriteOnly(input);
    const response = await this.#call("update", {
      id: before.id,
      nextProps: props,
      nextWriteOnlyProps: writeOnlyOf(input),
      ...this.#current(),
    });

    const schema = await this.#schema();
    const after = { ...before, props };
    for (const part of OUTPUTS) {
      after[part] = Rules.of(schema, part).updated(
        before[part],
        response[part],
      );
    }
    this.#stored = after;

    for (const part of OUTPUTS) {
      if (Rules.of(schema, part).destabilized(before[part], after[part])) {
        throw new Error('"update" changed an output that is marked x-stable');
      }
    }
  }

  /**
   * Reads the object without storing it. Returns `undefined` if it is missing.
   */
  async #read(): Promise<StoredObject | undefined> {
    const stored = this.#object();
    if (!this.#has("read")) return stored;

    const response = await this.#call("read", { ...stored });
    if (response.exists === false) return undefined;

    const schema = await this.#schema();
    const found = { ...stored };
    for (const part of STORED_PARTS) {
      const rules = Rules.of(schema, part);
      found[part] = rules.refreshed(stored[part], response[part]);
    }

    return found;
  }

  /** Reads the object back after an apply, and throws if it has drifted. */
  async #checkRead(): Promise<void> {
    const stored = this.#object();
    const found = await this.#read();
    if (!found) throw new Error('"read" did not find the object after apply');

    const schema = await this.#schema();
    for (const part of STORED_PARTS) {
      const rules = Rules.of(schema, part);
      if (rules.drifted(roundTrip(stored[part]), found[part])) {
        const mismatch = formatMismatch(found[part], stored[part]);
        throw new Error(
          `"read" returned unexpected ${part} after apply: ${mismatch}`,
        );
      }
    }

    // A host stores the values that the server chose.
    const props = Rules.of(schema, "props").withChosen(
      stored.props,
      found.props,
    );
    this.#stored = { ...found, props };
  }

  async #call(
    method: string,
    params: Members,
    options: CallOptions = {},
  ): Promise<Members> {
    const response = await call(this.#provider, method, params, {
      ...options,
      progress: (message) => this.progress.push(message),
    });

    this.warnings.push(...warningsOf(response));
    return response;
  }

  async #schema(): Promise<Members> {
    try {
      return await call(this.#provider, "schema", {});
    } catch {
      // A script whose schema cannot be exported still works outside a package.
      return {};
    }
  }

  #current(): Members {
    return {
      currentProps: this.#stored?.props ?? null,
      currentState: this.#stored?.state ?? null,
      currentSensitiveState: this.#stored?.sensitiveState ?? null,
    };
  }

  #object(): StoredObject {
    if (!this.#stored) {
      throw new Error(
        "The object does not exist\nhint: call apply() or import() first",
      );
    }
    return this.#stored;
  }
}

function writeOnlyOf(props: unknown): unknown {
  return (props as { writeOnly?: unknown } | null)?.writeOnly;
}

function withoutWriteOnly(props: unknown): unknown {
  if (writeOnlyOf(props) === undefined) return props;

  const { writeOnly: _, ...rest } = props as Members;
  return rest;
}

function planTypeOf(stored: StoredObject | undefined, next: unknown): PlanType {
  if (!stored) return "create";
  return next === null ? "delete" : "update";
}

/** Throws unless `state` has every value that `modifyPlan` has promised. */
function assertPlannedState(plannedState: unknown, state: unknown): void {
  const expected = withDefaults(plannedState, state);
  if (sameOnWire(expected, state)) return;

  const mismatch = formatMismatch(state, plannedState);
  throw new Error(`The state differs from plannedState: ${mismatch}`);
}

function formatMismatch(actual: unknown, expected: unknown): string {
  return `got ${JSON.stringify(actual)} instead of ${JSON.stringify(expected)}`;
}
