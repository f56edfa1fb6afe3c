// Blind spots, `inspect`, and the verdicts of the test helper.
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { format } from "node:util";
import { startIntegration } from "../testing.ts";
import {
  fail,
  type Hooks,
  inspect,
  integration,
  type IntegrationOptions,
  pass,
  type PostPlan,
} from "../integration.ts";

// deno-lint-ignore no-explicit-any -- each test reads a different shape.
type Values = any;

const STATE = {
  name: "web",
  note: null,
  url: "(sensitive)",
  ports: [80, null],
  cidrs: ["10.0.0.0/8"],
  tags: { team: "a" },
  disks: [{ size: 1 }],
  env: { MODE: "test", TOKEN: "(sensitive)" },
  labels: {},
};

const EVENT = {
  prior_state: null,
  planned_state: STATE,
  unknown: {
    planned_state: [
      "acl",
      "ports[1]",
      "cidrs[]",
      'disks[0]["a.b"]',
      "env.HOST",
      "labels.owner",
    ],
  },
  redacted: {
    planned_state: ["url", "login", "tags", "env.TOKEN"],
    prior_state: [""],
  },
};

const UNDECIDED = { blind_spots: "undecided" } as const;

function start(hooks: Hooks, filter?: IntegrationOptions["filter"]) {
  const policy = integration({ name: "test", hooks, filter });
  return startIntegration(policy, {}, {}, UNDECIDED);
}

/** Returns the blind spots of a hook that calls `read`. */
async function findBlindSpots(
  read: (state: Values, event: PostPlan) => unknown,
): Promise<string[]> {
  await using policy = await start({
    async postPlan(event) {
      await read(event.planned_state, event);
    },
  });

  // The hook continues after its first unknown value.
  const verdict = await policy.ask("postPlan", { ...EVENT, can_wait: false });
  return verdict.blind_spots ?? [];
}

Deno.test("reports a missing root module only if it is read", async () => {
  await using policy = await start({
    prePlan: ({ run }) => void JSON.stringify({ ...run }),
    postPlan: ({ run }) => void run.root_module,
  });
  const run = { plan_file: "plan.json", root_module: null };
  const located = { ...run, root_module: "." };

  deepEqual(await policy.ask("prePlan", { run }), pass());
  deepEqual(await policy.ask("postPlan", { run: located }), pass());

  const { blind_spots } = await policy.ask("postPlan", { run });
  deepEqual(blind_spots, ["run.root_module"]);
});

Deno.test("reports reads of hidden values", async () => {
  const reads: [string, (state: Values) => unknown][] = [
    ["acl", (state) => state.acl],
    ["acl", ({ acl }) => acl],
    ["acl", (state) => "acl" in state],
    ["acl", (state) => Object.hasOwn(state, "acl")],
    ["login", (state) => state.login?.user],
    ["url", (state) => state.url],
    ["url", (state) => [{ ...state }, state.url]],
    ["url", (s) => [Object.keys(s), s.name, s.note, s.url]],
    ["ports[1]", (state) => state.ports[1]],
    ["ports[1]", (state) => state.ports.includes(22)],
    ["cidrs[]", (state) => state.cidrs.some((cidr: string) => cidr === "")],
    ["cidrs[]", (state) => {
      for (const cidr of state.cidrs) ok(cidr);
    }],
    ["tags", (state) => state.tags.owner],
    ['disks[0]["a.b"]', (state) => state.disks[0]["a.b"]],
  ];

  for (const [path, read] of reads) {
    deepEqual(await findBlindSpots(read), [`planned_state.${path}`], `${read}`);
  }

  const wholeState = await findBlindSpots((_, event) => event.prior_state?.acl);
  deepEqual(wholeState, ["prior_state"]);
});

/** Lists keys with `for…in`. */
function listKeys(map: Values): string[] {
  const keys = [];
  for (const key in map) keys.push(key);
  return keys;
}

