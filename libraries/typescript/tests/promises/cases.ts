// Every case, in the order that the scripts and `main.ts` share.
import "./reads.ts";
import "./writes.ts";
import "./immutable_props.ts";
import "./request_bodies.ts";
import "./masks.ts";
import "./facts.ts";
import "./confirmations.ts";

export { cases, define } from "./harness.ts";
