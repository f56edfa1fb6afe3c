import { type Params, serve } from "./_rpc.ts";

// The free-form `labels` make the list dynamic.
const node = {
  type: "object",
  properties: { maxSize: { type: "number" }, labels: {} },
  additionalProperties: {},
};
const nodes = { type: "array", items: node };

await serve({
  schema: () => ({
    kind: "resource",
    props: { type: "object", properties: { nodes } },
    state: {
      type: "object",
      properties: { received: { type: "string" }, active: nodes },
    },
  }),
  create: ({ props }: Params) => ({
    id: "pool",
    state: {
      received: JSON.stringify(props.nodes),
      active: [{ maxSize: 1, zone_id: "a" }],
    },
  }),
  read: ({ props }: Params) => ({ props }),
  delete: () => ({}),
});
