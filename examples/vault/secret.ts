import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "zod";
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

export default new ZodResourceProvider(Props, {
  async create({ mount, name, dataJson }, context) {
    const id = `${mount}/${name}`;
    if (await vault(context, "GET", id)) {
      throw new Error(`The secret ${id} already exists. Import it instead.`);
    }
    await vault(context, "POST", id, JSON.parse(dataJson));
    return { id };
  },

  async read(id, _props, context) {
    const data = await vault(context, "GET", id);
    if (!data) return { exists: false };
    const [mount, ...rest] = id.split("/");
    return {
      props: { mount, name: rest.join("/"), dataJson: JSON.stringify(data) },
    };
  },

  async update(id, { dataJson }, _current, _state, context) {
    await vault(context, "POST", id, JSON.parse(dataJson));
  },

  async delete(id, _props, _state, context) {
    await vault(context, "DELETE", id);
  },
}, { description: "A secret in an unversioned key-value engine." });
