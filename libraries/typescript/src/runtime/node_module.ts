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
