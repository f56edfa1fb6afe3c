// A call that depends on an undeclared fact fails before it writes or forgets anything.
import { deepEqual, equal } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../../rest.ts";
import { fails, promise, props, quiet, text, warns, WHOLE } from "./harness.ts";

const undeclared = { verifyPath: undefined, paging: undefined };
const password = text("x-unreadable", "x-sensitive");

for (const read of [undefined, "exists"]) {
  promise(
    "A refresh or a delete gets status 404",
    { api: undeclared, read },
    async ({ server, apply, refresh, destroy }) => {
      quiet(await apply({ name: "a" }));
      quiet(await refresh());

      const { thing } = server;
      delete server.objects["/things/1"];
      fails(await refresh(), "verifyPath: false");
      fails(await destroy(), "verifyPath: false");

      // The object is still in the state, and an existing one needs no fact.
      server.objects["/things/1"] = thing;
      quiet(await destroy());
      deepEqual(server.objects, {});
    },
  );
}

promise(
  "`verifyPath: false` if wrong credentials never give a 404",
  { api: { verifyPath: "/missing" }, verifyPath: false },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));
    delete server.objects["/things/1"];

    equal(quiet(await refresh()).state, undefined);
  },
);

promise(
  "Other functions and the",
  {
    api: undeclared,
    unique: ["name"],
    list: ({ api }: Json) => api.get("/things"),
    read: ({ api, path }: Json) => api.find(path),
    update: ({ api, path, body }: Json) => api.put(path, body),
  },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));
    quiet(await apply({ name: "b" }));
    delete server.objects["/things/1"];

    equal(quiet(await refresh()).state, undefined);
  },
);

promise(
  "A search of a list finds nothing, for `unique`",
  { api: undeclared, unique: ["name"] },
  async ({ server, apply }) => {
    fails(await apply({ name: "a" }), 'style: "none"');
    deepEqual(server.objects, {});
  },
);

promise(
  "A search of a list finds nothing, and a replacement would delete first",
  { api: undeclared, unique: ["name"], update: false },
  async ({ server, importId, plan }) => {
    server.add({ name: "a" });
    quiet(await importId("1"));
    quiet(await plan({ name: "a" }));

    fails(await plan({ name: "b" }), "Missing option `paging`");
  },
);

for (const style of [undefined, "none"]) {
  promise(
    'A search of a list finds nothing, for `read: "collection"`',
    {
      api: { paging: { style } },
      paging: { items: "all" },
      read: "collection",
    },
    async ({ server, apply, refresh }) => {
      server.on("GET /things", (normal: Json) => ({ all: normal() }));
      quiet(await apply({ name: "a" }));
      delete server.objects["/things/1"];

      if (style) equal(quiet(await refresh()).state, undefined);
      else fails(await refresh(), "Missing option `paging`");
    },
  );
}

for (const method of ["PUT", "POST", "PATCH"]) {
  promise(
    "name every missing fact, and the plan of an update warns",
    { update: method },
    async ({ server, apply, plan, destroy }) => {
      quiet(await apply({ name: "a" }));
      quiet(await plan({ name: "a" }));
      warns(await plan({ name: "b" }), "The update will fail");

      const line = `update: { method: "${method}", merge: true }`;
      fails(await apply({ name: "b" }), line);
      equal(server.thing.name, "a");
      quiet(await destroy());
    },
  );
}

promise(
  "or a create that one may follow",
  { update: "PUT", props: props({ open: z.boolean().optional() }) },
  async ({ server, apply }) => {
    fails(await apply({ name: "a", open: true }), "Missing option `merge`");
    deepEqual(server.objects, {});

    quiet(await apply({ name: "a" }));
  },
);

