// The mount resource of release 1. `migrateState` in ../mount.ts upgrades its state.
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { vault } from "../_client.ts";

const Props = z.object({
  name: z.string().meta({ "x-replaces": true }),
  leaseHours: z.number().positive(),
});

type Mounts = Record<string, { config: { default_lease_ttl: number } }>;

export default resource(Props).methods({
  async create(call) {
    const { name, leaseHours } = call.props;
    const config = { default_lease_ttl: `${leaseHours}h` };
    await vault(call, "POST", `sys/mounts/${name}`, { type: "kv", config });
    return { id: name };
  },

  async read(call) {
    const name = call.id;
    const mounts = await vault<Mounts>(call, "GET", "sys/mounts");
    const config = mounts?.[`${name}/`]?.config;
    if (!config) return { exists: false };
    return { props: { name, leaseHours: config.default_lease_ttl / 3600 } };
  },

  async update(call) {
    const config = { default_lease_ttl: `${call.props.leaseHours}h` };
    await vault(call, "POST", `sys/mounts/${call.id}/tune`, config);
  },

  delete: (call) => vault(call, "DELETE", `sys/mounts/${call.id}`),
});
