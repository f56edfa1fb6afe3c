// Throws values that hold a token, and makes mistakes outside its calls.
import { DatasourceProvider } from "../../mod.ts";

const request = { headers: { authorization: "canary" } };
const values: Record<string, unknown> = {
  client: Object.assign(new Error("denied"), { request }),
  coded: Object.assign(new Error("denied"), { code: 403, data: request }),
  plain: { status: 403, errors: ["a", { message: "b" }], request },
  opaque: Object.assign(Object.create(null), { request }),
  response: new Response("canary", { status: 502 }),
  aggregate: new AggregateError([new Error("v4"), { message: "v6", request }]),
  getter: {
    get message(): never {
      throw request;
    },
  },
  nothing: undefined,
};

/** Resolves once the library has recorded the next event of this type. */
function nextEvent(type: string): Promise<Event> {
  return new Promise((resolve) => {
    addEventListener(type, resolve, { once: true });
  });
}

export default new DatasourceProvider<{ name: string }, string>({
  async read({ name }, context) {
    if (name in values) throw values[name];
    if (name === "lock") await context.lock("parent");
    if (name === "stray") {
      Promise.reject(values.client);
      await nextEvent("unhandledrejection");

      setTimeout(() => {
        throw new Error("in a timer");
      });
      await nextEvent("error");
    }
    return "done";
  },
}, { concurrent: false });
