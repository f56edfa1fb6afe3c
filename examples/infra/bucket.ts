// A bucket resource. Its Zod schemas provide types, validation and docs.
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { storage } from "./_disk.ts";

const Rule = z.strictObject({
  prefix: z.string().default("").meta({
    description: "The key prefix that the rule applies to.",
  }),
  days: z.int().min(1).meta({ description: "Days until objects expire." }),
});

const Props = z.strictObject({
  name: z.string().regex(/^[a-z0-9-]{3,63}$/).meta({
    description: "The bucket name. Changing it replaces the bucket.",
  }),
  access: z.enum(["private", "public"]).default("private").meta({
    description: "The read access level.",
  }),
  maxSize: z.int().min(1).optional().meta({ description: "Limit in bytes." }),
  rules: z.array(Rule).optional().meta({ description: "Expiration rules." }),
  website: z.union([
    z.string(),
    z.strictObject({ index: z.string(), notFound: z.string().optional() }),
  ]).optional().meta({
    description: "A redirect URL, or the index and error pages to serve.",
  }),
  tags: z.record(z.string(), z.string()).optional(),
}).meta({
  examples: [{ name: "check-a" }, {
    name: "check-b",
    access: "public",
    maxSize: 2048,
    rules: [{ prefix: "logs/", days: 30 }],
    website: { index: "index.html" },
    tags: { team: "web" },
  }],
});

const State = z.object({
  url: z.string().meta({
    description: "The base URL of the bucket.",
    "x-stable": true,
  }),
});

type Props = z.infer<typeof Props>;

const state = ({ name }: Props) => ({ url: `disk://${name}` });

export default resource(Props, State).options({
  description: "Manages an object storage bucket.",
  id: "{name}",
}).methods({
  async create(call) {
    const disk = await storage(call);
    await disk.create("buckets", call.key.name, call.props);
    return { state: state(call.props) };
  },

  async read(call) {
    const disk = await storage(call);
    const props = await disk.read<Props>("buckets", call.key.name);
    return props ? { props, state: state(props) } : { exists: false };
  },

  async update(call) {
    const disk = await storage(call);
    await disk.update("buckets", call.key.name, call.props);
    return { state: state(call.props) };
  },

  async delete(call) {
    const disk = await storage(call);
    await disk.remove("buckets", call.key.name);
  },
});