Deno.test("reports the hidden entries of an iterated map", async () => {
  const missing = ["env.HOST"];
  const all = ["env.HOST", "env.TOKEN"];

  const reads: [string[], (state: Values) => unknown][] = [
    [all, ({ env }) => Object.values(env)],
    [all, ({ env }) => Object.entries(env)],
    [all, ({ env }) => [env].flatMap(Object.values)],
    [all, ({ env }) => Object.keys(env).map((key) => env[key])],
    [all, ({ env }) => listKeys(env).map((key) => env[key])],
    [all, ({ env }) => {
      for (const key in env) ok(env[key]);
    }],
    [missing, ({ env }) => Object.keys(env)],
    [missing, ({ env }) => listKeys(env)],
    [missing, ({ env }) => Reflect.ownKeys(env)],
    [all, ({ env }) => Reflect.ownKeys(env).map((key) => env[key as string])],
    [missing, ({ env }) => Object.getOwnPropertyNames(env)],
    [["labels.owner"], ({ labels }) => Object.keys(labels)],
    [["labels.owner"], ({ labels }) => listKeys(labels)],
    [["tags"], ({ tags }) => Object.keys(tags)],
    [["ports[1]"], ({ ports }) => Object.values(ports)],
    [["cidrs[]"], ({ cidrs }) => listKeys(cidrs)],
    [['disks[0]["a.b"]'], ({ disks }) => Object.entries(disks[0])],
    [[], ({ ports }) => Object.keys(ports)],
    [[], ({ env }) => {
      env.HOST = "localhost";
      delete env.TOKEN;
      return Object.entries(env);
    }],
  ];

  for (const [paths, read] of reads) {
    const blindSpots = await findBlindSpots(read);
    const expected = paths.map((path) => `planned_state.${path}`);
    deepEqual(blindSpots.toSorted(), expected, `${read}`);
  }
});

Deno.test("ignores every sequence of two copies", async () => {
  const copies: ((value: Values) => unknown)[] = [
    (value) => ({ ...value }),
    (value) => Object.assign({}, value),
    (value) => JSON.stringify(value),
    (value) => structuredClone(value),
    (value) => Deno.inspect(value),
    (value) => format("%O", value),
  ];

  for (const first of copies) {
    for (const second of copies) {
      const blindSpots = await findBlindSpots((state, event) => {
        const { env, labels, tags, disks } = state;

        for (const value of [event, state, env, labels, tags, disks[0]]) {
          first(value);
          second(value);
        }
      });
      deepEqual(blindSpots, [], `${first}, ${second}`);
    }
  }
});

Deno.test("ignores maps that a hook returns as metadata", async () => {
  await using policy = await start({
    postPlan({ planned_state }: Values) {
      const { env, labels } = planned_state;
      return pass({ metadata: { env, labels } });
    },
  });

  const verdict = await policy.ask("postPlan", EVENT);
  equal(verdict.status, "pass");
  deepEqual(verdict.metadata, { env: STATE.env, labels: {} });
});

Deno.test("ignores copies and visible values", async () => {
  const reads: ((state: Values, event: PostPlan) => unknown)[] = [
    (state) => [state.name, state.note, state.other, state.ports[0]],
    (state) => [state.tags.team, state.disks[0].size, state.ports.length],
    (state) => Promise.resolve(state.tags),
    (state, event) => [{ ...state }, { ...event }],
    ({ name: _, ...rest }) => rest,
    (state) => [Object.keys(state), Object.values(state), listKeys(state)],
    (state) => Object.keys(state).map((key) => state[key]),
    (state, event) => [Object.entries(state), Object.entries(event)],
    (_, event) => [Object.keys(event), listKeys(event)],
    (_, event) => JSON.stringify(event, null, 2),
    (_, event) => structuredClone(event),
    (_, event) => Deno.inspect(event),
  ];

  for (const read of reads) {
    deepEqual(await findBlindSpots(read), [], `${read}`);
  }
});

Deno.test("hooks observe unchanged values", async () => {
  await findBlindSpots((state) => {
    deepEqual(state, STATE);
    equal(Object.getPrototypeOf(state), Object.prototype);
    equal("acl" in state, false);
    ok(Array.isArray(state.ports));

    deepEqual(Object.entries(state.env), Object.entries(STATE.env));
    deepEqual(listKeys(state.env), ["MODE", "TOKEN"]);
    deepEqual([Object.keys.name, Object.keys.length], ["keys", 1]);
    throws(() => Object.keys(null as Values), TypeError);

    equal(JSON.stringify(state), JSON.stringify(STATE));
    equal(Deno.inspect(state), Deno.inspect(STATE));
    deepEqual(structuredClone(new Map([[1, state]])), new Map([[1, STATE]]));
    throws(() => structuredClone([state, () => {}]), /could not be cloned/);

    const { port1 } = new MessageChannel();
    port1.postMessage(state);
    port1.close();
  });
});

Deno.test("inspect classifies paths without a blind spot", async () => {
  const paths = {
    known: ["name", "ports[0]", "tags.team", 'tags["team"]'],
    unknown: ["acl", "acl.owner", "ports", "ports[1]", "cidrs", "cidrs[1]"],
    redacted: ["url", "login.user", "tags", "tags.owner"],
    unset: ["note", "note.text", "other", "ports[2]", "constructor"],
  };

  const blindSpots = await findBlindSpots((_, event) => {
    for (const [status, names] of Object.entries(paths)) {
      for (const name of names) {
        equal(inspect(event, `planned_state.${name}`).status, status, name);
      }
    }

    equal(inspect(event, "planned_state.disks[0].size").value, 1);
    equal(inspect(event, "prior_state.name").status, "redacted");
    throws(() => inspect(event, "name"), /start it with one of: prior_state/);
  });
  deepEqual(blindSpots, []);
});

