/**
 * Recognizes the exceptions of callbacks. Deno reports many of them as
 * unhandled rejections, and others outside their asynchronous context.
 *
 * @module
 */

import { getStackFrames } from "../errors/frames.ts";
import { importNodeModule } from "./node_module.ts";

type Callback = (this: unknown, ...args: unknown[]) => unknown;

/** The part of `node:events` that calls listeners. */
interface Events {
  EventEmitter: { prototype: { emit: Callback } };
}

/** A frame in the modules that call callbacks from a promise, without events. */
const CALLBACK_API_FRAME =
  /(ext:deno_node\/|node:)(internal\/)?(_?fs|crypto)\b/;

/** A frame in a script or a library, rather than in Deno. */
const USER_FRAME = /(file|https?):\/\//;

/** A frame that is not part of the synchronous call of a callback. */
const SCHEDULER_FRAME = /^ +at async |ext:core\//;

/** Calls `onThrow` when a timer or a listener throws, then lets it propagate. */
export async function observeCallbacks(
  onThrow: (thrown: unknown) => void,
): Promise<void> {
  const observe = (callback: Callback): Callback =>
    function (...args) {
      try {
        return callback.apply(this, args);
      } catch (thrown) {
        onThrow(thrown);
        throw thrown;
      }
    };

  const { EventEmitter } = await importNodeModule<Events>("events");
  EventEmitter.prototype.emit = observe(EventEmitter.prototype.emit);

  for (const name of ["setTimeout", "setInterval", "setImmediate"]) {
    const schedule: Callback | undefined = Reflect.get(globalThis, name);
    if (schedule === undefined) continue;

    // A proxy keeps the function's properties, which `util.promisify` reads.
    const observed = new Proxy(schedule, {
      apply(target, receiver, [callback, ...args]) {
        const isFunction = typeof callback === "function";
        const handler = isFunction ? observe(callback) : callback;
        return target.call(receiver, handler, ...args);
      },
    });
    Reflect.set(globalThis, name, observed);
  }
}

/**
 * Whether a rejection is an exception in a callback of `node:fs` or
 * `node:crypto`. An error of the module itself is uncertain: a callback may
 * have thrown it again, or a promise of that module may have no handler.
 */
export function isCallbackException(reason: unknown): boolean | "uncertain" {
  const frames = getStackFrames(reason);
  const outermost = frames.findLastIndex((frame) =>
    !SCHEDULER_FRAME.test(frame)
  );
  if (!CALLBACK_API_FRAME.test(frames[outermost] ?? "")) return false;

  const inner = frames.slice(0, outermost);
  return inner.some((frame) => USER_FRAME.test(frame)) ? true : "uncertain";
}
