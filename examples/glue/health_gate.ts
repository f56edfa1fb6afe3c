import { ZodResourceProvider } from "@denobridge/script-sdk";
import { setTimeout as sleep } from "node:timers/promises";
import { z } from "npm:zod@^4.3.6";

const REQUEST_TIMEOUT_MS = 10_000;
const RETRY_INTERVAL_MS = 1_000;

const Props = z.object({
  url: z.url().describe("The URL that must return a 2xx status."),
  timeoutSeconds: z.int().positive().default(300),
  triggers: z.record(z.string(), z.string()).optional()
    .describe("Values whose change repeats the check, such as a version."),
});

/** Returns the reason why the service is unhealthy, or `null` if it is healthy. */
async function probe(url: string, stop: AbortSignal): Promise<string | null> {
  const timeout = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  const signal = AbortSignal.any([stop, timeout]);

  try {
    const response = await fetch(url, { signal });
    await response.body?.cancel();
    return response.ok ? null : `status ${response.status}`;
  } catch (error) {
    // Waiting cannot fix a missing permission.
    if (stop.aborted || error instanceof Deno.errors.NotCapable) throw error;
    return String(error);
  }
}

export default new ZodResourceProvider(Props, {
  async create({ url, timeoutSeconds }, context) {
    const deadline = AbortSignal.timeout(timeoutSeconds * 1000);
    const signal = AbortSignal.any([context.signal, deadline]);

    let problem: string | null = "no response";
    try {
      while ((problem = await probe(url, signal)) !== null) {
        context.progress(`Waiting for ${url}: ${problem}`);
        await sleep(RETRY_INTERVAL_MS, undefined, { signal });
      }
    } catch (error) {
      if (!deadline.aborted) throw error;
      throw new Error(
        `${url} is unhealthy after ${timeoutSeconds}s: ${problem}`,
      );
    }

    return { id: crypto.randomUUID() };
  },
}, { description: "Waits until a service is healthy." });
