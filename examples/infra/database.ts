// A resource with secrets: a write-only password that Terraform never stores,
// and a key that is stored as a sensitive output.
import { resource } from "@denobridge/script-sdk";
import { scryptSync } from "node:crypto";
import { z } from "npm:zod@4";
import { storage, type StoredDatabase } from "./_disk.ts";

const Props = z.strictObject({
  name: z.string().regex(/^[a-z0-9-]{1,63}$/),
  owner: z.string().default("admin"),
  // Users set `password` as a top-level attribute, from an ephemeral variable.
  writeOnly: z.strictObject({
    password: z.string().min(8).meta({ description: "The owner's password." }),
  }).optional(),
}).meta({
  examples: [
    { name: "check-a" },
    { name: "check-b", owner: "ada", writeOnly: { password: "correct horse" } },
  ],
});

const State = z.object({
  address: z.string().meta({ "x-stable": true }),
  key: z.string().meta({
    description: "The read-only access key.",
    "x-sensitive": true,
    "x-stable": true,
  }),
});

function stateOf(name: string, { key }: StoredDatabase) {
  return { address: `disk://${name}`, key };
}

/** Returns `SALT:HASH`, as a database server would store it. */
function hashPassword(password: string): string {
  const salt = crypto.randomUUID();
  return `${salt}:${scryptSync(password, salt, 32).toString("hex")}`;
}

export default resource(Props, State).options({
  description: "A database with one owner.",
  id: "{name}",
  // Other updates must not reset a password that the owner has changed.
  omitUnchanged: true,
}).methods({
  async create(call) {
    const { name, owner, writeOnly } = call.props;
    const stored: StoredDatabase = { owner, key: crypto.randomUUID() };
    if (writeOnly) stored.passwordHash = hashPassword(writeOnly.password);

    const disk = await storage(call);
    await disk.create("databases", name, stored);
    return { state: stateOf(name, stored) };
  },

  async read(call) {
    const disk = await storage(call);
    const stored = await disk.read<StoredDatabase>("databases", call.key.name);
    if (!stored) return { exists: false };

    // If a server can mask or omit the key, mark it "x-unreadable" instead, and
    // return it only from `create`. Otherwise, a refresh would store the mask.
    const props = { owner: stored.owner };
    return { props, state: stateOf(call.key.name, stored) };
  },

  async update(call) {
    const disk = await storage(call);
    const stored = await disk.get<StoredDatabase>("databases", call.key.name);

    const { owner, writeOnly } = call.props;
    stored.owner = owner;
    if (writeOnly) stored.passwordHash = hashPassword(writeOnly.password);

    await disk.update("databases", call.key.name, stored);
    return { state: stateOf(call.key.name, stored) };
  },

  async delete(call) {
    const disk = await storage(call);
    await disk.remove("databases", call.key.name);
  },
});
