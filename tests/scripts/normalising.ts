// A resource backed by a file. Like a real API, it normalises the values it stores.
import { type Params, serve } from "./rpc.ts";

const FILE = "object.json";

function store(props: Params): void {
  const rules = props.accessRules.map((rule: Params) => ({
    ipProtocol: rule.ipProtocol.toLowerCase(),
  }));
  Deno.writeTextFileSync(
    FILE,
    JSON.stringify({
      region: "eu",
      labels: [],
      ...props,
      name: props.name.toLowerCase(),
      apiKey: props.apiKey.toLowerCase(),
      accessRules: rules.reverse(),
      expires: new Date(props.expires).toISOString(),
      policy: JSON.stringify(JSON.parse(props.policy)),
    }),
  );
}

function exists(file: string): boolean {
  return [...Deno.readDirSync(".")].some(({ name }) => name === file);
}

/** The schema, with or without the keywords that `check` should suggest. */
function schema(fixed: boolean): Params {
  const fix = (keywords: Params): Params => fixed ? keywords : {};
  const text = (equality: string): Params => ({
    type: "string",
    ...fix({ "x-equality": equality }),
  });
  const first = {
    name: "Web",
    apiKey: "Canary-Key",
    pin: "canary-pin",
    accessRules: [{ ipProtocol: "TCP" }, { ipProtocol: "UDP" }],
    expires: "2030-01-01T01:00:00+01:00",
    policy: '{ "a": 1 }',
    size: 1,
    zone: "a",
  };
  const properties = {
    name: { ...text("case-insensitive"), "x-replaces": true },
    apiKey: { ...text("case-insensitive"), "x-sensitive": true },
    accessRules: {
      type: "array",
      items: {
        type: "object",
        properties: { ipProtocol: text("case-insensitive") },
      },
      ...fix({ "x-equality": "unordered" }),
    },
    expires: text("timestamp"),
    policy: text("json"),
    labels: {
      type: "array",
      items: { type: "string" },
      ...fix({ "x-equality": "empty-is-absent" }),
    },
    region: {
      type: "string",
      ...fix({ "x-computed": true, "x-stable": true }),
    },
    size: { type: "integer" },
    zone: { type: "string", ...fix({ "x-replaces": true }) },
  };
  const examples = [first, { ...first, size: 2 }, {
    ...first,
    size: 2,
    zone: "b",
  }];
  const token = {
    type: "string",
    "x-sensitive": true,
    ...fix({ "x-stable": true }),
  };
  return {
    kind: "resource",
    props: { type: "object", properties, examples },
    writeOnlyProps: { type: "object", properties: { pin: { type: "string" } } },
    state: { type: "object", properties: { token } },
  };
}

export function serveResource(fixed: boolean): Promise<void> {
  const state = { token: "canary-token" };
  let mode: string | undefined;
  return serve({
    health: () => ({ ok: true, configure: true }),
    schema: () => schema(fixed),
    configure({ config }) {
      mode = config?.failureMode;
      return {};
    },
    async create({ props }) {
      store(props);
      while (mode === "slow" && !exists("resume")) {
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
      const error = {
        severity: "error",
        summary: "Rejected",
        detail: `bad key ${props.apiKey}`,
      };
      return {
        id: "object-1",
        state,
        diagnostics: mode === "create" ? [error] : [],
      };
    },
    read: () =>
      exists(FILE)
        ? { props: JSON.parse(Deno.readTextFileSync(FILE)), state }
        : { exists: false },
    update({ nextProps, currentProps }) {
      if (mode === "update") throw new Error("size is immutable");
      store({ ...nextProps, zone: currentProps.zone });
      return { state };
    },
    delete() {
      if (mode === "delete") throw new Error("the object is locked");
      if (mode !== "ignore-delete") Deno.removeSync(FILE);
      return { done: true };
    },
  });
}
