import { type Call, type PropsCall, resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { vault } from "./_client.ts";

// Vault reports its system-wide value for an omitted duration.
const Seconds = z.int().positive().optional().meta({ "x-computed": true });

const Props = z.object({
  path: z.string().regex(/^[\w-]+$/),
  type: z.string().default("kv").meta({ "x-replaces": true }),
  description: z.string().optional().meta({ "x-equality": "empty-is-absent" }),
  lease: z.object({ defaultSeconds: Seconds, maxSeconds: Seconds }).optional()
    .meta({ "x-computed": true }),
}).meta({
  examples: [{ path: "check-a" }, {
    path: "check-b",
    type: "kv",
    description: "An example",
    lease: { defaultSeconds: 600, maxSeconds: 3600 },
  }],
});

const State = z.object({ accessor: z.string().meta({ "x-stable": true }) });

type Mounts = Record<
  string,
  { type: string; description: string; accessor: string }
>;
type Tuning = { default_lease_ttl: number; max_lease_ttl: number };

const tuningPath = (path: string) => `sys/mounts/${path}/tune`;

async function getMount(path: string, call: Call) {
  const client = await vault(call);
  const mounts = await client.read<Mounts>("sys/mounts", call.signal);
  if (!mounts) throw new Error("Vault returned no list of mounts.");

  const mount = mounts[`${path}/`];
  if (!mount) return undefined;

  const { type, description, accessor } = mount;
  const tuning = await client.read<Tuning>(tuningPath(path), call.signal);
  const lease = {
    defaultSeconds: tuning?.default_lease_ttl,
    maxSeconds: tuning?.max_lease_ttl,
  };
  return {
    props: { type, description, lease },
    state: { accessor },
  };
}

async function tune(call: PropsCall<z.infer<typeof Props>>) {
  const { path, description = "", lease } = call.props;
  const tuning = {
    description,
    default_lease_ttl: lease?.defaultSeconds,
    max_lease_ttl: lease?.maxSeconds,
  };

  const client = await vault(call);
  await client.write(tuningPath(path), tuning, call.signal);

  const mount = await getMount(path, call);
  if (!mount) throw new Error(`The mount ${path} no longer exists.`);
  return { state: mount.state };
}

export default resource(Props, State).options({
  description: "A secrets engine.",
  id: "{path}",
  stateVersion: 1,
}).methods({
  async create(call) {
    const { path, type } = call.props;
    const client = await vault(call);
    await client.write(`sys/mounts/${path}`, { type });

    // Keeps the mount in the state if tuning fails.
    await call.reportId();
    return await tune(call);
  },

  read: async (call) =>
    await getMount(call.key.path, call) ?? { exists: false },
  update: tune,

  async delete(call) {
    const client = await vault(call);
    await client.remove(`sys/mounts/${call.key.path}`, call.signal);
  },

  // Release 1 stored `name` and `leaseHours`.
  migrateState({ attributes: { name, leaseHours, ...rest } }) {
    const lease = { defaultSeconds: leaseHours * 3600 };
    return { attributes: { ...rest, path: name, type: "kv", lease } };
  },
});
