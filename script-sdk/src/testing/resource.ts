/**
 * Test helpers for the resource lifecycle.
 *
 * @module
 */

import type { Diagnostic } from "../diagnostics.ts";
import { storedId } from "../object_id.ts";
import { lifecycle, type Members } from "../provider.ts";
import type { ResourceProvider } from "../resource.ts";
import { childOf } from "../values.ts";
import { joinSensitive } from "../wire.ts";
import {
  call,
  callOptional,
  type CallOptions,
  OperationFailed,
  sameOnWire,
  transmitted,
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

interface Known {
  id: unknown;
  props: unknown;
  state: unknown;
  sensitiveState: unknown;
}

/** Creates a test harness for a resource. Call `apply` to create the object. */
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
  #known: Known | undefined;
  #tainted = false;

  /** Creates a harness with an empty state. */
  constructor(provider: ResourceProvider<TProps, TState, TID>) {
    this.#provider = provider;
  }

  /** Whether the state contains an object. */
  get exists(): boolean {
    return this.#known !== undefined;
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
    return (await this.#plan(props as TProps | null, unknownPaths)).plan;
  }

  /** The plan, and the props with the defaults from `modifiedProps`. */
  async #plan(
    props: TProps | null,
    unknownPaths?: (string | number)[][],
  ): Promise<{ plan: Plan; filled: TProps | null }> {
    const known = this.#known;
    const next = withoutWriteOnly(props);
    const planType = !known ? "create" : next === null ? "delete" : "update";
    if (!known && next === null) {
      return { plan: { action: "none", warnings: [] }, filled: null };
    }
    const answer = await callOptional(this.#provider, "modifyPlan", {
      id: known?.id ?? null,
      planType,
      nextProps: next,
      ...this.#current(),
      ...(unknownPaths &&
        { unknownPaths: unknownPaths.map((path) => ["nextProps", ...path]) }),
    });
    const { modifiedProps, requiresReplacement, plannedState } = answer ?? {};
    const filled = modifiedProps
      ? withDefaults(props, modifiedProps) as TProps
      : props;
    let action: Plan["action"] = planType;
    if (known && next !== null) {
      const rules = Rules.of(await this.#schema(), "props");
      const [wanted, stored] = [withoutWriteOnly(filled), known.props].map(
        transmitted,
      );
      const keepsProps = modifiedProps && sameOnWire(modifiedProps, stored);
      const isEdited = !keepsProps && rules.changed(wanted, stored);
      const replaces = requiresReplacement === true || !this.#has("update") ||
        isEdited && rules.replaces(wanted, stored);

      if (this.#tainted) action = "replace";
      else if (!isEdited && !this.#requestsChange(answer)) action = "none";
      else if (replaces) action = "replace";
    }
    const warnings = warningsOf(answer ?? {});
    return { plan: { action, plannedState, warnings }, filled };
  }

  /** Whether a response to `modifyPlan` changes an object that was not edited. */
  #requestsChange(answer: Members = {}): boolean {
    if (!this.#provider[lifecycle].alwaysPlan) return false;
    if (answer.requiresReplacement || answer.requiresUpdate) return true;

    const state = this.#known?.state;
    return Object.entries(answer.plannedState ?? {}).some(([name, output]) =>
      !sameOnWire(output, childOf(state, name))
    );
  }

  #has(method: string): boolean {
    return !this.#provider[lifecycle].missingMethods?.includes(method);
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
      await this.destroy();
      // Hosts plan the new object as a create.
      await this.apply(props);
      return plan;
    }
    const applied = Rules.of(await this.#schema(), "props")
      .withUnreadableDefaults(filled ?? props, this.#known?.props) as TProps;
    if (plan.action === "update") await this.#update(applied);
    if (plan.action === "create") await this.#create(applied);
    const { plannedState } = plan;
    const state = this.#known?.state;
    if (!sameOnWire(withDefaults(plannedState, state), state)) {
      throw new Error(
        `The state differs from plannedState: got ${
          JSON.stringify(this.#known?.state)
        } instead of ${JSON.stringify(plannedState)}`,
      );
    }
    await this.#checkRead();
    return plan;
  }

  /** Refreshes the state. Returns `false` if the object no longer exists. */
  async refresh(): Promise<boolean> {
    const found = await this.#read();
    if (found) this.#known = found;
    else this.#known = undefined;
    return found !== undefined;
  }

  /** Imports an existing object by its ID. */
  async import(id: TID, props: TProps | null = null): Promise<void> {
    if (!this.#has("read")) throw new Error('Cannot import without "read"');

    this.#tainted = false;
    this.#known = {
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
    if (!this.#known) return;
    const { id, props, state, sensitiveState } = this.#known;
    const params = { id, props, state, sensitiveState };
    const answer = this.#has("delete")
      ? await this.#call("delete", params)
      : {};
    if (answer.done === false) throw new Error('"delete" returned done: false');
    this.#known = undefined;
  }

  /** Deletes the object. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.destroy();
  }

  async #create(props: TProps): Promise<void> {
    this.#tainted = false;
    const next = withoutWriteOnly(props);
    const params = {
      props: next,
      ...named("writeOnlyProps", writeOnlyOf(props)),
    };
    const created = (answer: Members): void => {
      const { state = null, sensitiveState = null } = answer;
      const id = storedId(answer.id) ?? this.#known?.id;
      if (id) this.#known = { id, props: next, state, sensitiveState };
    };
    try {
      const reportId = (id: string): void => created({ id });
      const answer = await this.#call("create", params, { reportId });
      created(answer);
      if (storedId(answer.id ?? this.#known?.id) === undefined) {
        throw new Error(
          `"create" must return an id that is a non-empty string or a number, not ${answer.id}`,
        );
      }
    } catch (error) {
      if (error instanceof OperationFailed) created(error.answer);
      // The next `apply` replaces the object, as Terraform does.
      this.#tainted = this.exists;
      throw error;
    }
  }

  async #update(props: TProps): Promise<void> {
    const before = this.#object();
    const { id } = before;
    const next = withoutWriteOnly(props);
    const answer = await this.#call("update", {
      id,
      nextProps: next,
      ...named("nextWriteOnlyProps", writeOnlyOf(props)),
      ...this.#current(),
    });
    const schema = await this.#schema();
    const after = this.#known = { ...before, props: next };
    for (const part of OUTPUTS) {
      after[part] = Rules.of(schema, part).updated(before[part], answer[part]);
    }
    if (
      OUTPUTS.some((it) =>
        Rules.of(schema, it).destabilized(before[it], after[it])
      )
    ) {
      throw new Error('"update" changed an output that is marked x-stable');
    }
  }

  async #read(): Promise<Known | undefined> {
    const known = this.#object();
    if (!this.#has("read")) return known;

    const answer = await this.#call("read", { ...known });
    if (answer.exists === false) return undefined;
    const [schema, found] = [await this.#schema(), { ...known }];
    for (const part of ["props", ...OUTPUTS] as const) {
      found[part] = Rules.of(schema, part).refreshed(known[part], answer[part]);
    }
    return found;
  }

  async #checkRead(): Promise<void> {
    const known = this.#object();
    const found = await this.#read();
    if (!found) throw new Error('"read" did not find the object after apply');
    const schema = await this.#schema();
    for (const part of ["props", ...OUTPUTS] as const) {
      const rules = Rules.of(schema, part);
      if (rules.drifted(transmitted(known[part]), found[part])) {
        throw new Error(
          `"read" returned unexpected ${part} after apply: got ${
            JSON.stringify(found[part])
          } instead of ${JSON.stringify(known[part])}`,
        );
      }
    }
    // A host stores the values that the server chose.
    const chosen = Rules.of(schema, "props").withChosen(
      known.props,
      found.props,
    );
    this.#known = { ...found, props: chosen };
  }

  async #call(
    method: string,
    params: Members,
    options: CallOptions = {},
  ): Promise<Members> {
    const progress = (message: string) => void this.progress.push(message);
    const answer = await call(this.#provider, method, params, {
      ...options,
      progress,
    });
    this.warnings.push(...warningsOf(answer));
    return answer;
  }

  async #schema(): Promise<Members> {
    // A script whose schema cannot be exported still works outside a package.
    return await call(this.#provider, "schema", {}).catch(() => ({}));
  }

  #current(): Members {
    return {
      currentProps: this.#known?.props ?? null,
      currentState: this.#known?.state ?? null,
      currentSensitiveState: this.#known?.sensitiveState ?? null,
    };
  }

  #object(): Known {
    if (!this.#known) {
      throw new Error(
        "The object does not exist\nhint: call apply() or import() first",
      );
    }
    return this.#known;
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

function named(name: string, value: unknown): Members {
  return value === undefined ? {} : { [name]: value };
}
