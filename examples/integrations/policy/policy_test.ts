import { deepEqual, equal, rejects } from "node:assert/strict";
import { startIntegration } from "@denobridge/script-sdk/testing";
import policy from "./policy.ts";
import rules from "./rules.json" with { type: "json" };
import { checked } from "./rules.ts";

const server = { name: "web", size: "small", tags: { team: "a" } };

Deno.test("a compliant resource passes", async () => {
  await using under = await startIntegration(policy);
  const event = { proposed_state: server };
  deepEqual(await under.ask("prePlan", event), { status: "pass" });
});

Deno.test("a denial lists every violated rule", async () => {
  await using under = await startIntegration(policy);
  const event = { proposed_state: { name: "Web 1", size: "large" } };
  deepEqual(await under.ask("prePlan", event), {
    status: "fail",
    messages: [
      "team-tag: missing tags.team; add a tag for the owning team",
      'names: invalid name "Web 1"; use lowercase letters, digits and hyphens',
      'sizes: invalid size "large"; large servers require approval',
    ],
    metadata: { broken_rules: ["team-tag", "names", "sizes"] },
  });
});

Deno.test("a rule of severity warn only warns", async () => {
  await using under = await startIntegration(policy);
  const event = { proposed_state: { ...server, size: "large" } };
  equal((await under.ask("prePlan", event)).status, "warn");
});

Deno.test("types can be forbidden, or protected from deletion", async () => {
  await using under = await startIntegration(policy);
  const key = { type: "aws_iam_access_key" };
  const made = { resource: key, proposed_state: {} };
  equal((await under.ask("prePlan", made)).status, "fail");
  const gone = {
    resource: { type: "aws_db_instance" },
    prior_state: server,
    proposed_state: null,
  };
  equal((await under.ask("prePlan", gone)).status, "fail");
  const replaced = { resource: gone.resource, action: "replace" } as const;
  equal((await under.ask("postPlan", replaced)).status, "fail");
  const server_gone = { prior_state: server, proposed_state: null };
  equal((await under.ask("prePlan", server_gone)).status, "pass");
});

Deno.test("a required tag can be redacted, but not unknown", async () => {
  await using under = await startIntegration(policy);
  const { tags: _, ...untagged } = server;
  const unknown = {
    proposed_state: untagged,
    unknown: { proposed_state: ["tags"] },
  };
  equal((await under.ask("prePlan", unknown)).status, "undecided");
  const redacted = {
    proposed_state: untagged,
    redacted: { proposed_state: ["tags.team"] },
  };
  equal((await under.ask("prePlan", redacted)).status, "pass");
  const applied = { action: "create" as const, planned_state: untagged };
  equal((await under.ask("preApply", applied)).status, "fail");
  const nothing = { action: "no-op" as const, planned_state: untagged };
  equal((await under.ask("preApply", nothing)).status, "pass");
});

Deno.test("a rule that needs a hidden value is undecided", async () => {
  await using under = await startIntegration(policy);

  const ask = (state: Record<string, unknown>, path: string) =>
    under.ask("prePlan", {
      proposed_state: state,
      unknown: { proposed_state: [path] },
    });

  const { name: _, ...unnamed } = server;
  equal((await ask(unnamed, "name")).status, "undecided");
  equal((await ask(server, "id")).status, "pass");
});

Deno.test("rules can be in the configuration file, and are checked", async () => {
  const own = [{ name: "none", forbid: true, message: "nothing at all" }];
  await using under = await startIntegration(policy, { rules: own });
  equal(
    (await under.ask("prePlan", { proposed_state: server })).status,
    "fail",
  );
  const wrong = [{ name: "x", requires: ["tags"], message: "m" }];
  await rejects(
    startIntegration(policy, { rules: wrong }),
    /rule x: unknown "requires"/,
  );
  deepEqual(checked(rules), rules);
});
