/**
 * Detects blind spots: reads of values that an event hides.
 *
 * A proxy replaces each object that has a hidden child. Unlike a getter or a
 * prototype, a proxy leaves the object's keys, values and class unchanged.
 *
 * @module
 */

import { type Iteration, onIteration } from "./iteration.ts";
import {
  findUnnamedElements,
  type Hidden,
  indexHiddenPaths,
  isCollection,
  type PathNode,
} from "./paths.ts";
import { createProxy } from "./proxies.ts";

type Collection = Record<string, unknown>;

/**
 * How a hook met a hidden value. A copy reads the unknown arguments, but has
 * only `omitted` the other values, which is no blind spot.
 */
type Read = "direct" | "copy" | "omitted";

/** Receives each read of a hidden value. */
type Report = (hidden: Hidden, read?: Read) => void;

/** Keys that the runtime reads from any object that it awaits or serializes. */
const RUNTIME_KEYS = ["then", "toJSON"];

/** The depth of an attribute's value, below the event and a state. */
const ATTRIBUTE_DEPTH = 2;

/** The start of the path of a literal that is withheld from a plan document. */
const LITERAL_PREFIX = "plan.configuration.";

/** Whether the library itself is reading an event. */
let isMuted = false;

/** Copies a value from events as JSON, without reporting its blind spots. */
export function copyUnwatched<T>(value: T): T {
  isMuted = true;
  try {
    return JSON.parse(JSON.stringify(value));
  } finally {
    isMuted = false;
  }
}

/** An event whose blind spots are reported. */
export class WatchedEvent {
  /** The event to pass to the hook. */
  readonly event: unknown;
  readonly #watchers: Watcher[] = [];
  readonly #report: Report;
  readonly #planNode: PathNode | undefined;

