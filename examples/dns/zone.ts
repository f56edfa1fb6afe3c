// A data source that lists the records in a zone.
//
//   props   { zone }
//   result  { serial, records }
import { DatasourceProvider } from "@denobridge/script-sdk";
import { Api, type DnsRecord } from "./api.ts";

export interface Result {
  /** Increases with every change. */
  serial: number;
  records: DnsRecord[];
}

export default new DatasourceProvider<{ zone: string }, Result>({
  async read({ zone }, context) {
    const api = new Api(context);
    const found = await api.find<{ serial: number }>(`/zones/${zone}`);
    if (!found) throw new Error(`Zone ${zone} not found.`);
    return {
      serial: found.serial,
      records: await api.call("GET", `/zones/${zone}/records`),
    };
  },
});
