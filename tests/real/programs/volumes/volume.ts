// Returns its props as outputs. The output `label` is always absent.
import { ResourceProvider } from "../../../../libraries/typescript/mod.ts";

type Props = { size: number; stripes: { disk: string }[][] };
type State = { capacity: number; firstDisk: string; label?: string };

const stripe = {
  type: "array",
  items: {
    type: "object",
    properties: { disk: { type: "string" } },
    required: ["disk"],
  },
} as const;
const props = {
  type: "object",
  properties: {
    size: { type: "integer" },
    stripes: { type: "array", items: stripe },
  },
  required: ["size", "stripes"],
} as const;
const state = {
  type: "object",
  properties: {
    capacity: { type: "integer" },
    firstDisk: { type: "string" },
    label: { type: "string" },
  },
  required: ["capacity", "firstDisk"],
} as const;

const toState = ({ size, stripes }: Props): State => ({
  capacity: size,
  firstDisk: stripes[0][0].disk,
});

export default new ResourceProvider<Props, State>({
  create: (props) => Promise.resolve({ id: "volume", state: toState(props) }),
  read: (_id, props) =>
    Promise.resolve({ props: props!, state: toState(props!) }),
  update: (_id, props) => Promise.resolve(toState(props)),
  delete: () => Promise.resolve(),
}, { schema: { props, state } });
