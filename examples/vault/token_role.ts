import { type PropsCall, resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { vault } from "./_client.ts";

// Vault converts policy names to lower case and sorts them.
const Policy = z.string().meta({ "x-equality": "case-insensitive" });

// Vault stores 192.0.2.1/32 as 192.0.2.1.
const shorten = (cidr: string) => cidr.replace(/\/32$/, "");
const Cidr = z.union([z.cidrv4(), z.ipv4()]).meta({
  "x-equality": (a: string, b: string) => shorten(a) === shorten(b),
});

const Props = z.object({
  name: z.string().default(() => `role-${crypto.randomUUID()}`).meta({
    "x-replaces": true,
  }),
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
    { name: "example", policies: ["Web", "audit"] },
    { name: "example", boundCidrs: ["192.0.2.1/32"], maxUses: 3 },
  ],
});

interface Role {
  allowed_policies?: string[];
  token_bound_cidrs?: string[];
  token_num_uses?: number;
}

const path = (name: string) => `auth/token/roles/${name}`;

async function write(call: PropsCall<z.infer<typeof Props>>) {
  const { props } = call;
  await vault(call, "POST", path(props.name), {
    allowed_policies: props.policies ?? [],
    token_bound_cidrs: props.boundCidrs ?? [],
    token_num_uses: props.maxUses,
  });
}

export default resource(Props).options({
  description: "A template for tokens.",
}).methods({
  async create(call) {
    await write(call);
    return { id: call.props.name };
  },

  find: ({ props }) => ({ id: props.name }),

  async read(call) {
    const role = await vault<Role>(call, "GET", path(call.id));
    if (!role) return { exists: false };

    return {
      props: {
        name: call.id,
        policies: role.allowed_policies,
        boundCidrs: role.token_bound_cidrs,
        maxUses: role.token_num_uses ?? 0,
      },
    };
  },

  update: write,
  delete: (call) => vault(call, "DELETE", path(call.id)),
});
