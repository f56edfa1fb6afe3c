# shellcheck shell=bash
# Sourced by the cases in `glue`. Writes the package ./glue, whose scripts append each change to the file `journal`.
export XDG_CACHE_HOME=$SANDBOX/cache
mkdir glue site
echo '{ "version": "1.0.0", "edition": 3, "permissions": { "*": ["read", "write", "run", "env"] } }' > glue/denobridge.json

# resource NAME OUTPUTS [OPTIONS] < METHODS: writes a resource with the prop `name`.
resource() {
  cat > "glue/$1.ts" <<END
import { ResourceProvider } from "@denobridge/script-sdk";
const note = (text: string) => Deno.writeTextFileSync("journal", text + "\n", { append: true });
export default new ResourceProvider<any, any>({
$(cat)
}, { ${3:+$3, }schema: {
  props: { type: "object", properties: { name: { type: "string" } }, required: ["name"] },
  state: { type: "object", properties: { $2 } },
} });
END
}

# Prints and clears the journal.
journal() {
  [ ! -e journal ] || sort journal
  rm -f journal
}

# Has only `create`, which fails after it has reported the ID if the file `broken` exists.
resource job 'apiKey: { type: "string" }, info: { type: "object", properties: { createdBy: { type: "string" } } }' <<'END'
  async create({ name }, context) {
    note(`create job ${name}`);
    await context.reportId(name);
    const command = `echo new-secret; if [ -e broken ]; then echo the disk is full >&2; exit 3; fi`;
    const { code } = await new Deno.Command("sh", { args: ["-c", command] }).spawn().status;
    if (code !== 0) throw new Error(`the command exited with ${code}`);
    return { id: name, state: {} };
  },
END

# Follows the files in `site`.
resource folder 'files: { type: "string" }' 'alwaysPlan: true' <<'END'
  create: ({ name }) => ({ id: name, state: { files: list() } }),
  update(id) {
    note(`update folder ${id}`);
    return { files: list() };
  },
  modifyPlan: (_id, type) => type === "delete" ? undefined : { plannedState: { files: list() } },
END
echo 'function list() { return [...Deno.readDirSync("site")].map((entry) => entry.name).sort().join(); }' >> glue/folder.ts

# Manages the file that `name` names.
resource database 'size: { type: "number" }' <<'END'
  create({ name }) {
    note(`create database ${name}`);
    return { id: name, state: { size: 0 } };
  },
  read(_id, props) {
    try {
      return { props, state: { size: Deno.statSync(props.name).size } };
    } catch {
      return { exists: false };
    }
  },
  delete: (id) => note(`delete database ${id}`),
END
