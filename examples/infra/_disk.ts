// The client that all scripts share. It stands in for the client of a service.
import { connection } from "@denobridge/script-sdk";
import { dirname, join } from "node:path";

// `denobridge new sdk` generates this type in a package with its own library.
interface Config {
  root: string;
}

/** The content of a database's file. */
export interface StoredDatabase {
  owner: string;
  passwordHash?: string;
  key: string;
  readers?: string[];
}

/** Stores each object as the file `KIND/NAME.json` below a root directory. */
class Disk {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /** Creates an object. Fails if it exists, even in a parallel call. */
  async create(kind: string, name: string, content: unknown): Promise<void> {
    const path = this.#path(kind, name);
    await Deno.mkdir(dirname(path), { recursive: true });

    try {
      const options = { createNew: true, mode: 0o600 };
      await Deno.writeTextFile(path, serialize(content), options);
    } catch (error) {
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
      throw new Error(
        `${path} already exists. If a killed run left it, delete it.`,
      );
    }
  }

  /** Returns `undefined` if the object does not exist. */
  async read<T>(kind: string, name: string): Promise<T | undefined> {
    try {
      return await this.get<T>(kind, name);
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      throw error;
    }
  }

  /** Returns an object. Fails if it does not exist. */
  async get<T>(kind: string, name: string): Promise<T> {
    return JSON.parse(await Deno.readTextFile(this.#path(kind, name)));
  }

  /** Replaces an object's content. Fails if it does not exist. */
  async update(kind: string, name: string, content: unknown): Promise<void> {
    const path = this.#path(kind, name);
    await Deno.stat(path);

    // A killed run must not leave half of the content.
    const draft = `${path}.draft`;
    await Deno.writeTextFile(draft, serialize(content), { mode: 0o600 });
    await Deno.rename(draft, path);
  }

  /** Deletes an object. Succeeds if it does not exist. */
  async remove(kind: string, name: string): Promise<void> {
    try {
      await Deno.remove(this.#path(kind, name));
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }

  /** Appends a line to the file `journal`. */
  async log(line: string): Promise<void> {
    await Deno.mkdir(this.#root, { recursive: true });

    const path = join(this.#root, "journal");
    await Deno.writeTextFile(path, `${line}\n`, { append: true });
  }

  #path(kind: string, name: string): string {
    // Escaping keeps a name such as `../other` inside its folder.
    return join(this.#root, kind, `${encodeURIComponent(name)}.json`);
  }
}

function serialize(content: unknown): string {
  return `${JSON.stringify(content)}\n`;
}

export const storage = connection({
  open: ({ config }) => new Disk((config as Config).root),
});
