/**
 * The paths that an event lists as unknown or redacted.
 *
 * @module
 */

import { toRecord } from "../values/values.ts";

/** The step for a set element that the event omits, written as `[]`. */
export const OMITTED_ELEMENT: unique symbol = Symbol("omitted element");

/** An attribute name, a map key, a list index or an omitted set element. */
export type Step = string | typeof OMITTED_ELEMENT;

/** A value that an event hides. */
export interface Hidden {
  /** The path from the event, such as `planned_state.tags["team"]`. */
  path: string;
  /** Why the value is hidden. */
  reason: "unknown" | "redacted";
  /** Whether the value is an unknown argument, which a copy reads too. */
  isArgument?: boolean;
  /** Whether a hook cannot decide until the value is known. */
  isAwaited?: boolean;
}

/** A value that is hidden, or that contains a hidden value. */
export interface PathNode {
  /** Set if the event lists the path of this value. */
  hidden?: Hidden;
  /** The children that are hidden, or that contain a hidden value. */
  children: Map<Step, PathNode>;
}

/** Matches `["key"]`, `[0]`, `[]` or a name. */
const STEP = /\[("(?:[^"\\]|\\.)*")\]|\[(\d*)\]|([^.[\]]+)/g;

/** Splits a path such as `rules[0].ports["http"]` into its steps. */
export function parsePath(path: string): Step[] {
  return Array.from(path.matchAll(STEP), ([, key, index, name]) => {
    if (key !== undefined) return JSON.parse(key);
    if (index === "") return OMITTED_ELEMENT;
    return index ?? name;
  });
}

const indexes = new WeakMap<object, PathNode>();

/** Returns an event's hidden paths as a tree whose root is the event. */
export function indexHiddenPaths(event: unknown): PathNode {
  const fields = toRecord(event);
  const index = indexes.get(fields) ?? buildIndex(fields);

  indexes.set(fields, index);
  return index;
}

function buildIndex(event: Record<string, unknown>): PathNode {
  const root: PathNode = { children: new Map() };
  const unknownArguments = new Set(event.unknown_arguments as string[]);
  const causes = toRecord(event.unknown_causes);

  // Redaction comes last and takes precedence, because it outlasts the plan.
  for (const reason of ["unknown", "redacted"] as const) {
    const pathsByState = toRecord(event[reason]);

    for (const [state, paths] of Object.entries(pathsByState)) {
      for (const path of paths as string[]) {
        const separator = path === "" || path.startsWith("[") ? "" : ".";
        const fullPath = state + separator + path;
        const isListed = unknownArguments.has(fullPath);
        const cause = causes[fullPath];

        insert(root, {
          path: fullPath,
          reason,
          isArgument: isListed && cause !== "derived",
          isAwaited: isListed || (reason === "unknown" && cause !== "unset"),
        });
      }
    }
  }

  // A review cannot locate a file that is outside a root module.
  const run = toRecord(event.run);
  if (run.plan_file && run.root_module === null) {
    for (const field of ["root_module", "workspace"]) {
      if (!run[field]) {
        insert(root, {
          path: `run.${field}`,
          reason: "unknown",
          isAwaited: true,
        });
      }
    }
  }

  return root;
}

function insert(root: PathNode, hidden: Hidden): void {
  let node = root;

  for (const step of parsePath(hidden.path)) {
    const child = node.children.get(step) ?? { children: new Map() };
    node.children.set(step, child);
    node = child;
  }

  node.hidden = hidden;
}

/** Whether a value is an object or a list. */
export function isCollection(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

/**
 * Returns the entry that hides some of a collection's elements without naming
 * them. The event lists such a map itself, and such a set with `[]`.
 */
export function findUnnamedElements(node: PathNode): Hidden | undefined {
  return node.hidden ?? node.children.get(OMITTED_ELEMENT)?.hidden;
}
