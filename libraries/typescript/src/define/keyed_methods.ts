/**
 * Adds the safeguards of the option `id` to a resource's methods.
 *
 * @module
 */

import { callLock, rawRequest, reportWrite } from "../protocol/context.ts";
import { KEY_PROPS } from "../components/describe.ts";
import {
  DiagnosticsError,
  throwReturnedErrors,
} from "../errors/diagnostics.ts";
import { normalizeId, type ObjectId } from "../values/object_id.ts";
import { rejectInvalidResult, warnOnce } from "../results/results.ts";
import { getChild, isRecord, isSameJson, toRecord } from "../values/values.ts";
import type { Call, PropsCall } from "../call/call.ts";
import {
  createExistsError,
  ensureStillExists,
  persistsUnlocked,
} from "./guards.ts";
import { fill, type Key, type KeyTemplate } from "./key_template.ts";
import type { KeyedCall, KeyedResourceDefinition } from "./keyed_types.ts";
import type { AnyDefinition } from "./resource_methods.ts";
import type { PlanCall } from "./resource_types.ts";

/** The methods of a script, after the builder has checked their types. */
export type AnyKeyedDefinition = KeyedResourceDefinition<Key, unknown, unknown>;

/** The argument of a method for one object. */
type Target = Call & KeyedCall<Key> & { id: string; props: unknown };

/** The methods of a plain resource. */
type Methods = Required<AnyDefinition>;

/** The argument of a plain resource's method. */
type CallOf<Name extends keyof Methods> = Parameters<Methods[Name]>[0];

/** The result of a plain resource's method. */
type ResultOf<Name extends keyof Methods> = Promise<
  Awaited<ReturnType<Methods[Name]>>
>;

/** How long a call waits for its lock before it reports that. */
const LOCK_NOTICE_MS = 500;

/** Returns the methods of a plain resource that call those of `definition`. */
export function toPlainDefinition(
  definition: AnyKeyedDefinition,
  template: KeyTemplate,
  lock: string | undefined,
): AnyDefinition {
  if (typeof definition.read !== "function") {
    throw new TypeError("The option `id` requires the method `read`");
  }
  if (Reflect.get(definition, "find")) {
    throw new TypeError("The option `id` replaces `find`; remove that method");
  }

  const guarded = new GuardedMethods(
    definition as Required<AnyKeyedDefinition>,
    template,
    lock ? [lock] : getDefaultLocks(template),
  );
  const methods: AnyDefinition = {
    find: (call) => guarded.find(call),
    create: (call) => guarded.create(call),
    read: (call) => guarded.read(call),
    update: (call) => guarded.update(call),
    delete: (call) => guarded.delete(call),
    modifyPlan: (call) => guarded.modifyPlan(call),
    list: (call) => guarded.list(call),
    migrateState: (call) => definition.migrateState!(call),
  };

  for (const name of ["update", "delete", "list", "migrateState"] as const) {
    if (!definition[name]) delete methods[name];
  }
  return methods;
}

/**
 * Returns the templates of the names that a write locks. Any part of a key can
 * name the owner of a shared list, and so can the key's start.
 */
function getDefaultLocks({ names }: KeyTemplate): string[] {
  const parts = names.map((name) => `{${name}}`);
  const parents = parts.length > 2 ? [parts.slice(0, -1).join("/")] : [];

  return [...new Set([...parts, ...parents, parts.join("/")])];
}

/** Calls the methods of a script, with the safeguards around each. */
class GuardedMethods {
  readonly #own: Required<AnyKeyedDefinition>;
  readonly #template: KeyTemplate;
  /** The templates of the names that a write locks. */
  readonly #locks: string[];
  /** The objects that this process has created, which `read` may not show yet. */
  readonly #createdIds = new Set<string>();

  constructor(
    own: Required<AnyKeyedDefinition>,
    template: KeyTemplate,
    locks: string[],
  ) {
    this.#own = own;
    this.#template = template;
    this.#locks = locks;
  }

