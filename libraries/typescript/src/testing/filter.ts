/**
 * Applies an integration's filter as the host does.
 *
 * @module
 */

import type { Hook } from "../integration/hooks.ts";

/** The fields of an event that a filter examines. */
interface Filtered {
  resource?: { type?: string };
  action?: string;
  removed_from_state?: boolean;
}

/** Whether the host would send an event. An omitted field matches any filter. */
export function matchesFilter(
  filter: { types?: string[]; actions?: string[] } | undefined,
  hook: Hook,
  event: object,
): boolean {
  const { resource, action, removed_from_state }: Filtered = event;
  const { types, actions } = filter ?? {};

  const type = resource?.type;
  if (types && type !== undefined && !types.includes(type)) return false;

  // Filters have no action for a removal, so they never exclude one.
  if (!actions || action === undefined || removed_from_state) return true;

  switch (hook) {
    case "postPlan":
      return actions.includes(action);
    case "preApply":
    case "postApply":
      return toAppliedActions(action).some((step) => actions.includes(step));
    default:
      return true;
  }
}

/** Returns the steps in which a provider applies a planned action. */
function toAppliedActions(action: string): string[] {
  if (action === "replace") return ["delete", "create"];
  return action === "no-op" ? [] : [action];
}
