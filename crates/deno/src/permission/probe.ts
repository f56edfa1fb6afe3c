// Attempts operations to find out which ones Deno permits.

const granted = (descriptor: object): boolean =>
  Deno.permissions.querySync(descriptor as Deno.PermissionDescriptor).state ===
    "granted";

const attempts: Record<string, (target: string) => unknown> = {
  read: (path) => Deno.readFileSync(path),
  write: (path) => Deno.writeTextFile(path, "").then(() => true),
  env: async (name) =>
    await permits(() => Deno.env.get(name)) || name in Deno.env.toObject(),
  sys: (name) => String(Deno[name as "loadavg" | "osUptime"]()),
  run: (path) => new Deno.Command(path).outputSync().success,
  ffi: (path) => granted({ name: "ffi", path }),
  import: (host) => granted({ name: "import", host }),
  net: async (host) => {
    const [hostname, port] = host.split(":");
    // Only the test's own listeners are contacted.
    if (hostname !== "127.0.0.1") return granted({ name: "net", host });
    (await Deno.connect({ hostname, port: Number(port) })).close();
    return true;
  },
};

async function permits(attempt: () => unknown): Promise<boolean> {
  try {
    return Boolean(await attempt());
  } catch (error) {
    if (error instanceof Deno.errors.NotCapable) return false;
    throw error;
  }
}

/** Returns the `KIND=TARGET` probes that succeed. */
export async function run(probes: string[]): Promise<string[]> {
  const permitted: string[] = [];
  for (const probe of probes) {
    const [kind, target] = probe.split("=");
    if (await permits(() => attempts[kind](target))) permitted.push(probe);
  }
  return permitted;
}
