// A bucket resource. Its Zod schemas provide types, validation and docs.
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Disk } from "./disk.ts";

const Rule = z.strictObject({
  prefix: z.string().default("").meta({
    description: "The key prefix that the rule applies to.",
  }),
  days: z.int().min(1).meta({ description: "Days until objects expire." }),
});

const Props = z.strictObject({
  name: z.string().regex(/^[a-z0-9-]{3,63}$/).meta({
    description: "The bucket name. Changing it replaces the bucket.",
    "x-replaces": true,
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
  examples: [{ name: "example" }, {
    name: "example",
    access: "public",
    maxSize: 2048,
    rules: [{ prefix: "logs/", days: 30 }],
    website: { index: "index.html" },
    tags: { team: "web" },
  }],
});

const State = z.object({
  url: z.string().meta({ description: "The base URL of the bucket." }),
});

type Props = z.infer<typeof Props>;

const file = (name: string) => `buckets/${name}.json`;
const state = ({ name }: Props) => ({ url: `disk://${name}` });

export default resource(Props, State).options({
  description: "Manages an object storage bucket.",
}).methods({
  async create({ props, config }) {
    await new Disk(config).write(file(props.name), props);
    return { id: props.name, state: state(props) };
  },

  // The name is the ID, so `read` decides whether the bucket exists.
  find: ({ props }) => ({ id: props.name }),

  async read({ id, config }) {
    const props = await new Disk(config).read<Props>(file(id));
    return props ? { props, state: state(props) } : { exists: false };
  },

  async update({ id, props, config }) {
    await new Disk(config).write(file(id), props);
    return { state: state(props) };
  },

  delete: ({ id, config }) => new Disk(config).remove(file(id)),
});
