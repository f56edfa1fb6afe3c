import { serve } from "./rpc.ts";

const empty = { type: "object", properties: {} };
let deleted = false;

await serve({
  schema: () => ({
    kind: "resource",
    props: { ...empty, examples: [{}] },
    state: empty,
  }),
  create: () => ({ id: "1", state: {} }),
  read: () => deleted ? { exists: false } : { props: {}, state: {} },
  update: () => ({ state: {} }),
  delete: () => {
    deleted = true;
    return { done: true };
  },
});
