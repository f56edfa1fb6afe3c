import { serve } from "./_rpc.ts";

const string = { type: "string" };

await serve({
  schema: () => ({
    kind: "resource",
    props: { type: "object", properties: { name: string }, required: ["name"] },
    writeOnlyProps: { type: "object", properties: { passphrase: string } },
    state: {
      type: "object",
      properties: {
        sizeBytes: { type: "integer" },
        replicas: { type: "integer", minimum: 1, maximum: 5 },
        attachedTo: string,
        ports: { type: "array", items: { type: "integer" } },
      },
      required: ["sizeBytes", "replicas"],
    },
  }),
});
