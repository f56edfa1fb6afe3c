import { ZodEphemeralResourceProvider } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { Name } from "./_name.ts";

export default new ZodEphemeralResourceProvider(
  z.object({ name: Name }),
  z.object({}),
  z.unknown(),
  { open: () => ({ result: {} }) },
);
