import { type Call, type PropsCall, resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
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
    type: "kv",
    description: "An example",
    lease: { defaultSeconds: 600 },
  }],
});

const State = z.object({ accessor: z.string().meta({ "x-stable": true }) });

type Mounts = Record<
  string,
  { type: string; description: string; accessor: string }
>;
type Tuning = { default_lease_ttl: number; max_lease_ttl: number };

async function getMount(path: string, call: Call) {
  const mounts = await vault<Mounts>(call, "GET", "sys/mounts");
  const mount = mounts?.[`${path}/`];
  if (!mount) return undefined;
  const { type, description, accessor } = mount;
  const tuning = await vault<Tuning>(call, "GET", `sys/mounts/${path}/tune`);
  const lease = {
    defaultSeconds: tuning?.default_lease_ttl,
    maxSeconds: tuning?.max_lease_ttl,
  };
  return {
    props: { path, type, description, lease },
    state: { accessor },
  };
}

async function tune(call: PropsCall<z.infer<typeof Props>>) {
  const { path, description = "", lease } = call.props;
  await vault(call, "POST", `sys/mounts/${path}/tune`, {
    description,
    default_lease_ttl: lease?.defaultSeconds,
    max_lease_ttl: lease?.maxSeconds,
  });

  const mount = await getMount(path, call);
  if (!mount) throw new Error(`The mount ${path} no longer exists.`);
  return { id: path, state: mount.state };
}

export default resource(Props, State).options({
  description: "A secrets engine.",
  stateVersion: 1,
}).methods({
  async create(call) {
    const { path, type } = call.props;
    await vault(call, "POST", `sys/mounts/${path}`, { type });

    // Keeps the mount in the state if tuning fails.
    await call.reportId(path);
    return await tune(call);
  },

  find: ({ props }) => ({ id: props.path }),
  read: async (call) => await getMount(call.id, call) ?? { exists: false },
  update: tune,
  delete: (call) => vault(call, "DELETE", `sys/mounts/${call.id}`),

  // Release 1 (_v1/mount.ts) stored `name` and `leaseHours`.
  migrateState({ attributes: { name, leaseHours, ...rest } }) {
    const lease = { defaultSeconds: leaseHours * 3600 };
    return { attributes: { ...rest, path: name, type: "kv", lease } };
  },
});
