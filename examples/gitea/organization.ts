import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";
import { api } from "./_api.ts";

export default new RestResource(api, {
  path: "/orgs/{name}",
  fields: { name: { write: "username" } },
  // Gitea erases the fields that a PATCH omits, such as the website.
  update: { method: "PATCH", merge: true },
  props: z.object({
    name: z.string(),
    fullName: z.string().default(""),
    description: z.string().default(""),
    visibility: z.enum(["public", "limited", "private"]).default("public"),
  }).meta({
    examples: [
      { name: "check" },
      { name: "check", fullName: "A", description: "A", visibility: "limited" },
    ],
  }),
});
