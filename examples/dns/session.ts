// An ephemeral resource that issues a token for one zone, and revokes it at the
// end of the run.
//
//   props   { zone }
//   result  { zone }, and { token } under `sensitive`
import { EphemeralResourceProvider } from "@denobridge/script-sdk";
import { Api } from "./api.ts";

export interface Result {
  zone: string;
  /** Never displayed or stored in state. */
  sensitive: { token: string };
}

interface Session {
  id: string;
  token: string;
  /** A Unix timestamp in seconds. */
  expires: number;
}

/** Renews one minute before expiry. */
const renewAt = ({ expires }: Session) => expires - 60;

export default new EphemeralResourceProvider<
  { zone: string },
  Result,
  { id: string }
>({
  async open({ zone }, context) {
    const path = `/zones/${zone}/sessions`;
    const session = await new Api(context).call<Session>("POST", path);
    return {
      result: { zone, sensitive: { token: session.token } },
      renewAt: renewAt(session),
      privateData: { id: session.id },
    };
  },

  async renew({ id }, context) {
    const path = `/sessions/${id}`;
    const session = await new Api(context).call<Session>("PATCH", path);
    return { renewAt: renewAt(session) };
  },

  async close({ id }, context) {
    await new Api(context).remove(`/sessions/${id}`);
  },
});