promise(
  "A partial update names its object if the path does not",
  {
    path: "/things/{name}",
    create: "PUT",
    update: { method: "POST", path: "/update", partial: true },
    props: props({ note: text() }),
  },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a" }));
    server.on(
      "POST /update",
      () => Object.assign(server.objects["/things/a"], { note: "n" }),
    );

    quiet(await apply({ name: "a", note: "n" }));
    deepEqual(server.sent("POST"), { name: "a", note: "n" });
  },
);

const bodies: [update: Json, sent: Json][] = [
  [{ partial: true }, { name: "b", note: null }],
  [{ merge: false }, { name: "b", zone: "z" }],
  [{ merge: true }, { id: 1, name: "b", zone: "z", other: 1 }],
];
for (const [index, [update, sent]] of [...bodies, ...bodies].entries()) {
  const method = index < bodies.length ? "POST" : "PATCH";
  promise(
    "What it then sends depends on what your server does with omitted fields",
    {
      update: { method, ...update },
      props: props({ note: text(), zone: text("x-replaces") }),
    },
    async ({ server, apply }) => {
      quiet(await apply({ name: "a", note: "n", zone: "z" }));
      server.thing.other = 1;
      server.on(`${method} /things/1`, () => {
        delete server.thing.note;
        return Object.assign(server.thing, { name: "b" });
      });

      quiet(await apply({ name: "b", zone: "z" }));

      // Only the PATCH of a merge has to clear a removed prop.
      const clears = method === "PATCH" && update.merge;
      deepEqual(server.sent(method), clears ? { ...sent, note: null } : sent);
    },
  );
}

const functionBodies: [updateBody: Json, sent: Json][] = [
  [undefined, undefined],
  ["whole", { name: "b", zone: "z", password: "p" }],
  ["partial", { name: "b", password: "p" }],
];
for (const [updateBody, sent] of functionBodies) {
  promise(
    "If an `update` function reads `body`, set `updateBody`",
    {
      update: ({ api, path, body }: Json) => api.patch(path, body),
      updateBody,
      props: props({ zone: text("x-replaces"), password }),
    },
    async ({ server, apply, destroy }) => {
      const config = { zone: "z", password: "p" };
      quiet(await apply({ name: "a", ...config }));

      const renamed = await apply({ name: "b", ...config });
      if (sent) {
        quiet(renamed);
        deepEqual(server.sent("PATCH"), sent);
      } else {
        fails(renamed, 'updateBody: "whole"');
        deepEqual(server.received("PATCH"), []);
      }
      quiet(await destroy());
    },
  );
}

promise(
  "It fails if it would drop one of several that differ only in undeclared fields",
  {
    update: { merge: true },
    props: props({ rules: z.array(z.object({ port: z.number() })) }),
  },
  async ({ server, apply }) => {
    const rule = { port: 80 };
    const rules = [{ ...rule, host: "a" }, { ...rule, host: "b" }];
    quiet(await apply({ name: "a", rules: [rule, rule] }));
    server.thing.rules = structuredClone(rules);

    quiet(await apply({ name: "b", rules: [rule, rule] }));
    fails(
      await apply({ name: "b", rules: [rule] }),
      "differ only on the server",
    );
    deepEqual(server.thing.rules, rules);

    server.thing.rules = [rules[0], rules[0]];
    quiet(await apply({ name: "b", rules: [rule] }));
  },
);

promise(
  "A merge pairs equal elements of a list in order",
  {
    update: { merge: true },
    props: props({ routes: z.array(z.object({ hosts: z.array(z.string()) })) }),
  },
  async ({ server, apply }) => {
    const [first, second] = [{ hosts: ["a"] }, { hosts: ["b"] }];
    quiet(await apply({ name: "a", routes: [first, second] }));
    server.thing.routes[0].terminal = true;

    quiet(await apply({ name: "b", routes: [second, first] }));
    deepEqual(server.thing.routes, [second, { ...first, terminal: true }]);
  },
);

