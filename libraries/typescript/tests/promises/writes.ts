// Promises about creates, updates, deletes and jobs.
import { deepEqual, equal } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../../rest.ts";
import { fakeApi } from "../fake_api.ts";
import { fails, promise, props, quiet, text, warns, WHOLE } from "./harness.ts";
import { reply } from "./server.ts";

const byName = { path: "/things/{name}", create: "PUT" };
const singleton = {
  path: "/config",
  create: "PUT",
  update: WHOLE,
  delete: false,
};
const accepted = reply(202, {}, { location: "/jobs/1" });
const truncated = new Response('{"id":', {
  status: 201,
  headers: { "content-type": "application/json", location: "/things/1" },
});

promise(
  "A create refuses to take over an existing object",
  byName,
  async ({ server, apply }) => {
    server.objects["/things/b"] = { name: "b" };
    equal(
      fails(await apply({ name: "b" }), "import ADDRESS b").state,
      null,
    );
    equal(server.received("PUT").length, 0);

    quiet(await apply({ name: "a" }));
  },
);

promise("Set `overwrite: true` to always take it over", {
  ...byName,
  overwrite: true,
}, async ({ server, apply }) => {
  server.objects["/things/a"] = { name: "a" };
  quiet(await apply({ name: "a" }));
});

promise('If the API has a response for "exists", set `exists: 200`', {
  exists: 200,
}, async ({ server, apply }) => {
  server.on("POST /things", server.add({ name: "a" }));
  equal(fails(await apply({ name: "a" }), "already exists").state, null);

  server.on("POST /things", (normal: () => Json) => reply(201, normal()));
  quiet(await apply({ name: "b" }));
});

promise('Set `unique: ["name"]` to search the collection first', {
  unique: ["name"],
}, async ({ server, apply }) => {
  server.add({ name: "a" });
  fails(await apply({ name: "a" }), "import ADDRESS 1");
  equal(server.received("POST").length, 0);

  quiet(await apply({ name: "b" }));
});

promise(
  "A singleton, which a create takes over",
  singleton,
  async ({ server, apply, destroy }) => {
    server.objects["/config"] = { name: "theirs" };
    quiet(await apply({ name: "a" }));

    quiet(await destroy());
    equal(server.objects["/config"].name, "a");
  },
);

promise(
  "A singleton, which a create takes over unless you set `overwrite: false`",
  { ...singleton, overwrite: false },
  async ({ server, apply }) => {
    server.objects["/config"] = { name: "theirs" };
    fails(await apply({ name: "a" }), "already exists");
    equal(server.objects["/config"].name, "theirs");
  },
);

promise(
  "If that read returns 400 or 403, a POST to a collection proceeds with a warning",
  { path: "/things/{name}" },
  async ({ server, apply, refresh }) => {
    for (const status of [400, 403]) {
      const name = `name${status}`;
      server.on(`GET /things/${name}`, () => {
        const objects = Object.values(server.objects);
        return objects.find((object) => object.name === name) ?? status;
      });
      warns(await apply({ name }), "Could not check whether");

      server.on(`GET /things/${name}`, 404);
      quiet(await refresh());
    }
  },
);

promise(
  'After a status such as 500 or 504, or a response without an ID, a create fails with "The object may have been created"',
  {},
  async ({ server, apply }) => {
    for (const response of [500, 504, { name: "a" }]) {
      server.on("POST /things", response);
      fails(await apply({ name: "a" }), "not in the state");
    }
  },
);

promise(
  "A POST or PATCH is not repeated if the server may have carried it out",
  {},
  async ({ server, apply, importId }) => {
    server.on("POST /things", 503);
    fails(await apply({ name: "a" }), "503");
    equal(server.received("POST").length, 1);

    server.add({ name: "a" });
    quiet(await importId("1"));
    server.on("PATCH /things/1", 503);
    fails(await apply({ name: "b" }), "503");
    equal(server.received("PATCH").length, 1);
  },
);

promise(
  "Other methods follow 307 and 308 within the same origin",
  {},
  async ({ server, apply }) => {
    await using other = fakeApi(() => ({ id: 1, name: "a" }));
    server.on("POST /things", reply(307, {}, { location: other.url }));

    fails(await apply({ name: "a" }), "307");
    deepEqual(other.take(), []);
  },
);

