import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "zod";
import { api } from "./_api.ts";

const team = { organization: { $parent: "organization.name" }, name: "a" };
const units = { "repo.code": "read" };

export default new RestResource(api, {
  path: "/teams/{id}",
  collection: "/orgs/{organization}/teams",
  fields: { units: "units_map" },
  props: z.object({
    organization: z.string(),
    name: z.string(),
    description: z.string().default(""),
    includesAllRepositories: z.boolean().default(false),
    units: z.record(z.string(), z.enum(["read", "write"])),
  }).meta({ examples: [{ ...team, units }, { ...team, units, name: "b" }] }),
});
