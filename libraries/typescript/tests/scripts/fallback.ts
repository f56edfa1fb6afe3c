// Sends requests before and after a command whose refusal it ignores.
import { get } from "node:http";
import { DatasourceProvider } from "../../mod.ts";

async function sendRequests(url: string): Promise<void> {
  await fetch(url).catch(() => {});
  await new Promise((resolve) =>
    get(url, (response) => response.resume().on("end", resolve))
      .on("error", resolve)
  );
}

new DatasourceProvider<{ url: string }, unknown>({
  async read({ url }) {
    await sendRequests(url);
    try {
      new Deno.Command("true").outputSync();
    } catch { /* A cloud SDK would try other credentials. */ }

    await sendRequests(url);
    return {};
  },
});
