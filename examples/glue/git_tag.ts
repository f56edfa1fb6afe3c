import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";

const Props = z.object({ name: z.string(), ref: z.string() });
const State = z.object({ commit: z.string() });

async function git(args: string[]): Promise<string> {
  const command = new Deno.Command("git", { args, stderr: "inherit" });
  const result = await command.output();
  if (!result.success) {
    throw new Error(`git ${args[0]} failed`);
  }

  return new TextDecoder().decode(result.stdout).trim();
}

export default new ZodResourceProvider(Props, State, {
  async create({ name, ref }) {
    const commit = await git(["rev-parse", "--verify", ref]);
    await git(["push", "origin", `${commit}:refs/tags/${name}`]);
    return { id: name, state: { commit } };
  },

  async delete(_id, { name }) {
    await git(["push", "origin", `:refs/tags/${name}`]);
  },
});