  async find(call: CallOf<"find">): ResultOf<"find"> {
    const target = this.#toNewTarget(call);

    try {
      const isFound = await this.#exists(target, call.props);
      const fields = { key: target.key, keyFormat: this.#template.description };
      const found = { id: target.id, [KEY_PROPS]: fields };
      return isFound && found;
    } catch (error) {
      // In a plan, the parent may not exist yet. The create reads again.
      call.warn(
        "An existing object may be adopted",
        `"read" failed for "${target.id}", so the apply may still find and adopt it: ${error}`,
      );
    }
  }

  async create(call: CallOf<"create">): ResultOf<"create"> {
    const target = this.#toNewTarget(call);
    rejectEmptyId(target.id, this.#template);
    rejectChangedKey(getChild(call[rawRequest], "props"), target.key);

    await acquire(call, target, this.#locks);
    await this.#rejectExisting(call, target);
    await call[reportWrite]?.();

    const reportId = (id?: ObjectId): Promise<void> => {
      this.#checkId(id, target);
      this.#createdIds.add(target.id);
      return call.reportId(target.id);
    };
    const result = await this.#own.create({ ...target, reportId });
    throwReturnedErrors(result);

    await reportId();
    return this.#withoutId(result, target);
  }

  async read(call: CallOf<"read">): ResultOf<"read"> {
    const target = this.#toTarget(call);
    const result = this.#withoutId(await this.#own.read(target), target);
    rejectInvalidResult("read", result);

    // The server's spelling of the key must not plan a replacement.
    const keepsProps = result.props == null && call.props !== null;
    if (keepsProps || result.exists === false) return result;
    return { ...result, props: { ...toRecord(result.props), ...target.key } };
  }

  async update(call: CallOf<"update">): ResultOf<"update"> {
    const target = this.#toTarget(call);
    this.#rejectRename(target);

    await acquire(call, target, this.#locks);
    await ensureStillExists(
      call,
      target.id,
      () => this.#exists(target, call.previousProps, call.state),
    );

    const writeOnlyChanged = Boolean(call.writeOnlyChanged);
    const result = await this.#own.update({ ...target, writeOnlyChanged });
    return this.#withoutId(result, target);
  }

  async delete(call: CallOf<"delete">): ResultOf<"delete"> {
    const target = this.#toTarget(call);
    await acquire(call, target, this.#locks);

    this.#createdIds.delete(target.id);
    return await this.#own.delete(target);
  }

  async modifyPlan(call: CallOf<"modifyPlan">): ResultOf<"modifyPlan"> {
    const template = this.#template;
    const stored = call.id === null
      ? null
      : getStoredKey(call, call.id, template);
    const key = getPlannedKey(call, stored, template);
    const isRenamed = call.planType === "update" && !isSameJson(key, stored);

    if (key && (isRenamed || call.planType === "create")) {
      rejectEmptyId(template.format(key), template);

      const configured = getChild(call[rawRequest], "nextProps");
      rejectChangedKey(configured, template.getKey(call.props));
    }

    const result = await this.#own.modifyPlan?.({
      ...call,
      key,
      lock: rejectLock,
    });
    if (!isRenamed) return result;

    rejectInvalidResult("modifyPlan", result ?? {});
    return { ...result, requiresReplacement: true };
  }

  async list(call: CallOf<"list">): ResultOf<"list"> {
    const page = await this.#own.list(call);
    if (!Array.isArray(page?.objects)) return page as never;

    const template = this.#template;
    const objects = page.objects.map((item) => {
      if (!isRecord(item) || !("key" in item)) return item;

      const { key, ...fields } = item;
      const props = (fields.props || fields.state) &&
        { ...fields.props, ...toRecord(key) };
      return { ...fields, id: template.format(template.getKey(key)), props };
    });
    return { ...page, objects } as never;
  }

  /** Adds the key and the ID of the object that a create would make. */
  #toNewTarget<T extends PropsCall<unknown>>(call: T) {
    const key = this.#template.getKey(call.props);
    return { ...call, key, id: this.#template.format(key), lock: rejectLock };
  }

  /** Adds the key of an existing object. */
  #toTarget<T extends PropsCall<unknown> & { id: string }>(call: T) {
    const key = getStoredKey(call, call.id, this.#template);
    return { ...call, key, lock: rejectLock };
  }

  /** Whether `read` finds the object. */
  async #exists(
    target: Target,
    props: unknown,
    state: unknown = null,
  ): Promise<boolean> {
    const { writeOnly: _, ...storedProps } = toRecord(props);
    const result = await this.#own.read({
      ...target,
      props: storedProps,
      state,
    });

    rejectInvalidResult("read", result);
    return result.exists !== false;
  }

  /** Throws if the object that a create would make exists. */
  async #rejectExisting(call: Call, target: Target): Promise<void> {
    let isTaken = false;

