/**
 * Reads values that may be hidden.
 *
 * @module
 */

import type { InstanceEvent, StageComplete } from "./messages.ts";
import {
  findUnnamedElements,
  type Hidden,
  indexHiddenPaths,
  isCollection,
  parsePath,
  type PathNode,
  type Step,
} from "./paths.ts";
import { unwrap } from "./proxies.ts";

/** A value in an event, or the reason why the event has none. */
export type Inspection =
  | { status: "known"; value: unknown; cause?: undefined }
  | {
    status: "unknown" | "redacted" | "unset";
    value?: undefined;
    /**
     * Whether the configuration sets an `unknown` argument, omits it, or sets
     * another from which it is `derived`, such as `name_prefix`. Absent without
     * proof. Only `derived` is reported with any `blind_spots` setting.
     */
    cause?: "unset" | "configured" | "derived";
  };

/**
 * Reads a path of an event without causing a blind spot.
 *
 * A collection is `known` only if all of its contents are. A value that is null
 * or absent is `unset`.
 *
 * ```ts
 * import { fail, inspect, type PostPlan } from "@denobridge/script-sdk/integration";
 *
 * function postPlan(event: PostPlan) {
 *   const acl = inspect(event, "planned_state.acl");
 *   if (acl.status === "unknown") return fail("Set `acl` to a literal.");
 * }
 * ```
 *
 * @param event The event that the hook received.
 * @param path A path such as `planned_state.rules[0].ports["http"]`.
 * @throws if the path does not start with the name of a state.
 */
export function inspect(
  event: InstanceEvent | StageComplete,
  path: string,
): Inspection {
  const steps = parsePath(path);
  if (!STATES.includes(steps[0] as string)) {
    throw new TypeError(
      `Invalid path "${path}"; start it with one of: ${STATES.join(", ")}`,
    );
  }

  const inspection = readPath(event, steps);
  if (inspection.status !== "unknown") return inspection;

  const cause = findCause(unwrap(event) as InstanceEvent, steps);
  return cause ? { status: "unknown", cause } : inspection;
}

function findCause(event: InstanceEvent, steps: Step[]): Inspection["cause"] {
  for (const [path, cause] of Object.entries(event.unknown_causes ?? {})) {
    const listed = parsePath(path);
    if (listed.some((step, index) => step !== steps[index])) continue;

    // A configured value can lack a field. The other causes apply to all fields.
    if (cause !== "configured" || listed.length === steps.length) return cause;
  }
}

function readPath(event: unknown, steps: Step[]): Inspection {
  let value: unknown = unwrap(event);
  let node: PathNode | undefined = indexHiddenPaths(value);

  for (const step of steps) {
    // The rest of the path is inside a value that the event omits.
    if (!isCollection(value)) {
      return { status: node?.hidden?.reason ?? "unset" };
    }

    const child: PathNode | undefined = node?.children.get(step);
    const isPresent = typeof step === "string" && Object.hasOwn(value, step);
    if (!isPresent && child === undefined) {
      const unnamed = node && findUnnamedElements(node);
      return { status: unnamed?.reason ?? "unset" };
    }

    value = isPresent ? unwrap(value[step]) : undefined;
    node = child;
  }

  if (node !== undefined) return { status: findReason(node) };
  if (value === null || value === undefined) return { status: "unset" };
  return { status: "known", value };
}

/** The fields of an event that hold attribute values. */
const STATES = [
  "prior_state",
  "proposed_state",
  "planned_state",
  "new_state",
  "config",
  "provider_config",
  "plan",
];

/** Returns why a value is incomplete. Redaction takes precedence. */
function findReason(node: PathNode): Hidden["reason"] {
  if (node.hidden?.reason === "redacted") return "redacted";

  const reasons = Array.from(node.children.values(), findReason);
  return reasons.includes("redacted") ? "redacted" : "unknown";
}
