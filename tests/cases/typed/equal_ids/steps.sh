# A script's IDs need not be unique: a resource is deleted although another one has its ID.
# needs: deno, pulumi
# guard
. "$SUPPORT/infra.sh"
mkdir one two
cat > files/entry.ts <<'EOF'
import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";

const Entry = z.object({
  folder: z.string().meta({ "x-replaces": true }),
  name: z.string().meta({ "x-replaces": true }),
});

export default new ZodResourceProvider(Entry, {
  async create({ folder, name }) {
    await Deno.writeTextFile(`${folder}/${name}`, "");
    return { id: name };
  },
  read: (_name, props) => Promise.resolve({ props }),
  delete: (name, { folder }) => Deno.remove(`${folder}/${name}`),
});
EOF
quiet sdk ./files
stack
quiet pu_up
sed -i '/first:/d' Pulumi.yaml
quiet pu_up
ls one two
