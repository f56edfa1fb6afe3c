/**
 * Hashes the file or folder that a prop with `x-contents` names. Hashes are
 * stored in the state, so their format must never change.
 *
 * @module
 */

import { importNodeModule } from "./node_module.ts";

/** The value of a prop, and the names or relative paths to skip in a folder. */
export interface ContentsRequest {
  path: string | string[];
  exclude?: string[];
}

/** The part of `node:crypto` that hashes a stream, which Web Crypto cannot. */
interface Crypto {
  createHash(algorithm: "sha256"): {
    update(data: Uint8Array): void;
    digest(encoding: "hex"): string;
  };
}

/** Returns the hash of the contents, or `null` if a path does not exist. */
export async function hashContents(
  { path, exclude = [] }: ContentsRequest,
): Promise<string | null> {
  if (Array.isArray(path)) {
    const hashes: (string | null)[] = [];
    for (const item of path) {
      hashes.push(await hashContents({ path: item, exclude }));
    }
    return hashes.includes(null) ? null : await hashJson(hashes);
  }

  const info = await statIfExists(path);
  if (info === undefined) return null;
  if (info.isFile) return await hashFile(path);

  // Git's own files differ between checkouts.
  const excluded = [".git", ...exclude].map(toPattern);

  const entries: [string, string][] = [];
  for await (const file of listFiles(path, "", excluded, [info])) {
    entries.push([file, await hashFile(`${path}/${file}`)]);
  }
  return await hashJson(entries);
}

/**
 * Converts an entry of `exclude` to a pattern for relative paths. As in
 * `.gitignore`, a name without a folder matches at any depth.
 */
function toPattern(entry: string): RegExp {
  const glob = entry.replace(/\/+$/, "");
  const start = glob.includes("/") ? "^" : "(^|/)";

  const relative = glob.replace(/^\.?\//, "");
  const source = relative.replace(/\*\*\/|\W/g, (token) => {
    if (token === "**/") return "(.*/)?";
    return token === "*" ? "[^/]*" : `\\${token}`;
  });
  return new RegExp(`${start}${source}$`);
}

/** Yields the relative paths of the files below a folder, in a fixed order. */
async function* listFiles(
  root: string,
  prefix: string,
  excluded: RegExp[],
  ancestors: Deno.FileInfo[],
): AsyncGenerator<string> {
  const entries = await Array.fromAsync(Deno.readDir(`${root}/${prefix}`));
  const paths = entries.map(({ name }) => prefix + name);

  for (const path of paths.sort()) {
    if (excluded.some((pattern) => pattern.test(path))) continue;

    // Follow symbolic links, unless they are broken or form a cycle.
    const info = await statIfExists(`${root}/${path}`);
    if (info?.isFile) {
      yield path;
    } else if (info?.isDirectory && !isAmong(info, ancestors)) {
      yield* listFiles(root, `${path}/`, excluded, [...ancestors, info]);
    }
  }
}

/** Whether a folder is one of `others`, on a system that has inode numbers. */
function isAmong(folder: Deno.FileInfo, others: Deno.FileInfo[]): boolean {
  if (!folder.ino || !Number.isSafeInteger(folder.ino)) return false;
  return others.some(({ dev, ino }) =>
    dev === folder.dev && ino === folder.ino
  );
}

/** Returns the metadata of a path, or `undefined` if it does not exist. */
async function statIfExists(path: string): Promise<Deno.FileInfo | undefined> {
  try {
    return await Deno.stat(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** Returns the hash of a file's bytes. */
async function hashFile(path: string): Promise<string> {
  const file = await Deno.open(path);
  return await sha256(file.readable);
}

/** Returns the hash of a value's JSON text. */
function hashJson(value: unknown): Promise<string> {
  const bytes = new TextEncoder().encode(JSON.stringify(value));
  return sha256([bytes]);
}

/** Returns the SHA-256 hash of a sequence of bytes, in hexadecimal. */
async function sha256(
  chunks: AsyncIterable<Uint8Array> | Uint8Array[],
): Promise<string> {
  const { createHash } = await importNodeModule<Crypto>("crypto");

  const hash = createHash("sha256");
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest("hex");
}
