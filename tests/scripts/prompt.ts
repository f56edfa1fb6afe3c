// Runs a program that reads from the terminal, as ssh and sudo do.
import { serve } from "./rpc.ts";

await serve({
  async read() {
    const prompt = new Deno.Command("head", { args: ["-n1", "/dev/tty"] });
    const { success } = await prompt.output();
    return { result: { success } };
  },
});
