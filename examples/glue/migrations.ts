import { type PropsCall, resource } from "@denobridge/script-sdk";
import { join } from "node:path";
// @ts-types="npm:@types/pg@^8.15"
import pg from "npm:pg@^8.16";
import { z } from "npm:zod@^4.3.6";
import { checksum } from "./_checksum.ts";

const Props = z.object({
  databaseUrl: z.string().meta({ "x-sensitive": true })
    .describe("A URL such as `postgres://user:password@host/database`."),
  folder: z.string().meta({ "x-contents": true })
    .describe("The folder whose `.sql` files run in order of their names."),
});

type Props = z.infer<typeof Props>;

interface Migration {
  name: string;
  sql: string;
  checksum: string;
}

async function readMigrations(folder: string): Promise<Migration[]> {
  const entries = await Array.fromAsync(Deno.readDir(folder));
  const names = entries.map((entry) => entry.name)
    .filter((name) => name.endsWith(".sql"));

  const migrations = [];
  for (const name of names.sort()) {
    // Git may check out a file with either line ending.
    const text = await Deno.readTextFile(join(folder, name));
    const normalized = text.replaceAll("\r\n", "\n");
    migrations.push({ name, sql: text, checksum: checksum(normalized) });
  }
  return migrations;
}

/** Returns the pending migrations. Fails if an applied one was edited or removed. */
async function findPending(client: pg.Client, migrations: Migration[]) {
  const { rows } = await client.query<Omit<Migration, "sql">>(
    "SELECT name, checksum FROM applied_migrations",
  );

  const pending = new Map(migrations.map((file) => [file.name, file]));
  for (const { name, checksum } of rows) {
    if (pending.get(name)?.checksum !== checksum) {
      throw new Error(
        `${name} was edited or removed after it was applied. Restore the file and add a new migration.`,
      );
    }
    pending.delete(name);
  }
  return pending.values();
}

/** Applies all pending migrations in one transaction. */
async function applyPending(client: pg.Client, migrations: Migration[]) {
  await client.query("BEGIN");

  // A concurrent deployment waits here until this transaction ends.
  await client.query(
    "SELECT pg_advisory_xact_lock(hashtext('applied_migrations'))",
  );
  await client.query(
    "CREATE TABLE IF NOT EXISTS applied_migrations (name text PRIMARY KEY, checksum text NOT NULL)",
  );

  for (const { name, sql, checksum } of await findPending(client, migrations)) {
    await client.query(
      "INSERT INTO applied_migrations VALUES ($1, $2)",
      [name, checksum],
    );

    try {
      await client.query(sql);
    } catch (cause) {
      throw new Error(`${name} failed, so no migration was applied`, { cause });
    }
  }

  await client.query("COMMIT");
}

async function migrate({ props, signal }: PropsCall<Props>): Promise<void> {
  const migrations = await readMigrations(props.folder);

  const client = new pg.Client({
    connectionString: props.databaseUrl,
    connectionTimeoutMillis: 30_000,
  });
  await client.connect();

  // Closing the connection rolls back an unfinished transaction.
  const disconnect = () => client.end();
  signal.addEventListener("abort", disconnect);
  try {
    signal.throwIfAborted();
    await applyPending(client, migrations);
  } finally {
    signal.removeEventListener("abort", disconnect);
    await disconnect();
  }
}

export default resource(Props)
  .options({ description: "Applies SQL migrations to PostgreSQL." })
  .methods({ create: migrate, update: migrate });
