import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";
import { api } from "./_api.ts";

// Gitea expands `issues` and `pull_request` to several events.
const Event = z.enum(["create", "delete", "fork", "push", "release", "wiki"]);
const hook = {
  owner: { $parent: "repository.owner" },
  repository: { $parent: "repository.name" },
  url: "http://127.0.0.1:9/hook",
  secret: "example-secret",
};

export default new RestResource(api, {
  path: "/repos/{owner}/{repository}/hooks/{id}",
  // Gitea accepts duplicates, so a retry after a killed run would add one.
  unique: ["url"],
  create: { body: ({ body }) => ({ ...body, type: "gitea" }) },
  // Gitea erases an omitted branch filter or authorization header.
  update: { method: "PATCH", merge: true },
  fields: {
    url: "config.url",
    contentType: "config.content_type",
    secret: "config.secret",
  },
  props: z.object({
    owner: z.string(),
    repository: z.string(),
    url: z.string(),
    contentType: z.enum(["json", "form"]).default("json"),
    events: z.array(Event).min(1).meta({ "x-equality": "unordered" }),
    active: z.boolean().default(true),
    // An update cannot change the secret.
    // The state stores this value. For a password, use a write-only prop as in
    // `infra/database.ts`.
    secret: z.string().optional().meta({
      "x-sensitive": true,
      "x-unreadable": true,
      "x-replaces": true,
      "x-keep-when-removed": true,
    }),
  }).meta({
    examples: [{ ...hook, events: ["push"] }, {
      ...hook,
      url: "http://127.0.0.1:9/other",
      contentType: "form",
      events: ["wiki", "fork"],
      active: false,
    }],
  }),
});
