import { serve } from "./_rpc.ts";

await serve({
  create() {
    const result = { id: "plain" };
    // deno-lint-ignore no-debugger
    debugger;
    return result;
  },
  read: ({ props }) => ({ props }),
  delete: () => ({}),
});
