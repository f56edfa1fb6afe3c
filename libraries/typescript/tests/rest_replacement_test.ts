// Props that an update cannot change: `createOnly` and `replaceOnChange`.
import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  rejects,
} from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { sequence, summaries, thing, WHOLE } from "./rest_support.ts";

const DRIFT = "The server has a different value";
const replaceOnChange = { update: false, replaceOnChange: true };

const grantProps = z.object({
  name: z.string(),
  note: z.string().optional(),
  admin: z.boolean().optional(),
  tier: z.string().optional().meta({ "x-computed": true }),
  pin: z.string().optional().meta({ "x-unreadable": true }),
});
const grant = { ...replaceOnChange, props: grantProps };

Deno.test("a changed createOnly prop warns in the plan", async () => {
  await using server = sequence(500);
  const { plan, send, update } = thing(server, { createOnly: ["name"] });

  const planned = await plan({ name: "a" }, { name: "b" });
  deepEqual(summaries(planned), ["The value cannot be changed"]);
  match(
    planned.diagnostics[0].detail,
    /-replace=ADDRESS.*deleteBeforeReplace.*pulumi up --replace/,
  );
  match(planned.diagnostics[0].detail, /dependent resources .* deleted/);

  await rejects(update({ name: "a" }, { name: "b" }), /restore the previous/);
  deepEqual(server.take(), []);

  const { props } = await send("schema", {});
  equal(props.properties.name["x-create-only"], true);
});

Deno.test("a refresh keeps the configured value and warns", async () => {
  await using server = sequence({
    id: 1,
    name: "a",
    admin: false,
    tier: "gold",
  });
  const { create, read, refresh } = thing(server, grant);

  const refreshed = await refresh({ name: "A" });
  deepEqual(refreshed.props, { name: "A", tier: "gold" });
  deepEqual(summaries(refreshed), [DRIFT]);
  match(
    refreshed.diagnostics[0].detail,
    /`name`, the server has the configured value in lower case/,
  );

  deepEqual(summaries(await create({ name: "A" })), [DRIFT]);
  deepEqual(summaries(await refresh({ name: "a" })), []);
  equal((await read("1")).props.name, "a");
});

Deno.test("a refresh warns about a value that the server omits", async () => {
  await using server = sequence({ id: 1, name: "a" });
  const { create, refresh } = thing(server, grant);

  const configured = { name: "a", admin: true };
  const refreshed = await refresh(configured);
  deepEqual(refreshed.props, configured);
  deepEqual(summaries(refreshed), [
    "The server did not return a configured value",
  ]);

  const omittable = { name: "a", admin: false, note: "", pin: "1" };
  deepEqual(summaries(await refresh(omittable)), []);
  deepEqual(summaries(await create(configured)), []);
});

Deno.test("a refresh warns about another object with the same ID", async () => {
  const current = { uuid: "new", createdAt: "2024-01-01T00:00:05Z" };
  await using server = sequence({ name: "a", uses: 2, ...current });
  const state = z.object({
    uuid: z.string().meta({ "x-stable": true }),
    createdAt: z.string(),
    uses: z.number(),
  });
  const { refresh } = thing(server, { ...replaceOnChange, state });

  const recreated = ["The object may have been recreated"];
  const cases: [stored: Json, expected: string[]][] = [
    [{ uuid: "old" }, recreated],
    [{ createdAt: "2023-01-01T00:00:05Z" }, recreated],
    [{ createdAt: "2024-01-01T00:00:05.678Z", uuid: "NEW" }, []],
  ];

  for (const [stored, expected] of cases) {
    const outputs = { ...current, uses: 1, ...stored };
    deepEqual(summaries(await refresh({ name: "a" }, outputs)), expected);
  }
});

Deno.test("a reset never replaces the object", async () => {
  await using server = sequence(500);
  const tier = z.string().optional().meta({ "x-reset": "free" });
  const props = z.object({ rules: z.array(z.object({ tier })) });
  const { send } = thing(server, { ...replaceOnChange, props });

  const { rules } = (await send("schema", {})).props.properties;
  deepEqual(rules.items.properties.tier, {
    "x-stable": true,
    type: "string",
    "x-computed": true,
  });
});

