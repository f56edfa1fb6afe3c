/**
 * The optional parts of a resource's lifecycle. The host supplies the behaviour
 * of the missing methods.
 *
 * @module
 */

import type { AnyResource } from "./checked_resource.ts";
import {
  type CallContext,
  rawRequest,
  type UpdateContext,
} from "../protocol/context.ts";
import type { Diagnostic } from "../errors/diagnostics.ts";
import { takeValue } from "../protocol/wire.ts";
import { isSameJson, toRecord } from "../values/values.ts";

/** The methods that a resource may omit. */
export const OPTIONAL_METHODS = ["read", "update", "delete"] as const;

/** Every method that the library calls. */
const KNOWN_METHODS: readonly string[] = [
  ...OPTIONAL_METHODS,
  "create",
  "list",
  "migrateState",
  "modifyPlan",
];

/** The fields that a resource adds to `health` and to its schema. */
export interface Lifecycle {
  missingMethods?: string[];
  alwaysPlan?: true;
  /** Whether requests need the fields that decide about missing facts. */
  checksFacts?: true;
  /** Whether to call `find` before each create, or only to adopt an object. */
  find?: true | "adopt";
}

/** The options of a resource that affect its lifecycle. */
interface LifecycleOptions {
  alwaysPlan?: boolean;
  find?: boolean;
  stateVersion?: number;
}

/** The values that a resource's `update` receives. */
interface Update {
  id: unknown;
  nextProps: unknown;
  currentProps: unknown;
  currentState: unknown;
}

/**
 * Calls `update`, which the resource must have. Returns the new state as
 * `value`, apart from the diagnostics.
 */
export async function callUpdate(
  methods: AnyResource,
  { id, nextProps, currentProps, currentState }: Update,
  context: UpdateContext,
): Promise<{ value: unknown; diagnostics: Diagnostic[] }> {
  const returned = await methods.update!(
    id,
    nextProps,
    currentProps,
    currentState,
    context,
  );
  return takeValue(returned, "state");
}

/**
 * Whether `modifyPlan` reviews an update, unless it turns out to be a replacement.
 * With `alwaysPlan`, it also runs for an unchanged object.
 */
export function plansUpdate(
  { alwaysPlan }: LifecycleOptions,
  context: CallContext,
  changes: { requiresUpdate?: boolean } | void,
): boolean {
  const request = toRecord(context[rawRequest]);
  if (request.planType !== "update") return false;
  if (!alwaysPlan || changes?.requiresUpdate) return true;

  return request.writeOnlyChanged === true ||
    !isSameJson(request.nextProps, request.currentProps);
}

/**
 * The script's own methods, for each wrapper that the library put around them.
 */
const methodsByWrapper = new WeakMap<object, object>();

/** Records that `wrapper` calls the script's `methods`, and returns it. */
export function registerWrapper<T extends object>(
  methods: object,
  wrapper: T,
): T {
  methodsByWrapper.set(wrapper, methods);
  return wrapper;
}

/** Returns the methods as the script wrote them. */
export function unwrapMethods(methods: object): object {
  return methodsByWrapper.get(methods) ?? methods;
}

/**
 * Reports which of `read`, `update` and `delete` a resource lacks, and whether
 * it sets `alwaysPlan`. Omits each field that has nothing to report.
 */
export function describeLifecycle(
  methods: object,
  options?: LifecycleOptions,
): Lifecycle {
  const missingMethods = OPTIONAL_METHODS.filter((name) =>
    !Reflect.get(methods, name)
  );

  const lifecycle: Lifecycle = {};
  if (missingMethods.length > 0) lifecycle.missingMethods = missingMethods;
  if (options?.alwaysPlan === true) lifecycle.alwaysPlan = true;
  if (options?.find === true && Reflect.get(methods, "find")) {
    lifecycle.find = true;
  }
  return lifecycle;
}

/**
 * Returns warnings for likely mistakes. Deno runs scripts without a type check,
 * so a method named `destroy` would otherwise leave objects behind silently.
 */
export function getLifecycleWarnings(
  methods: object,
  options?: LifecycleOptions,
): string[] {
  const warnings: string[] = [];

  if (options?.alwaysPlan && !Reflect.get(methods, "modifyPlan")) {
    warnings.push("the option `alwaysPlan` has no effect without `modifyPlan`");
  }
  const canFind = ["find", "read"].every((name) => Reflect.get(methods, name));
  if (options?.find && !canFind) {
    warnings.push(
      "`find` has no effect unless the resource has both `find` and `read`",
    );
  }
  if (Reflect.get(methods, "migrateState") && !options?.stateVersion) {
    warnings.push(
      "`migrateState` has no effect without the option `stateVersion`; set it to 1 or higher",
    );
  }
  if (Object.hasOwn(methods, "alwaysPlan")) {
    warnings.push(
      "`alwaysPlan` has no effect among the methods; move it to the options, which follow them",
    );
  }

  return [...warnings, ...getUnknownMethodWarnings(methods, options)];
}

/**
 * Returns a warning for each method that may be a misspelling of a missing one.
 * If no method is missing, unknown methods are assumed to be helpers.
 */
function getUnknownMethodWarnings(
  methods: object,
  options?: LifecycleOptions,
): string[] {
  const { missingMethods } = describeLifecycle(methods);
  if (missingMethods === undefined) return [];

  const missing = missingMethods.map((name) => `\`${name}\``).join(" or ");

  const warnings: string[] = [];
  for (const [name, value] of Object.entries(methods)) {
    const isKnown = KNOWN_METHODS.includes(name) ||
      (name === "find" && options?.find);
    if (typeof value !== "function" || isKnown) continue;

    const advice = name === "find"
      ? " without the option `find: true`; set the option"
      : `, and the resource has no ${missing}; rename the method`;
    warnings.push(
      `denobridge never calls the method \`${name}\`${advice}, or move a helper out of the methods`,
    );
  }
  return warnings;
}
