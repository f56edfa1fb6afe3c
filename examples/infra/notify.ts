// An action that records a notification.
import { action } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Disk } from "./disk.ts";

const Props = z.strictObject({
  message: z.string(),
  urgency: z.union([z.literal("low"), z.literal("high")]).default("low"),
});

export default action(Props).options({
  description: "Appends a message to the journal.",
}).methods({
  async invoke({ props: { message, urgency }, config }) {
    await new Disk(config).append("journal", `${urgency}: ${message}`);
  },
});
