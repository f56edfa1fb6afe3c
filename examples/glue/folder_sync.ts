import { resource } from "@denobridge/script-sdk";
import { dirname, join } from "node:path";
import { z } from "npm:zod@^4.3.6";
import { checksum } from "./_checksum.ts";

const Props = z.object({
  source: z.string().meta({ "x-contents": true })
    .describe("The folder to copy."),
  target: z.string().meta({ "x-replaces": true })
    .describe("The folder to copy to. Other files in it are left alone."),
});

const State = z.object({
  files: z.record(z.string(), z.string())
    .describe("The checksum of each copied file, by relative path."),
});

type Files = Record<string, string>;

/** Returns the checksums of all files below `root`. Skips symbolic links. */
async function scan(root: string, prefix = ""): Promise<Files> {
  const files: Files = {};
  for await (const entry of Deno.readDir(join(root, prefix))) {
    const path = prefix + entry.name;
    if (entry.isDirectory) {
      Object.assign(files, await scan(root, `${path}/`));
    } else if (entry.isFile) {
      files[path] = checksum(await Deno.readFile(join(root, path)));
    }
  }
  return files;
}

function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}

/** Removes a file, and the folders below `root` that this leaves empty. */
async function remove(root: string, path: string) {
  await Deno.remove(join(root, path)).catch(ignoreNotFound);

  const parent = dirname(path);
  if (parent === ".") return;

  const listing = Deno.readDir(join(root, parent));
  const siblings = await Array.fromAsync(listing).catch(ignoreNotFound);
  if (!siblings?.length) await remove(root, parent);
}

async function sync(
  { source, target }: z.infer<typeof Props>,
  copied: Files,
  signal: AbortSignal,
) {
  const files = await scan(source);

  // Remove first, because a folder may take the name of a removed file.
  for (const path of Object.keys(copied)) {
    if (!Object.hasOwn(files, path)) await remove(target, path);
  }

  for (const path of Object.keys(files)) {
    signal.throwIfAborted();
    if (files[path] === copied[path]) continue;

    const destination = join(target, path);
    await Deno.mkdir(dirname(destination), { recursive: true });
    await Deno.copyFile(join(source, path), destination);
  }

  return { state: { files } };
}

export default resource(Props, State).options({
  description: "Keeps a copy of a folder up to date.",
}).methods({
  create: ({ props, signal }) => sync(props, {}, signal),

  // After a takeover, the state has no `files` yet.
  update: ({ props, state, signal }) => sync(props, state.files ?? {}, signal),

  async delete({ props, state }) {
    for (const path of Object.keys(state.files ?? {})) {
      await remove(props.target, path);
    }
  },
});
