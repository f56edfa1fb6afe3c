// A bucket resource. Its Zod schemas provide types, validation and docs.
import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "zod";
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
});

const State = z.object({
  url: z.string().meta({ description: "The base URL of the bucket." }),
});

type Props = z.infer<typeof Props>;

const file = (name: string) => `buckets/${name}.json`;
const state = ({ name }: Props) => ({ url: `disk://${name}` });

export default new ZodResourceProvider(Props, State, {
  async create(props, context) {
    const disk = new Disk(context);
    if (await disk.read(file(props.name))) {
      throw new Error(`Bucket ${props.name} already exists.`);
    }
    await disk.write(file(props.name), props);
    return { id: props.name, state: state(props) };
  },

  async read(id, _props, context) {
    const props = await new Disk(context).read<Props>(file(id));
    return props ? { props, state: state(props) } : { exists: false };
  },

  async update(id, props, _current, _state, context) {
    await new Disk(context).write(file(id), props);
    return state(props);
  },

  async delete(id, _props, _state, context) {
    await new Disk(context).remove(file(id));
  },
}, { description: "Manages an object storage bucket." });
