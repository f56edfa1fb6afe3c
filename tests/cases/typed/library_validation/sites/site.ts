import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { Name } from "./_name.ts";

const Props = z.object({
  name: Name.meta({ "x-replaces": true }),
  tier: z.preprocess(
    (tier) => String(tier).toLowerCase(),
    z.enum(["free", "paid"]),
  ).optional(),
  route: z.object({ hostName: Name, target: z.string() }).optional(),
  writeOnly: z.object({ login: Name }).optional(),
});

export default new ZodResourceProvider(Props, z.object({ url: z.string() }), {
  create: ({ name }) => ({ id: name, state: { url: name } }),
  // The output is missing on purpose.
  update: (id) => ({ id }) as never,
  list: () => [],
}, { schema: { list: z.object({ name: Name }) } });
