import { ZodDatasourceProvider } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { Name } from "./_name.ts";

const Props = z.object({ name: Name, target: z.string() });

export default new ZodDatasourceProvider(Props, z.object({}), {
  read: () => ({}),
}, {
  configure(config) {
    if (!config) throw new Error("The provider has no configuration.");
  },
});