Deno.test("warnings quote no string that may be secret", async () => {
  const cases: [schema: Json, stored: Json, onServer: Json, shown: RegExp][] = [
    [z.string(), "Hunter2", "hunter2", /in lower case/],
    [z.string(), "hunter2\n", "hunter2", /without surrounding whitespace/],
    [z.string(), "old", "hunter2", /another value/],
    [z.array(z.string()), ["Hunter2"], ["hunter2"], /another value/],
    [
      z.record(z.string(), z.number()),
      { a: 1 },
      { hunter2: 1 },
      /another value/,
    ],
    [z.enum(["a", "b"]), "a", "hunter2", /another value/],
    [z.enum(["a", "b"]), "a", "b", /has "b"/],
    [z.number(), 59, 60, /has 60/],
    [z.number().meta({ "x-sensitive": true }), 1, 2, /another value/],
  ];

  for (const [schema, stored, onServer, shown] of cases) {
    await using server = sequence({ value: onServer });
    const props = z.object({ value: schema });
    const { refresh } = thing(server, { ...replaceOnChange, props });

    const { diagnostics: [{ detail }] } = await refresh({ value: stored });
    match(detail, shown);
    doesNotMatch(detail, /hunter2/i);
  }

  await using server = sequence({ name: "hunter2" });
  const { plan } = thing(server, grant);

  const planned = await plan({ name: "hunter2" }, { name: "Hunter2" });
  match(planned.diagnostics[0].detail, /in lower case/);
  doesNotMatch(planned.diagnostics[0].detail, /hunter2/i);
});

Deno.test("equality rules prevent the drift warning", async () => {
  await using server = sequence({ scopes: ["B", "a"], size: "01", key: "new" });
  const props = z.object({
    scopes: z.array(z.string()).meta({
      "x-equality": ["unordered", "case-insensitive"],
    }),
    size: z.string().meta({
      "x-equality": (a: string, b: string) => Number(a) === Number(b),
    }),
    key: z.string().meta({ "x-sensitive": true }),
  });
  const { refresh } = thing(server, { ...replaceOnChange, props });

  const { diagnostics } = await refresh({
    scopes: ["a", "b"],
    size: "1",
    key: "old",
  });
  deepEqual(diagnostics.map((it: Json) => it.propPath), [["props", "key"]]);
  doesNotMatch(diagnostics[0].detail, /new/);
});

Deno.test("a refresh adds the nested values that the server chose", async () => {
  await using server = sequence({ rules: [{ port: 1, id: "x", log: false }] });
  const rule = z.object({
    port: z.number(),
    id: z.string().optional().meta({ "x-computed": true }),
    log: z.boolean().optional(),
  });
  const props = z.object({ rules: z.array(rule) });
  const { refresh } = thing(server, { ...replaceOnChange, props });

  deepEqual(await refresh({ rules: [{ port: 1 }] }), {
    props: { rules: [{ port: 1, id: "x" }] },
  });
});

Deno.test("only a changed configuration replaces the object", async () => {
  const cases: [
    name: string,
    stored: Json,
    planned: Json,
    onServer: Json,
    replaces: boolean,
  ][] = [
    ["edit", {}, { name: "b" }, {}, true],
    ["added", {}, { admin: true }, { admin: false }, true],
    ["removed", { note: "n" }, {}, { note: "n" }, true],
    ["removed, never returned", { note: "n" }, {}, {}, true],
    ["removed on both sides", { note: "n" }, {}, { note: null }, false],
    ["left to the server", { tier: "gold" }, {}, { tier: "gold" }, false],
    ["drift", {}, {}, { name: "b" }, false],
    ["corrected", {}, { name: "b" }, { name: "b" }, false],
    ["corrected and edited", {}, { name: "b", note: "n" }, { name: "b" }, true],
    ["unreadable, edited", { pin: "1" }, { pin: "2" }, { pin: "2" }, true],
    ["unreadable, added", {}, { pin: "2" }, {}, true],
  ];

  for (const [name, stored, planned, onServer, replaces] of cases) {
    await using server = sequence({ name: "a", ...onServer });
    const { plan, update } = thing(server, grant);
    const change = [{ name: "a", ...stored }, {
      name: "a",
      ...planned,
    }] as const;

    const { requiresReplacement = false } = await plan(...change);
    equal(requiresReplacement, replaces, name);

    if (replaces) await rejects(update(...change), /needs a new object/);
    else await update(...change);
    deepEqual(server.take().filter((it) => !it.startsWith("GET")), []);
  }
});

