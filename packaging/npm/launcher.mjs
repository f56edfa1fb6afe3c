#!/usr/bin/env node
// @ts-check
// The `denobridge` command of the Windows package and the umbrella package,
// which cannot use a shell script. Runs the executable as a child process.

import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { createRequire } from "node:module";
import { constants } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";

/** @typedef {keyof typeof constants.signals} Signal */

const IS_WINDOWS = process.platform === "win32";
const EXE_SUFFIX = IS_WINDOWS ? ".exe" : "";

/** `timeout` signals a process and then its group. Count that as one signal. */
const DUPLICATE_WINDOW_MS = 100;

/** @type {Signal[]} The terminal sends these to every foreground process. */
const TERMINAL_SIGNALS = IS_WINDOWS
  ? ["SIGINT", "SIGBREAK", "SIGHUP"]
  : ["SIGINT", "SIGQUIT"];

/** @type {Signal[]} */
const OTHER_SIGNALS = IS_WINDOWS
  ? []
  : ["SIGTERM", "SIGHUP", "SIGUSR1", "SIGUSR2"];

/**
 * @param {string} message
 * @param {string} hint
 * @returns {never}
 */
function fail(message, hint) {
  console.error(`error: ${message}\nhint: ${hint}`);
  process.exit(1);
}

/**
 * @param {unknown} error
 * @param {string} code
 * @returns {boolean}
 */
function hasCode(error, code) {
  return error instanceof Error && "code" in error && error.code === code;
}

/**
 * Returns the path of a package's package.json, if the package is installed.
 * @param {string} name
 * @param {string} importer
 * @returns {string | undefined}
 */
function findManifest(name, importer) {
  try {
    return createRequire(importer).resolve(`${name}/package.json`);
  } catch (error) {
    if (hasCode(error, "MODULE_NOT_FOUND")) return undefined;
    throw error;
  }
}

/** @returns {{ executable: string, deno: string | undefined }} */
function findExecutables() {
  const platform = `${process.platform}-${process.arch}`;
  const name = `@denobridge/${platform}`;
  const manifest = findManifest(name, import.meta.url) ?? fail(
    `the package ${name} is not installed`,
    "reinstall denobridge with optional dependencies; " +
      `if there is no package for ${platform}, build denobridge from source`,
  );

  const libc = process.platform === "linux" ? "-glibc" : "";
  const denoManifest = findManifest(`@deno/${platform}${libc}`, manifest);

  return {
    executable: join(dirname(manifest), "bin", `denobridge${EXE_SUFFIX}`),
    deno: denoManifest && join(dirname(denoManifest), `deno${EXE_SUFFIX}`),
  };
}

/** @returns {boolean} */
function hasTerminal() {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}

/**
 * Calls `handler` for each signal that is not a duplicate.
 * @param {Signal} signal
 * @param {() => void} handler
 */
function onSignal(signal, handler) {
  let handledAt = -Infinity;

  process.on(signal, () => {
    if (performance.now() - handledAt < DUPLICATE_WINDOW_MS) return;

    handledAt = performance.now();
    handler();
  });
}

/**
 * @param {number} group
 * @param {Signal} signal
 */
function signalGroup(group, signal) {
  try {
    process.kill(-group, signal);
  } catch (error) {
    // The child has just exited. macOS reports EPERM for a group of zombies.
    if (!hasCode(error, "ESRCH") && !hasCode(error, "EPERM")) throw error;
  }
}

/**
 * @param {number | null} code
 * @param {Signal | null} signal
 */
function exitLikeChild(code, signal) {
  if (signal === null) process.exit(code ?? 1);

  process.exitCode = 128 + constants.signals[signal];
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

const { executable, deno } = findExecutables();
if (deno !== undefined) process.env.DENOBRIDGE_BUNDLED_DENO = deno;

// A second interrupt makes Terraform exit without saving state. With a
// terminal, the child must stay in this process group to read input, so it
// receives Ctrl-C directly. Otherwise, it receives only forwarded signals.
const detached = !IS_WINDOWS && !hasTerminal();

// Listen first, so that an early signal cannot leave the child running.
for (const signal of TERMINAL_SIGNALS) {
  onSignal(signal, () => {
    if (detached && child.pid !== undefined) signalGroup(child.pid, signal);
  });
}
for (const signal of OTHER_SIGNALS) {
  onSignal(signal, () => child.kill(signal));
}

const child = spawn(executable, process.argv.slice(2), {
  stdio: "inherit",
  detached,
});

child.on("exit", exitLikeChild);
child.on("error", (error) => {
  fail(`failed to run ${executable}: ${error.message}`, "reinstall denobridge");
});
