// The mount resource of release 1. `migrateState` in ../mount.ts upgrades its state.
import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "zod";
import { vault } from "../_client.ts";

const Props = z.object({
  name: z.string().meta({ "x-replaces": true }),
  leaseHours: z.number().positive(),
});

type Mounts = Record<string, { config: { default_lease_ttl: number } }>;

export default new ZodResourceProvider(Props, {
  async create({ name, leaseHours }, context) {
    const config = { default_lease_ttl: `${leaseHours}h` };
    await vault(context, "POST", `sys/mounts/${name}`, { type: "kv", config });
    return { id: name };
  },

  async read(name, _props, context) {
    const mounts = await vault<Mounts>(context, "GET", "sys/mounts");
    const config = mounts?.[`${name}/`]?.config;
    if (!config) return { exists: false };
    return { props: { name, leaseHours: config.default_lease_ttl / 3600 } };
  },

  async update(name, { leaseHours }, _current, _state, context) {
    const config = { default_lease_ttl: `${leaseHours}h` };
    await vault(context, "POST", `sys/mounts/${name}/tune`, config);
  },

  async delete(name, _props, _state, context) {
    await vault(context, "DELETE", `sys/mounts/${name}`);
  },
});
