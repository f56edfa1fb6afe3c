// An ephemeral resource that holds a lock for the duration of a run.
import { ephemeralResource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Disk } from "./disk.ts";

const Props = z.strictObject({ name: z.string() });

const Result = z.object({
  sensitive: z.object({
    token: z.string().meta({ description: "The lock's ownership token." }),
  }),
});

const file = (name: string) => `locks/${name}.json`;

export default ephemeralResource(Props, Result, Props).options({
  description: "A lock that is held until the end of a run.",
}).methods({
  async open({ props: { name }, config }) {
    const disk = new Disk(config);
    await disk.write(file(name), {});
    await disk.append("journal", `locked ${name}`);

    const token = `token-of-${name}`;
    return { result: { sensitive: { token } }, privateData: { name } };
  },

  async close({ privateData: { name }, config }) {
    const disk = new Disk(config);
    await disk.remove(file(name));
    await disk.append("journal", `unlocked ${name}`);
  },
});