  /** Starts watching `event`, which is modified in place. */
  constructor(event: unknown, report: Report) {
    const root = indexHiddenPaths(event);

    this.#report = (hidden, read = "direct") => {
      if (!isMuted) report(hidden, read);
    };
    this.#planNode = root.children.get("plan");
    this.event = this.#watch(event, root, 0);
  }

  /** Reports the reads that looked like the start of a copy, but were not. */
  flush(): void {
    for (const watcher of this.#watchers) watcher.abandonCopy();
  }

  #watch(value: unknown, node: PathNode, depth: number): unknown {
    if (!isCollection(value)) return value;

    // Descend into the children that the event has, and watch for the others.
    const hidden = new Map<string, Hidden>();
    for (const [key, child] of node.children) {
      if (typeof key !== "string") continue;

      if (Object.hasOwn(value, key) && isCollection(value[key])) {
        value[key] = this.#watch(value[key], child, depth + 1);
      } else if (child.hidden) {
        hidden.set(key, child.hidden);
      }
    }

    const unnamed = findUnnamedElements(node);
    const isPlan = node === this.#planNode;
    if (hidden.size === 0 && unnamed === undefined && !isPlan) return value;

    const isAttribute = depth >= ATTRIBUTE_DEPTH;
    const watcher = new Watcher(hidden, unnamed, isAttribute, this.#report);
    this.#watchers.push(watcher);

    // A policy serializes the whole plan to log it or pass it to another program.
    if (isPlan) {
      watcher.onSerialize = () => {
        for (const part of this.#watchers) part.isInSerializedPlan = true;
      };
    }

    const proxy = createProxy(value, watcher, () => watcher.reportArguments());
    onIteration(proxy, (kind) => watcher.reportIteration(value, kind));
    return proxy;
  }
}

/**
 * Reports the reads of one collection's hidden children.
 *
 * A masked string and a hidden list element have placeholders, which a copy
 * reads too. A copy differs from a read by name in that it first lists the
 * keys, and then reads all of them in order.
 */
class Watcher implements ProxyHandler<Collection> {
  /** Called before `JSON.stringify` reads the collection. */
  onSerialize: () => void = () => this.#reportLiterals();
  /** Whether the next serialization is part of that of the whole plan. */
  isInSerializedPlan = false;

  readonly #hidden: Map<string, Hidden>;
  readonly #unnamed: Hidden | undefined;
  readonly #isAttribute: boolean;
  readonly #report: Report;

  /** Whether the latest operation listed the keys. */
  #hasJustListed = false;
  /** The listed keys whose descriptors the current copy has yet to request. */
  #listed = new Set<string | symbol>();
  /** The keys that the current copy has yet to read, in order. */
  #expected = new Set<string | symbol>();
  /** The hidden values that the current copy has read. */
  #copied: Hidden[] = [];

  constructor(
    hidden: Map<string, Hidden>,
    unnamed: Hidden | undefined,
    isAttribute: boolean,
    report: Report,
  ) {
    this.#hidden = hidden;
    this.#unnamed = unnamed;
    this.#isAttribute = isAttribute;
    this.#report = report;
  }

  get(target: Collection, key: string | symbol): unknown {
    this.#hasJustListed = false;
    if (key === "toJSON") {
      this.onSerialize();
      this.reportArguments();
    }

    const hidden = this.#findHidden(target, key);
    const [nextKey] = this.#expected;

    if (key === nextKey) {
      this.#expected.delete(key);
      if (hidden) this.#copied.push(hidden);
      if (this.#expected.size === 0) this.#copied = [];
    } else if (key === "toJSON" && Array.isArray(target)) {
      // `JSON.stringify` reads a list without listing its keys.
      this.abandonCopy();
      this.#expected = new Set(["length", ...Object.keys(target)]);
    } else if (hidden) {
      this.#report(hidden);
    }

    return Reflect.get(target, key);
  }

  set(target: Collection, key: string | symbol, value: unknown): boolean {
    // The hook knows a value that it has assigned.
    if (typeof key === "string") this.#hidden.delete(key);
    return Reflect.set(target, key, value);
  }

  deleteProperty(target: Collection, key: string | symbol): boolean {
    if (typeof key === "string") this.#hidden.delete(key);
    return Reflect.deleteProperty(target, key);
  }

  has(target: Collection, key: string | symbol): boolean {
    this.#checkPresence(target, key);
    return Reflect.has(target, key);
  }

  ownKeys(target: Collection): (string | symbol)[] {
    const keys = Reflect.ownKeys(target);

    this.reportArguments();
    this.abandonCopy();
    this.#listed = new Set(keys);
    this.#hasJustListed = true;
    return keys;
  }

  getPrototypeOf(target: Collection): object | null {
    // Unlike a copy, `for…in` lists the keys and then the inherited keys.
    if (this.#hasJustListed) this.reportIteration(target, "keys");
    return Reflect.getPrototypeOf(target);
  }

  getOwnPropertyDescriptor(
    target: Collection,
    key: string | symbol,
  ): PropertyDescriptor | undefined {
    this.#hasJustListed = false;
    this.#checkPresence(target, key);

    const descriptor = Reflect.getOwnPropertyDescriptor(target, key);
    if (this.#listed.delete(key) && descriptor?.enumerable) {
      this.#expected.add(key);
    }
    return descriptor;
  }

  /** Reports the hidden entries that an iteration skips or masks. */
  reportIteration(target: Collection, iteration: Iteration): void {
    // Events and states are exempt, because a state has unknown outputs.
    if (!this.#isAttribute) return;

    // The listing was no copy, so the reads that follow it are reads by name.
    this.abandonCopy();

    for (const [key, hidden] of this.#hidden) {
      const isMissing = !Object.hasOwn(target, key);
      if (isMissing || iteration !== "keys") this.#report(hidden);
    }

    if (this.#unnamed) this.#report(this.#unnamed);
  }

  /** Reports the unknown arguments, which a copy or a listing silently lacks. */
  reportArguments(): void {
    for (const hidden of [...this.#hidden.values(), this.#unnamed]) {
      if (hidden) this.#report(hidden, hidden.isArgument ? "copy" : "omitted");
    }
  }

  /** Reports the reads of an unfinished copy as reads by name. */
  abandonCopy(): void {
    for (const hidden of this.#copied) this.#report(hidden, "copy");

    this.#copied = [];
    this.#expected.clear();
    this.#listed.clear();
    this.#hasJustListed = false;
  }

  /** Reports the literals that a search of the serialized text would miss. */
  #reportLiterals(): void {
    if (this.isInSerializedPlan) {
      this.isInSerializedPlan = false;
      return;
    }

    for (const hidden of this.#hidden.values()) {
      if (hidden.path.startsWith(LITERAL_PREFIX)) this.#report(hidden);
    }
  }

  /** Reports a test for a key that is missing only because it is hidden. */
  #checkPresence(target: Collection, key: string | symbol): void {
    const hidden = this.#findHidden(target, key);
    if (hidden && !Object.hasOwn(target, key)) this.#report(hidden);
  }

  /** Returns the hidden value that affects the result of reading `key`. */
  #findHidden(target: Collection, key: string | symbol): Hidden | undefined {
    if (typeof key === "symbol") return undefined;
    if (this.#hidden.has(key)) return this.#hidden.get(key);

    // Every search and loop reads the length, which lacks the omitted elements.
    const isLength = key === "length" && Array.isArray(target);
    const isMissing = !(key in target) && !RUNTIME_KEYS.includes(key);
    return isLength || isMissing ? this.#unnamed : undefined;
  }
}
