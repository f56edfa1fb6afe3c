// A different token in every run.
import { EphemeralResourceProvider } from "../../../../../libraries/typescript/mod.ts";

export default new EphemeralResourceProvider<unknown, { value: string }>({
  open: () => ({ result: { value: crypto.randomUUID() } }),
}, {
  schema: {
    result: {
      type: "object",
      properties: { value: { type: "string" } },
      required: ["value"],
    },
  },
});
