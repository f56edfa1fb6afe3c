import { serve } from "./package/rpc.ts";

await serve({
  initialize: () => ({
    name: "policy",
    version: "1.0.0",
    subscribed_hooks: [],
  }),
});
