import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@^4.3.6";

const Props = z.object({ name: z.string(), ref: z.string() });
const State = z.object({ commit: z.string() });

export default resource(Props, State).methods({
  async create({ props, run }) {
    const commit = await run("git", ["rev-parse", "--verify", props.ref]);
    await run("git", ["push", "origin", `${commit}:refs/tags/${props.name}`]);
    return { state: { commit } };
  },

  async delete({ props, run }) {
    await run("git", ["push", "origin", `:refs/tags/${props.name}`]);
  },
});
