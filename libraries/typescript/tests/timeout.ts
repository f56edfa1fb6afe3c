// Gives each test a timeout, because `deno test` has no option for a default.
// The `test` task preloads this module.
const TIMEOUT_MS = 120_000;

const register = Deno.test;

/** Registers a test. Only the form `Deno.test(name, fn)` gets the timeout. */
function registerWithTimeout(...args: unknown[]): void {
  const [name, fn] = args;
  const isPlain = typeof name === "string" && typeof fn === "function";
  const options = isPlain ? [{ name, fn, timeout: TIMEOUT_MS }] : args;

  Reflect.apply(register, Deno, options);
}

Reflect.set(Deno, "test", Object.assign(registerWithTimeout, register));
