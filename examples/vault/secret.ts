import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { vault } from "./_client.ts";

const Props = z.object({
  mount: z.string().meta({ "x-replaces": true }),
  name: z.string().meta({ "x-replaces": true }),
  // Vault sorts the keys and drops the whitespace.
  dataJson: z.string().meta({ "x-equality": "json", "x-sensitive": true }),
}).meta({
  examples: [
    { mount: "cubbyhole", name: "example", dataJson: '{ "b": 1, "a": 2 }' },
    { mount: "cubbyhole", name: "example", dataJson: '{ "b": 3 }' },
  ],
});

export default resource(Props).options({
  description: "A secret in an unversioned key-value engine.",
}).methods({
  async create(call) {
    const { mount, name, dataJson } = call.props;
    const id = `${mount}/${name}`;
    await vault(call, "POST", id, JSON.parse(dataJson));
    return { id };
  },

  // Without this method, `create` would overwrite an existing secret.
  find: ({ props }) => ({ id: `${props.mount}/${props.name}` }),

  async read(call) {
    const data = await vault(call, "GET", call.id);
    if (!data) return { exists: false };

    const [mount, ...rest] = call.id.split("/");
    return {
      props: { mount, name: rest.join("/"), dataJson: JSON.stringify(data) },
    };
  },

  async update(call) {
    await vault(call, "POST", call.id, JSON.parse(call.props.dataJson));
  },

  delete: (call) => vault(call, "DELETE", call.id),
});
