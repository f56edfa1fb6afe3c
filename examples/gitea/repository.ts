import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";
import { api } from "./_api.ts";

const key = { owner: { $parent: "organization.name" }, name: "check" };

export default new RestResource(api, {
  path: "/repos/{owner}/{name}",
  collection: "/orgs/{owner}/repos",
  // Gitea keeps the fields that a repository's PATCH omits.
  update: { partial: true },
  omitUnchanged: true,
  props: z.object({
    owner: z.string().describe("The organization."),
    name: z.string(),
    description: z.string().default(""),
    private: z.boolean().default(true),
    hasWiki: z.boolean().default(true),
    autoInit: z.boolean().default(false)
      .describe(
        "Adds a first commit to a new repository. An edit does nothing.",
      )
      .meta({ "x-unreadable": true }),
  }).meta({
    examples: [
      { ...key, autoInit: true, hasWiki: false },
      { ...key, autoInit: true, description: "A", private: false },
    ],
  }),
  state: z.object({ cloneUrl: z.string().meta({ "x-stable": true }) }),
});
