import process from "node:process";
import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";

const id = Deno.env.get("QUEUE_ID") ?? "none";

const Props = z.object({
  replicas: z.number().default(process.env.STAGE === "prod" ? 3 : 1),
  zones: z.array(z.string())
    .default(() => Deno.env.get("ZONES")?.split(",") ?? []),
});

export default new ZodResourceProvider(Props, z.object({}), {
  create: ({ replicas, zones }) => ({
    id: `${id} ${replicas} ${zones}`,
    state: {},
  }),
});
