// A resource that manages a DNS record.
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";
import { dns, DnsRecord, toPath } from "./_api.ts";

/** The TTL to use if `ttl` is omitted. */
const DEFAULT_TTL = 300;

const Props = DnsRecord.partial({ ttl: true }).refine(
  ({ type, value }) => type !== "A" || z.ipv4().safeParse(value).success,
  { path: ["value"], error: "An A record requires an IPv4 address" },
).meta({
  examples: [
    { zone: "example.org", name: "check-a", type: "A", value: "192.0.2.1" },
    { zone: "example.org", name: "check-b", type: "TXT", value: "B", ttl: 60 },
  ],
});

const State = z.object({ fqdn: z.string() });

type Key = Pick<DnsRecord, "zone" | "name" | "type">;

const stateOf = ({ zone, name }: Key) => ({ fqdn: `${name}.${zone}` });

function pathOf({ zone, name, type }: Key): string {
  return toPath("zones", zone, "records", name, type);
}

export default resource(Props, State).options({
  id: "{zone}/{name}/{type}",
  schema: { list: z.object({ zone: z.string() }) },
}).methods({
  async create(call) {
    const { props } = call;
    const body = { ...props, ttl: props.ttl ?? DEFAULT_TTL };

    const api = await dns(call);
    await api.request("POST", toPath("zones", props.zone, "records"), { body });
    return { state: stateOf(props) };
  },

  async read(call) {
    const api = await dns(call);
    const found = await api.find<DnsRecord>(pathOf(call.key), call.signal);
    if (!found) return { exists: false };

    // Omit an unconfigured default, so that it does not appear as drift.
    const { ttl, ...props } = found;
    const isDefault = call.props?.ttl == null && ttl === DEFAULT_TTL;
    return { props: isDefault ? props : found, state: stateOf(found) };
  },

  async update(call) {
    const { key, props, signal } = call;
    const body = { value: props.value, ttl: props.ttl ?? DEFAULT_TTL };

    const api = await dns(call);
    await api.request("PATCH", pathOf(key), { body, signal });
    return { state: stateOf(props) };
  },

  async delete(call) {
    const api = await dns(call);
    await api.remove(pathOf(call.key), call.signal);
  },

  async list(call) {
    const { props, signal } = call;
    const api = await dns(call);

    const path = toPath("zones", props.zone, "records");
    const records = await api.request<DnsRecord[]>("GET", path, { signal });

    const objects = records.map((record) => ({
      key: { zone: record.zone, name: record.name, type: record.type },
      displayName: `${stateOf(record).fqdn} ${record.type} ${record.value}`,
      props: record,
      state: stateOf(record),
    }));
    return { objects };
  },
});
