// Manages a text file.
import { ResourceProvider } from "../../../../libraries/typescript/mod.ts";

type Props = { filePath: string; text: string };

const props = {
  type: "object",
  properties: {
    filePath: { type: "string", "x-replaces": true },
    text: { type: "string" },
  },
  required: ["filePath", "text"],
} as const;
const state = {
  type: "object",
  properties: { textLength: { type: "integer" } },
  required: ["textLength"],
} as const;

export default new ResourceProvider<Props, { textLength: number }>({
  async create({ filePath, text }) {
    await Deno.writeTextFile(filePath, text, { createNew: true });
    return { id: filePath, state: { textLength: text.length } };
  },
  async read(id) {
    const text = await Deno.readTextFile(id);
    return {
      props: { filePath: id, text },
      state: { textLength: text.length },
    };
  },
  async update(id, { text }) {
    await Deno.writeTextFile(id, text);
    return { textLength: text.length };
  },
  delete: (id) => Deno.remove(id),
}, { schema: { props, state } });
