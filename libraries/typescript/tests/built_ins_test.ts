// The library is imported dynamically, after the built-ins have been recorded.
import { deepEqual } from "node:assert/strict";

/** Returns the global functions and the methods of each global, by name. */
function builtIns(): Map<string, unknown> {
  const owners = new Map<string, object>([
    ["globalThis", globalThis],
    ["Deno.stdout", Deno.stdout],
  ]);

  for (const name of Object.getOwnPropertyNames(globalThis)) {
    // Reading a storage would open its database.
    if (name.endsWith("Storage")) continue;

    const value = Reflect.get(globalThis, name);
    if (value === globalThis) continue;

    owners.set(name, Object(value));
    owners.set(`${name}.prototype`, Object(value?.prototype));
  }

  const functions = new Map<string, unknown>();
  for (const [name, owner] of owners) {
    for (const key of Object.getOwnPropertyNames(owner)) {
      if (key === "constructor") continue;

      const value = Object.getOwnPropertyDescriptor(owner, key)?.value;
      if (typeof value === "function") functions.set(`${name}.${key}`, value);
    }
  }
  return functions;
}

function changedSince(before: Map<string, unknown>): string[] {
  const after = builtIns();
  const names = [...before.keys()];
  return names.filter((name) => before.get(name) !== after.get(name)).sort();
}

Deno.test("only policies replace built-ins", async () => {
  const { z } = await import("@zod/zod");
  const Props = z.object({ text: z.string() });
  const before = builtIns();

  const { resource } = await import("../mod.ts");
  const testing = await import("../testing.ts");
  const note = resource(Props).methods({
    create() {},
  });

  await using object = testing.resource(note);
  await object.apply({ text: "one" });
  deepEqual(changedSince(before), []);

  await import("../integration.ts");
  deepEqual(changedSince(before), [
    "MessagePort.prototype.postMessage",
    "Object.entries",
    "Object.getOwnPropertyNames",
    "Object.keys",
    "Object.values",
    "Reflect.ownKeys",
    "Worker.prototype.postMessage",
    "globalThis.structuredClone",
  ]);
});
