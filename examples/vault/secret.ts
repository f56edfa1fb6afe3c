import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { vault } from "./_client.ts";

function isJsonObject(text: string): boolean {
  try {
    return JSON.parse(text)?.constructor === Object;
  } catch {
    // The parser's message would quote the secret.
    return false;
  }
}

const mount = { $parent: "mount.path" };

const Props = z.object({
  mount: z.string().regex(/^[\w-]+$/),
  name: z.string().regex(/^\w[\w.-]*(\/\w[\w.-]*)*$/),
  // The state stores this value. For a password, which the server does not
  // return, use a write-only prop as in `infra/database.ts`.
  //
  // Vault sorts the keys and drops the whitespace.
  dataJson: z.string().refine(isJsonObject, "Expected a JSON object")
    .meta({ "x-equality": "json", "x-sensitive": true }),
}).meta({
  examples: [
    { mount, name: "check-a", dataJson: '{ "b": 1, "a": 2 }' },
    { mount, name: "team/check-b", dataJson: '{ "b": 3 }' },
  ],
});

function pathOf({ mount, name }: { mount: string; name: string }): string {
  return `${mount}/${name}`;
}

export default resource(Props).options({
  description: "A secret in an unversioned key-value engine.",
  id: "{mount}/{name}",
  // Secrets are independent, so they need not wait for others in their mount.
  lock: "{mount}/{name}",
}).methods({
  async create(call) {
    const client = await vault(call);
    await client.write(pathOf(call.key), JSON.parse(call.props.dataJson));
  },

  async read(call) {
    const client = await vault(call);

    // The state forgets a missing object, so `client.read` must have confirmed
    // that it is gone. Any other failure must throw.
    const data = await client.read(pathOf(call.key), call.signal);
    if (!data) return { exists: false };

    return { props: { dataJson: JSON.stringify(data) } };
  },

  async update(call) {
    const client = await vault(call);
    const data = JSON.parse(call.props.dataJson);
    await client.write(pathOf(call.key), data, call.signal);
  },

  async delete(call) {
    const client = await vault(call);
    await client.remove(pathOf(call.key), call.signal);
  },
});
