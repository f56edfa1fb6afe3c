// A resource that uses the script SDK and does no work. The benchmark rewrites the import when it copies this file.

import { ResourceProvider } from "../../../../libraries/typescript/mod.ts";

Deno.writeTextFileSync("starts.log", `${Deno.pid}\n`, { append: true });

export default new ResourceProvider<{ name: string }>({
  create: ({ name }) => ({ id: name }),
  read: (name) => ({ props: { name } }),
  update() {},
  delete() {},
});
