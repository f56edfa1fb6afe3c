/**
 * Adds the safeguards of the option `id` to a resource's methods.
 *
 * @module
 */

import { callLock, rawRequest, reportWrite } from "../protocol/context.ts";
import { KEY_PROPS } from "../components/describe.ts";
import { DiagnosticsError } from "../errors/diagnostics.ts";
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
import { throwReturnedErrors } from "../errors/mistakes.ts";
import type { AnyDefinition } from "./resource_methods.ts";
import type { PlanCall } from "./resource_types.ts";

/** The methods of a script, after the builder has checked their types. */
export type AnyKeyedDefinition = KeyedResourceDefinition<Key, unknown, unknown>;

/** The argument of a method for one object. */
type Target = Call & KeyedCall<Key> & { id: string; props: unknown };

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

  const own = definition as Required<AnyKeyedDefinition>;
  const methods = guardAll(
    own,
    template,
    lock ? [lock] : getDefaultLocks(template),
  );

  for (const name of ["update", "delete", "list", "migrateState"] as const) {
    if (!definition[name]) delete methods[name];
  }
  return methods;
}

/**
 * Returns the templates of the names that a write locks. A group's whole key is
 * the start of its members' keys, or the end as in `{user}/{group}`.
 */
function getDefaultLocks({ names }: KeyTemplate): string[] {
  const parts = names.map((name) => `{${name}}`);
  if (parts.length < 2) return [parts.join("")];

  const locks = [parts.slice(0, -1).join("/"), parts.join("/")];
  return parts.length === 2 ? [...locks, parts[1]] : locks;
}

/** Returns the guarded methods for a definition that has every method. */
function guardAll(
  own: Required<AnyKeyedDefinition>,
  template: KeyTemplate,
  locks: string[],
): AnyDefinition {
  /** The objects that this process has created, which `read` may not show yet. */
  const createdIds = new Set<string>();

  /** Adds the key and the ID of the object that a create would make. */
  function toNewTarget<T extends PropsCall<unknown>>(call: T) {
    const key = template.getKey(call.props);
    return { ...call, key, id: template.format(key), lock: rejectLock };
  }

  /** Adds the key of an existing object. */
  function toTarget<T extends PropsCall<unknown> & { id: string }>(call: T) {
    const key = getStoredKey(call, call.id, template);
    return { ...call, key, lock: rejectLock };
  }

  /** Whether `read` finds the object. */
  async function exists(
    target: Target,
    props: unknown,
    state: unknown = null,
  ): Promise<boolean> {
    const { writeOnly: _, ...storedProps } = toRecord(props);
    const result = await own.read({ ...target, props: storedProps, state });

    rejectInvalidResult("read", result);
    return result.exists !== false;
  }

  /** Warns unless `returned` is unset, or one of the object's own IDs. */
  function checkId(returned: unknown, target: Target): void {
    const id = normalizeId(returned) ?? target.id;
    if (id === target.id || id === template.format(target.key)) return;

    const problem = `The object has the ID "${target.id}", not "${id}".`;
    const hint = "hint: return no `id`, because the option `id` sets it";
    warnOnce([`${problem}\n\n${hint}`], target);
  }

  /** Removes the `id` from a method's result. */
  function withoutId<T>(result: T, target: Target): T {
    if (!isRecord(result) || !Object.hasOwn(result, "id")) return result;

    const { id, ...rest } = result;
    checkId(id, target);
    return rest as T;
  }

  return {
    async find(call) {
      const target = toNewTarget(call);

      try {
        const isFound = await exists(target, call.props);
        const fields = { key: target.key, keyFormat: template.description };
        return isFound && { id: target.id, [KEY_PROPS]: fields };
      } catch (error) {
        // In a plan, the parent may not exist yet. The create reads again.
        call.warn(
          "An existing object may be adopted",
          `"read" failed for "${target.id}", so the apply may still find and adopt it: ${error}`,
        );
      }
    },

    async create(call) {
      const target = toNewTarget(call);
      rejectEmptyId(target.id, template);
      rejectChangedKey(getChild(call[rawRequest], "props"), target.key);
      await acquire(call, target, locks);

      // A read lags if it contradicts what this process has last done.
      let isTaken = false;
      await persistsUnlocked(call, async () => {
        isTaken = await exists(target, call.props);
        return isTaken !== createdIds.has(target.id);
      });
      if (isTaken) throw createExistsError(target.id);
      await call[reportWrite]?.();

      const reportId = (id?: ObjectId): Promise<void> => {
        checkId(id, target);
        createdIds.add(target.id);
        return call.reportId(target.id);
      };
      const result = await own.create({ ...target, reportId });
      throwReturnedErrors(result);

      await reportId();
      return withoutId(result, target);
    },

    async read(call) {
      const target = toTarget(call);
      const result = withoutId(await own.read(target), target);
      rejectInvalidResult("read", result);

      // The server's spelling of the key must not plan a replacement.
      const keepsProps = result.props == null && call.props !== null;
      if (keepsProps || result.exists === false) return result;
      return { ...result, props: { ...toRecord(result.props), ...target.key } };
    },

    async update(call) {
      const target = toTarget(call);
      if (!isSameJson(getNextKey(call, target.key, template), target.key)) {
        throw createError(
          "The object's key has changed",
          `An update cannot rename the object "${target.id}".`,
          "plan again to replace the object",
        );
      }
      await acquire(call, target, locks);

      await ensureStillExists(
        call,
        target.id,
        () => exists(target, call.previousProps, call.state),
      );

      const writeOnlyChanged = Boolean(call.writeOnlyChanged);
      return withoutId(
        await own.update({ ...target, writeOnlyChanged }),
        target,
      );
    },

    async delete(call) {
      const target = toTarget(call);
      await acquire(call, target, locks);

      createdIds.delete(target.id);
      return await own.delete(target);
    },

    async modifyPlan(call) {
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

      const result = await own.modifyPlan?.({ ...call, key, lock: rejectLock });
      if (!isRenamed) return result;

      rejectInvalidResult("modifyPlan", result ?? {});
      return { ...result, requiresReplacement: true };
    },

    async list(call) {
      const page = await own.list(call);
      if (!Array.isArray(page?.objects)) return page as never;

      const objects = page.objects.map((item) => {
        if (!isRecord(item) || !("key" in item)) return item;

        const { key, ...fields } = item;
        const props = (fields.props || fields.state) &&
          { ...fields.props, ...toRecord(key) };
        return { ...fields, id: template.format(template.getKey(key)), props };
      });
      return { ...page, objects } as never;
    },

    migrateState: (call) => own.migrateState(call),
  };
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
