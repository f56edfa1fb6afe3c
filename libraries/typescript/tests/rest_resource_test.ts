// Declarative REST resources against servers on loopback.
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import {
  type Api,
  defineApi,
  type RestOptions,
  RestResource,
} from "../rest.ts";
import { call, resource } from "../testing.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";
import { PARTIAL, WHOLE } from "./rest_support.ts";

function apiOf({ url }: FakeApi, options?: Partial<RestOptions>): Api {
  return defineApi(() => ({
    baseUrl: url,
    naming: "snake_case",
    lag: 0,
    ...options,
  }));
}

/** Stores objects by path. A POST gives the object an ID and a token. */
function store(objects: Record<string, Record<string, unknown>> = {}): FakeApi {
  return fakeApi(({ method, path, text }) => {
    const body = JSON.parse(text || "{}");
    if (method === "POST") {
      return { ...objects[`${path}/7`] = { id: 7, ...body }, token: "once" };
    }
    if (method === "PUT") return (objects[path] = body, 204);
    if (!objects[path]) return 404;
    if (method === "DELETE") return (delete objects[path], 204);
    return { ...Object.assign(objects[path], body), token: "" };
  });
}

const unreadable = { "x-unreadable": true };

Deno.test("paths, names and removed values map to requests", async () => {
  await using server = store();
  const provider = new RestResource(apiOf(server), {
    path: "/zones/{zone}/rules/{id}",
    update: PARTIAL,
    fields: { url: "config.url", keep: { write: false } },
    props: z.object({
      zone: z.string(),
      kind: z.string().meta({ "x-replaces": true }),
      url: z.string().optional(),
      note: z.string().optional().meta({ "x-equality": "empty-is-absent" }),
      retryPolicy: z.object({
        maxTries: z.number(),
        extraTags: z.record(z.string(), z.string()),
      }).optional(),
      keep: z.boolean().optional().meta(unreadable),
    }),
    state: z.object({
      id: z.string(),
      sensitive: z.object({ token: z.string().meta(unreadable) }),
    }),
  });
  const rule = resource(provider);
  const key = { zone: "a/b%", kind: "k", keep: true };
  const retryPolicy = { maxTries: 1, extraTags: { myKey: "v" } };
  await rule.apply({ ...key, url: "u", note: "n", retryPolicy });
  await rule.apply(key);
  deepEqual([rule.id, rule.state, rule.warnings], ["a%2Fb%25/7", {
    id: "7",
    sensitive: { token: "once" },
  }, []]);
  equal((await rule.plan({ ...key, zone: "c" })).action, "replace");
  await rule.destroy();
  deepEqual(server.take().filter((it) => !it.startsWith("GET")), [
    'POST /zones/a%2Fb%25/rules {"kind":"k","config":{"url":"u"},"note":"n","retry_policy":{"max_tries":1,"extra_tags":{"myKey":"v"}}}',
    'PATCH /zones/a%2Fb%25/rules/7 {"config":{"url":null},"note":"","retry_policy":null}',
    "DELETE /zones/a%2Fb%25/rules/7",
  ]);
  await rejects(rule.import("7"), /format \{zone\}\/\{id\}/);
  await rejects(rule.import("a/.."), /cannot be "\.\."/);
});

Deno.test("a merge keeps unmanaged fields and drops placeholders", async () => {
  const objects = {
    "/users/a": {
      name: "a",
      tags: { x: "1", y: "2" },
      other: 1,
      secret: "***",
    },
  };
  await using server = store(objects);
  const user = resource(
    new RestResource(apiOf(server), {
      path: "/users/{name}",
      create: "PUT",
      update: { merge: true },
      props: z.object({
        name: z.string(),
        tags: z.record(z.string(), z.string()),
        secret: z.string().optional().meta({
          ...unreadable,
          "x-keep-when-removed": true,
        }),
      }),
    }),
  );
  await rejects(
    user.apply({ name: "a", tags: {} }),
    /already has the object "a"/,
  );
  await user.import("a");
  await user.apply({ name: "a", tags: { y: "3" } });
  deepEqual(objects["/users/a"], {
    name: "a",
    tags: { y: "3" },
    other: 1,
    token: "",
  });
});

