import { serve } from "./_rpc.ts";

const one = (name: string) => ({
  type: "object",
  properties: { [name]: { type: "string" } },
});

await serve({
  health: () => ({ ok: true }),
  schema: () => ({
    kind: "datasource",
    props: one("user"),
    sensitiveState: one("token"),
  }),
  read: () => ({ result: {}, sensitiveResult: { token: "canary-token" } }),
});
