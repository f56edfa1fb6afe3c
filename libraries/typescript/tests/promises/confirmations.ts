// A write succeeds only when a read shows it, and a create finds its own object.
import { deepEqual, equal } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../../rest.ts";
import { fails, promise, props, quiet, text, warns, WHOLE } from "./harness.ts";
import { reply, type Server } from "./server.ts";

const access = z.object({ open: z.boolean() });

/** Makes a create ignore `open`, at the top level and in `access`. */
function openNewObjects(server: Server): void {
  server.on("POST /things", (normal: Json) => {
    normal();
    if ("access" in server.thing) server.thing.access.open = true;
    else server.thing.open = true;
    return server.thing;
  });
}

promise(
  "A write succeeds only when a read shows it",
  { api: { lag: undefined } },
  async ({ server, apply }) => {
    let misses = 2;
    server.on("GET /things/1", (normal: Json) => misses-- > 0 ? 404 : normal());

    quiet(await apply({ name: "a" }));
    equal(server.received("GET").length, 3);
  },
);

promise(
  "The create fails, and the object is in the state",
  {},
  async ({ server, apply }) => {
    server.on("GET /things/1", 404);

    const created = fails(await apply({ name: "a" }), "cannot be read");
    equal(created.state.id, "1");
  },
);

const booleans: [fields: z.ZodRawShape, config: Json][] = [
  [{ open: z.boolean() }, { open: false }],
  [{ open: z.boolean().default(false) }, {}],
  [{ access }, { access: { open: false } }],
];
for (const [fields, config] of booleans) {
  promise(
    "If a new object contradicts a boolean prop, an update follows the create",
    { props: props(fields) },
    async ({ server, apply }) => {
      openNewObjects(server);

      quiet(await apply({ name: "a", ...config }));
      equal((server.thing.access ?? server.thing).open, false);
    },
  );
}

promise(
  "If a new object contradicts a boolean prop, and ignores the update",
  { props: props({ open: z.boolean() }) },
  async ({ server, apply }) => {
    openNewObjects(server);
    server.on("PATCH /things/1", () => server.thing);

    fails(await apply({ name: "a", open: false }), "ignored a change");
  },
);

promise(
  "If a new object agrees with a boolean prop, no update follows",
  { props: props({ open: z.boolean() }) },
  async ({ server, apply }) => {
    server.show = (object) => ({ ...object, name: "A" });

    warns(await apply({ name: "a", open: false }), "respelled");
    deepEqual(server.received("PATCH"), []);
  },
);

promise(
  "A removed prop has its old value",
  {
    props: props({
      note: z.string().default(""),
      rules: z.array(z.object({ port: z.number(), note: text() })),
    }),
  },
  async ({ server, apply }) => {
    const rules = [{ port: 1, note: "n" }];
    quiet(await apply({ name: "a", note: "n", rules }));
    server.on("PATCH /things/1", () => server.thing);

    fails(await apply({ name: "b", rules }), "ignored a change");
    fails(await apply({ name: "a", rules: [{ port: 2 }] }), "ignored a change");
    warns(await apply({ name: "a", rules: [{ port: 1 }] }), "ignored a change");
  },
);

for (const options of [{}, { deleteResets: true }]) {
  promise(
    "A deleted object remains",
    options,
    async ({ server, apply, destroy, refresh }) => {
      quiet(await apply({ name: "a" }));
      server.on("DELETE /things/1", 204);
      if (options.deleteResets) return void quiet(await destroy());

      fails(await destroy(), "deleteResets: true");
      equal(quiet(await refresh()).state.id, "1");
    },
  );
}

promise(
  "A delete only warns if the server fails to read the deleted object",
  { api: { lag: undefined } },
  async ({ server, apply, destroy }) => {
    quiet(await apply({ name: "a" }));
    server.on("GET /things/1", 500);

    equal(warns(await destroy(), "Could not confirm").state, null);
  },
);

promise(
  "The credentials may not read the object",
  {},
  async ({ server, apply, destroy }) => {
    server.on("GET /things/1", 403);

    warns(await apply({ name: "a" }), "cannot be read");
    warns(await apply({ name: "b" }), "Could not confirm");
    equal(server.thing.name, "b");
    quiet(await destroy());
  },
);

promise(
  'If an update warns that it "emptied other fields"',
  { update: WHOLE, props: props({ note: text() }) },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a", note: "n" }));

    // A field that is derived from a removed prop goes with it.
    server.thing.note_html = "<p>n</p>";
    quiet(await apply({ name: "a" }));

    server.thing.members = ["m"];
    warns(await apply({ name: "b" }), '"members"');
    quiet(await apply({ name: "c" }));
  },
);

promise(
  "An update first reads the object, and fails if it is gone",
  { update: WHOLE },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a" }));
    delete server.objects["/things/1"];

    fails(await apply({ name: "b" }), "no longer exists");
    deepEqual(server.objects, {});
  },
);

promise(
  "`unique` skips a listed object that `read` does not find",
  { unique: ["name"] },
  async ({ server, apply }) => {
    server.add({ name: "a" });
    server.on("GET /things/1", 404);

    equal(quiet(await apply({ name: "a" })).state.id, "2");
  },
);

