import { type CallContext, ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "zod";
import { vault } from "./_client.ts";

// Vault reports its system-wide value for an omitted duration.
const Seconds = z.int().positive().optional().meta({ "x-computed": true });

const Props = z.object({
  path: z.string().regex(/^[\w-]+$/).meta({ "x-replaces": true }),
  type: z.string().default("kv").meta({ "x-replaces": true }),
  description: z.string().optional().meta({ "x-equality": "empty-is-absent" }),
  lease: z.object({ defaultSeconds: Seconds, maxSeconds: Seconds }).optional()
    .meta({ "x-computed": true }),
}).meta({
  examples: [{ path: "example" }, {
    path: "example",
    lease: { defaultSeconds: 600 },
  }],
});

const State = z.object({ accessor: z.string().meta({ "x-stable": true }) });

type Mounts = Record<
  string,
  { type: string; description: string; accessor: string }
>;
type Tuning = { default_lease_ttl: number; max_lease_ttl: number };

async function find(path: string, context: CallContext) {
  const mounts = await vault<Mounts>(context, "GET", "sys/mounts");
  const mount = mounts?.[`${path}/`];
  if (!mount) return undefined;
  const { type, description, accessor } = mount;
  const tuning = await vault<Tuning>(context, "GET", `sys/mounts/${path}/tune`);
  const lease = {
    defaultSeconds: tuning?.default_lease_ttl,
    maxSeconds: tuning?.max_lease_ttl,
  };
  return {
    props: { path, type, description, lease },
    state: { accessor },
  };
}

async function tune(
  { path, description = "", lease }: z.infer<typeof Props>,
  context: CallContext,
) {
  await vault(context, "POST", `sys/mounts/${path}/tune`, {
    description,
    default_lease_ttl: lease?.defaultSeconds,
    max_lease_ttl: lease?.maxSeconds,
  });
  const mount = await find(path, context);
  if (!mount) throw new Error(`The mount ${path} no longer exists.`);
  return mount.state;
}

export default new ZodResourceProvider(Props, State, {
  async create(props, context) {
    const { path, type } = props;
    await vault(context, "POST", `sys/mounts/${path}`, { type });
    // Keeps the mount in the state if tuning fails.
    await context.reportId(path);
    return { id: path, state: await tune(props, context) };
  },

  async read(id, _props, context) {
    return await find(id, context) ?? { exists: false };
  },

  update: (_id, props, _current, _state, context) => tune(props, context),

  async delete(id, _props, _state, context) {
    await vault(context, "DELETE", `sys/mounts/${id}`);
  },

  // Release 1 (_v1/mount.ts) stored `name` and `leaseHours`.
  migrateState: ({ name, leaseHours, ...rest }) => ({
    ...rest,
    path: name,
    type: "kv",
    lease: { defaultSeconds: leaseHours * 3600 },
  }),
}, { description: "A secrets engine.", stateVersion: 1 });
