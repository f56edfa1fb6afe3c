/**
 * Detects calls of the functions that list an object, such as `Object.keys`.
 *
 * A proxy cannot tell these calls from a spread, so this module wraps the
 * functions. It does so on import, before a policy can store a reference to one.
 *
 * @module
 */

/** The parts of a collection that an iteration yields. */
export type Iteration = "keys" | "values" | "entries";

type Listener = (iteration: Iteration) => void;

const listeners = new WeakMap<object, Listener>();

/** Calls `listener` after each iteration of `collection`. */
export function onIteration(collection: object, listener: Listener): void {
  listeners.set(collection, listener);
}

/** Wraps the function `owner[name]`, which yields `iteration`. */
function watch(owner: object, name: string, iteration: Iteration): void {
  const wrapper = new Proxy(Reflect.get(owner, name), {
    apply(iterate, receiver, args) {
      const result = Reflect.apply(iterate, receiver, args);
      listeners.get(args[0])?.(iteration);
      return result;
    },
  });

  Reflect.set(owner, name, wrapper);
}

watch(Object, "keys", "keys");
watch(Object, "values", "values");
watch(Object, "entries", "entries");
watch(Object, "getOwnPropertyNames", "keys");
watch(Reflect, "ownKeys", "keys");
