import { type Call, resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";

const Props = z.object({
  name: z.string().regex(/^\w[\w./+-]*$/),
  ref: z.string().meta({
    description: "The revision to tag. The tag does not follow a moving ref.",
    "x-replaces": true,
    // The remote stores only the commit.
    "x-unreadable": true,
  }),
}).meta({
  examples: [
    { name: "check-a", ref: "HEAD" },
    { name: "check-b", ref: "HEAD~0" },
  ],
});

const State = z.object({ commit: z.string() });

/** Returns the commit of a tag in `origin`. Throws if `origin` is unreachable. */
async function getCommit(name: string, { run }: Call) {
  const tag = `refs/tags/${name}`;
  const listing = await run("git", ["ls-remote", "origin", tag, `${tag}^{}`]);

  const hashes = new Map<string, string>();
  for (const line of listing.split("\n")) {
    const [hash, ref] = line.split("\t");
    hashes.set(ref, hash);
  }

  // An annotated tag lists its commit under the suffix `^{}`.
  return hashes.get(`${tag}^{}`) ?? hashes.get(tag);
}

/** Returns the commit of a local revision. Throws if there is none. */
function resolve(ref: string, { run }: Call) {
  const revision = ["--end-of-options", `${ref}^{commit}`];
  return run("git", ["rev-parse", "--verify", ...revision]);
}

export default resource(Props, State).options({
  description: "A tag in the remote `origin`.",
  id: "{name}",
}).methods({
  async create(call) {
    const { props: { name, ref }, run } = call;
    const commit = await resolve(ref, call);

    await run("git", ["push", "origin", `${commit}:refs/tags/${name}`]);
    return { state: { commit } };
  },

  async read(call) {
    const commit = await getCommit(call.key.name, call);
    return commit ? { state: { commit } } : { exists: false };
  },

  // Both props replace the tag. This method lets an imported tag store its `ref`.
  update: ({ state }) => ({ state }),

  // A replacement deletes the tag first, so a mistyped `ref` must fail the plan.
  async modifyPlan(call) {
    if (call.previousProps && call.props?.ref) {
      await resolve(call.props.ref, call);
    }
  },

  // With the full name of a ref, Git accepts a missing tag.
  async delete({ key, run }) {
    await run("git", ["push", "origin", `:refs/tags/${key.name}`]);
  },
});
