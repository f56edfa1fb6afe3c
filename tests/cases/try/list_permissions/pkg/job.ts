import { spawnSync } from "node:child_process";
import process from "node:process";
import { serve } from "./_rpc.ts";

const props = {
  type: "object",
  properties: { name: { type: "string" } },
  examples: [{ name: "a" }],
};
let url = "";

function read({ id }: { id: string }) {
  try {
    return { props: JSON.parse(Deno.readTextFileSync(`jobs/${id}`)) };
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return { exists: false };
    throw error;
  }
}

await serve({
  health: () => ({ ok: true, configure: true }),
  schema: () => ({ kind: "resource", props }),
  configure({ config }) {
    url = config.url;
    return {};
  },
  async create({ props }) {
    const id = crypto.randomUUID();
    Deno.writeTextFileSync(`jobs/${id}`, JSON.stringify(props));

    await (await fetch(`${url}/?token=${process.env.TOKEN}`)).body?.cancel();
    Deno.removeSync(Deno.makeTempFileSync());
    Deno.env.set("OWN", `${Deno.hostname()} ${Deno.osUptime()}`);
    new Deno.Command("true").outputSync();
    if (props.name === "node") spawnSync("false");
    if (props.name === "kill") {
      const child = new Deno.Command("sleep", { args: ["1"] }).spawn();
      Deno.kill(child.pid);
    }
    return { id };
  },
  read,
  delete({ id }) {
    Deno.removeSync(`jobs/${id}`);
    return {};
  },
});