promise(
  "except for a PATCH that only corrects a boolean",
  { update: "PATCH", props: props({ open: z.boolean() }) },
  async ({ apply, destroy }) => {
    quiet(await apply({ name: "a", open: true }));
    quiet(await destroy());
  },
);

for (const marks of [["x-unreadable"], []]) {
  promise(
    "updates treat it like a configured one",
    {
      update: { merge: true },
      props: props({ key: text("x-computed", "x-sensitive", ...marks) }),
      state: z.object({ token: z.string().meta({ "x-sensitive": true }) }),
    },
    async ({ server, apply, refresh }) => {
      const issued = { key: "issued", token: "once" };
      server.on("POST /things", (normal: Json) => ({ ...normal(), ...issued }));
      server.show = (thing) => ({ ...thing, key: "" });
      quiet(await apply({ name: "a" }));
      quiet(await refresh());

      equal(quiet(await apply({ name: "b" })).state.token, "once");
      deepEqual(server.sent("PUT"), { id: 1, name: "b", key: "issued" });
    },
  );
}

promise(
  "for responses that wrap the object in a field",
  {
    create: { unwrap: "thing" },
    state: z.object({ token: text("x-unreadable", "x-sensitive") }),
  },
  async ({ server, apply }) => {
    server.on("POST /things", (normal: Json) => ({
      thing: normal(),
      token: "once",
    }));

    equal(quiet(await apply({ name: "a" })).state.token, "once");
  },
);

for (const isReady of [true, false]) {
  promise(
    "The state then keeps the value from the create's response",
    {
      props: props({ key: text("x-computed", "x-unreadable", "x-sensitive") }),
      state: z.object({ token: text("x-sensitive") }),
      ready() {
        if (!isReady) throw new Error("The key is not active");
        return true;
      },
    },
    async ({ server, apply, refresh }) => {
      const issued = { key: "issued", token: "once" };
      server.on("POST /things", (normal: Json) => ({ ...normal(), ...issued }));

      const created = await apply({ name: "a" });
      if (isReady) quiet(created);
      else fails(created, "not active");

      const { key, token } = (await refresh()).state;
      deepEqual({ key, token }, issued);
    },
  );
}

/** The props, the configuration, and the server's view of a hidden value. */
const hiddenValues: [definition: Json, config: Json, shown: Json][] = [
  [{ props: props({ password }) }, { password: "p" }, { password: undefined }],
  [{ props: props({ password: text() }) }, { password: "p" }, {
    password: "***",
  }],
  [
    { props: props({ writeOnly: z.object({ password: z.string() }) }) },
    { password: "p" },
    { password: undefined },
  ],
  [
    { props: props({ login: z.object({ user: z.string(), password }) }) },
    { login: { user: "u", password: "p" } },
    { login: { user: "u" } },
  ],
  [
    {
      props: props({ user: z.string(), password }),
      fields: { user: "login.user", password: "login.password" },
    },
    { user: "u", password: "p" },
    { login: { user: "u" } },
  ],
];
for (const [definition, config, shown] of hiddenValues) {
  for (const omitUnchanged of [undefined, true, false]) {
    promise(
      "A PATCH has an unchanged unreadable, write-only or masked value",
      { ...definition, omitUnchanged },
      async ({ server, apply }) => {
        server.show = (object) => ({ ...object, ...shown });
        quiet(await apply({ name: "a", ...config }));

        const renamed = await apply({ name: "b", ...config });
        if (omitUnchanged === undefined) {
          fails(renamed, "omitUnchanged: true");
          return deepEqual(server.received("PATCH"), []);
        }

        quiet(renamed);
        const created = server.sent("POST");
        deepEqual(server.sent("PATCH"), {
          ...omitUnchanged ? {} : created,
          name: "b",
        });
      },
    );
  }
}

promise(
  "A PATCH has a changed unreadable value",
  { props: props({ password }) },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a" }));
    quiet(await apply({ name: "b" }));
    quiet(await apply({ name: "b", password: "p" }));

    equal(server.thing.password, "p");
  },
);

