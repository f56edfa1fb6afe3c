/**
 * Loads a Node.js module on demand.
 *
 * @module
 */

/**
 * Imports `node:NAME`. With a literal specifier, older versions of Deno would
 * download Node's type declarations.
 */
export function importNodeModule<T>(name: string): Promise<T> {
  const specifier = `node:${name}`;
  return import(specifier);
}

/** Returns `node:NAME` at once, if this version of Deno can. */
export function getNodeModule<T>(name: string): T | undefined {
  const { process } = globalThis as {
    process?: { getBuiltinModule?(specifier: string): unknown };
  };
  return process?.getBuiltinModule?.(`node:${name}`) as T | undefined;
}
