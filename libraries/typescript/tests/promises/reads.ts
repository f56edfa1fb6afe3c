// Promises about missing objects, listings, responses and data sources.
import { deepEqual, equal, ok } from "node:assert/strict";
import { z } from "@zod/zod";
import { type Json, path } from "../../rest.ts";
import { fakeApi } from "../fake_api.ts";
import { fails, promise, props, quiet, text, warns } from "./harness.ts";
import { reply } from "./server.ts";

const lookup = {
  lookup: "name",
  props: z.object({ id: text(), name: text() }),
  result: z.object({ id: z.string(), name: z.string() }),
};
const once = { "x-unreadable": true, "x-sensitive": true };
const page = new Response("<!doctype html><html></html>", {
  headers: { "content-type": "text/html" },
});

promise(
  "A refresh removes an object from the state after status 404 or 410",
  {},
  async ({ server, apply, refresh }) => {
    for (const status of [404, 410]) {
      const { state } = quiet(await apply({ name: "a" }));

      server.on(`GET /things/${state.id}`, status);
      equal(quiet(await refresh()).state, null);
    }
  },
);

promise(
  "These errors never count as a missing object: Status 401, 403 or 407",
  { api: { isNotFound: () => true } },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    for (const status of [401, 403, 407]) {
      server.on("GET /things/1", status);
      fails(await refresh(), String(status));
    }
  },
);

promise(
  "These errors never count as a missing object: An error from the token endpoint",
  {
    api: {
      auth: { tokenUrl: "/token", clientId: "id", clientSecret: "secret" },
    },
  },
  async ({ server, apply, refresh }) => {
    server.on("POST /token", { access_token: "first-token" });
    quiet(await apply({ name: "a" }));

    server.on("GET /things/1", 401);
    server.on("POST /token", 404);
    fails(await refresh(), "404");
  },
);

promise(
  "These errors never count as a missing object: An error from another origin",
  {},
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    await using other = fakeApi(() => 404);
    server.on(
      "GET /things/1",
      reply(302, {}, { location: `${other.url}/things/1` }),
    );
    fails(await refresh(), "404");
  },
);

promise(
  "These errors never count as a missing object: An error after a redirect to another name",
  {},
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.on("GET /things/1", reply(302, {}, { location: "/signin" }));
    fails(await refresh(), "404");
  },
);

promise(
  "Credentials and `headers` go only to the origin of `baseUrl`, even after a redirect or a paging link",
  {
    api: { auth: { token: "secret-token" }, headers: { "x-team": "web" } },
    read: "collection",
  },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    await using other = fakeApi(() => [server.thing]);
    server.on("GET /things", reply(302, {}, { location: other.url }));
    quiet(await refresh());

    equal(server.received("GET")[0].headers.get("x-team"), "web");
    equal(other.requests[0].headers.get("authorization"), null);
    equal(other.requests[0].headers.get("x-team"), null);
  },
);

promise("They cannot share a header", {
  api: { auth: [{ token: "first-token" }, { token: "second-token" }] },
}, async ({ server, apply }) => {
  fails(await apply({ name: "a" }), "header");
  equal(server.received("POST").length, 0);
});

promise(
  "To keep your objects in the state, set `verifyPath`. The refresh then fails instead",
  { api: { verifyPath: "/user" } },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.on("GET /things/1", 404);
    fails(await refresh(), "may be wrong");

    server.on("GET /user", {});
    equal(quiet(await refresh()).state, null);
  },
);

promise(
  "If that returns a web page or redirects to a sign-in, the read fails",
  { verifyPath: "/user" },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.on("GET /things/1", 404);
    server.on("GET /signin", page);
    for (const response of [page, reply(302, {}, { location: "/signin" })]) {
      server.on("GET /user", response);
      fails(await refresh(), "may be wrong");
    }
  },
);

promise("A path in the fixes file is requested in addition to the API's", {
  api: { verifyPath: "/user" },
  fixes: { options: { verifyPath: "/things" } },
}, async ({ server, apply, refresh }) => {
  quiet(await apply({ name: "a" }));

  server.on("GET /things/1", 404);
  fails(await refresh(), "/user");

  server.on("GET /user", {});
  server.on("GET /things", 404);
  fails(await refresh(), "may be wrong");
});

