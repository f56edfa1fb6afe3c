import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";
import { api } from "./_api.ts";

const owner = { $parent: "repository.owner" };
const label = { owner, repository: { $parent: "repository.name" }, name: "a" };

export default new RestResource(api, {
  path: "/repos/{owner}/{repository}/labels/{id}",
  unique: ["name"],
  // Gitea unarchives a label if a PATCH omits `is_archived`.
  update: { method: "PATCH", merge: true },
  props: z.object({
    owner: z.string(),
    repository: z.string(),
    name: z.string(),
    color: z.string().regex(/^[\da-fA-F]{6}$/)
      .meta({ "x-equality": "case-insensitive" }),
    description: z.string().default(""),
  }).meta({
    examples: [
      { ...label, color: "FF00AA" },
      { ...label, name: "b", color: "00ff00", description: "B" },
    ],
  }),
});
