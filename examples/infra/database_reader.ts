// A membership: one entry in a list that can only be written as a whole.
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { storage, type StoredDatabase } from "./_disk.ts";

const database = { $parent: "database.name" };

const Props = z.strictObject({
  database: z.string().min(1).meta({ description: "The database name." }),
  user: z.string().min(1).meta({ description: "The user who may read it." }),
}).meta({
  examples: [{ database, user: "ada" }, { database, user: "grace" }],
});

export default resource(Props).options({
  description: "Lets a user read a database.",
  // The list's owner comes first in the template. The database and all of its
  // readers then share one lock, so parallel writes cannot lose an entry.
  id: "{database}/{user}",
}).methods({
  async create(call) {
    const { database, user } = call.key;
    const disk = await storage(call);
    const stored = await disk.get<StoredDatabase>("databases", database);

    const readers = [...stored.readers ?? [], user];
    await disk.update("databases", database, { ...stored, readers });
  },

  async read(call) {
    const { database, user } = call.key;
    const disk = await storage(call);
    const stored = await disk.read<StoredDatabase>("databases", database);

    return stored?.readers?.includes(user) ? {} : { exists: false };
  },

  async delete(call) {
    const { database, user } = call.key;
    const disk = await storage(call);
    const stored = await disk.read<StoredDatabase>("databases", database);
    if (!stored?.readers) return;

    const readers = stored.readers.filter((reader) => reader !== user);
    await disk.update("databases", database, { ...stored, readers });
  },
});
