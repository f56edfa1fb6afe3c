// A resource that manages a DNS record. Its ID is ZONE/NAME/TYPE.
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Api, DnsRecord } from "./api.ts";

/** The TTL to use if `ttl` is omitted. */
const DEFAULT_TTL = 300;

const Props = DnsRecord.partial({ ttl: true }).refine(
  ({ type, value }) => type !== "A" || z.ipv4().safeParse(value).success,
  { path: ["value"], error: "An A record requires an IPv4 address" },
);

const State = z.object({ fqdn: z.string() });

type Props = z.infer<typeof Props>;

const idOf = ({ zone, name, type }: Props) => `${zone}/${name}/${type}`;
const stateOf = ({ zone, name }: Props) => ({ fqdn: `${name}.${zone}` });

function pathOf(id: string): string {
  const [zone, name, type] = id.split("/");
  return `/zones/${zone}/records/${name}/${type}`;
}

export default resource(Props, State).options({
  schema: { list: z.object({ zone: z.string() }) },
}).methods({
  async create(call) {
    const { props } = call;
    const record = { ...props, ttl: props.ttl ?? DEFAULT_TTL };
    await new Api(call).request("POST", `/zones/${props.zone}/records`, record);
    return { id: idOf(props), state: stateOf(props) };
  },

  // The props determine the ID, so `read` decides whether the record exists.
  find: ({ props }) => ({ id: idOf(props) }),

  async read(call) {
    const found = await new Api(call).find<DnsRecord>(pathOf(call.id));
    if (!found) return { exists: false };

    // Omit an unconfigured default, so that it does not appear as drift.
    const { ttl, ...props } = found;
    const isDefault = call.props?.ttl == null && ttl === DEFAULT_TTL;
    return { props: isDefault ? props : found, state: stateOf(found) };
  },

  async update(call) {
    const { value, ttl = DEFAULT_TTL } = call.props;
    await new Api(call).request("PATCH", pathOf(call.id), { value, ttl });
    return { state: call.state };
  },

  delete: (call) => new Api(call).remove(pathOf(call.id)),

  // A typed package would mark the parts of the ID with `x-replaces` instead.
  modifyPlan({ id, props }) {
    if (id && props) return { requiresReplacement: idOf(props) !== id };
  },

  async list(call) {
    const path = `/zones/${call.props.zone}/records`;
    const records = await new Api(call).request<DnsRecord[]>("GET", path);

    const objects = records.map((record) => ({
      id: idOf(record),
      displayName: `${stateOf(record).fqdn} ${record.type} ${record.value}`,
      props: record,
      state: stateOf(record),
    }));
    return { objects };
  },
});
