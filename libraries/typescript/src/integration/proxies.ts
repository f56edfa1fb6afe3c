/**
 * Proxies that can be cloned like the objects that they stand for.
 *
 * The structured clone algorithm rejects proxies, so this module wraps the
 * global functions that use it.
 *
 * @module
 */

import { isCollection } from "./paths.ts";

const targets = new WeakMap<object, object>();
const cloneListeners = new WeakMap<object, () => void>();

/** Creates a proxy that `structuredClone` and `postMessage` accept. */
export function createProxy<T extends object>(
  target: T,
  handler: ProxyHandler<T>,
  onClone: () => void,
): T {
  const proxy = new Proxy(target, handler);
  targets.set(proxy, target);
  cloneListeners.set(proxy, onClone);
  return proxy;
}

/** Returns the target of a proxy from `createProxy`, or else `value` itself. */
export function unwrap(value: unknown): unknown {
  if (!isCollection(value)) return value;
  return targets.get(value) ?? value;
}

/** Copies a value without its proxies. `copies` preserves shared references. */
function copyWithoutProxies(
  original: unknown,
  copies: Map<object, object>,
): unknown {
  const value = unwrap(original);
  if (!isCollection(value)) return value;
  if (copies.has(value)) return copies.get(value);

  cloneListeners.get(original as object)?.();
  const copyChild = (child: unknown) => copyWithoutProxies(child, copies);

  if (value instanceof Map) {
    const map = new Map();
    copies.set(value, map);
    value.forEach((item, key) => map.set(copyChild(key), copyChild(item)));
    return map;
  }

  if (value instanceof Set) {
    const set = new Set();
    copies.set(value, set);
    value.forEach((item) => set.add(copyChild(item)));
    return set;
  }

  // Other built-in types, such as dates and buffers, hold no objects.
  const isList = Array.isArray(value);
  const isRecord = Object.prototype.toString.call(value) === "[object Object]";
  if (!isList && !isRecord) return value;

  // Without a prototype, `__proto__` is an ordinary key.
  const copy = isList ? new Array(value.length) : Object.create(null);
  copies.set(value, copy);
  for (const [key, child] of Object.entries(value)) {
    copy[key] = copyChild(child);
  }
  return copy;
}

/** Makes a method that clones its first argument retry without proxies. */
function acceptProxies(owner: object, method: string): void {
  const clone = Reflect.get(owner, method);

  function cloneOrRetry(this: unknown, ...args: unknown[]): unknown {
    try {
      return clone.apply(this, args);
    } catch (error) {
      if ((error as Error)?.name !== "DataCloneError") throw error;

      const [value, ...options] = args;
      return clone.call(this, copyWithoutProxies(value, new Map()), ...options);
    }
  }

  Reflect.set(owner, method, cloneOrRetry);
}

acceptProxies(globalThis, "structuredClone");
acceptProxies(Worker.prototype, "postMessage");
acceptProxies(MessagePort.prototype, "postMessage");
