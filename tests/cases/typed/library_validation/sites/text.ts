import { FunctionProvider } from "@denobridge/script-sdk";
import { Name } from "./_name.ts";

export default new FunctionProvider({ echo: (name: string) => name }, {
  schema: {
    echo: { parameters: [{ name: "name", schema: Name }], returns: Name },
  },
});
