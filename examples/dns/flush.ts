// An action that flushes a zone from the DNS servers' caches.
import { action } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";
import { Api } from "./api.ts";

const Props = z.object({ zone: z.string(), servers: z.array(z.string()) });

export default action(Props).methods({
  async invoke({ props: { zone, servers }, config, signal, progress }) {
    const api = new Api({ config, signal });
    for (const [index, server] of servers.entries()) {
      await api.request("POST", `/servers/${server}/flush`, { zone });
      await progress(`${server}: flushed (${index + 1} of ${servers.length})`);
    }
  },
});
