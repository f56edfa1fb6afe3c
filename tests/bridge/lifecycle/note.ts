import { ResourceProvider } from "../../../libraries/typescript/mod.ts";

interface Props {
  path: string;
  text: string;
}

interface State {
  receipt: string;
}

const props = {
  type: "object",
  properties: {
    path: { type: "string", "x-replaces": true },
    text: { type: "string" },
  },
  required: ["path", "text"],
} as const;

const state = {
  type: "object",
  properties: { receipt: { type: "string", "x-sensitive": true } },
  required: ["receipt"],
} as const;

function write({ path, text }: Props): State {
  Deno.writeTextFileSync(path, text);

  return { receipt: `wrote ${text}` };
}

export default new ResourceProvider<Props, State>({
  create: (props) => ({ id: props.path, state: write(props) }),
  read(path) {
    try {
      const text = Deno.readTextFileSync(path);

      return { props: { path, text }, state: { receipt: `wrote ${text}` } };
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return { exists: false };
      throw error;
    }
  },
  update: (_id, next) => write(next),
  delete: (path) => Deno.removeSync(path),
}, { schema: { props, state } });
