// Serves calls whose callbacks throw, with a short grace period.
import { throws } from "node:assert/strict";
import { execFile } from "node:child_process";
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Connection } from "../../src/protocol/json_rpc.ts";
import { UncaughtErrors } from "../../src/runtime/uncaught.ts";

const GRACE_SECONDS = 0.05;

const STALL_MS = 300;

const never = new Promise(() => {});

function fail(): never {
  throw new Error("in a callback");
}

/** Throws, then stalls the process before Deno can report the exception. */
function failAndStall(): never {
  const cell = new Int32Array(new SharedArrayBuffer(4));
  queueMicrotask(() => Atomics.wait(cell, 0, 0, STALL_MS));

  fail();
}

/** Calls a listener that throws the same value in every call. */
function emitSharedValue(): void {
  const emitter = new EventEmitter().on("data", () => {
    throw "shared";
  });

  emitter.emit("data");
}

const bothStarted = Promise.withResolvers<void>();
let startedCount = 0;

/** Throws in two calls, before Deno can report either exception. */
async function failTogether(): Promise<void> {
  if (++startedCount === 2) bothStarted.resolve();

  await bothStarted.promise;
  emitSharedValue();
}

// This callback belongs to no call.
const background = Promise.withResolvers<void>();
background.promise.then(() => setTimeout(fail));

const starters: Record<string, () => unknown> = {
  timer: () => setTimeout(fail),
  microtask: () => queueMicrotask(fail),
  command: () => execFile("true", fail),
  file: () => fs.stat(".", fail),
  stream: () => fs.createReadStream(import.meta.filename!).on("data", fail),
  stalledTimer: () => setTimeout(failAndStall),
  stalledCommand: () => execFile("true", failAndStall),
  together: failTogether,
  sharedMicrotask: () =>
    queueMicrotask(() => {
      throw "shared";
    }),
  sharedRejection: () => Promise.reject("shared"),
  sharedCaught: () => throws(emitSharedValue),
  rejection: () => Promise.reject(new Error("rejected")),
  asyncTask: () => sleep(1).then(fail),
  commandPromise: () => promisify(execFile)("false"),
  filePromise: () => fs.promises.readFile("missing"),
  background: () => background.resolve(),
  caught: () => throws(() => new EventEmitter().on("data", fail).emit("data")),
};

/** Resolves once the next uncaught error has been recorded. */
function nextError(): Promise<unknown> {
  return new Promise((resolve) => {
    addEventListener("error", resolve, { once: true });
    addEventListener("unhandledrejection", resolve, { once: true });
  });
}

const uncaught = new UncaughtErrors(GRACE_SECONDS);
const connection = new Connection(
  Deno.stdout.writable.getWriter(),
  (method, params, { signal }) =>
    uncaught.guard(method, signal, async () => {
      const { start, ends } = params as { start?: string; ends?: string };
      if (start) starters[start]();

      await (ends === "soon" ? sleep(1) : nextError());
      if (ends === "never") await never;
      if (ends === "late") await sleep(GRACE_SECONDS * 4000);
      return uncaught.takeWarnings().length;
    }),
);
await connection.run(Deno.stdin.readable);
