// Reports its ID, and then fails in the way that the file `failure` names.
import { ResourceProvider } from "../../../../../libraries/typescript/mod.ts";

const log = (line: string): void =>
  Deno.writeTextFileSync("calls", `${line}\n`, { append: true });
const state = { status: "ready" };

export default new ResourceProvider<{ serial: number }, typeof state>({
  async create({ serial }, context) {
    Deno.writeTextFileSync("config.json", JSON.stringify(context.config));
    const id = 9007199254740993n + BigInt(serial);
    await context.reportId(id);
    Deno.writeTextFileSync(`reported-${serial}`, "");
    const failure = Deno.readTextFileSync("failure").trim();
    if (failure === "throw") throw new Error("not ready");
    if (failure === "hang") await new Promise(() => {});
    return { id, state };
  },
  read(id, props) {
    log(`read ${id}`);
    return { props: props!, state };
  },
  update(id) {
    log(`update ${id}`);
    return state;
  },
  delete: (id) => log(`delete ${id}`),
}, {
  schema: {
    props: {
      type: "object",
      properties: {
        serial: { type: "integer" },
        writeOnly: {
          type: "object",
          properties: { token: { type: "string" } },
        },
      },
    },
    state: {
      type: "object",
      properties: { status: { type: "string", "x-stable": true } },
      required: ["status"],
    },
  },
});
