// A resource with secrets: a write-only password that is never stored in state,
// and a key that is stored as a sensitive value.
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Disk } from "./disk.ts";

const Props = z.strictObject({
  name: z.string().min(1).meta({ "x-replaces": true }),
  owner: z.string().default("admin"),
  writeOnly: z.strictObject({
    password: z.string().min(8).meta({ description: "The owner's password." }),
  }).optional(),
}).meta({
  examples: [
    { name: "example" },
    { name: "example", owner: "ada", writeOnly: { password: "correct horse" } },
  ],
});

const State = z.object({
  address: z.string(),
  sensitive: z.object({
    key: z.string().meta({ description: "The read-only access key." }),
  }),
});

interface Stored {
  owner: string;
  /** A digest of the password. */
  password?: string;
  key: string;
}

const file = (name: string) => `databases/${name}.json`;
const stateOf = (name: string, { key }: Stored) => ({
  address: `disk://${name}`,
  sensitive: { key },
});

async function digest(password?: string): Promise<string | undefined> {
  if (password === undefined) return undefined;
  const bytes = new TextEncoder().encode(password);
  const hash = await crypto.subtle.digest("SHA-256", bytes);
  return Array.from(new Uint8Array(hash).slice(0, 4), (byte) => {
    return byte.toString(16).padStart(2, "0");
  }).join("");
}

export default resource(Props, State).options({
  description: "A database with one owner.",
}).methods({
  async create({ props: { name, owner, writeOnly }, config }) {
    const stored: Stored = {
      owner,
      password: await digest(writeOnly?.password),
      key: `key-of-${name}-${crypto.randomUUID()}`,
    };
    await new Disk(config).write(file(name), stored);
    return { id: name, state: stateOf(name, stored) };
  },

  find: ({ props }) => ({ id: props.name }),

  async read({ id, config }) {
    const stored = await new Disk(config).read<Stored>(file(id));
    if (!stored) return { exists: false };

    const { owner } = stored;
    return { props: { name: id, owner }, state: stateOf(id, stored) };
  },

  async update({ id, props: { owner, writeOnly }, state, config }) {
    const disk = new Disk(config);
    const before = await disk.read<Stored>(file(id));
    const password = await digest(writeOnly?.password) ?? before?.password;

    const stored = { owner, password, key: state.sensitive.key };
    await disk.write(file(id), stored);
    return { state: stateOf(id, stored) };
  },

  delete: ({ id, config }) => new Disk(config).remove(file(id)),
});
