// A typed resource that manages one file. `dynamic_program.py` has the equivalent dynamic provider.
// deno-lint-ignore-file no-import-prefix

import { z } from "npm:zod@^4.3.6";
import { resource } from "../../../script-sdk/mod.ts";

const Props = z.object({ path: z.string(), text: z.string() });

export default resource(Props).methods({
  create({ props }) {
    Deno.writeTextFileSync(props.path, props.text);
    return { id: props.path };
  },
  read: ({ id }) => ({ props: { path: id, text: Deno.readTextFileSync(id) } }),
  update: ({ id, props }) => Deno.writeTextFileSync(id, props.text),
  delete: ({ id }) => Deno.removeSync(id),
});
