/**
 * Hashes the file or folder that a prop with `x-contents` names. Hashes are
 * stored in the state, so their format must never change.
 *
 * @module
 */

import { importNodeModule } from "../runtime/node_module.ts";

/** The parameters of `hashContents`. */
export interface ContentsRequest {
  /** The value of the prop. */
  path: string | string[];
  /** The names or relative paths to skip in a folder. */
  exclude?: string[];
  /** The hash in the state. */
  stored?: string;
}

/** The part of `node:crypto` that hashes a stream, which Web Crypto cannot. */
interface Crypto {
  createHash(algorithm: "sha256"): {
    update(data: Uint8Array | string): void;
    digest(encoding: "hex"): string;
  };
}

/** The files that Terragrunt, macOS and Windows add to folders. */
const SYSTEM_FILES = [
  ".terragrunt-*",
  ".DS_Store",
  "._*",
  "Thumbs.db",
  "ehthumbs.db",
  "desktop.ini",
  "Desktop.ini",
];

const BUFFER_BYTES = 256 * 1024;

/** The longest time for which hashing delays the process's other calls. */
const TIME_SLICE_MS = 20;

/** Returns the hash of the contents, or `null` if a path does not exist. */
export async function hashContents(
  { path, exclude = [], stored }: ContentsRequest,
): Promise<string | null> {
  const hasher = new Hasher(await importNodeModule<Crypto>("crypto"));

  // Git's own files differ between checkouts.
  const excluded = [".git", ...exclude];
  const hash = await hasher.hashPaths(path, [...excluded, ...SYSTEM_FILES]);
  if (hash === null || stored === undefined || hash === stored) return hash;

  // A hash from version 0.5.0 includes the system's files.
  return await hasher.hashPaths(path, excluded) === stored ? stored : hash;
}

/**
 * Hashes files for one request. It reads synchronously, which takes a fraction
 * of the CPU time for small files.
 */
class Hasher {
  readonly #crypto: Crypto;
  readonly #buffer = new Uint8Array(BUFFER_BYTES);
  readonly #fileHashes = new Map<string, string>();
  #sliceStart = performance.now();

  constructor(crypto: Crypto) {
    this.#crypto = crypto;
  }

  /** Returns the hash of one or more paths, or `null` if one does not exist. */
  async hashPaths(
    path: string | string[],
    exclude: string[],
  ): Promise<string | null> {
    if (Array.isArray(path)) {
      const hashes: (string | null)[] = [];
      for (const item of path) hashes.push(await this.hashPaths(item, exclude));
      return hashes.includes(null) ? null : this.#hashJson(hashes);
    }

    const info = statIfExists(path);
    if (info === undefined) return null;
    if (info.isFile) return await this.#hashFile(path);

    const entries: [string, string][] = [];
    for (const file of listFiles(path, "", exclude.map(toPattern), [info])) {
      entries.push([file, await this.#hashFile(`${path}/${file}`)]);
    }
    return this.#hashJson(entries);
  }

  /** Returns the hash of a file's bytes. */
  async #hashFile(path: string): Promise<string> {
    const known = this.#fileHashes.get(path);
    if (known !== undefined) return known;

    const hash = this.#crypto.createHash("sha256");
    const file = Deno.openSync(path);
    try {
      let length: number | null;
      do {
        length = file.readSync(this.#buffer);
        if (length) hash.update(this.#buffer.subarray(0, length));

        if (performance.now() - this.#sliceStart > TIME_SLICE_MS) {
          await new Promise((resolve) => setTimeout(resolve));
          this.#sliceStart = performance.now();
        }
      } while (length !== null);
    } finally {
      file.close();
    }

    const digest = hash.digest("hex");
    this.#fileHashes.set(path, digest);
    return digest;
  }

  /** Returns the hash of a value's JSON text. */
  #hashJson(value: unknown): string {
    const hash = this.#crypto.createHash("sha256");
    hash.update(JSON.stringify(value));
    return hash.digest("hex");
  }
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
function* listFiles(
  root: string,
  prefix: string,
  excluded: RegExp[],
  ancestors: Deno.FileInfo[],
): Generator<string> {
  const entries = [...Deno.readDirSync(`${root}/${prefix}`)];
  entries.sort((left, right) => left.name < right.name ? -1 : 1);

  for (const entry of entries) {
    const path = prefix + entry.name;
    if (excluded.some((pattern) => pattern.test(path))) continue;

    // Follow symbolic links, unless they are broken or form a cycle.
    const info = entry.isFile ? undefined : statIfExists(`${root}/${path}`);
    if (entry.isFile || info?.isFile) {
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
function statIfExists(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.statSync(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
