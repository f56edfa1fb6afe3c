// Runs the cases. crates/script-provider/src/package/tests/rest_promises.rs starts this program, and carries out its commands.
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { Json } from "../../rest.ts";
import { call } from "../../testing.ts";
import { cases, define } from "./cases.ts";
import type { Outcome, Run } from "./harness.ts";
import { Server } from "./server.ts";

const [directory] = Deno.args;
const filter = Deno.env.get("PROMISE") ?? "";
const outcomes = createInterface(process.stdin)[Symbol.asyncIterator]();

function createRun(name: string, server: Server): Run {
  async function send(operation: string, fields?: Json): Promise<Outcome> {
    console.log(JSON.stringify({ name, operation, ...fields }));
    return JSON.parse((await outcomes.next()).value!);
  }

  return {
    server,
    plan: (config) => send("plan", { config }),
    apply: (config) => send("apply", { config }),
    refresh: () => send("refresh"),
    importId: (id) => send("import", { id }),
    destroy: () => send("destroy"),
    age: (attributes) => send("age", { attributes }),
    read: (config) => send("read", { config }),
  };
}

// Write one script for each case, and send the package to the host.
const casesUrl = import.meta.resolve("./cases.ts");
const descriptions: Record<string, Json> = {};
const selected = [];
for (const [index, { sentence, test }] of cases.entries()) {
  if (!sentence.includes(filter)) continue;

  const name = `case${index}`;
  const server = new Server();
  Deno.writeTextFileSync(
    `${directory}/${name}.ts`,
    `import { define } from "${casesUrl}";\nexport default define(${index}, "${server.url}");\n`,
  );

  const provider = define(index, server.url);
  descriptions[`${name}.ts`] = await call(provider, "schema", {});
  selected.push({ sentence, test, run: createRun(name, server) });
}

const library = fileURLToPath(import.meta.resolve("../../"));
const permissions = ["net=127.0.0.1", `read=${directory}`, `read=${library}`];
console.log(JSON.stringify({ permissions, descriptions }));

let failures = 0;
for (const { sentence, test, run } of selected) {
  try {
    await test(run);
  } catch (error) {
    failures++;
    console.error(`\nFAILED: ${sentence}\n${(error as Error).stack}`);
  }
}

console.error(`\n${failures} of ${selected.length} promises failed`);
Deno.exit(failures === 0 && selected.length > 0 ? 0 : 1);
