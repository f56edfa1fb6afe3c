// A data source that lists the records in a zone.
import { dataSource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Api, DnsRecord } from "./api.ts";

const Props = z.object({ zone: z.string() });

const Result = z.object({
  serial: z.int().describe("Increases with every change."),
  records: z.array(DnsRecord),
});

export default dataSource(Props, Result).methods({
  async read(call) {
    const api = new Api(call);
    const path = `/zones/${call.props.zone}`;

    const zone = await api.find<{ serial: number }>(path);
    if (!zone) throw new Error(`Zone ${call.props.zone} not found.`);

    const records = await api.request<DnsRecord[]>("GET", `${path}/records`);
    return { result: { serial: zone.serial, records } };
  },
});
