// An HTTP server on loopback that records its requests.
export interface Received {
  method: string;
  /** The path and the query. */
  path: string;
  headers: Headers;
  text: string;
}

export type Handler = (request: Received, index: number) => unknown;

export interface FakeApi extends AsyncDisposable {
  url: string;
  requests: Received[];
  /** Returns and forgets the requests so far, as "METHOD PATH BODY". */
  take(): string[];
}

/** A number is a status, and any other value but a `Response` is JSON. */
export function fakeApi(
  handler: Handler,
  tls?: { cert: string; key: string },
): FakeApi {
  const requests: Received[] = [];
  const options = { hostname: "127.0.0.1", port: 0, onListen() {}, ...tls };
  const server = Deno.serve(options, async (request) => {
    const { pathname, search } = new URL(request.url);
    const { method, headers } = request;
    const received = {
      method,
      headers,
      path: pathname + search,
      text: await request.text(),
    };
    const result = await handler(received, requests.push(received) - 1);
    if (typeof result === "number") {
      return new Response(null, { status: result });
    }
    return result instanceof Response ? result : Response.json(result);
  });
  return {
    url: `${tls ? "https" : "http"}://127.0.0.1:${server.addr.port}`,
    requests,
    take: () =>
      requests.splice(0).map((it) =>
        `${it.method} ${it.path} ${it.text}`.trim()
      ),
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}
