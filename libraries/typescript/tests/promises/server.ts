// A JSON API on loopback that stores its objects.
import type { Json } from "../../rest.ts";
import { type FakeApi, fakeApi, type Received } from "../fake_api.ts";

/** Returns a status, a `Response` or JSON. `normal` handles the request as usual. */
type Override = (normal: () => Json, request: Received) => unknown;

/** Serves the collection `/things`, whose new objects get the IDs 1, 2 and so on. */
export class Server {
  /** The objects by path. */
  readonly objects: Record<string, Json> = {};
  /** Converts a stored object for a response. */
  show: (object: Json) => Json = (object) => object;

  readonly #overrides = new Map<string, Override>();
  readonly #api: FakeApi = fakeApi((request) => this.#respond(request));
  #lastId = 0;

  get url(): string {
    return this.#api.url;
  }

  /** The object with the ID 1. */
  get thing(): Json {
    return this.objects["/things/1"];
  }

  /** Stores an object, as another client would. */
  add(fields: Json): Json {
    const id = ++this.#lastId;
    return this.objects[`/things/${id}`] = { id, ...fields };
  }

  /** Overrides the response to a route, such as `GET /things/1`. */
  on(route: string, response: Override | number | Json[] | object): void {
    const override = typeof response === "function"
      ? response as Override
      : () => response instanceof Response ? response.clone() : response;
    this.#overrides.set(route, override);
  }

  /** Returns the requests with this method so far. */
  received(method: string): Received[] {
    return this.#api.requests.filter((it) => it.method === method);
  }

  /** Returns the JSON body of the last request with this method. */
  sent(method: string): Json {
    return JSON.parse(this.received(method).at(-1)!.text);
  }

  #respond(request: Received): unknown {
    const [path] = request.path.split("?");
    const normal = () => this.#handle(request, path);

    const override = this.#overrides.get(`${request.method} ${path}`);
    return override ? override(normal, request) : normal();
  }

  #handle({ method, headers, text }: Received, path: string): unknown {
    const isForm = headers.get("content-type")?.includes("urlencoded");
    const body = isForm
      ? Object.fromEntries(new URLSearchParams(text))
      : JSON.parse(text || "{}");

    if (path === "/things") {
      if (method === "POST") return this.show(this.add(body));
      return Object.values(this.objects).map(this.show);
    }

    const stored = this.objects[path];
    if (!stored && method !== "PUT") return 404;

    if (method === "DELETE") {
      delete this.objects[path];
      return 204;
    }
    if (method === "PUT") this.objects[path] = { id: stored?.id, ...body };
    if (method === "PATCH") Object.assign(stored, body);
    return this.show(this.objects[path]);
  }
}

/** Creates a JSON response. */
export function reply(status: number, body: unknown, headers = {}): Response {
  return Response.json(body, { status, headers });
}