Deno.test("a create waits, and keeps the ID of a failed object", async () => {
  for (const final of ["ready", "failed"]) {
    const statuses = [undefined, "pending", final];
    await using server = fakeApi(({ method }, index) =>
      method === "POST"
        ? new Response(null, {
          status: 202,
          headers: { location: "/disks/9007199254740993" },
        })
        : index === 1
        ? 404
        : { data: { status: statuses[Math.min(index - 1, 2)] } }
    );
    const disk = resource(
      new RestResource(apiOf(server, { unwrap: "data" }), {
        path: "/disks/{id}",
        props: z.object({}),
        state: z.object({ status: z.string() }),
        ready({ status }) {
          if (status === "failed") throw new Error("the disk failed");
          return status === "ready";
        },
      }),
    );
    if (final === "failed") await rejects(disk.apply({}), /disk failed/);
    else deepEqual((await disk.apply({}), disk.state), { status: "ready" });
    equal(disk.id, "9007199254740993");
  }
});

Deno.test("objects are listed and found in their collection", async () => {
  await using server = fakeApi(({ path }) =>
    new Response(
      path.endsWith("=1")
        ? '[{"id":9007199254740993,"name":"a"}]'
        : path.endsWith("=2")
        ? '[{"id":2,"name":"b"}]'
        : "[]",
    )
  );
  const provider = new RestResource(
    apiOf(server, { paging: { style: "page" } }),
    {
      path: "/users/{user}/keys/{id}",
      read: "collection",
      update: false,
      props: z.object({ user: z.string(), name: z.string() }),
    },
  );
  deepEqual(
    (await call(provider, "list", {
      props: { user: "u" },
      includeObject: true,
    })).objects,
    [
      {
        id: "u/9007199254740993",
        displayName: "a",
        props: { user: "u", name: "a" },
      },
      { id: "u/2", displayName: "b", props: { user: "u", name: "b" } },
    ],
  );
  const key = resource(provider);
  await rejects(key.import("u/3"), /non-existent/);
  await key.import("u/2");
  equal((await key.plan({ user: "u", name: "c" })).action, "replace");
  const change = {
    id: "u/2",
    currentProps: key.props,
    nextProps: { user: "u", name: "c" },
  };
  await rejects(call(provider, "update", change), /cannot be updated in place/);
});

Deno.test("only null from a read function means a deleted object", async () => {
  await using server = fakeApi(({ path }) =>
    path === "/login" ? new Response("<html>") : 404
  );
  const read = (
    step: string | ((request: { api: ReturnType<Api> }) => unknown),
  ) =>
    call(
      new RestResource(apiOf(server), {
        path: "/a/{id}",
        props: z.object({}),
        read: step,
      }),
      "read",
      { id: "1" },
    );
  deepEqual(await read(({ api }) => api.find("/a/1")), { exists: false });
  await rejects(read(({ api }) => api.get("/other")), /status 404/);
  await rejects(read(() => undefined), /not an object/);
  await rejects(read("/login"), /not an object/);
});

Deno.test("changes with the same lock do not overlap", async () => {
  let [running, most] = [0, 0];
  await using server = fakeApi(async (_, id) => {
    most = Math.max(most, ++running);
    await new Promise((resolve) => setTimeout(resolve, 10));
    running--;
    return { id };
  });
  const props = z.object({ team: z.string() });
  const provider = new RestResource(apiOf(server), {
    path: "/teams/{team}/members/{id}",
    lock: "{team}",
    props,
  });
  await Promise.all(
    [1, 2, 3].map(() => call(provider, "create", { props: { team: "t" } })),
  );
  equal(most, 1);

  const serial = new RestResource(apiOf(server, { concurrentWrites: false }), {
    path: "/teams/{team}/members/{id}",
    props,
  });
  await Promise.all(
    ["a", "b"].map((team) => call(serial, "create", { props: { team } })),
  );
  equal(most, 1);
});

