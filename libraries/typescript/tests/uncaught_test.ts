import { doesNotMatch, equal, match } from "node:assert/strict";
import { Child } from "./child.ts";

function startScript(): Child {
  return new Child("./scripts/callbacks.ts", "--allow-all");
}

Deno.test("an exception fails the call that it blocks", async () => {
  await using child = startScript();

  for (const start of ["timer", "microtask", "command", "file", "stream"]) {
    const { error } = await child.call("create", { start, ends: "never" });
    match(JSON.stringify(error), /object may exist.*in a callback/, start);
  }

  match((await child.end()).errors, /Uncaught exception: in a callback/);
});

Deno.test("a stalled process still fails the blocked call", async () => {
  await using child = startScript();

  for (const start of ["stalledTimer", "stalledCommand"]) {
    const { error } = await child.call("create", { start, ends: "never" });
    match(JSON.stringify(error), /one of its callbacks.*in a callback/, start);
  }

  doesNotMatch((await child.end()).errors, /Unhandled rejection/);
});

Deno.test("calls that throw the same value all fail", async () => {
  await using child = startScript();
  const params = { start: "together", ends: "never" };

  await child.send("create", params);
  await child.send("create", params);

  match(JSON.stringify(await child.next()), /one of its callbacks.*shared/);
  match(JSON.stringify(await child.next()), /one of its callbacks.*shared/);
});

Deno.test("a caught value does not affect later calls", async () => {
  await using child = startScript();
  const caught = { start: "sharedCaught", ends: "soon" };

  await child.call("create", caught);
  const rejected = { start: "sharedRejection", ends: "late" };
  const { result: warnings } = await child.call("create", rejected);
  equal(warnings, 1);

  await child.call("create", caught);
  const thrown = { start: "sharedMicrotask", ends: "never" };
  const { error } = await child.call("create", thrown);
  match(JSON.stringify(error), /one of its callbacks.*shared/);
});

Deno.test("a caught exception is not reported", async () => {
  await using child = startScript();

  const params = { start: "caught", ends: "soon" };
  const { result: warnings } = await child.call("create", params);

  equal(warnings, 0);
  equal((await child.end()).errors, "");
});

Deno.test("a result within the grace period is kept", async () => {
  await using child = startScript();

  for (const start of ["timer", "stalledTimer", "stalledCommand"]) {
    const { result: warnings } = await child.call("create", { start });
    equal(warnings, 1, start);
  }
});

Deno.test("an exception leaves concurrent calls alone", async () => {
  await using child = startScript();
  const other = await child.send("create", { ends: "late" });
  const owner = await child.send("create", { start: "timer", ends: "never" });

  const responses = [await child.next(), await child.next()];
  equal(responses.find((response) => "error" in response)?.id, owner);
  equal(responses.find((response) => "result" in response)?.id, other);
});

Deno.test("rejections and unowned exceptions only warn", async () => {
  await using child = startScript();
  const starters = [
    "rejection",
    "asyncTask",
    "commandPromise",
    "filePromise",
    "background",
  ];

  for (const start of starters) {
    const { result } = await child.call("create", { start, ends: "late" });
    equal(result, 1, start);
  }
});

Deno.test("an interruption shows an unowned exception", async () => {
  await using child = startScript();
  const id = await child.send("create", { start: "background", ends: "never" });

  const cancel = { method: "$/cancelRequest", params: { id } };
  await child.write(`${JSON.stringify(cancel)}\n`);

  match(JSON.stringify(await child.next()), /may belong to it.*in a callback/);
});
