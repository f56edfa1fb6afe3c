// A REST resource at `/things/{id}`, and helpers to script its server.
import { z } from "@zod/zod";
import { defineApi, type Json, RestResource } from "../rest.ts";
import { call } from "../testing.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";

/** An update that sends the props as the whole object. */
export const WHOLE = { method: "PUT", merge: false };

/** An update of a server that keeps the omitted fields. */
export const PARTIAL = { partial: true };

/** Defines the resource, and returns shortcuts for its protocol methods. */
export function thing(
  server: FakeApi,
  definition: Json = {},
  options: Json = {},
) {
  const api = defineApi(() => ({
    baseUrl: server.url,
    lag: 0,
    verifyPath: false,
    paging: { style: "link" },
    retry: { delay: 1 },
    ...options,
  }));
  const provider = new RestResource(api, {
    path: "/things/{id}",
    props: z.object({ name: z.string() }),
    update: PARTIAL,
    ...definition,
  });
  const send = (method: string, params: Json, options?: Json): Promise<Json> =>
    call(provider, method, params, options);
  return {
    send,
    create: (props: Json = { name: "a" }) => send("create", { props }),
    read: (id: string, revision?: string) => send("read", { id, revision }),
    refresh: (props: Json, state?: Json) =>
      send("read", { id: "1", props, state }),
    plan: (currentProps: Json, nextProps: Json, unknownPaths?: Json) =>
      send("modifyPlan", {
        planType: "update",
        id: "1",
        currentProps,
        nextProps,
        unknownPaths,
      }),
    update: (currentProps: Json, nextProps: Json) =>
      send("update", { id: "1", currentProps, nextProps }),
    delete: () => send("delete", { id: "1", props: { name: "a" } }),
  };
}

/** Sends the responses in order, and repeats the last one. */
export function sequence(...responses: unknown[]): FakeApi {
  return fakeApi((_, index) =>
    responses[Math.min(index, responses.length - 1)]
  );
}

/** Returns `object` until the first write, and then forbids reads. For tests of one request. */
export function untilWritten(object: unknown): FakeApi {
  let isWritten = false;

  return fakeApi(({ method }) => {
    if (method === "GET") return isWritten ? 403 : object;
    isWritten = true;
    return object;
  });
}

/** Creates a JSON response. */
export function reply(status: number, body: unknown, headers = {}): Response {
  return Response.json(body, { status, headers });
}

/** Returns the summaries of a response's diagnostics. */
export function summaries({ diagnostics = [] }: Json): string[] {
  return diagnostics.map((it: Json) => it.summary);
}
