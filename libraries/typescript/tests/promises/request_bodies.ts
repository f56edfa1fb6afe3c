// Promises about the values that a request omits.
import { deepEqual, equal, ok } from "node:assert/strict";
import { z } from "@zod/zod";
import { promise, props, quiet, text, warns, WHOLE } from "./harness.ts";

const withNote = props({ note: text() });
const noted = { name: "a", note: "old" };
const withPassword = props({ password: text("x-unreadable") });
const withWriteOnly = props({
  writeOnly: z.object({ password: text() }).optional(),
});
const withLabels = props({
  labels: z.record(z.string(), z.string().nullable()).optional(),
});
const emptyIsAbsent = props({
  note: text().meta({ "x-equality": "empty-is-absent" }),
});

promise("Requests have all props except the parents", {
  path: "/{parent}/{id}",
  props: props({ parent: z.string() }),
}, async ({ server, apply }) => {
  quiet(await apply({ parent: "things", name: "a" }));
  deepEqual(server.sent("POST"), { name: "a" });
});

promise("A PATCH omits those that cannot change in place", {
  props: props({ zone: text("x-replaces"), kind: text(), tier: text() }),
  createOnly: ["kind"],
  replaceOnChange: ["tier"],
}, async ({ server, apply }) => {
  const fixed = { zone: "eu", kind: "web", tier: "free" };
  quiet(await apply({ name: "a", ...fixed }));

  quiet(await apply({ name: "b", ...fixed }));
  deepEqual(server.sent("PATCH"), { name: "b" });
});

promise("`updateOnly`: Props that a create does not accept", {
  props: withNote,
  updateOnly: ["note"],
}, async ({ server, apply }) => {
  quiet(await apply(noted));

  deepEqual(server.sent("POST"), { name: "a" });
  equal(server.thing.note, "old");
});

promise("`body: false` sends none", {
  path: "/things/{name}",
  read: "exists",
  create: { method: "PUT", body: false },
}, async ({ server, apply }) => {
  quiet(await apply({ name: "a" }));

  equal(server.received("PUT")[0].text, "");
});

promise("`{ write: false }`: never sent", {
  props: props({ note: text("x-unreadable") }),
  fields: { note: { write: false } },
}, async ({ server, apply }) => {
  quiet(await apply(noted));
  quiet(await apply({ name: "b", note: "new" }));

  deepEqual(server.thing, { id: 1, name: "b" });
});

promise("A PATCH then leaves out the unchanged password", {
  props: withPassword,
  omitUnchanged: true,
}, async ({ server, apply, refresh }) => {
  quiet(await apply({ name: "a", password: "first" }));
  quiet(await refresh());

  quiet(await apply({ name: "b", password: "first" }));
  deepEqual(server.sent("PATCH"), { name: "b" });

  quiet(await apply({ name: "b", password: "second" }));
  equal(server.thing.password, "second");
});

promise(
  "It also leaves out write-only props, unless `writeOnlyChanged` is true",
  { props: withWriteOnly, omitUnchanged: true },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a", password: "first" }));

    quiet(await apply({ name: "b", password: "first" }));
    deepEqual(server.sent("PATCH"), { name: "b" });

    quiet(await apply({ name: "b", password: "second" }));
    equal(server.thing.password, "second");
  },
);

promise(
  "If `fields` maps a prop into a nested object, only a merge patch can omit it",
  {
    props: withPassword,
    omitUnchanged: true,
    update: { mergePatch: true },
    fields: { name: "login.name", password: "login.password" },
  },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a", password: "first" }));

    quiet(await apply({ name: "b", password: "first" }));
    deepEqual(server.sent("PATCH"), { login: { name: "b" } });
  },
);

promise("Without a default, the server keeps the old value", {
  props: withWriteOnly,
}, async ({ server, apply }) => {
  quiet(await apply({ name: "a", password: "first" }));

  quiet(await apply({ name: "b" }));
  deepEqual(server.sent("PATCH"), { name: "b" });
});

promise(
  "Without either, a PATCH sends `null`",
  { props: withNote },
  async ({ server, apply }) => {
    quiet(await apply(noted));

    quiet(await apply({ name: "a" }));

    equal(server.sent("PATCH").note, null);
  },
);

promise(
  "A PUT omits the prop",
  { props: withNote, update: WHOLE },
  async ({ server, apply }) => {
    quiet(await apply(noted));

    quiet(await apply({ name: "a" }));

    deepEqual(server.sent("PUT"), { name: "a" });
  },
);

promise("A PUT omits the prop, even after a merge", {
  props: withNote,
  update: { merge: true },
}, async ({ server, apply }) => {
  quiet(await apply(noted));
  server.thing.unmanaged = true;

  quiet(await apply({ name: "a" }));

  deepEqual(server.thing, { id: 1, name: "a", unmanaged: true });
});

promise('`"empty-is-absent"`: A PUT without `merge` omits the prop', {
  props: emptyIsAbsent,
  update: WHOLE,
}, async ({ server, apply }) => {
  quiet(await apply(noted));

  quiet(await apply({ name: "a" }));

  deepEqual(server.sent("PUT"), { name: "a" });
});