Deno.test("the second parallel create of an object fails", async () => {
  await using server = store();
  const provider = new RestResource(apiOf(server), {
    path: "/secrets/{name}",
    create: "PUT",
    props: z.object({ name: z.string() }),
  });
  const create = (name: string) =>
    call(provider, "create", { props: { name } });

  await Promise.all([
    create("a"),
    rejects(create("a"), /already exists/),
    create("b"),
  ]);
});

Deno.test("a custom step can take its own lock", async () => {
  await using server = store();
  const provider = new RestResource(apiOf(server), {
    path: "/secrets/{name}",
    async create({ api, context }) {
      await context.lock("secrets");
      return await api.put("/secrets/a", { name: "a" });
    },
    props: z.object({ name: z.string() }),
  });

  const { id } = await call(provider, "create", { props: { name: "a" } });
  equal(id, "a");
});

Deno.test("mistakes in a definition fail the schema", async () => {
  const api = defineApi(() => ({ baseUrl: "" }));
  for (
    const [options, expected] of [
      [{ path: "/a/{owner}/b/{id}" }, /\{owner\} must be a prop/],
      [{ fields: { nmae: "n" } }, /fields.nmae/],
      [{ update: "merge" }, /Invalid `update`/],
    ] as const
  ) {
    const provider = new RestResource(api, {
      path: "/a/{id}",
      props: z.object({ name: z.string() }),
      ...options,
    });
    match(
      await call(provider, "schema", {}).catch((it) => it.message),
      expected,
    );
  }
});

Deno.test("a merge removes every key of a map that becomes empty", async () => {
  await using server = store();
  const thing = resource(
    new RestResource(apiOf(server), {
      path: "/things/{id}",
      update: { mergePatch: true },
      props: z.object({
        labels: z.record(z.string(), z.string()).optional()
          .meta({ "x-equality": "empty-is-absent" }),
      }),
    }),
  );
  await thing.apply({ labels: { a: "1" } });
  server.take();
  await thing.apply({}).catch(() => {});
  match(server.take().join(), /PATCH \S+ {"labels":{"a":null}}/);
});

Deno.test("a read fails if the response has no known field", async () => {
  await using server = fakeApi(() => ({ ok: false, error: "invalid_auth" }));
  const provider = new RestResource(apiOf(server), {
    path: "/things/{id}",
    props: z.object({ note: z.string().optional() }),
  });
  await rejects(
    call(provider, "read", { id: "1", props: { note: "n" } }),
    /invalid_auth/,
  );
});

Deno.test("a PUT repeats the values that the server chose", async () => {
  await using server = store({ "/things/7": { tier: "gold", other: 1 } });
  const provider = new RestResource(apiOf(server), {
    path: "/things/{id}",
    update: WHOLE,
    props: z.object({
      name: z.string(),
      note: z.string().optional(),
      tier: z.string().optional().meta({ "x-computed": true }),
    }),
  });
  const currentProps = { name: "a", note: "n" };
  await call(provider, "update", {
    id: "7",
    nextProps: { name: "b" },
    currentProps,
    currentState: null,
  });
  deepEqual(server.take(), [
    "GET /things/7",
    'PUT /things/7 {"name":"b","tier":"gold"}',
    "GET /things/7",
  ]);
});

Deno.test("the name of an operation is not the object's ID", async () => {
  await using server = fakeApi((_, index) =>
    [404, { name: "operations/1", done: false }][index] ?? { name: "a" }
  );
  const thing = resource(
    new RestResource(apiOf(server), {
      path: "/things/{name}",
      props: z.object({ name: z.string() }),
    }),
  );
  await thing.apply({ name: "a" });
  equal(thing.id, "a");
});