promise(
  "No read can recover an `x-unreadable` output from an unusable body, so that is a failed create",
  { state: z.object({ token: z.string().meta({ "x-unreadable": true }) }) },
  async ({ server, apply }) => {
    server.on("POST /things", (normal: () => Json) => {
      normal();
      return truncated.clone();
    });
    equal(
      fails(await apply({ name: "a" }), "only the lost response").state.id,
      "1",
    );
  },
);

promise(
  "It fails instead if the write's response also reported an error",
  {},
  async ({ server, apply, destroy }) => {
    quiet(await apply({ name: "a" }));

    server.on("PATCH /things/1", { error: "locked" });
    equal(fails(await apply({ name: "b" }), "locked").state.name, "a");

    server.on("DELETE /things/1", { error: "locked" });
    equal(fails(await destroy(), "locked").state.id, "1");
  },
);

promise(
  "A missing object counts as deleted",
  {},
  async ({ server, apply, destroy }) => {
    quiet(await apply({ name: "a" }));

    delete server.objects["/things/1"];
    equal(quiet(await destroy()).state, null);
  },
);

promise(
  "If the server gives the object a new ID during an update, denobridge undoes the update and reports an error",
  {},
  async ({ server, apply }) => {
    quiet(await apply({ name: "a" }));

    const rename = (_: Json, { path, text }: Json) => {
      const { name } = JSON.parse(text);
      const id = name === "a" ? 1 : 2;
      delete server.objects[path];
      return server.objects[`/things/${id}`] = { id, name };
    };
    server.on("PATCH /things/1", rename);
    server.on("PATCH /things/2", rename);

    fails(await apply({ name: "b" }), "changed the ID");
    deepEqual(server.objects, { "/things/1": { id: 1, name: "a" } });
  },
);

promise("It fails if several elements match and differ in a declared field", {
  update: { merge: true },
  props: props({
    rules: z.array(z.object({ port: z.int(), via: text("x-computed") })),
  }),
}, async ({ server, apply }) => {
  const rules = [{ port: 53 }];
  quiet(await apply({ name: "a", rules }));

  server.thing.rules = [{ port: 80, via: "udp" }, { port: 80, via: "tcp" }];
  fails(await apply({ name: "a", rules: [{ port: 80 }] }), "matches several");
  equal(server.received("PUT").length, 0);

  quiet(await apply({ name: "a", rules: [{ port: 80, via: "tcp" }] }));
});

promise("A request with a stream is never retried or redirected", {
  update: { ...WHOLE, body: () => new Blob(["content"]).stream() },
}, async ({ server, apply }) => {
  quiet(await apply({ name: "a" }));

  server.on("PUT /things/1", 503);
  fails(await apply({ name: "b" }), "503");

  server.on("PUT /things/1", reply(307, {}, { location: "/things/2" }));
  fails(await apply({ name: "b" }), "307");
  equal(server.received("PUT").length, 2);
});

promise(
  "A failed job fails the write",
  {},
  async ({ server, apply, importId, destroy }) => {
    server.on("GET /jobs/1", { status: "FAILED", message: "no quota" });
    server.on("POST /things", accepted);
    fails(await apply({ name: "a" }), "no quota");

    server.add({ name: "a" });
    quiet(await importId("1"));
    server.on("PATCH /things/1", accepted);
    fails(await apply({ name: "b" }), "no quota");

    server.on("DELETE /things/1", accepted);
    equal(fails(await destroy(), "no quota").state.id, "1");
  },
);

promise(
  'A create reports "The server accepted the create, but did not identify the object"',
  {},
  async ({ server, apply }) => {
    server.on("POST /things", reply(202, { task: 7 }));
    fails(await apply({ name: "a" }), "did not identify the object");
  },
);

promise(
  "Throw for a failed state. The change then fails, and each refresh warns until the object recovers",
  {
    ready(object: Json) {
      if (object.broken) throw new Error("The rollout failed");
      return true;
    },
  },
  async ({ server, apply, refresh }) => {
    server.show = (object) => ({ ...object, broken: true });
    equal(
      fails(await apply({ name: "a" }), "The rollout failed").state.id,
      "1",
    );
    warns(await refresh(), "The rollout failed");

    server.show = (object) => object;
    quiet(await refresh());
  },
);
