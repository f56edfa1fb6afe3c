/**
 * Test helpers for the resource lifecycle.
 *
 * @module
 */

import type { Diagnostic } from "../errors/diagnostics.ts";
import { normalizeId } from "../values/object_id.ts";
import { lifecycle } from "../components/provider.ts";
import type { PlanType, ResourceProvider } from "../components/resource.ts";
import { getChild, type PlainObject } from "../values/values.ts";
import { joinSensitive } from "../protocol/wire.ts";
import {
  call,
  callOptional,
  type CallOptions,
  getWarnings,
  isSameOnWire,
  OperationFailed,
  roundTrip,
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

/** The fields of a stored object that hold its outputs. */
const OUTPUTS = ["state", "sensitiveState"] as const;

/** The fields of a stored object that have a schema. */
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
 * import textFile from "./text_file.ts";
 *
 * await using object = resource(textFile);
 * await object.apply({ path: "motd.txt", text: "one" });
 * const { action } = await object.plan({ path: "motd.txt", text: "two" });
 * ```
 */
export function resource<TProps, TState, TID, TInput = never>(
  provider: ResourceProvider<TProps, TState, TID> & { "~input"?: TInput },
  options?: Pick<CallOptions, "run">,
): ResourceUnderTest<TProps, TState, TID, TInput> {
  return new ResourceUnderTest(provider, options);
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
  readonly #options: Pick<CallOptions, "run">;
  #stored: StoredObject | undefined;
  #tainted = false;
  #origin: "create" | "import" | undefined;
  /** The record of a REST resource's respelled values, which the host stores. */
  #respelledValues: unknown;
  /** The configuration of the last create or update. */
  #appliedProps: unknown;
  /** Whether the object was imported, and has had no write-only props since. */
  #lacksRecord = false;

  /** Creates a harness with an empty state. */
  constructor(
    provider: ResourceProvider<TProps, TState, TID>,
    options: Pick<CallOptions, "run"> = {},
  ) {
    this.#provider = provider;
    this.#options = options;
  }

  /** Whether the state contains an object. */
  get exists(): boolean {
    return this.#stored !== undefined;
  }

  /** The object's ID. */
  get id(): TID {
    return this.#requireStored().id as TID;
  }

  /** The stored props. */
  get props(): TProps {
    return this.#requireStored().props as TProps;
  }

  /** The stored state, with secrets under `sensitive`. */
  get state(): TState {
    const { state, sensitiveState } = this.#requireStored();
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

  /**
   * Plans a change, and calls `modifyPlan` if the script has it. `plannedProps`
   * are `props` plus the defaults that `modifyPlan` has supplied.
   */
  async #plan(
    configuredProps: TProps | null,
    unknownPaths?: (string | number)[][],
  ): Promise<{ plan: Plan; plannedProps: TProps | null }> {
    const stored = this.#stored;
    const props = await this.#withResets(configuredProps);
    const nextProps = withoutWriteOnly(props);
    if (!stored && nextProps === null) {
      return { plan: { action: "none", warnings: [] }, plannedProps: null };
    }

    const planType = getPlanType(stored, nextProps);
    const changes = await this.#modifyPlan(planType, nextProps, unknownPaths);

    const plannedProps = changes.modifiedProps
      ? withDefaults(props, changes.modifiedProps) as TProps
      : props;

    // An update may turn out to be a replacement, or no change at all.
    const action = planType === "update"
      ? await this.#chooseAction(plannedProps, stored?.props, changes)
      : planType;

    const { plannedState } = changes;
    const warnings = getWarnings(changes);
    if (action === "update" && this.#isFirstRecord(plannedProps)) {
      const summary = this.#implements("update")
        ? "The update will send the write-only values"
        : "The write-only values are only recorded";
      const detail = "The state has no record of the write-only values.";
      warnings.push({ severity: "warning", summary, detail });
    }

    return { plan: { action, plannedState, warnings }, plannedProps };
  }

  /** Adds the `x-reset` values of the props that were removed since the last apply. */
  async #withResets(props: TProps | null): Promise<TProps | null> {
    const stored = this.#stored;
    if (!stored || props === null || !this.#implements("update")) return props;

    // After an import, every stored value counts as configured.
    const rules = Rules.of(await this.#fetchSchema(), "props");
    return rules.withResets(
      props,
      this.#appliedProps ?? stored.props,
    ) as TProps;
  }

  /** Calls `modifyPlan`. Returns no changes if the script lacks the method. */
  async #modifyPlan(
    planType: PlanType,
    nextProps: unknown,
    unknownPaths?: (string | number)[][],
  ): Promise<PlainObject> {
    const storedId = this.#stored?.id;
    const requestPaths = unknownPaths?.map((path) => ["nextProps", ...path]);

    const response = await callOptional(this.#provider, "modifyPlan", {
      id: storedId ?? null,
      planType,
      nextProps,
      ...this.#getCurrentFields(),
      origin: this.#origin,
      unknownPaths: requestPaths,
    }, this.#options);
    return response ?? {};
  }

  /**
   * Decides whether an existing object is updated, replaced or left alone.
   * `changes` is the response to `modifyPlan`.
   */
  async #chooseAction(
    plannedProps: unknown,
    storedProps: unknown,
    changes: PlainObject,
  ): Promise<Plan["action"]> {
    // The object was left behind by a failed `create`.
    if (this.#tainted) return "replace";

    const schema = await this.#fetchSchema();
    const rules = Rules.of(schema, "props");
    const storableProps = withoutWriteOnly(plannedProps);
    const plannedJson = roundTrip(storableProps);
    const storedJson = roundTrip(storedProps);

    // A script plans no change by returning the stored props.
    const { modifiedProps, requiresReplacement } = changes;
    const keepsProps = modifiedProps && isSameOnWire(modifiedProps, storedJson);
    const isEdited = !keepsProps && rules.hasChanged(plannedJson, storedJson);
    if (!isEdited && !this.#requestsChange(changes)) {
      if (!this.#changesWriteOnly(plannedProps)) return "none";
      if (this.#isFirstRecord(plannedProps)) return "update";
    }

    if (requiresReplacement === true) return "replace";
    if (!this.#implements("update")) return "replace";
    if (!isEdited) return "update";

    const mustReplace = rules.requiresReplacement(plannedJson, storedJson);
    return mustReplace ? "replace" : "update";
  }

  /**
   * Whether a response to `modifyPlan` requests a change although no prop was
   * edited, explicitly or by planning a new output. This needs `alwaysPlan`.
   */
  #requestsChange(changes: PlainObject): boolean {
    if (!this.#provider[lifecycle].alwaysPlan) return false;
    if (changes.requiresReplacement || changes.requiresUpdate) return true;

    const storedState = this.#stored?.state;
    const plannedOutputs = Object.entries(changes.plannedState ?? {});
    return plannedOutputs.some(([name, output]) =>
      !isSameOnWire(output, getChild(storedState, name))
    );
  }

  /** Whether the script has `read`, `update` or `delete`. */
  #implements(method: string): boolean {
    const { missingMethods = [] } = this.#provider[lifecycle];
    return !missingMethods.includes(method);
  }

  /**
   * Plans and applies `props`, creating, updating or replacing the object, and
   * then reads it back. Throws if `read` reports drift, because users would see
   * a change in every plan.
   */
  async apply(props: TProps | TInput): Promise<Plan> {
    const { plan, plannedProps } = await this.#plan(props as TProps);

    if (plan.action === "replace") {
      // Hosts plan the new object as a create.
      await this.destroy();
      await this.apply(props);
      return plan;
    }

    const schema = await this.#fetchSchema();
    const rules = Rules.of(schema, "props");
    const storedProps = this.#stored?.props;
    const appliedProps = rules.withUnreadableDefaults(
      plannedProps ?? props,
      storedProps,
    );

    if (plan.action === "update" && this.#implements("update")) {
      await this.#update(appliedProps);
    }
    if (plan.action === "create") await this.#create(appliedProps);

    if (this.#isFirstRecord(props)) this.#lacksRecord = false;
    if (plan.action !== "none") this.#appliedProps = roundTrip(props);

    assertPlannedState(plan.plannedState, this.#stored?.state);
    await this.#refreshAfterApply();
    return plan;
  }

  /** Refreshes the state. Returns `false` if the object no longer exists. */
  async refresh(): Promise<boolean> {
    this.#stored = await this.#read();
    return this.#stored !== undefined;
  }

  /**
   * Imports an existing object by its ID. Throws if the object is missing or
   * the resource has no `read`.
   */
  async import(id: TID, props: TProps | null = null): Promise<void> {
    if (!this.#implements("read")) {
      throw new Error('Cannot import without "read"');
    }

    this.#tainted = false;
    this.#appliedProps = undefined;
    this.#lacksRecord = true;
    this.#origin = "import";
    this.#stored = {
      id: normalizeId(id),
      props,
      state: null,
      sensitiveState: null,
    };

    this.#stored = await this.#read({ isImport: true });
    if (!this.#stored) {
      throw new Error(`Cannot import non-existent object ${id}`);
    }
  }

  /** Deletes the object, if it exists. */
  async destroy(): Promise<void> {
    if (!this.#stored) return;

    if (this.#implements("delete")) {
      const { done } = await this.#call("delete", { ...this.#stored });
      if (done === false) throw new Error('"delete" returned done: false');
    }

    this.#stored = undefined;
  }

  /** Deletes the object. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.destroy();
  }

  /**
   * Calls `create` and stores the object. If the call fails after it has
   * reported or returned an ID, stores the object as tainted and rethrows.
   */
  async #create(input: unknown): Promise<void> {
    const props = withoutWriteOnly(input);
    const params = { props, writeOnlyProps: getWriteOnly(input) };
    const reportId = (id: string): void => this.#storeCreated(props, { id });
    this.#tainted = false;

    await this.#ensureAbsent(params);

    try {
      const response = await this.#call("create", params, { reportId });
      this.#storeCreated(props, response);

      const reportedId = this.#stored?.id;
      const id = response.id ?? reportedId;
      if (normalizeId(id) === undefined) {
        throw new Error(
          `"create" must return an id that is a non-empty string or a number, not ${response.id}`,
        );
      }
    } catch (error) {
      // A response with error diagnostics can still contain an ID.
      if (error instanceof OperationFailed) {
        this.#storeCreated(props, error.answer);
      }

      // The next `apply` replaces the object, as Terraform does.
      this.#tainted = this.exists;
      throw error;
    }
  }

  /** Throws if `find` returns an object that the create would duplicate. */
  async #ensureAbsent(params: PlainObject): Promise<void> {
    if (this.#provider[lifecycle].find !== true) return;

    const { id } = await this.#call("find", params);
    if (id === undefined) return;

    const found = new ResourceUnderTest(this.#provider);
    const { props } = params;
    found.#stored = { id, props, state: null, sensitiveState: null };
    if (!await found.refresh()) return;

    const { action } = await found.plan(props as TProps);
    if (action !== "replace") {
      throw new Error(`The object "${id}" already exists`);
    }
  }

  /**
   * Stores a new object, if its ID is in `response` or was reported earlier.
   */
  #storeCreated(props: unknown, response: PlainObject): void {
    const reportedId = this.#stored?.id;
    const id = normalizeId(response.id) ?? reportedId;
    if (!id) return;

    const { state = null, sensitiveState = null } = response;
    this.#stored = { id, props, state, sensitiveState };
    this.#origin = "create";
    this.#respelledValues = response.respelledValues;
    this.#lacksRecord = false;
  }

  /** Whether the write-only props differ from those of the last apply. */
  #changesWriteOnly(props: unknown): boolean {
    const applied = getWriteOnly(this.#appliedProps) ?? {};
    return !isSameOnWire(getWriteOnly(props) ?? {}, applied);
  }

  /** Whether `props` has the first write-only props of an imported object. */
  #isFirstRecord(props: unknown): boolean {
    return this.#lacksRecord && this.#changesWriteOnly(props);
  }

  /** Updates the object. Throws if an output marked `x-stable` changes. */
  async #update(input: unknown): Promise<void> {
    const before = this.#requireStored();
    const props = withoutWriteOnly(input);
    const response = await this.#call("update", {
      id: before.id,
      nextProps: props,
      nextWriteOnlyProps: getWriteOnly(input),
      writeOnlyChanged: this.#changesWriteOnly(input),
      ...this.#getCurrentFields(),
      origin: this.#origin,
      respelledValues: this.#respelledValues,
    });
    this.#respelledValues = response.respelledValues ?? this.#respelledValues;

    const schema = await this.#fetchSchema();
    const after = { ...before, props };
    for (const part of OUTPUTS) {
      const rules = Rules.of(schema, part);
      after[part] = rules.mergeUpdate(before[part], response[part]);
    }

    // The update has happened, so store it even if the check below fails.
    this.#stored = after;

    for (const part of OUTPUTS) {
      const rules = Rules.of(schema, part);
      if (rules.hasChangedStableOutput(before[part], after[part])) {
        throw new Error('"update" changed an output that is marked x-stable');
      }
    }
  }

  /**
   * Reads the object without storing it. Returns `undefined` if it is missing.
   */
  async #read({ isImport = false } = {}): Promise<StoredObject | undefined> {
    const stored = this.#requireStored();
    if (!this.#implements("read")) return stored;

    const response = await this.#call("read", { ...stored });
    if (response.exists === false) return undefined;

    const schema = await this.#fetchSchema();
    const refreshed = { ...stored };

    const id = normalizeId(response.id) ?? stored.id;
    if (id !== stored.id && !isImport) {
      this.warnings.push({
        severity: "warning",
        summary: "The returned ID was not stored",
        detail: `"read" returned the ID "${id}" instead of "${stored.id}".`,
      });
    }

    for (const part of STORED_PARTS) {
      const rules = Rules.of(schema, part);
      refreshed[part] = rules.mergeRead(stored[part], response[part]);
    }
    if (id === stored.id || !isImport) return refreshed;

    const candidate = { ...refreshed, id };
    return await this.#isConfirmed(candidate) ? candidate : refreshed;
  }

  /** Whether a refresh would find an imported object, and keep its ID. */
  async #isConfirmed(object: StoredObject): Promise<boolean> {
    const params = { ...object, props: object.props ?? {} };
    const response = await call(this.#provider, "read", params, this.#options);

    const id = normalizeId(response.id) ?? object.id;
    return response.exists !== false && id === object.id;
  }

  /**
   * Reads the object back after an apply, and throws if it is missing or has
   * drifted. Otherwise, stores the refreshed outputs and computed props.
   */
  async #refreshAfterApply(): Promise<void> {
    const stored = this.#requireStored();
    const refreshed = await this.#read();
    if (!refreshed) {
      throw new Error('"read" did not find the object after apply');
    }

    const schema = await this.#fetchSchema();
    for (const part of STORED_PARTS) {
      const rules = Rules.of(schema, part);
      const storedJson = roundTrip(stored[part]);
      if (rules.hasDrifted(storedJson, refreshed[part])) {
        const mismatch = formatMismatch(refreshed[part], stored[part]);
        throw new Error(
          `"read" returned unexpected ${part} after apply: ${mismatch}`,
        );
      }
    }

    // A host stores the values that the server chose.
    const propRules = Rules.of(schema, "props");
    const props = propRules.withComputedProps(stored.props, refreshed.props);
    this.#stored = { ...refreshed, props };
  }

  /** Calls a method, and records its progress messages and warnings. */
  async #call(
    method: string,
    params: PlainObject,
    options: CallOptions = {},
  ): Promise<PlainObject> {
    const response = await call(this.#provider, method, params, {
      ...this.#options,
      ...options,
      progress: (message) => this.progress.push(message),
    });

    this.warnings.push(...getWarnings(response));
    return response;
  }

  /** Returns the response to `schema`, or an empty one if the call fails. */
  async #fetchSchema(): Promise<PlainObject> {
    try {
      return await call(this.#provider, "schema", {});
    } catch {
      // A script whose schema cannot be exported still works outside a package.
      return {};
    }
  }

  /** Returns the request fields that describe the stored object. */
  #getCurrentFields(): PlainObject {
    const stored: Partial<StoredObject> = this.#stored ?? {};
    const { props = null, state = null, sensitiveState = null } = stored;

    return {
      currentProps: props,
      currentState: state,
      currentSensitiveState: sensitiveState,
    };
  }

  /** Returns the stored object, and throws if there is none. */
  #requireStored(): StoredObject {
    if (!this.#stored) {
      throw new Error(
        "The object does not exist\nhint: call apply() or import() first",
      );
    }
    return this.#stored;
  }
}

/** Returns the `writeOnly` group of the props, if they have one. */
function getWriteOnly(props: unknown): unknown {
  return (props as { writeOnly?: unknown } | null)?.writeOnly;
}

/** Returns the props that a host stores, which exclude the write-only ones. */
function withoutWriteOnly(props: unknown): unknown {
  if (getWriteOnly(props) === undefined) return props;

  const { writeOnly: _, ...rest } = props as PlainObject;
  return rest;
}

/** Returns the `planType` that a host would pass to `modifyPlan`. */
function getPlanType(
  stored: StoredObject | undefined,
  nextProps: unknown,
): PlanType {
  if (!stored) return "create";
  return nextProps === null ? "delete" : "update";
}

/** Throws unless `state` has every value that `modifyPlan` has promised. */
function assertPlannedState(plannedState: unknown, state: unknown): void {
  // Outputs that were not planned may have any value.
  const expected = withDefaults(plannedState, state);
  if (isSameOnWire(expected, state)) return;

  const mismatch = formatMismatch(state, plannedState);
  throw new Error(`The state differs from plannedState: ${mismatch}`);
}

/** Formats two values for an error, such as `got 1 instead of 2`. */
function formatMismatch(actual: unknown, expected: unknown): string {
  return `got ${JSON.stringify(actual)} instead of ${JSON.stringify(expected)}`;
}
