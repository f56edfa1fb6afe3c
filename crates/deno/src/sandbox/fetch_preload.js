// Runs before a script, so that it sends each write once. Deno repeats any
// request if a connection breaks that it has used before. `fetch` therefore gets
// a client without idle connections, which never uses one twice.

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

// `node:http` repeats a request too, but only if the request knows that its
// socket is reused. The channel does not load that module.
const specifier = "node:diagnostics_channel";
const { subscribe } = await import(specifier);

subscribe("http.client.request.created", ({ request }) => {
  if (!IDEMPOTENT_METHOD.test(request.method)) request.reusedSocket = false;
});
