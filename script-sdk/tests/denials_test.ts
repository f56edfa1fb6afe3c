import { doesNotMatch, match } from "node:assert/strict";
import { Child } from "./child.ts";

Deno.test("recovers the denials that Node's modules hide", async () => {
  const flags = ["--no-prompt", "--allow-env", "--allow-run=false"];
  await using child = new Child("./scripts/denied.ts", ...flags);
  const errorOf = async (name: string) =>
    JSON.stringify((await child.call("read", { props: { name } })).error);

  match(await errorOf("shell"), /Requires run access to \\"\/bin\/sh\\"/);
  match(await errorOf("program"), /Requires run access to \\"true\\"/);
  match(await errorOf("host"), /Requires net access to \\"localhost/);
  doesNotMatch(await errorOf("failing"), /Requires/);
});
