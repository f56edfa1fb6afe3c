import { ResourceProvider } from "@denobridge/script-sdk";

interface Props {
  outcome: "ignore" | "replace" | "rethrow";
}

function runHelper({ outcome }: Props): void {
  try {
    new Deno.Command("true").outputSync();
  } catch (error) {
    if (outcome === "rethrow") throw error;
    if (outcome === "replace") throw new Error("Could not load credentials");
  }
}

export default new ResourceProvider<Props>({
  create(props) {
    runHelper(props);
    return { id: "one" };
  },
  delete: (_id, props) => runHelper(props),
});
