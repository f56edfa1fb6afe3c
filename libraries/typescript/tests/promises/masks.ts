// Promises about masked values.
import { deepEqual, equal } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../../rest.ts";
import { fails, promise, props, quiet, text, WHOLE } from "./harness.ts";

const withSecret = props({ secret: text() });
const configured = { name: "a", secret: "sk-first-1234" };
const mask = (object: Json): Json => ({ ...object, secret: "***" });

promise("A refresh then keeps the stored value, and an update sends it again", {
  props: withSecret,
  omitUnchanged: false,
}, async ({ server, apply, refresh }) => {
  quiet(await apply(configured));

  for (const secret of ["***", "[REDACTED]", "sk-****1234"]) {
    server.show = (object) => ({ ...object, secret });
    equal(quiet(await refresh()).state.secret, configured.secret);
  }

  quiet(await apply({ ...configured, name: "b" }));
  equal(server.sent("PATCH").secret, configured.secret);
});

promise(
  "An import leaves a masked value unset. A later PATCH omits that prop while it is unchanged",
  { props: withSecret },
  async ({ server, apply, importId }) => {
    server.show = mask;
    server.add(configured);
    equal(quiet(await importId("1")).state.secret, undefined);

    quiet(await apply({ name: "b" }));
    deepEqual(server.sent("PATCH"), { name: "b" });
  },
);

promise(
  "An update fails before it would overwrite a secret: `that value is neither stored nor configured`",
  { props: withSecret, update: WHOLE },
  async ({ server, apply, importId }) => {
    server.show = mask;
    server.add(configured);
    quiet(await importId("1"));

    fails(await apply({ name: "b" }), "neither stored nor configured");
    equal(server.received("PUT").length, 0);

    quiet(await apply({ ...configured, name: "b" }));
  },
);

promise(
  "An update fails before it would overwrite a secret: `as a mask, which the update would write back`",
  { update: { merge: true } },
  async ({ server, apply }) => {
    quiet(await apply({ name: "a" }));

    server.show = mask;
    fails(
      await apply({ name: "b" }),
      "as a mask, which the update would write back",
    );
    equal(server.received("PUT").length, 0);
  },
);

promise(
  "If the API preserves an omitted field, you can instead mark that field `x-keep-when-removed`",
  { props: props({ secret: text("x-keep-when-removed") }), update: WHOLE },
  async ({ server, apply, importId }) => {
    server.show = mask;
    server.add(configured);
    quiet(await importId("1"));

    quiet(await apply({ name: "b" }));
    deepEqual(server.sent("PUT"), { name: "b" });
  },
);

promise("Configure the mask to leave a secret unmanaged", {
  props: withSecret,
  update: WHOLE,
}, async ({ server, apply, refresh, importId }) => {
  server.show = mask;
  server.add(configured);
  quiet(await importId("1"));

  quiet(await apply({ name: "b", secret: "***" }));
  quiet(await refresh());
  quiet(await apply({ name: "c", secret: "***" }));
  equal(server.sent("PUT").secret, "***");
});

promise(
  "Earlier state: A PATCH omits that prop if it is unchanged and the server shows the same mask",
  { props: withSecret, omitUnchanged: true },
  async ({ server, apply, age }) => {
    server.show = mask;
    quiet(await apply(configured));
    await age({ secret: "***" });

    quiet(await apply({ name: "b", secret: "***" }));
    deepEqual(server.sent("PATCH"), { name: "b" });
  },
);

promise(
  "Earlier state: A PUT sends the mask as the value, but fails instead for these secrets",
  { props: withSecret, update: WHOLE },
  async ({ server, apply, age }) => {
    server.show = mask;
    quiet(await apply(configured));
    await age({ secret: "***" });

    fails(
      await apply({ name: "b", secret: "***" }),
      "would send a stored mask",
    );
    equal(server.received("PUT").length, 0);
  },
);

promise(
  "Resources recognize masks at any depth, including in JSON text and a URL's password",
  { props: props({ settings: text(), url: text() }) },
  async ({ server, plan, apply, refresh }) => {
    const config = {
      name: "a",
      settings: '{"key":"hunter22"}',
      url: "db://ada:hunter22@db/main",
    };
    quiet(await apply(config));

    Object.assign(server.thing, {
      settings: '{"key":"***"}',
      url: "db://ada:xxxxx@db/main",
    });
    quiet(await refresh());
    equal(quiet(await plan(config)).action, "NoOp");
  },
);

promise(
  "A run of `X` or `x` counts only in a URL's password, a sensitive value, or a field named like a credential",
  { props: props({ password: text(), pin: text("x-sensitive") }) },
  async ({ server, apply, refresh }) => {
    quiet(await apply({ name: "a", password: "hunter22", pin: "12345678" }));

    Object.assign(server.thing, {
      name: "XXXXXXXX",
      password: "XXXXXXXX",
      pin: "XXXXXXXX",
    });
    const { state } = quiet(await refresh());
    deepEqual([state.name, state.password, state.pin], [
      "XXXXXXXX",
      "hunter22",
      "12345678",
    ]);
  },
);

promise(
  "If a list's elements contain masks, a refresh finds each stored element by its visible values",
  { props: props({ users: z.array(withSecret) }) },
  async ({ server, apply, refresh }) => {
    const users = [{ name: "ada", secret: "first" }, {
      name: "bob",
      secret: "second",
    }];
    quiet(await apply({ name: "a", users }));

    server.thing.users = users.toReversed().map(mask);
    deepEqual(quiet(await refresh()).state.users, users.toReversed());
  },
);
