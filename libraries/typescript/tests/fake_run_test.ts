import { deepEqual, equal, rejects } from "node:assert/strict";
import { CommandError, DatasourceProvider, ResourceProvider } from "../mod.ts";
import { createCall } from "../src/call/call.ts";
import { type FakeRun, read, resource } from "../testing.ts";

const lookup = new DatasourceProvider<object, { text: string }>({
  async read(options, context) {
    const { run } = createCall(context, {});
    return { text: await run("echo", ["real"], options) };
  },
});

Deno.test("a fake replaces `run` for one call", async () => {
  const run: FakeRun = (program, args, { cwd }) =>
    `${program} ${args} ${cwd}\n`;

  equal((await read(lookup, { cwd: "app" }, { run })).text, "echo real app");
  equal((await read(lookup, {})).text, "real");
  await rejects(read(lookup, { dir: "app" }, { run }), /Unknown option/);
});

Deno.test("a fake `run` can fail", async () => {
  const run = () => Promise.reject(new CommandError("No", { exitCode: 2 }));
  await rejects(read(lookup, {}, { run }), { exitCode: 2, stdout: "" });
});

Deno.test("a resource uses its fake `run` until it is deleted", async () => {
  const provider = new ResourceProvider<object>({
    async create(_props, context) {
      return { id: await createCall(context, {}).run("add") };
    },
    async delete(_id, _props, _state, context) {
      await createCall(context, {}).run("remove");
    },
  });

  const programs: string[] = [];
  const run: FakeRun = (program) => String(programs.push(program));
  {
    await using object = resource(provider, { run });
    await object.apply({});
  }

  deepEqual(programs, ["add", "remove"]);
});