Deno.test("an object that is marked as deleted is missing", async () => {
  await using server = fakeApi(({ path }) =>
    path === "/things/1" ? { id: "1", deleted: true } : { status: "gone" }
  );
  const read = (id: string, isDeleted?: (it: { status: string }) => boolean) =>
    call(
      new RestResource(apiOf(server), {
        path: "/things/{id}",
        props: z.object({ name: z.string() }),
        isDeleted,
      }),
      "read",
      { id, props: { name: "a" } },
    );
  deepEqual(await read("1"), { exists: false });
  deepEqual(await read("2", (it) => it.status === "gone"), { exists: false });
});

Deno.test("a merge keeps unmanaged fields and refuses masks", async () => {
  const users = [{ name: "a", uid: 1, note: "n" }, { name: "b", uid: 2 }];
  await using server = store({
    "/things/1": { users },
    "/things/2": { users, db: { password: "****" } },
  });
  const provider = new RestResource(apiOf(server), {
    path: "/things/{id}",
    update: { merge: true },
    props: z.object({
      users: z.array(
        z.object({ name: z.string(), note: z.string().optional() }),
      ),
    }),
  });
  const update = (id: string) =>
    call(provider, "update", {
      id,
      nextProps: { users: [{ name: "c" }, { name: "a" }] },
      currentProps: { users: [{ name: "a", note: "n" }, { name: "b" }] },
      currentState: null,
    });
  await update("1");
  deepEqual(JSON.parse(server.requests.at(-2)!.text).users, [
    { name: "c" },
    { name: "a", uid: 1 },
  ]);
  await rejects(update("2"), /"db.password" .* mask/);
  equal(server.requests.at(-1)!.method, "GET");
});

Deno.test("a merge matches each list element at most once", async () => {
  const ports = [80, 443].map((port) => ({ via: "TCP", port, node: port + 1 }));
  await using server = store({ "/things/1": { ports } });
  const port = z.object({
    via: z.string(),
    port: z.number(),
    node: z.number().optional().meta({ "x-computed": true }),
  });
  const provider = new RestResource(apiOf(server), {
    path: "/things/{id}",
    update: { merge: true },
    props: z.object({ ports: z.array(port) }),
  });
  const wanted = [22, 443, 443].map((port) => ({ via: "TCP", port }));
  await call(provider, "update", {
    id: "1",
    nextProps: { ports: wanted },
    currentProps: { ports: [] },
    currentState: null,
  });
  deepEqual(
    JSON.parse(server.requests.at(-2)!.text).ports,
    [wanted[0], ports[1], wanted[2]],
  );
});

Deno.test("another name does not hide a secret in the ID", async () => {
  await using server = store();
  const token = z.string().meta({ "x-sensitive": true });

  const cases = [
    [{ token: "id" }, true],
    [{ id: "auth.api_key" }, true],
    [{ id: "auth.user" }, false],
  ] as const;
  for (const [fields, isSecret] of cases) {
    const auth = z.object({ user: z.string(), apiKey: token });
    const provider = new RestResource(apiOf(server), {
      path: "/keys/{id}",
      props: z.object({ name: z.string() }),
      state: z.object({ token, auth }),
      fields,
    });

    const schema = JSON.stringify(await call(provider, "schema", {}));
    equal(schema.includes("The ID contains `id`"), isSecret);
  }
});

Deno.test("a sensitive placeholder is an error of the schema only", async () => {
  await using server = store({ "/keys/k": { value: "k" } });

  for (const isSensitive of [true, false]) {
    const provider = new RestResource(apiOf(server), {
      path: "/keys/{value}",
      props: z.object({
        value: z.string().meta({ "x-sensitive": isSensitive }),
      }),
      update: false,
    });

    const schema = JSON.stringify(await call(provider, "schema", {}));
    equal(schema.includes("The ID contains `value`"), isSensitive);

    const props = { value: "k" };
    deepEqual((await call(provider, "read", { id: "k", props })).props, props);
  }
});
