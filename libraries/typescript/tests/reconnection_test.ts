import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  rejects,
} from "node:assert/strict";
import { type Connection, connection } from "../mod.ts";
import { defineApi } from "../rest.ts";
import { createContext, fakeRun } from "../src/protocol/context.ts";
import { createCall } from "../src/call/call.ts";
import { closeConnections } from "../testing.ts";
import { Child } from "./child.ts";
import { fakeApi } from "./fake_api.ts";

const RETRY = { retryErrors: true, intervalSeconds: 0, timeoutSeconds: 5 };

/** Creates the argument of a method. `run` replaces its commands. */
function call(run = () => Promise.resolve("")) {
  const signal = new AbortController().signal;
  const caller = { signal, progress: () => Promise.resolve() };
  const { context } = createContext(caller, { config: {}, writeOnly: {} });
  return createCall({ ...context, [fakeRun]: run }, {});
}

/** Registers a test that closes its connections. */
function test(name: string, body: () => Promise<void>): void {
  Deno.test(name, () => body().finally(closeConnections));
}

test("waits share the reopening of nested connections", async () => {
  let opens = 0;
  const tunnel = connection({
    async open() {
      await new Promise((resolve) => setTimeout(resolve, 5));
      if (++opens < 3) throw new Error("refused");
      return opens;
    },
  });
  const database = connection({ open: (call) => tunnel(call) });
  const wait = () => call().waitFor("it", () => database(call()), RETRY);

  deepEqual(await Promise.all([wait(), wait(), wait()]), [3, 3, 3]);
  equal(await database(call()), 3);
});

test("only later attempts reopen, once each", async () => {
  let opens = 0;
  const login = connection({ open: () => Promise.reject(`no ${++opens}`) });
  const use = () => login(call()).catch((error) => error);
  const seen = [await use()];

  await call().waitFor("it", async () => {
    seen.push(await use(), await use());
    return seen.length === 5;
  }, RETRY);
  seen.push(await use());

  deepEqual(seen, ["no 1", "no 1", "no 1", "no 2", "no 2", "no 2"]);
});

test("a cycle fails at once, even in a wait", async () => {
  const first: Connection<unknown> = connection({
    open: (call) => call.waitFor("it", () => second(call), RETRY),
  });
  const second: Connection<unknown> = connection({
    open: (call) => call.waitFor("it", () => first(call), RETRY),
  });

  const cycle = /needs itself.*(connection_test.ts:\d+.*){3}/;
  await Promise.all([first, second].map((use) => rejects(use(call()), cycle)));
});

test("a login through its own API names the cycle", async () => {
  await using server = fakeApi(() => ({}));
  const token: Connection<string> = connection({
    open: (call) => api(call).post("/login").then(String),
  });
  const api = defineApi(() => ({ baseUrl: server.url, auth: { token } }));

  await rejects(api(call()).get("/"), /needs itself/);
});

test("two opens can share a dependency", async () => {
  const shared = connection({ open: () => 1 });
  const left = connection({ open: (call) => shared(call) });
  const top = connection({
    open: (call) => Promise.all([left(call), shared(call)]),
  });

  deepEqual(await top(call()), [1, 1]);
});

test("dead clients reopen once, and close last", async () => {
  let opens = 0;
  let oldest = 1;
  const closed: string[] = [];
  const tunnel = connection({
    open: () => ++opens,
    isAlive: (id) => Promise.resolve(id >= oldest),
    close: (id) => closed.push(`tunnel ${id}`),
  });
  const database = connection({
    open: (call) => tunnel(call),
    close: (id) => closed.push(`database ${id}`),
  });
  deepEqual([await database(call()), await database(call())], [1, 1]);

  oldest = 2;
  deepEqual(await Promise.all([database(call()), database(call())]), [2, 2]);
  deepEqual(closed, []);

  await closeConnections();
  deepEqual(closed, ["database 2", "tunnel 2", "database 1", "tunnel 1"]);
});

test("a failed reopening is not remembered", async () => {
  let opens = 0;
  const server = connection({
    open: () => [2, 3].includes(++opens) ? Promise.reject("down") : opens,
    isAlive(id) {
      if (id === 1) throw new Error("reset");
    },
  });
  const dependent = connection({ open: (call) => server(call) });
  await server(call());

  await rejects(server(call()), /down/);
  await rejects(dependent(call()), /down/);
  deepEqual([await dependent(call()), await dependent(call())], [4, 4]);
});

test("only a command that open left running kills it", async () => {
  const exit = Promise.withResolvers<string>();
  const commands = [() => exit.promise];
  const run = () => commands.shift()?.() ?? Promise.reject(new Error("exit 1"));

  let opens = 0;
  const tunnel = connection({
    async open({ run }) {
      const ended = run("ssh").catch(() => {});
      await run("probe").catch(() => {});
      return { id: ++opens, ended, run };
    },
  });

  const first = await tunnel(call(run));
  await rejects(first.run("query"));
  equal((await tunnel(call(run))).id, 1);

  exit.reject(new Error("exit 255"));
  await first.ended;
  equal((await tunnel(call(run))).id, 2);
});

for (const hasCheck of [false, true]) {
  test(`a stray exception reopens nothing (isAlive: ${hasCheck})`, async () => {
    await using child = new Child("./scripts/disconnected.ts", "--allow-all");
    await child.call("read", { props: { hasCheck } });
    await child.send("read", { props: { throws: true } });

    // Deno may print the exception to stdout before the response.
    while (!(await child.line()).includes("thrown"));
    await child.send("read", { props: { hasCheck } });

    const { errors, further } = await child.end();

    match(further.join(), /client 1/);
    const check = hasCheck ? doesNotMatch : match;
    check(errors, /earlier uncaught exception: hung up\n.*`isAlive`/);
  });
}

test("a fallback does not depend on the connection that failed", async () => {
  let isUp = true;
  const primary = connection({
    open: () => isUp ? "primary" : Promise.reject(new Error("refused")),
    isAlive: () => isUp,
  });

  let opens = 0;
  const database = connection({
    open(call) {
      opens++;
      return primary(call).catch(() => "standby");
    },
  });

  equal(await database(call()), "primary");
  isUp = false;
  equal(await database(call()), "standby");
  equal(await database(call()), "standby");
  equal(opens, 2);
});

test("a check that hangs means a dead client", async () => {
  let opens = 0;
  const database = connection({
    open: () => ++opens,
    isAlive: () => new Promise(() => {}),
  });

  deepEqual([await database(call()), await database(call())], [1, 2]);
});