promise(
  "`unique` counts a listed object that `read` finds late",
  { unique: ["name"] },
  async ({ server, apply }) => {
    server.add({ name: "a" });
    let misses = 2;
    server.on("GET /things/1", (normal: Json) => misses-- > 0 ? 404 : normal());

    fails(await apply({ name: "a" }), "already exists");
  },
);

for (const count of [0, 1, 2]) {
  promise(
    "If the response to a create has no ID, the resource searches again",
    { unique: ["name"] },
    async ({ server, apply }) => {
      server.add({ name: "other" });
      server.on("POST /things", (normal: Json) => {
        for (let added = 0; added < count; added++) normal();
        return 201;
      });

      const outcome = await apply({ name: "a" });
      if (count === 1) equal(quiet(outcome).state.id, "2");
      else equal(fails(outcome, "may have been created").state, undefined);
    },
  );
}

promise(
  "If the old ID does not return, the error names the ID to import",
  {},
  async ({ server, apply }) => {
    quiet(await apply({ name: "a" }));
    for (const path of ["/things/1", "/things/2"]) {
      server.on(`PATCH ${path}`, (normal: Json) => {
        const { name } = normal();
        delete server.objects[path];
        return server.add({ name });
      });
    }

    fails(await apply({ name: "b" }), 'import it with the ID "3"');
  },
);

for (const unwrap of [undefined, "data"]) {
  promise(
    "If the response only has the props inside another field, a write fails",
    {
      path: "/things/{name}",
      props: props({ rules: z.string() }),
      create: "PUT",
      unwrap,
    },
    async ({ server, apply, refresh }) => {
      server.show = (data) => ({ lease: 0, data });
      const created = await apply({ name: "a", rules: "r" });

      if (unwrap) {
        quiet(created);
        quiet(await refresh());
      } else {
        fails(created, 'set `unwrap: "data"`');
        warns(await refresh(), 'set `unwrap: "data"`');
      }
    },
  );
}

promise(
  "If the response only has the props inside another field, an update sends nothing",
  { update: { method: "PUT", merge: true } },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a" }));
    server.show = (data) => ({ data });

    fails(await apply({ name: "b" }), 'set `unwrap: "data"`');
    deepEqual(server.received("PUT"), []);
  },
);

for (const origins of [[], ["b"]]) {
  promise(
    "A refresh warns if the response lacks a required prop",
    { props: props({ origins: z.array(z.string()) }) },
    async ({ server, apply, refresh }) => {
      server.show = ({ origins: _, ...thing }) => thing;
      quiet(await apply({ name: "a", origins }));

      if (origins.length === 0) quiet(await refresh());
      else warns(await refresh(), "The server omitted `origins`");
    },
  );
}

promise(
  "If the server rejects a default method, the error shows another one",
  {},
  async ({ server, apply }) => {
    server.on("POST /things", 405);
    fails(await apply({ name: "a" }), 'set `create: "PUT"`');

    server.on("POST /things", (normal) => normal());
    quiet(await apply({ name: "a" }));

    server.on("PATCH /things/1", 415);
    fails(await apply({ name: "b" }), 'set `update: { method: "PUT"');
  },
);

for (const isRedirected of [true, false]) {
  promise(
    "A delete fails if it ends at a web page or another path, and no read confirms it",
    {},
    async ({ server, apply, destroy }) => {
      const page = () =>
        new Response("<!DOCTYPE html><html></html>", {
          headers: { "content-type": "text/html" },
        });
      const redirect = () =>
        new Response(null, { status: 307, headers: { location: "/ui/" } });

      quiet(await apply({ name: "a" }));
      for (const method of ["GET", "DELETE"]) {
        server.on(`${method} /ui/`, page);
        server.on(`${method} /things/1`, isRedirected ? redirect : page);
      }
      fails(await destroy(), "the object stays in the state");

      // An API may confirm a delete with a web page.
      server.on("GET /things/1", (normal) => normal());
      server.on("DELETE /things/1", (normal) => normal() && page());
      quiet(await destroy());
      deepEqual(server.objects, {});
    },
  );
}

promise(
  "A sensitive prop that the read lacks counts as unreadable, also after an import",
  { props: props({ pin: text("x-sensitive") }) },
  async ({ server, importId, apply }) => {
    server.show = ({ pin: _, ...thing }) => thing;
    server.add({ name: "a", pin: "1" });
    quiet(await importId("1"));

    quiet(await apply({ name: "a", pin: "2" }));
    equal(server.thing.pin, "2");
  },
);

promise(
  "An error shows the line to add",
  {},
  async ({ server, apply, refresh }) => {
    server.on("POST /things", { data: { id: 1 } });
    fails(await apply({ name: "a" }), 'set `unwrap: "data"`');

    server.on("POST /things", { ID: 1 });
    fails(await apply({ name: "a" }), 'set `fields: { id: "ID" }`');

    server.on("POST /things", (normal) => normal());
    quiet(await apply({ name: "a" }));

    server.on("GET /things/1", reply(403, "ACL not found"));
    fails(await refresh(), "read: ({ api, path }) =>");
  },
);
