import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";

const REQUEST_TIMEOUT_MS = 10_000;

const Props = z.object({
  url: z.url().describe("The URL that must return a 2xx status."),
  timeoutSeconds: z.int().positive().default(300),
  triggers: z.record(z.string(), z.string()).optional()
    .describe("Values whose change repeats the check, such as a version."),
});

/** Throws unless the service is healthy. */
async function probe(url: string, stop: AbortSignal): Promise<true> {
  const timeout = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  const signal = AbortSignal.any([stop, timeout]);

  const response = await fetch(url, { signal });
  await response.body?.cancel();
  if (!response.ok) throw new Error(`status ${response.status}`);
  return true;
}

export default resource(Props).options({
  description: "Waits until a service is healthy.",
}).methods({
  async create({ props: { url, timeoutSeconds }, waitFor }) {
    const options = { timeoutSeconds, retryErrors: true };
    await waitFor(url, (signal) => probe(url, signal), options);
  },
});