Deno.test("only an import lets an unreadable prop be stored", async () => {
  await using server = sequence({ name: "a" });
  const key = z.string().meta({ "x-unreadable": true });
  const props = grantProps.extend({ key });
  const { plan } = thing(server, { ...replaceOnChange, props });

  const created = { name: "a", key: "k" };
  const planned = { ...created, pin: "2" };

  const added = await plan(created, planned);
  equal(added.requiresReplacement, true);
  deepEqual(summaries(added), ["An added value replaces the object"]);

  const edited = await plan(created, { ...planned, key: "new" });
  equal(edited.requiresReplacement, true);
  deepEqual(summaries(edited), []);

  // Only an import leaves a required prop out of the state.
  const imported = await plan({ name: "a" }, planned);
  equal(imported.requiresReplacement, undefined);
  deepEqual(summaries(imported), Array(2).fill("The value was only stored"));
});

Deno.test("a normalized ID can be corrected in place", async () => {
  await using server = sequence({ name: "web" });
  const { send } = thing(server, {
    ...replaceOnChange,
    path: "/things/{name}",
  });
  const change = {
    id: "web",
    currentProps: { name: "Web" },
    nextProps: { name: "web" },
  };

  deepEqual(await send("modifyPlan", { planType: "update", ...change }), {
    noChanges: true,
  });
  deepEqual(summaries(await send("update", change)), []);
});

Deno.test("a correction keeps the outputs known", async () => {
  await using server = sequence({ name: "a" });
  const state = z.object({
    url: z.string(),
    sensitive: z.object({ token: z.string() }),
  });
  const { send } = thing(server, { ...replaceOnChange, state });

  const planned = await send("modifyPlan", {
    planType: "update",
    id: "1",
    currentProps: { name: "A" },
    nextProps: { name: "a" },
    currentState: { url: "u" },
    currentSensitiveState: { token: "t" },
  });
  deepEqual(planned, { plannedState: { url: "u" } });

  const { sensitiveState } = await send("schema", {});
  equal(sensitiveState.properties.token["x-stable"], true);
});

Deno.test("a trial sees the server's values", async () => {
  await using server = sequence({ name: "a" });
  const { refresh, send } = thing(server, grant);

  await send("configure", { config: { denobridgeTrialFixes: "{}" } });
  deepEqual(await refresh({ name: "A" }), { props: { name: "a" } });
});

Deno.test("only an edit of a listed prop replaces the object", async () => {
  await using server = sequence({ name: "a", note: "new" });
  const { plan, refresh, send, update } = thing(server, {
    props: grantProps,
    replaceOnChange: ["name"],
    fixes: { options: { createOnly: ["name", "admin"] } },
  });

  deepEqual(await plan({ name: "a" }, { name: "b" }), {
    requiresReplacement: true,
  });
  deepEqual(await plan({ name: "A" }, { name: "a" }), { noChanges: true });

  const refreshed = await refresh({ name: "A", note: "old" });
  deepEqual(refreshed.props, { name: "A", note: "new" });
  deepEqual(summaries(refreshed), [DRIFT]);

  server.take();
  deepEqual(await plan({ name: "A" }, refreshed.props), { noChanges: true });
  deepEqual(summaries(await update({ name: "A" }, refreshed.props)), []);
  equal(server.take()[1], 'PATCH /things/1 {"note":"new"}');

  // A stored fix never replaces.
  const fixed = await plan({ name: "a" }, { name: "a", admin: true });
  equal(fixed.requiresReplacement, undefined);

  const { props } = await send("schema", {});
  deepEqual(props["x-component"].warnings, []);
  deepEqual(props["x-component"].rest.createOnly, ["name", "admin"]);
});

Deno.test("a PUT repeats the server's value of a listed prop", async () => {
  await using server = sequence({ name: "a", note: "n" });
  const { update } = thing(server, {
    props: grantProps,
    update: WHOLE,
    replaceOnChange: ["name"],
  });

  await update({ name: "A" }, { name: "A", note: "n" });
  equal(server.take()[1], 'PUT /things/1 {"name":"a","note":"n"}');
});

