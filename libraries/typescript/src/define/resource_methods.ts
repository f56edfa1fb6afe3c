/**
 * Adapts a resource's methods to the positional ones of its class.
 *
 * @module
 */

import {
  type AnyResource,
  RANDOM_ID,
  STORED_STATE,
} from "../components/checked_resource.ts";
import type { CallContext } from "../protocol/context.ts";
import { normalizeId, type ObjectId } from "../values/object_id.ts";
import { checkResult, rejectInvalidResult } from "../results/results.ts";
import { reportIdOnError } from "../results/storable.ts";
import { toRecord } from "../values/values.ts";
import { createCall } from "../call/call.ts";
import { throwReturnedErrors } from "../errors/diagnostics.ts";
import type { ResourceDefinition } from "./resource_types.ts";

/** The methods of a resource, after the builder has checked their types. */
export type AnyDefinition = ResourceDefinition<unknown, unknown>;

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
      let reportedId: ObjectId | undefined;
      const reportId = (id: ObjectId): Promise<void> => {
        reportedId = id;
        return context.reportId(id);
      };

      const call = createCall(context, { props, reportId });
      const returned = await definition.create(call);
      await reportIdOnError(
        returned,
        context,
        () => throwReturnedErrors(returned),
      );

      // An invalid result only warns, because the new object must be stored.
      checkResult("create", returned, context);
      const result = toRecord(returned);
      const { state } = result;

      // `id: undefined` is a lost ID, which a random one must not hide.
      if ("id" in result) return { id: result.id, state };
      if (reportedId !== undefined) return { id: reportedId, state };
      return { id: crypto.randomUUID(), state, [RANDOM_ID]: true };
    },

    find: (props: unknown, context: CallContext) =>
      definition.find(createCall(context, { props })),

    async read(id, props, context) {
      const result = await definition.read(createCall(context, { id, props }));
      rejectInvalidResult("read", result);
      checkResult("read", result, context);

      if (result.exists === false) return { exists: false };

      const state = result.state ?? STORED_STATE;
      return { id: normalizeId(result.id), props: result.props, state };
    },

    async update(id, props, previousProps, state, context) {
      const { writeOnlyChanged = false, unfinished } = context;
      const fields = {
        id,
        props,
        previousProps,
        state,
        writeOnlyChanged,
        unfinished,
      };
      const returned = await definition.update(createCall(context, fields));
      throwReturnedErrors(returned);

      // Without outputs, no other result can hold a value to store.
      const rule = hasState ? "update" : "update without a state field";
      checkResult(rule, returned, context);
      const result = toRecord(returned);

      // The class reports a changed ID, which it expects among the outputs.
      const newId = normalizeId(result.id) ?? id;
      if (newId === id) return result.state;
      return { id: newId, ...toRecord(result.state) };
    },

    async delete(id, props, state, context) {
      const call = createCall(context, { id, props, state });
      const result = await definition.delete(call);

      throwReturnedErrors(result);
      return result as never;
    },

    async modifyPlan(id, planType, props, previousProps, state, context) {
      const fields = { id, planType, props, previousProps, state };
      const result = await definition.modifyPlan(createCall(context, fields));

      rejectInvalidResult("modifyPlan", result ?? {});
      return result;
    },

    async migrateState(attributes, fromVersion, context) {
      const call = createCall(context, { attributes, fromVersion });
      const result = await definition.migrateState(call);

      rejectInvalidResult("migrateState", result);
      return result.attributes;
    },

    async list(props, query, context) {
      const call = createCall(context, { props, ...query });
      return await definition.list(call);
    },
  };
}
