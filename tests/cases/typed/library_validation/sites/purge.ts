import { ZodActionProvider } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { Name } from "./_name.ts";

export default new ZodActionProvider(z.object({ name: Name }), { invoke() {} });