    // A read lags if it contradicts what this process has last done.
    await persistsUnlocked(call, async () => {
      isTaken = await this.#exists(target, target.props);
      return isTaken !== this.#createdIds.has(target.id);
    });
    if (isTaken) throw createExistsError(target.id);
  }

  /** Throws if an update would change the object's key. */
  #rejectRename(target: Target): void {
    const nextKey = getNextKey(target, target.key, this.#template);
    if (isSameJson(nextKey, target.key)) return;

    throw createError(
      "The object's key has changed",
      `An update cannot rename the object "${target.id}".`,
      "plan again to replace the object",
    );
  }

  /** Warns unless `returned` is unset, or one of the object's own IDs. */
  #checkId(returned: unknown, target: Target): void {
    const id = normalizeId(returned) ?? target.id;
    if (id === target.id || id === this.#template.format(target.key)) return;

    const problem = `The object has the ID "${target.id}", not "${id}".`;
    const hint = "hint: return no `id`, because the option `id` sets it";
    warnOnce([`${problem}\n\n${hint}`], target);
  }

  /** Removes the `id` from a method's result. */
  #withoutId<T>(result: T, target: Target): T {
    if (!isRecord(result) || !Object.hasOwn(result, "id")) return result;

    const { id, ...rest } = result;
    this.#checkId(id, target);
    return rest as T;
  }
}

/** Returns the key of the existing object that a call concerns. */
function getStoredKey(
  call: PropsCall<unknown>,
  id: string,
  template: KeyTemplate,
): Key {
  // For a listed object, `read` has no props, and the request has the criteria.
  const { currentProps, props } = toRecord(call[rawRequest]);
  const stored = currentProps ?? (call.props === null ? null : props);
  return template.getStoredKey(stored ?? null, id);
}

/** Returns the key that an update would give the object `stored`. */
function getNextKey(call: Call, stored: Key, template: KeyTemplate): Key {
  return template.getNextKey(getChild(call[rawRequest], "nextProps"), stored);
}

/** Returns the key of a plan's object, or `null` if a part of it is unknown. */
function getPlannedKey(
  call: PlanCall<unknown, unknown>,
  stored: Key | null,
  template: KeyTemplate,
): Key | null {
  if (call.planType === "delete") return stored;

  const isUnknown = call.unknownPaths.some(([name]) =>
    name === undefined || template.names.includes(String(name))
  );
  if (isUnknown) return null;

  return stored
    ? getNextKey(call, stored, template)
    : template.getKey(call.props);
}

/** Waits for the names that the templates in `locks` select for an object. */
async function acquire(call: Call, target: Target, locks: string[]) {
  const getText = (prop: string): string =>
    String(target.key[prop] ?? getChild(target.props, prop));
  const names = locks.map((lock) => fill(lock, getText) || target.id);

  const notice = `Waiting for another write before changing "${target.id}"`;
  const timer = setTimeout(() => call.progress(notice), LOCK_NOTICE_MS);
  try {
    await call[callLock]?.acquire(names);
  } finally {
    clearTimeout(timer);
  }
}

function rejectEmptyId(id: string, { names }: KeyTemplate): void {
  if (id !== "") return;

  throw DiagnosticsError.at(
    ["props", ...names],
    "The ID is empty",
    "This prop is the object's whole ID, so it cannot be empty.",
  );
}

/** Throws if parsing has changed a key, because other methods get the stored one. */
function rejectChangedKey(configured: unknown, parsed: Key): void {
  for (const [name, value] of Object.entries(parsed)) {
    const original = getChild(configured, name);
    if (original == null || isSameJson(original, value)) continue;

    throw DiagnosticsError.at(
      ["props", name],
      "The schema changes a part of the ID",
      `Parsing changes ${JSON.stringify(original)} to ${
        JSON.stringify(value)
      }, so a refresh would not find the object.\n\n` +
        `hint: configure ${JSON.stringify(value)}`,
    );
  }
}

function rejectLock(): Promise<never> {
  const message =
    "A resource with the option `id` cannot call `lock`, because each write already holds a lock\n\n" +
    'hint: remove the call. To choose another key, set the option `lock` to a template such as "{group}"';
  return Promise.reject(new Error(message));
}

function createError(
  summary: string,
  problem: string,
  hint: string,
): DiagnosticsError {
  const detail = `${problem}\n\nhint: ${hint}`;
  return new DiagnosticsError([{ severity: "error", summary, detail }]);
}
