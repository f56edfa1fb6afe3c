// A typed resource that manages one file. `dynamic_program.py` has the equivalent dynamic provider.

import { ResourceProvider } from "../../../script-sdk/mod.ts";

const props = {
  type: "object",
  properties: { path: { type: "string" }, text: { type: "string" } },
  required: ["path", "text"],
} as const;

export default new ResourceProvider<{ path: string; text: string }>({
  create({ path, text }) {
    Deno.writeTextFileSync(path, text);
    return { id: path };
  },
  read: (path) => ({ props: { path, text: Deno.readTextFileSync(path) } }),
  update: (path, { text }) => Deno.writeTextFileSync(path, text),
  delete: (path) => Deno.removeSync(path),
}, { schema: { props } });
