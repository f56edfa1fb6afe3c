import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { resource, ResourceProvider } from "../mod.ts";
import "../testing.ts";
import { withCreateGrace } from "../src/runtime/create_grace.ts";
import { dispatch, lifecycle } from "../src/components/provider.ts";
import { isUnanswered } from "../src/errors/unanswered.ts";

const caller = {
  signal: new AbortController().signal,
  progress: () => Promise.resolve(),
};
const Any = { safeParse: (data: unknown) => ({ success: true, data }) };
const never = new Promise<void>(() => {});

function defineWithFind(find: () => unknown) {
  const methods = { create() {}, read: () => ({}), find };
  return resource(Any as never).methods(methods as never);
}

Deno.test("a class must opt in to find", () => {
  const methods = {
    create: () => ({ id: "a" }),
    read: () => ({ props: {} }),
    find: () => "a helper",
  };

  ok(!new ResourceProvider(methods)[lifecycle].find);
  ok(new ResourceProvider(methods, { find: true })[lifecycle].find);
  ok(defineWithFind(() => {})[lifecycle].find);
});

Deno.test("find returns an ID or nothing", async () => {
  const find = (result: unknown) =>
    defineWithFind(() => result)[dispatch]("find", { props: {} }, caller);

  deepEqual(await find({ id: "a" }), { id: "a" });
  for (const nothing of [undefined, null, false]) {
    deepEqual(await find(nothing), {});
  }
  for (const invalid of ["a", { ID: "a" }, { id: "" }]) {
    await rejects(find(invalid), /must return `{ id }`/);
  }
});

Deno.test("a create is cancelled late unless it has an ID", async () => {
  for (
    const [idReported, isAborted] of [
      [never, false],
      [Promise.resolve(), true],
    ] as const
  ) {
    const interrupted = new AbortController();

    await withCreateGrace(interrupted.signal, idReported, async (signal) => {
      interrupted.abort();
      await new Promise((resolve) => setTimeout(resolve));
      equal(signal.aborted, isAborted);
    });
  }
});

Deno.test("only a sent request is unanswered", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const url = `http://127.0.0.1:${listener.addr.port}`;
  const post = () => fetch(url, { method: "POST" }).catch((error) => error);

  const dropped = post();
  const connection = await listener.accept();
  await connection.read(new Uint8Array(1024));
  connection.close();
  ok(isUnanswered(new Error("wrapped", { cause: await dropped })));

  listener.close();
  ok(!isUnanswered(await post()));
  ok(!isUnanswered(new Error("status 400")));
});
