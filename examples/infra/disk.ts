// The file storage that all scripts in this directory share.

/** Stores objects as files under the provider's `root` directory. */
export class Disk {
  readonly #root: string;

  constructor(config: unknown) {
    const { root } = (config ?? {}) as { root?: string };
    if (!root) throw new Error("The provider configuration must set `root`.");
    this.#root = root;
  }

  path(name: string): string {
    return `${this.#root}/${name}`;
  }

  async write(name: string, content: unknown): Promise<void> {
    const path = this.path(name);
    await Deno.mkdir(path.slice(0, path.lastIndexOf("/")), { recursive: true });
    await Deno.writeTextFile(path, JSON.stringify(content) + "\n");
  }

  /** Returns `undefined` if the object does not exist. */
  async read<T>(name: string): Promise<T | undefined> {
    try {
      return JSON.parse(await Deno.readTextFile(this.path(name)));
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      throw error;
    }
  }

  /** Appends a line to a file. */
  async append(name: string, line: string): Promise<void> {
    await Deno.mkdir(this.#root, { recursive: true });
    await Deno.writeTextFile(this.path(name), line + "\n", { append: true });
  }

  /** Deletes an object. Succeeds if it does not exist. */
  async remove(name: string): Promise<void> {
    try {
      await Deno.remove(this.path(name));
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }
}
