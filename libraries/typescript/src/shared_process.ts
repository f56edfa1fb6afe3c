/**
 * Serves several scripts of a package in one process.
 *
 * The host sends `INDEX/health` to load a script, one script at a time. It then
 * sends `INDEX/METHOD` for each of the script's calls, starting with
 * `configure`.
 *
 * @module
 */

import { reviveExactInteger } from "./values/values.ts";
import {
  describeHealth,
  interceptProviders,
  type Router,
  serve,
  type Served,
} from "./components/server.ts";

/** Imports a script. */
export type Loader = () => Promise<{ default?: unknown }>;

/** The providers of this process, in the order of their construction. */
const providers: Served[] = [];

/** Handles requests for the scripts, and exits when the host disconnects. */
export async function serveScripts(loaders: Loader[]): Promise<never> {
  interceptProviders((served) => providers.push(served));

  await serve(createRouter(loaders));
  Deno.exit(0);
}

/** Creates the function that passes each request to its script. */
function createRouter(loaders: Loader[]): Router {
  const scripts: Served[] = [];

  return async (route, params, invoke, incoming) => {
    if (route === "health") return { ok: true, concurrent: true, cancel: true };

    const [prefix, method] = route.split("/");
    const index = Number(prefix);

    if (method === "health") {
      scripts[index] ??= await load(loaders[index]);
      return describeHealth(scripts[index]);
    }

    const script = scripts[index];
    if (!script.options.exactIntegers) return invoke(script, method, params);

    const request = JSON.parse(incoming.line!, reviveExactInteger);
    return invoke(script, method, request.params);
  };
}

/**
 * Imports a script. Its provider is its default export, or else the one that
 * was constructed during the import.
 */
async function load(loader: Loader): Promise<Served> {
  const previousCount = providers.length;
  const module = await loader();

  const exported = providers.find(({ provider }) =>
    provider === module.default
  );
  if (exported) return exported;

  // A provider may be constructed just after its module is evaluated.
  await new Promise((resolve) => setTimeout(resolve));

  const constructed = providers.slice(previousCount);
  if (constructed.length === 1) return constructed[0];

  throw new Error(
    `expected the script to construct one provider, found ${constructed.length}\nhint: make the provider the script's default export`,
  );
}
