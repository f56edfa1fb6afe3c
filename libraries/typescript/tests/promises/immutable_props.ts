// Promises about props that cannot change.
import { equal } from "node:assert/strict";
import { z } from "@zod/zod";
import { fails, promise, props, quiet, text, warns } from "./harness.ts";

const listed = { replaceOnChange: ["name"] };
const hidden = {
  props: props({ password: text("x-unreadable") }),
  replaceOnChange: ["password"],
};
const masked = {
  props: props({ password: text() }),
  replaceOnChange: ["password"],
};
const withPassword = { name: "a", password: "hunter22" };

promise(
  "`update: false`: Every change replaces the object",
  { update: false },
  async ({ plan, apply }) => {
    quiet(await apply({ name: "a" }));

    equal(quiet(await plan({ name: "b" })).action, "Replace");
  },
);

promise("`createOnly`: The plan warns, and the update fails before writing", {
  props: props({ note: text() }),
  createOnly: ["name"],
}, async ({ server, plan, apply }) => {
  quiet(await apply({ name: "a" }));

  quiet(await apply({ name: "a", note: "new" }));

  warns(await plan({ name: "b" }), "an update in place would fail");
  fails(await apply({ name: "b" }), "nothing was updated");
  equal(server.received("PATCH").length, 1);
});

promise(
  "`createOnly`, after drift: The same",
  { createOnly: ["name"] },
  async ({ server, plan, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.thing.name = "changed";
    quiet(await refresh());

    warns(await plan({ name: "a" }), "an update in place would fail");
    fails(await apply({ name: "a" }), "nothing was updated");
  },
);

promise(
  "`replaceOnChange`, after drift: Warns, and keeps the configured value in the state",
  listed,
  async ({ server, plan, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    quiet(await refresh());

    server.thing.name = "changed";
    equal(
      warns(await refresh(), "The server has a different value").state.name,
      "a",
    );
    equal(quiet(await plan({ name: "a" })).action, "NoOp");
  },
);

promise(
  "To keep the object, configure the server's value",
  listed,
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    server.thing.name = "changed";
    warns(await refresh(), "The server has a different value");

    equal(quiet(await apply({ name: "changed" })).state.id, "1");
  },
);

promise("Changing a prop in the ID replaces the object", {
  path: "/things/{name}",
  create: "PUT",
}, async ({ plan, apply }) => {
  quiet(await apply({ name: "a" }));

  equal(quiet(await plan({ name: "b" })).action, "Replace");
});

promise(
  "Changing a prop in the ID replaces the object, unless `createOnly` lists the prop",
  { path: "/things/{name}", create: "PUT", createOnly: ["name"] },
  async ({ plan, apply }) => {
    quiet(await apply({ name: "a" }));

    equal(warns(await plan({ name: "b" }), "would fail").action, "Update");
  },
);

promise(
  "`x-replaces` and `replaceOnChange` take precedence over `createOnly`",
  {
    props: props({ zone: text("x-replaces") }),
    ...listed,
    createOnly: ["name", "zone"],
  },
  async ({ plan, apply }) => {
    quiet(await apply({ name: "a" }));

    equal(quiet(await plan({ name: "b" })).action, "Replace");
    equal(quiet(await plan({ name: "a", zone: "eu" })).action, "Replace");
  },
);

promise(
  "An unknown value replaces the object. So does a removed prop, unless it is `x-computed`",
  {
    props: props({ zone: text(), tier: text("x-computed") }),
    replaceOnChange: ["zone", "tier"],
  },
  async ({ plan, apply }) => {
    quiet(await apply({ name: "a", zone: "eu", tier: "free" }));

    equal(
      quiet(await plan({ name: "a", zone: "(unknown)" })).action,
      "Replace",
    );
    equal(quiet(await plan({ name: "a" })).action, "Replace");
    equal(
      warns(await plan({ name: "a", zone: "eu" }), "not reset").action,
      "NoOp",
    );
  },
);

promise(
  "Adding an `x-unreadable` value replaces an object that denobridge created",
  hidden,
  async ({ plan, apply, refresh }) => {
    quiet(await apply({ name: "a" }));

    quiet(await refresh());
    equal((await plan(withPassword)).action, "Replace");
  },
);

promise(
  "For an imported object, the `x-unreadable` value is only stored, with a warning",
  hidden,
  async ({ server, apply, importId }) => {
    server.add({ name: "a" });
    quiet(await importId("1"));

    equal(warns(await apply(withPassword), "only stored").state.id, "1");
    equal(server.thing.password, undefined);
  },
);

promise(
  "For an imported object, an unreadable `x-replaces` value is only stored, with one warning",
  {
    props: props({
      password: text("x-unreadable").meta({ "x-replaces": true }),
    }),
  },
  async ({ server, apply, importId }) => {
    server.add({ name: "a" });
    quiet(await importId("1"));

    equal(warns(await apply(withPassword), "only stored").state.id, "1");
    equal(quiet(await apply({ ...withPassword, name: "b" })).state.id, "1");
  },
);

promise(
  "For an imported object, the masked value is only stored, with a warning",
  masked,
  async ({ server, apply, importId }) => {
    server.add({ name: "a", password: "***" });
    quiet(await importId("1"));

    equal(warns(await apply(withPassword), "only stored").state.id, "1");
    equal(server.thing.password, "***");
  },
);

promise(
  "Earlier state: With a list of props, the value is only stored",
  hidden,
  async ({ apply, age }) => {
    quiet(await apply({ name: "a" }));

    await age({});

    equal(warns(await apply(withPassword), "only stored").state.id, "1");
  },
);

promise(
  "Adding a masked value replaces an object that denobridge created",
  masked,
  async ({ server, plan, apply, refresh }) => {
    server.show = (object) => ({ ...object, password: "***" });
    quiet(await apply({ name: "a" }));

    quiet(await refresh());

    equal((await plan(withPassword)).action, "Replace");
  },
);

promise("A removed prop replaces the object, unless it is `x-reset`", {
  props: props({ tier: text().meta({ "x-reset": "free" }) }),
  replaceOnChange: ["tier"],
}, async ({ server, apply }) => {
  quiet(await apply({ name: "a", tier: "gold" }));

  equal((await apply({ name: "a" })).state.id, "1");
  equal(server.received("DELETE").length, 0);
});

promise(
  "If an imported value differs from yours only in format, the object is not replaced",
  listed,
  async ({ server, apply, importId }) => {
    server.add({ name: "A" });
    quiet(await importId("1"));

    equal((await apply({ name: "a" })).state.id, "1");
    equal(server.received("DELETE").length, 0);
  },
);

promise(
  'With `replaceOnChange: true`, which otherwise acts like `"all"`, it is',
  { update: false, replaceOnChange: true },
  async ({ server, plan, importId }) => {
    server.add({ name: "A" });
    quiet(await importId("1"));

    equal(
      warns(await plan({ name: "a" }), "A similar value").action,
      "Replace",
    );
  },
);

promise(
  '`"all"` also warns about a changed `x-stable` output or creation time',
  {
    update: false,
    replaceOnChange: "all",
    state: z.object({ createdAt: text(), uid: text("x-stable") }),
  },
  async ({ server, refresh, importId }) => {
    server.add({ name: "a", createdAt: "2020-01-01T00:00:00Z", uid: "first" });
    quiet(await importId("1"));
    quiet(await refresh());

    server.thing.createdAt = "2021-01-01T00:00:00Z";
    warns(await refresh(), "may have been recreated");

    quiet(await importId("1"));
    server.thing.uid = "second";
    warns(await refresh(), "may have been recreated");
  },
);
