/**
 * Detects calls of `Object.keys`, `Object.values` and `Object.entries`.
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

for (const iteration of ["keys", "values", "entries"] as const) {
  const wrapper = new Proxy(Object[iteration], {
    apply(iterate, receiver, args) {
      const result = Reflect.apply(iterate, receiver, args);
      listeners.get(args[0])?.(iteration);
      return result;
    },
  });

  Reflect.set(Object, iteration, wrapper);
}
