// A data source that reads the records of a DNS zone.
import { dataSource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Disk } from "./disk.ts";

const Props = z.strictObject({
  name: z.string().meta({ description: "The domain, such as `example.org`." }),
});

const Result = z.object({
  serial: z.int().meta({ description: "Increases with every change." }),
  records: z.array(z.object({
    name: z.string(),
    type: z.enum(["A", "CNAME", "TXT"]),
    value: z.string(),
  })),
});

export default dataSource(Props, Result).options({
  name: "Zone",
  description: "Reads a DNS zone.",
}).methods({
  async read({ props, config }) {
    const file = `zones/${props.name}.json`;
    const result = await new Disk(config).read<z.infer<typeof Result>>(file);
    if (!result) throw new Error(`Zone ${props.name} not found.`);
    return { result };
  },
});
