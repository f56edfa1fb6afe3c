// A careless resource with the option `id`. Its server is the folder `server` beside it, and a write overwrites.
// The file `.revoked` there fails every delete, and hides every note.
import { resource } from "@denobridge/script-sdk";

interface Note {
  name: string;
  text: string;
}

const Props = {
  "~standard": {
    validate: (value: unknown) => ({ value: value as Note }),
    types: undefined as { input: Note; output: Note } | undefined,
    jsonSchema: { input: describe, output: describe },
  },
};

function describe() {
  const properties = { name: { type: "string" }, text: { type: "string" } };
  return { type: "object", properties, required: ["name", "text"] };
}

const file = (name: string) => new URL(`server/${name}`, import.meta.url);
const stat = (name: string) => Deno.stat(file(name)).catch(() => undefined);
const put = ({ props }: { props: Note }) =>
  Deno.writeTextFile(file(props.name), props.text);

export default resource(Props).options({ id: "{name}" }).methods({
  create: put,
  update: put,

  async read({ key }) {
    if (!await stat(key.name) || await stat(".revoked")) {
      return { exists: false };
    }

    return { props: { ...key, text: await Deno.readTextFile(file(key.name)) } };
  },

  async delete({ key }) {
    if (await stat(".revoked")) throw new Error("the token is revoked");
    await Deno.remove(file(key.name));
  },
});