promise(
  "Recognizes a soft-deleted object. Defaults to `deleted: true`",
  {},
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.thing.deleted = true;
    equal(quiet(await refresh()).state, null);
  },
);

promise("The timeout of one request", {
  api: { timeout: 20, retry: { attempts: 1 } },
}, async ({ server, importId }) => {
  server.on("GET /things/1", () => new Promise(() => {}));
  fails(await importId("1"), "timed out");
});

promise(
  "The size limit of one response",
  { api: { maxResponseBytes: 100 } },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.thing.padding = "x".repeat(100);
    fails(await refresh(), "more than 100 bytes");
  },
);

promise(
  "The client makes up to five attempts after a network error or a status such as 429 or 503",
  {},
  async ({ server, importId }) => {
    server.on("GET /things/1", 503);
    fails(await importId("1"), "503");
    equal(server.received("GET").length, 5);
  },
);

promise("If the response shows that items are missing, the listing fails", {
  read: "collection",
}, async ({ server, apply, refresh }) => {
  quiet(await apply({ name: "a" }));

  server.on(
    "GET /things",
    reply(200, [{ id: 2, name: "b" }], { "x-total-count": "45" }),
  );
  fails(await refresh(), "1 of 45");
});

promise(
  "A listing fails if a field such as `total`, `total_pages`, `nextPageToken` or `has_more` shows that items are missing",
  { read: "collection" },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    for (
      const sign of [{ total: 2 }, { total_pages: 2 }, { nextPageToken: "x" }, {
        has_more: true,
      }]
    ) {
      server.on("GET /things", { items: [{ id: 2, name: "b" }], ...sign });
      fails(await refresh(), "paging");
    }
  },
);

promise(
  'With `read: "collection"`, an object counts as missing only after a new, complete listing',
  { read: "collection" },
  async ({ server, importId }) => {
    server.add({ name: "a" });
    quiet(await importId("1"));

    server.add({ name: "b" });
    equal(quiet(await importId("2")).state.name, "b");
  },
);

promise("`read: false`: No refresh, import or existence check", {
  read: false,
  path: "/things/{name}",
}, async ({ server, apply, refresh, importId }) => {
  quiet(await apply({ name: "a" }));

  quiet(await refresh());
  fails(await importId("a"), "import");
  equal(server.received("GET").length, 0);
});

promise('`read: "exists"`: Attributes outside the ID count as `x-unreadable`', {
  read: "exists",
}, async ({ server, apply, refresh }) => {
  quiet(await apply({ name: "a" }));

  server.thing.name = "changed";
  equal(quiet(await refresh()).state.name, "a");
});