promise("An `x-computed` prop keeps the server's value", {
  props: props({ note: text("x-computed") }),
  update: WHOLE,
}, async ({ server, apply, refresh }) => {
  quiet(await apply(noted));
  server.thing.note = "chosen";
  quiet(await refresh());

  warns(await apply({ name: "b" }), "Removed attribute is not reset");
  equal(server.thing.note, "chosen");
});

promise(
  "`x-keep-when-removed`: An update then omits it, and warns that the server keeps its value",
  { props: props({ note: text("x-keep-when-removed") }) },
  async ({ server, apply }) => {
    quiet(await apply(noted));

    warns(await apply({ name: "b" }), "was not cleared");
    deepEqual(server.sent("PATCH"), { name: "b" });
  },
);

promise(
  "A JSON Merge Patch. Removes map keys, but cannot store `null` in a map",
  { props: withLabels, update: { mergePatch: true } },
  async ({ apply }) => {
    quiet(await apply({ name: "a", labels: { team: "web" } }));

    const { diagnostics } = await apply({ name: "a", labels: { team: null } });
    ok(diagnostics.join().includes("cannot store a null"), diagnostics.join());
  },
);

promise(
  "`x-variant-field`: Removing such a field clears it, and warns if the server keeps the value",
  { props: props({ note: text("x-variant-field") }) },
  async ({ server, apply }) => {
    quiet(await apply(noted));
    quiet(await apply({ name: "a" }));

    equal(server.thing.note, null);

    quiet(await apply(noted));
    server.on("PATCH /things/1", 204);
    warns(await apply({ name: "a" }), "The server ignored a change");
  },
);

promise(
  "When an object changes to another variant, a PUT or a merge drops the old variant's `x-variant-field` fields",
  {
    update: { merge: true },
    props: props({
      kind: z.enum(["email", "chat"]),
      digest: text("x-variant-field", "x-computed"),
    }),
  },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a", kind: "email" }));
    server.thing.digest = "daily";
    quiet(await refresh());

    quiet(await apply({ name: "b", kind: "email" }));
    equal(server.thing.digest, "daily");

    quiet(await apply({ name: "b", kind: "chat" }));
    equal(server.thing.digest, undefined);
  },
);

promise(
  "A form omits `null` and empty collections, or sends an empty field such as `tags=` to clear a stored value",
  {
    props: props({ note: text(), tags: z.array(z.string()) }),
    create: { encoding: "form" },
    update: { encoding: "form", partial: true },
  },
  async ({ server, apply }) => {
    server.show = (object) => ({
      ...object,
      tags: object.tags ? [object.tags] : [],
    });
    quiet(await apply({ name: "a", tags: [] }));
    equal(server.received("POST")[0].text, "name=a");

    quiet(await apply({ name: "a", tags: ["x"] }));
    quiet(await apply({ name: "a", tags: [] }));
    equal(server.received("PATCH")[1].text, "name=a&tags=");
  },
);

promise(
  "The path of an update or a delete can also use an output",
  {
    state: z.object({ tag: z.string() }),
    update: { path: "/things/{id}?tag={tag}", partial: true },
    delete: "/things/{id}?tag={tag}",
    updateAfterCreate: true,
  },
  async ({ server, apply, destroy }) => {
    server.show = (thing) => ({ ...thing, tag: `v/${thing.name}` });
    quiet(await apply({ name: "a" }));
    quiet(await apply({ name: "b" }));

    // The stored output lets the server notice a change by another client.
    server.thing.name = "c";
    quiet(await destroy());

    const writes = [...server.received("PATCH"), ...server.received("DELETE")];
    deepEqual(writes.map(({ path }) => path.split("=")[1]), [
      "v%2Fa",
      "v%2Fa",
      "v%2Fb",
    ]);
  },
);

const variantFields = {
  kind: z.enum(["bucket", "host"]),
  bucket: text("x-variant-field"),
  host: text("x-variant-field"),
};
const openUnion = z.object(variantFields);
const unions = [
  z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("bucket"), bucket: text() }),
    z.object({ kind: z.literal("host"), host: text() }),
  ]),
  z.strictObject(variantFields),
  openUnion,
];
for (const target of unions) {
  for (const mergePatch of [false, true]) {
    promise(
      "If a nested union changes its variant, only a merge patch or `x-variant-field` clears the old variant's fields",
      { props: props({ target }), update: { mergePatch, partial: true } },
      async ({ server, apply }) => {
        const set = (value: object) => apply({ name: "a", target: value });
        const host = { kind: "host", host: "h" };

        quiet(await set({ kind: "bucket", bucket: "b" }));
        quiet(await set(host));
        deepEqual(
          server.sent("PATCH").target,
          mergePatch || target === openUnion ? { ...host, bucket: null } : host,
        );

        quiet(await set({ kind: "host" }));
        deepEqual(server.sent("PATCH").target, { kind: "host", host: null });
      },
    );
  }
}