const singleton = { path: "/config", create: "PUT", update: WHOLE };
for (const options of [{}, { overwrite: true }, { delete: false }]) {
  promise(
    "The create of a singleton with a delete finds an object",
    { ...singleton, ...options },
    async ({ server, apply }) => {
      server.objects["/config"] = { name: "theirs" };

      const outcome = await apply({ name: "a" });
      if (Object.keys(options).length > 0) return void quiet(outcome);

      fails(outcome, "overwrite: true");
      equal(server.objects["/config"].name, "theirs");

      delete server.objects["/config"];
      quiet(await apply({ name: "a" }));
    },
  );
}

const generated = z.string().default(() => crypto.randomUUID());
const losses: Json[] = [
  { update: WHOLE, props: props({ password }) },
  { update: { merge: true }, props: props({ password }) },
  { omitUnchanged: false, props: props({ password }) },
  {
    update: WHOLE,
    props: props({ password: generated.meta({ "x-unreadable": true }) }),
  },
  {
    update: ({ api, path, body }: Json) => api.patch(path, body),
    props: props({
      password: z.string().default("default").meta({
        "x-unreadable": true,
        "x-sensitive": true,
      }),
    }),
  },
];
for (const definition of losses) {
  promise(
    "The update then fails rather than erase a secret",
    definition,
    async ({ server, apply, importId, plan, destroy }) => {
      server.show = ({ password: _, ...object }) => object;
      server.add({ name: "a", password: "kept" });
      quiet(await importId("1"));

      warns(await plan({ name: "b" }), "has no stored value");
      fails(await apply({ name: "b" }), "DENOBRIDGE_NO_SECRETS=");
      deepEqual(server.thing, { id: 1, name: "a", password: "kept" });

      quiet(await apply({ name: "b", password: "kept" }));
      quiet(await destroy());
    },
  );
}

for (const omitUnchanged of [undefined, true, false]) {
  promise(
    "Left out, if necessary with the unchanged object around it",
    {
      omitUnchanged,
      props: props({ login: z.object({ user: z.string(), password }) }),
    },
    async ({ server, apply, importId }) => {
      server.show = (object) => ({ ...object, login: { user: "u" } });
      server.add({ name: "a", login: { user: "u", password: "kept" } });
      quiet(await importId("1"));

      const outcome = await apply({ name: "b", login: { user: "u" } });
      if (omitUnchanged) quiet(outcome);
      else {fails(
          outcome,
          omitUnchanged === false ? "would lose" : "omitUnchanged",
        );}

      deepEqual(server.thing.login, { user: "u", password: "kept" });
    },
  );
}

promise(
  "An object only counts as missing once a GET of `verifyPath` has succeeded",
  {
    api: { verifyPath: "/me" },
    read: ({ api, path }: Json) => api.get(path).catch(() => null),
  },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));
    server.on("GET /things/1", 403);
    server.on("GET /me", 403);
    fails(await refresh(), "the credentials may be wrong");

    server.on("GET /me", {});
    equal(quiet(await refresh()).state, undefined);
  },
);

for (const omitUnchanged of [undefined, true]) {
  promise(
    "A sensitive prop that the read lacks counts as unreadable",
    {
      props: props({ pin: z.string().meta({ "x-sensitive": true }) }),
      omitUnchanged,
    },
    async ({ server, apply, refresh }) => {
      server.show = ({ pin: _, ...thing }) => thing;
      quiet(await apply({ name: "a", pin: "1" }));
      quiet(await refresh());
      server.thing.pin = "2";

      const updated = await apply({ name: "b", pin: "1" });
      if (omitUnchanged) quiet(updated);
      else fails(updated, "omitUnchanged: true");
      equal(server.thing.pin, "2");

      quiet(await apply({ name: "b", pin: "3" }));
      equal(server.thing.pin, "3");
    },
  );
}