promise(
  "A response field that neither `props` nor `state` declares is ignored, and causes no diff",
  {},
  async ({ server, plan, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.thing.extra = 1;
    equal(quiet(await refresh()).state.extra, undefined);
    equal(quiet(await plan({ name: "a" })).action, "NoOp");
  },
);

promise("An empty string, list or map for an unset prop is not drift", {
  props: props({
    note: text(),
    tags: z.array(z.string()).optional(),
    labels: z.record(z.string(), z.string()).optional(),
  }),
}, async ({ server, plan, apply, refresh }) => {
  quiet(await apply({ name: "a" }));

  Object.assign(server.thing, { note: "", tags: [], labels: {} });
  quiet(await refresh());
  equal(quiet(await plan({ name: "a" })).action, "NoOp");
});

promise("To read an absent prop as empty, set `omitsEmpty: true`", {
  omitsEmpty: true,
  props: props({ open: z.boolean().optional() }),
}, async ({ server, apply, refresh }) => {
  server.show = (object) => ({ ...object, open: object.open || undefined });
  quiet(await apply({ name: "a", open: false }));

  equal(quiet(await refresh()).state.open, false);
});

promise("After an import, other props stay unset", {
  omitsEmpty: true,
  props: props({ open: z.boolean().optional(), size: z.int() }),
}, async ({ server, importId }) => {
  server.add({ name: "a" });

  const { state } = quiet(await importId("1"));
  deepEqual([state.open, state.size], [undefined, 0]);
});

promise("An output of the wrong type causes a warning and is not stored", {
  state: z.object({ size: z.int() }),
}, async ({ server, apply, refresh }) => {
  server.show = (object) => ({ ...object, size: [] });

  equal(
    warns(await apply({ name: "a" }), "does not match").state.size,
    undefined,
  );
  equal(warns(await refresh(), "does not match").state.size, undefined);
});

promise("A sensitive string stores the value as JSON text", {
  state: z.object({ grant: z.string().meta(once) }),
}, async ({ server, apply }) => {
  server.show = (object) => ({ ...object, grant: { code: "c" } });

  const { state } = warns(await apply({ name: "a" }), "stored as JSON text");
  equal(state.grant, '{"code":"c"}');
});

promise("An unlisted enum value is accepted", {
  state: z.object({ phase: z.enum(["new"]) }),
}, async ({ server, apply }) => {
  server.show = (object) => ({ ...object, phase: "old" });
  equal(quiet(await apply({ name: "a" })).state.phase, "old");
});

promise(
  "If an `x-unreadable` secret cannot be stored, the create fails, and the state keeps the `id`",
  { state: z.object({ grant: z.int().meta(once) }) },
  async ({ server, apply }) => {
    server.show = (object) => ({ ...object, grant: { code: "c" } });
    equal(fails(await apply({ name: "a" }), "grant").state.id, "1");
  },
);

promise(
  "If a part of the ID cannot be stored, the create fails, and the state keeps the `id`",
  { path: "/things/{serial}", state: z.object({ serial: z.int() }) },
  async ({ server, apply }) => {
    server.show = (object) => ({ ...object, serial: "x" });
    server.on("GET /things/x", () => server.show(server.thing));
    equal(fails(await apply({ name: "a" }), "serial").state.id, "x");
  },
);

promise(
  "Invalid bytes are an error, but a refresh only warns and keeps the stored values, and a delete ignores them",
  {},
  async ({ server, apply, refresh, importId, destroy }) => {
    quiet(await apply({ name: "a" }));

    const bytes = Uint8Array.from(
      '{"id":1,"name":"\xff"}',
      (it) => it.charCodeAt(0),
    );
    const invalid = new Response(bytes, {
      headers: { "content-type": "application/json" },
    });
    server.on(
      "GET /things/1",
      (normal: () => Json) => server.thing ? invalid.clone() : normal(),
    );
    equal(warns(await refresh(), "UTF-8").state.name, "a");

    server.on("DELETE /things/1", (normal: () => Json) => {
      normal();
      return invalid.clone();
    });
    equal(quiet(await destroy()).state, null);

    server.on("GET /things/2", invalid);
    fails(await importId("2"), "UTF-8");
  },
);

promise(
  "A `RestError`'s message quotes up to 1,000 characters of the server's explanation, with secrets redacted",
  { api: { auth: { token: "secret-token" } } },
  async ({ server, apply }) => {
    const message = `secret-token is invalid ${"detail ".repeat(500)}`;
    server.on("POST /things", reply(400, { message }));

    const [error] = fails(await apply({ name: "a" }), "is invalid").diagnostics;
    ok(!error.includes("secret-token") && error.length < 1500, error);
  },
);

promise(
  "`RestDataSource` reads one object, and fails if it is missing",
  lookup,
  async ({ server, read }) => {
    server.add({ name: "a" });

    equal(quiet(await read({ id: "1" })).state.name, "a");
    fails(await read({ id: "2" }), "does not exist");
  },
);

promise(
  "Exactly one object in the collection must match",
  lookup,
  async ({ server, read }) => {
    fails(await read({ name: "a" }), "No object");

    server.add({ name: "a" });
    equal(quiet(await read({ name: "a" })).state.id, "1");

    server.add({ name: "a" });
    fails(await read({ name: "a" }), "2 objects");
  },
);

promise(
  'The `path` tag encodes each value as one segment, and rejects `""`, `"."` and `".."`',
  {
    result: z.object({ size: z.int() }),
    path: "/things",
    read: ({ api, props }: Json) => api.get(path`/things/${props.name}`),
  },
  async ({ server, read }) => {
    server.on("GET /things/a%2Fb", { size: 1 });
    quiet(await read({ name: "a/b" }));

    for (const name of ["", ".", ".."]) {
      fails(await read({ name }), "part of a path");
    }
  },
);