Deno.test("an error names the hidden value", async () => {
  const hooks: Hooks = {
    postPlan: ({ planned_state }) => (planned_state as Values).acl.length,
  };
  await using lenient = await startIntegration(
    integration({ name: "", hooks }),
    {},
    {},
    { blind_spots: "warn" },
  );

  const error = /\(planned_state\.acl is unknown\)$/;
  await rejects(lenient.ask("postPlan", EVENT), error);
});

Deno.test("reports reads of stored events", async () => {
  let stored: Values;
  await using policy = await start({
    postPlan: (event) => void (stored = event.planned_state),
    planStageComplete: () => stored.acl,
  });

  deepEqual(await policy.ask("postPlan", EVENT), pass());
  deepEqual(await policy.ask("planStageComplete"), {
    status: "undecided",
    blind_spots: ["example_server.web: planned_state.acl"],
  });
});

Deno.test("the setting decides the verdict", async () => {
  const hooks: Hooks = {
    postPlan: ({ planned_state }) => void planned_state?.acl,
    preApply: ({ planned_state }) => fail(`${planned_state?.acl}`),
    postApply: ({ planned_state }) => void planned_state?.acl,
  };

  await using strict = await start(hooks);
  equal((await strict.ask("postPlan", EVENT)).status, "undecided");
  equal((await strict.ask("preApply", EVENT)).status, "undecided");
  equal((await strict.ask("postApply", EVENT)).status, "pass");

  await using lenient = await startIntegration(
    integration({ name: "", hooks }),
    {},
    {},
    { blind_spots: "warn" },
  );
  const result = await lenient.ask("postPlan", EVENT);
  deepEqual(result, pass());
  deepEqual(result.blind_spots, ["planned_state.acl"]);
});

Deno.test("the test helper applies the filter", async () => {
  const deny = () => fail("denied");
  await using policy = await start(
    { postPlan: deny, preApply: deny, planStageComplete: deny },
    { types: ["database"], actions: ["delete"] },
  );

  const events = [
    ["postPlan", { resource: { type: "database" }, action: "delete" }, "fail"],
    ["postPlan", { resource: { type: "queue" }, action: "delete" }, "pass"],
    ["postPlan", { action: "replace" }, "pass"],
    ["postPlan", { action: "no-op", removed_from_state: true }, "fail"],
    ["preApply", { action: "replace" }, "fail"],
    ["preApply", { action: "create" }, "pass"],
    ["preApply", {}, "fail"],
    ["planStageComplete", {}, "fail"],
  ] as const;

  for (const [hook, event, status] of events) {
    const verdict = await policy.ask(hook, event);
    equal(verdict.status, status, JSON.stringify([hook, event]));
  }
});

Deno.test("inspect returns only proven causes", () => {
  const event: Values = {
    planned_state: {},
    unknown: { planned_state: ["disk", "key", "id"] },
    unknown_causes: {
      "planned_state.disk": "unset",
      "planned_state.key": "configured",
    },
  };

  const causes = ["disk", "disk[0].size", "key", "key.name", "id"].map((path) =>
    inspect(event, `planned_state.${path}`).cause
  );
  deepEqual(causes, ["unset", "unset", "configured", undefined, undefined]);
});

Deno.test("reports the literals of a serialized configuration", async () => {
  const event: Values = {
    plan: { configuration: { input: {}, other: {} } },
    redacted: { plan: ["configuration.input.constant_value"] },
  };
  const selections: [string, (plan: Values) => unknown][] = [
    ["undecided", (plan) => plan.configuration],
    ["undecided", (plan) => [plan, plan.configuration.input]],
    ["pass", (plan) => plan.configuration.other],
    ["pass", (plan) => [plan, plan]],
  ];

  for (const [status, select] of selections) {
    await using policy = await start({
      planStageComplete: ({ plan }) => void JSON.stringify(select(plan)),
    });

    const verdict = await policy.ask("planStageComplete", event);
    equal(verdict.status, status, `${select}`);
  }
});

