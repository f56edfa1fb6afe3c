// Runs before a script, so that `fetch` sends each write once. Deno repeats any
// request if a connection breaks that it has used before. A client without idle
// connections never uses one twice.

const IDEMPOTENT_METHOD = /^(GET|HEAD|OPTIONS|TRACE|PUT|DELETE)$/i;

const { fetch, Request } = globalThis;
let client;

/** Whether a `Request` is known to have no client. Only Deno's own field shows it. */
function lacksClient(request) {
  const key = Object.getOwnPropertySymbols(request).find((symbol) =>
    symbol.description === "request"
  );
  return request[key]?.clientRid === null;
}

function needsClient(input, init) {
  const request = input instanceof Request ? input : undefined;
  const method = init?.method ?? request?.method ?? "GET";

  return !IDEMPOTENT_METHOD.test(method) && !init?.client &&
    (!request || lacksClient(request));
}

// The library replaces built-ins only in a process that denobridge has started.
globalThis[Symbol.for("denobridge.hosted")] = true;

globalThis.fetch = new Proxy(fetch, {
  apply(_fetch, _receiver, parameters) {
    const [input, init] = parameters;
    if (!needsClient(input, init)) return fetch(...parameters);

    client ??= Deno.createHttpClient({ poolMaxIdlePerHost: 0 });

    // A copy of `init` would lack its inherited options.
    const get = (_, name) => name === "client" ? client : init?.[name];
    return fetch(input, new Proxy({}, { get }));
  },
});
