import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { vault } from "./_client.ts";

// Vault converts policy names to lower case and sorts them.
const Policy = z.string().meta({ "x-equality": "case-insensitive" });

// Vault stores 192.0.2.1/32 as 192.0.2.1.
const shorten = (cidr: string) => cidr.replace(/\/32$/, "");
const Cidr = z.union([z.cidrv4(), z.ipv4()]).meta({
  "x-equality": (a: string, b: string) => shorten(a) === shorten(b),
});

const Props = z.object({
  name: z.string().regex(/^\w([\w.-]*\w)?$/).default(() =>
    `role-${crypto.randomUUID()}`
  ),
  // Use `unordered` only if the order has no meaning, unlike in a list of rules.
  policies: z.array(Policy).optional().meta({
    "x-equality": ["unordered", "empty-is-absent"],
  }),
  boundCidrs: z.array(Cidr).optional().meta({
    "x-equality": "empty-is-absent",
  }),
  maxUses: z.int().min(0).max(100).default(0).meta({
    description: "How often a token can be used; 0 is unlimited.",
  }),
}).meta({
  examples: [
    { name: "check-a", policies: ["Web", "audit"] },
    { name: "check-b", boundCidrs: ["192.0.2.1/32"], maxUses: 3 },
  ],
});

interface Role {
  allowed_policies?: string[];
  token_bound_cidrs?: string[];
  token_num_uses?: number;
}

const path = (name: string) => `auth/token/roles/${name}`;

function toRole(props: z.infer<typeof Props>): Role {
  return {
    allowed_policies: props.policies ?? [],
    token_bound_cidrs: props.boundCidrs ?? [],
    token_num_uses: props.maxUses,
  };
}

export default resource(Props).options({
  description: "A template for tokens.",
  id: "{name}",
}).methods({
  async create(call) {
    const client = await vault(call);
    await client.write(path(call.key.name), toRole(call.props));
  },

  async read(call) {
    const client = await vault(call);
    const role = await client.read<Role>(path(call.key.name), call.signal);
    if (!role) return { exists: false };

    return {
      props: {
        policies: role.allowed_policies,
        boundCidrs: role.token_bound_cidrs,
        maxUses: role.token_num_uses ?? 0,
      },
    };
  },

  async update(call) {
    const client = await vault(call);
    await client.write(path(call.key.name), toRole(call.props), call.signal);
  },

  async delete(call) {
    const client = await vault(call);
    await client.remove(path(call.key.name), call.signal);
  },
});