Deno.test("a hidden value is only stored after an import", async () => {
  await using server = sequence({
    name: "a",
    note: "***",
    inner: { name: "a" },
  });
  const props = grantProps.extend({ inner: grantProps });
  const currentProps = { name: "a", inner: { name: "a" } };
  const edits = [{ pin: "1" }, { note: "n" }, {
    inner: { name: "a", pin: "1" },
  }];

  for (
    const options of [replaceOnChange, {
      replaceOnChange: ["pin", "note", "inner"],
    }]
  ) {
    const { send } = thing(server, { ...options, props });
    const replaces = async (change: Json): Promise<boolean> =>
      "requiresReplacement" in
        await send("modifyPlan", { planType: "update", ...change });

    for (const edit of edits) {
      const nextProps = { ...currentProps, ...edit };
      const change = { id: "1", currentProps, nextProps, origin: "import" };

      equal(await replaces(change), false);
      deepEqual(summaries(await send("update", change)), []);

      equal(await replaces({ ...change, origin: "create" }), true);
      equal(
        await replaces({
          ...change,
          currentProps: nextProps,
          nextProps: currentProps,
        }),
        true,
      );
    }
  }
});

Deno.test("a listed prop that the server chooses is stable", async () => {
  await using server = sequence(500);
  const { props } = await thing(server, {
    props: grantProps.extend({ inner: grantProps, other: grantProps }),
    replaceOnChange: ["note", "tier", "inner"],
  }).send("schema", {});

  const { note, tier, inner, other } = props.properties;
  const fields = [tier, inner.properties.tier, note, other.properties.tier];
  deepEqual(fields.map((it) => "x-stable" in it), [true, true, false, false]);
});

Deno.test("a normalized value keeps an imported object", async () => {
  await using server = sequence({ name: "eu" });
  const plan = (options: Json, name: string, origin = "import") =>
    thing(server, options).send("modifyPlan", {
      planType: "update",
      id: "1",
      currentProps: { name: "eu" },
      nextProps: { name },
      origin,
    });

  const all = { update: false, replaceOnChange: "all" };
  for (const options of [{ replaceOnChange: ["name"] }, all]) {
    const planned = await plan(options, "EU");
    equal(planned.requiresReplacement, undefined);
    deepEqual(summaries(planned), ["The value was only stored"]);

    equal((await plan(options, "us")).requiresReplacement, true);
    equal((await plan(options, "EU", "create")).requiresReplacement, true);
  }
  equal((await plan(replaceOnChange, "EU")).requiresReplacement, true);
});

Deno.test("only a configured listed prop warns about the server's value", async () => {
  await using server = sequence({ name: "a", format: "sha1" });
  const { refresh } = thing(server, {
    props: z.object({ name: z.string(), format: z.string().optional() }),
    replaceOnChange: ["format"],
  });

  deepEqual(summaries(await refresh({ name: "a" })), []);
  deepEqual(summaries(await refresh({ name: "a", format: "sha256" })), [
    "The server has a different value",
  ]);
});

Deno.test("an SSH key's comment keeps an imported object", async () => {
  const key = "ssh-ed25519 AAAAC3Nz";
  const cases: [imported: string, configured: string, replaces: boolean][] = [
    [key, `${key} me@my host\n`, false],
    [`${key} server`, `${key} me`, false],
    [key, `${key}x me`, true],
    [key, `${key} me\n${key}x`, true],
    ["team", "team b", true],
  ];

  for (const [name, configured, replaces] of cases) {
    await using server = sequence({ name });
    const { send } = thing(server, { update: false, replaceOnChange: "all" });
    const planned = await send("modifyPlan", {
      planType: "update",
      id: "1",
      currentProps: { name },
      nextProps: { name: configured },
      origin: "import",
    });

    equal("requiresReplacement" in planned, replaces, configured);
    equal(summaries(planned).length, replaces ? 0 : 1);
  }
});

Deno.test("replaceOnChange must apply to a prop", async () => {
  await using server = sequence(500);
  const getWarnings = async (definition: Json): Promise<string> => {
    const { props } = await thing(server, definition).send("schema", {});
    return props["x-component"].warnings.join();
  };

  match(await getWarnings({ replaceOnChange: "all" }), /has no effect/);
  equal(await getWarnings({ replaceOnChange: "all", update: false }), "");

  await rejects(getWarnings({ replaceOnChange: ["nane"] }), /nane/);
  equal(await getWarnings({ replaceOnChange: ["name"] }), "");
});
