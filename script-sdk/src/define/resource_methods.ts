/**
 * Adapts a resource's methods to the positional ones of its class.
 *
 * @module
 */

import { type AnyResource, STORED_STATE } from "../checked_resource.ts";
import type { CallContext } from "../context.ts";
import { normalizeId, type ObjectId } from "../object_id.ts";
import type { PlainObject } from "../provider.ts";
import { reportIdOnError } from "../storable.ts";
import { toRecord } from "../values.ts";
import { createCall } from "./call.ts";
import {
  findResultProblem,
  rejectInvalidResult,
  throwReturnedErrors,
} from "./mistakes.ts";
import type { ResourceDefinition } from "./resource_types.ts";

/** The methods of a resource, after the builder has checked their types. */
export type AnyDefinition = ResourceDefinition<unknown, unknown>;

const READ_FIELDS = ["id", "props", "state", "exists"];
const PLAN_FIELDS = [
  "requiresReplacement",
  "requiresUpdate",
  "modifiedProps",
  "plannedState",
];

/** Returns a class method for each method of `definition`. */
export function toClassMethods(
  definition: AnyDefinition,
  hasState: boolean,
): AnyResource {
  const methods = adaptAll(definition as Required<AnyDefinition>, hasState);

  // The host supplies the missing methods, so the class must lack them too.
  for (const name of Object.keys(methods)) {
    if (!Reflect.get(definition, name)) Reflect.deleteProperty(methods, name);
  }
  return methods;
}

/** Returns the class methods for a definition that has every method. */
function adaptAll(
  definition: Required<AnyDefinition>,
  hasState: boolean,
): AnyResource {
  return {
    async create(props, context) {
      let defaultId: ObjectId = crypto.randomUUID();
      const reportId = (id: ObjectId): Promise<void> => {
        defaultId = id;
        return context.reportId(id);
      };

      const call = createCall(context, { props, reportId });
      const returned = await definition.create(call);
      await reportIdOnError(
        returned,
        context,
        () => throwReturnedErrors(returned),
      );

      const result = checkWriteResult("create", returned, context);

      // `id: undefined` is a lost ID, which a random one must not hide.
      const id = "id" in result ? result.id : defaultId;
      return { id, state: result.state };
    },

    find: (props: unknown, context: CallContext) =>
      definition.find(createCall(context, { props })),

    async read(id, props, context) {
      const result = await definition.read(createCall(context, { id, props }));
      rejectInvalidResult("read", result, READ_FIELDS);

      if (result.exists === false) return { exists: false };
      return { props: result.props, state: result.state ?? STORED_STATE };
    },

    async update(id, props, previousProps, state, context) {
      const { writeOnlyChanged = false } = context;
      const fields = { id, props, previousProps, state, writeOnlyChanged };
      const returned = await definition.update(createCall(context, fields));
      throwReturnedErrors(returned);

      // Without outputs, no other result can hold a value to store.
      const result = hasState
        ? checkWriteResult("update", returned, context)
        : toRecord(returned);

      // The class reports a changed ID, which it expects among the outputs.
      const newId = normalizeId(result.id) ?? id;
      if (newId === id) return result.state;
      return { id: newId, ...toRecord(result.state) };
    },

    async delete(id, props, state, context) {
      const call = createCall(context, { id, props, state });
      throwReturnedErrors(await definition.delete(call));
    },

    async modifyPlan(id, planType, props, previousProps, state, context) {
      const fields = { id, planType, props, previousProps, state };
      const result = await definition.modifyPlan(createCall(context, fields));

      rejectInvalidResult("modifyPlan", result ?? {}, PLAN_FIELDS);
      return result;
    },

    async migrateState(attributes, fromVersion, context) {
      const call = createCall(context, { attributes, fromVersion });
      const result = await definition.migrateState(call);

      rejectInvalidResult("migrateState", result, ["attributes"]);
      return result.attributes;
    },

    async list(props, query, context) {
      const call = createCall(context, { props, ...query });
      return await definition.list(call);
    },
  };
}

/**
 * Returns the fields of a write's result. An invalid result only warns, because
 * the change has happened and must be stored.
 */
function checkWriteResult(
  method: string,
  returned: unknown,
  context: CallContext,
): PlainObject {
  const problem = findResultProblem(method, returned ?? {}, ["id", "state"]);
  if (problem !== undefined) {
    context.warn("A returned value was not stored", `${problem}.`);
  }

  return toRecord(returned);
}
