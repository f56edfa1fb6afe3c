/**
 * Serves the plans and reads of several scripts in one process.
 *
 * The host preloads a list of the scripts, and sends `INDEX/METHOD` to call one
 * of them. If a call fails, or if this process exits or blocks, the host
 * repeats the call in the script's own process.
 *
 * @module
 */

import { Provider } from "./provider.ts";

/** The key under which the host's module stores a {@linkcode Preload}. */
const PRELOAD = Symbol.for("denobridge.shared");

const LOAD_TIMEOUT_MS = 10_000;

/** The value that the host provides before any script loads. */
interface Preload {
  /** The functions that import the scripts, by index. */
  scripts: Record<string, () => Promise<{ default?: unknown }>>;
  /** Whether the working directory and the environment are as at the start. */
  isUnchanged(): boolean;
}

/** Calls a provider's method on behalf of the current request. */
type Invoke = (
  provider: Provider,
  method: string,
  params: unknown,
) => Promise<unknown>;

/** Loads each script on its first call, and routes requests to it. */
export class SharedProcess {
  readonly #preload: Preload;
  readonly #providers = new Map<string, Promise<Provider>>();
  #configuration: unknown;

  private constructor(preload: Preload) {
    this.#preload = preload;
  }

  /** Returns the router, if the host started this process for several scripts. */
  static find(): SharedProcess | undefined {
    const preload: Preload | undefined = Reflect.get(globalThis, PRELOAD);
    return preload && new SharedProcess(preload);
  }

  /** Handles `configure`, or a request for one of the scripts. */
  async handle(
    route: string,
    params: unknown,
    invoke: Invoke,
  ): Promise<unknown> {
    if (route === "configure") {
      this.#configuration = params;
      return {};
    }

    const [index, method] = route.split("/");
    const loading = this.#providers.get(index) ?? this.#load(index, invoke);
    this.#providers.set(index, loading);
    const provider = await loading;

    this.#ensureUnchanged();
    const response = invoke(provider, method, params);
    return await response.finally(() => this.#ensureUnchanged());
  }

  /** Loads a script, but leaves a slow one to its own process. */
  async #load(index: string, invoke: Invoke): Promise<Provider> {
    const timeout = Promise.withResolvers<never>();
    const timer = setTimeout(timeout.reject, LOAD_TIMEOUT_MS, "slow import");

    try {
      return await Promise.race([this.#start(index, invoke), timeout.promise]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Imports and configures a script. */
  async #start(index: string, invoke: Invoke): Promise<Provider> {
    const { default: provider } = await this.#preload.scripts[index]();
    if (!(provider instanceof Provider)) {
      throw new TypeError("the default export is not a provider");
    }

    await invoke(provider, "configure", structuredClone(this.#configuration));
    return provider;
  }

  /** Prevents a script from reading the wrong folder or account. */
  #ensureUnchanged(): void {
    if (this.#preload.isUnchanged()) return;

    throw new Error("a script changed the working directory or environment");
  }
}