Deno.test("a copy reads only the unknown arguments", async () => {
  const event = {
    planned_state: { input: {}, ports: [null], name: "web" },
    unknown: { planned_state: ["id", "input.acl", "ports[0]"] },
    unknown_arguments: ["planned_state.input.acl", "planned_state.ports[0]"],
  };
  const reads: [string[], (state: Values) => unknown][] = [
    [["input.acl"], ({ input }) => ({ acl: "private", ...input })],
    [["input.acl"], ({ input }) => Object.assign({}, input)],
    [["input.acl"], ({ input }) => JSON.stringify(input)],
    [["ports[0]"], ({ ports }) => JSON.stringify(ports)],
    [["input.acl", "ports[0]"], (state) => JSON.stringify(state)],
    [["input.acl", "ports[0]"], (state) => structuredClone(state)],
    [["input.acl"], (state) => ({ ...state }.input.acl)],
    [[], (state) => ({ ...state }.name)],
  ];

  for (const [paths, read] of reads) {
    await using policy = await start({
      postPlan({ planned_state }) {
        read(planned_state);
        return pass({ metadata: { planned_state } });
      },
      planStageComplete() {},
    });

    const { blind_spots = [] } = await policy.ask("postPlan", event);
    const expected = paths.map((path) => `planned_state.${path}`);
    deepEqual(blind_spots, expected, `${read}`);
    deepEqual(await policy.ask("planStageComplete"), pass());
  }
});

Deno.test("by default, only an unset argument is no blind spot", async () => {
  const hooks: Hooks = { postPlan: (event) => void event.planned_state?.acl };
  await using policy = await startIntegration(integration({ name: "", hooks }));

  const unknown_causes = { "planned_state.acl": "unset" } as const;
  equal((await policy.ask("postPlan", EVENT)).status, "undecided");
  deepEqual(await policy.ask("postPlan", { ...EVENT, unknown_causes }), pass());
});

Deno.test("reports whether a hook used an ambiguous address", async () => {
  const reads: [boolean, (event: PostPlan) => unknown][] = [
    [true, ({ resource }) => resource.name],
    [true, ({ resource }) => resource.previous_name],
    [true, ({ resource }) => ({ ...resource })],
    [true, (event) => JSON.stringify(event)],
    [false, ({ resource }) => resource.type],
  ];

  for (const [expected, read] of reads) {
    await using policy = await start({ postPlan: (event) => void read(event) });

    const verdict = await policy.ask("postPlan", { ambiguous_address: true });
    equal(verdict.used_address, expected, `${read}`);
    deepEqual(await policy.ask("postPlan"), pass());
  }
});

Deno.test("each read of a stored hidden variable is undecided", async () => {
  let variables: Values;
  await using policy = await start({
    planStageComplete: ({ plan }) => void (variables = plan?.variables),
    preApply: () => variables.stage.value,
  });
  await policy.ask("planStageComplete", {
    plan: { variables: { stage: {} } },
    redacted: { plan: ["variables.stage.value"] },
  });

  equal((await policy.ask("preApply")).status, "undecided");
  equal((await policy.ask("preApply")).status, "undecided");
});

Deno.test("a read by name ends a hook that can wait", async () => {
  const event = {
    planned_state: { name: "web" },
    unknown: { planned_state: ["id", "size"] },
    unknown_arguments: ["planned_state.size"],
    can_wait: true,
  };
  let read: (state: Values) => unknown;
  let hasFinished: boolean;

  await using policy = await start({
    postPlan({ planned_state }) {
      hasFinished = false;
      try {
        read(planned_state);
      } catch {
        return fail("The size is invalid.");
      }
      hasFinished = true;
    },
  });

  for (const name of ["size", "id"]) {
    read = (state) => state[name];
    deepEqual([await policy.ask("postPlan", event), hasFinished!], [
      { status: "undecided", blind_spots: [`planned_state.${name}`] },
      false,
    ]);
  }

  read = (state) => JSON.stringify(state);
  const { blind_spots } = await policy.ask("postPlan", event);
  deepEqual([blind_spots, hasFinished!], [["planned_state.size"], true]);

  const unknown_causes = { "planned_state.size": "derived" } as const;
  const verdict = await policy.ask("postPlan", { ...event, unknown_causes });
  equal(verdict.status, "pass");
});

Deno.test("reports whether a hook met an unknown value", async () => {
  const event = {
    planned_state: { name: "web" },
    unknown: { planned_state: ["id"] },
    can_wait: true,
  };
  const reads: [boolean, (event: PostPlan) => unknown][] = [
    [false, (event) => event.planned_state?.name],
    [false, (event) => inspect(event, "planned_state.name")],
    [true, (event) => inspect(event, "planned_state.id")],
    [true, (event) => ({ ...event.planned_state })],
    [true, (event) => event.unknown],
  ];

  for (const [expected, read] of reads) {
    await using policy = await start({ postPlan: (event) => void read(event) });
    const verdict = await policy.ask("postPlan", event);
    equal(verdict.used_unknown, expected, `${read}`);
  }
});
