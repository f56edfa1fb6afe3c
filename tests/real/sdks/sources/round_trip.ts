// Calls each function without arguments, and then with its first result. Exports what the script received.
import { readFileSync } from "node:fs";

export default async function () {
  const modules: Record<string, Record<string, string>> = JSON.parse(
    readFileSync("functions.json", "utf8"),
  );
  const outputs: Record<string, string> = {};

  for (const [moduleName, functions] of Object.entries(modules)) {
    const sdk = require(moduleName);

    for (const [name, output] of Object.entries(functions)) {
      const result = await sdk[name]({});
      outputs[output] = (await sdk[name](result)).received;
    }
  }
  return outputs;
}
