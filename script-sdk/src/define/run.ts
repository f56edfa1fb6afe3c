/**
 * Runs a command for a script.
 *
 * @module
 */

import { CommandError } from "../command_error.ts";
import type { CommandHost } from "../context.ts";
import { importNodeModule } from "../node_module.ts";
import { CommandLog } from "./command_log.ts";
import { rejectUnknownNames } from "./mistakes.ts";
import { MARKER_VARIABLE, stopOnAbort } from "./stop_command.ts";

/** Options for `run`. */
export interface RunOptions {
  /** The working directory. Defaults to that of Terraform or Pulumi. */
  cwd?: string;
  /** Variables to add to the inherited ones. Skips `undefined` values. */
  env?: Readonly<Record<string, string | undefined>>;
  /** The standard input, which is empty by default. */
  input?: string | Uint8Array;
  /** Keeps the output out of logs and errors, and redacts stdout from later ones. */
  secret?: boolean;
  /** Shows both streams as they arrive, unless `secret` is set. */
  stream?: boolean;
  /** Set to `false` to keep the final line break, as for a file's text. */
  trim?: boolean;
  /** Stops the command. Defaults to the call's signal. */
  signal?: AbortSignal;
}

const OPTION_NAMES = [
  "cwd",
  "env",
  "input",
  "secret",
  "signal",
  "stream",
  "trim",
];

const FINAL_LINE_BREAK = /\r?\n$/;

/** After a command exits, its streams have this many ticks to close. */
const DRAIN_TICKS = 20;
const DRAIN_TICK_MS = 100;

/** Runs a program to its end, and returns its stdout. */
export async function runCommand(
  program: string,
  args: readonly string[],
  options: RunOptions,
  host?: CommandHost,
): Promise<string> {
  if (!Array.isArray(args)) {
    throw new TypeError("The second argument of `run` must be an array");
  }
  rejectUnknownNames("option", options, OPTION_NAMES);

  const marker = crypto.randomUUID();
  const PWD = await resolveDirectory(options.cwd);
  const env = { PWD, ...options.env, [MARKER_VARIABLE]: marker };
  options.signal?.throwIfAborted();

  const child = spawn(program, args, { ...options, env });
  if (options.input !== undefined) writeInput(child.stdin, options.input);

  // Stdout may hold a new secret, so it is only logged on request or on failure.
  const { secret: isSecret = false, stream = false, trim = true } = options;
  const createLog = (): CommandLog | undefined =>
    host && !isSecret ? new CommandLog(host, stream) : undefined;

  const result = Promise.all([
    child.status,
    readOutput(child.stdout, child.status, stream ? createLog() : undefined),
    readOutput(child.stderr, child.status, createLog()),
  ]);
  const [status, stdout, stderr] = await stopOnAbort(
    { program, child, marker },
    result,
    options.signal,
    host,
  );
  if (status.success) {
    return trim ? stdout.replace(FINAL_LINE_BREAK, "") : stdout;
  }

  if (!stream) createLog()?.write(`${stdout}\n`);

  // The arguments may hold secrets that nothing has marked.
  const outcome = status.signal === null
    ? `exited with code ${status.code}`
    : `was stopped by ${status.signal}`;
  const note = isSecret ? "; its output is secret" : "";

  const failure = { exitCode: status.code, stdout, stderr, isSecret };
  throw new CommandError(`\`${program}\` ${outcome}${note}`, failure);
}

/** Returns the absolute path of `cwd`, which programs such as Make read from `PWD`. */
async function resolveDirectory(cwd?: string): Promise<string | undefined> {
  if (cwd === undefined) return undefined;

  const path = await importNodeModule<{ resolve(path: string): string }>(
    "path",
  );
  try {
    return path.resolve(cwd);
  } catch {
    // Before Deno 2.2, reading the working directory needs a permission.
    return undefined;
  }
}

/** Starts a program with captured output. */
function spawn(
  program: string,
  args: string[],
  { cwd, env = {}, input }: RunOptions,
): Deno.ChildProcess {
  const variables: Record<string, string> = {};
  for (const [name, value] of Object.entries(env)) {
    if (value !== undefined) variables[name] = String(value);
  }

  const command = new Deno.Command(program, {
    args,
    cwd,
    env: variables,
    stdin: input === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "piped",
  });

  try {
    return command.spawn();
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;

    const directory = cwd === undefined ? "" : `, and that ${cwd} exists`;
    throw new Deno.errors.NotFound(
      `${error.message}. Check that \`${program}\` is a program on PATH${directory}`,
    );
  }
}

/** Writes a command's input in the background. */
function writeInput(
  stdin: WritableStream<Uint8Array>,
  input: string | Uint8Array,
): void {
  const bytes = typeof input === "string"
    ? new TextEncoder().encode(input)
    : input;

  // A command may exit without reading its input. Its exit code decides.
  const writer = stdin.getWriter();
  Promise.allSettled([writer.write(bytes), writer.close()]);
}

/**
 * Reads a stream until it closes, or until shortly after `exit`. A background
 * process, such as a shared SSH connection, can keep the stream open.
 */
async function readOutput(
  stream: ReadableStream<Uint8Array>,
  exit: Promise<unknown>,
  log: CommandLog | undefined,
): Promise<string> {
  const reader = stream.getReader();
  const text = readText(reader, log);
  await exit;

  // One long timer could expire unread while another call blocks the process.
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks === DRAIN_TICKS) reader.cancel();
  }, DRAIN_TICK_MS);

  return await text.finally(() => clearInterval(timer));
}

/** Decodes the rest of a stream as UTF-8. */
async function readText(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  log: CommandLog | undefined,
): Promise<string> {
  const decoder = new TextDecoder();

  let text = "";
  while (true) {
    const { done, value } = await reader.read();
    const part = decoder.decode(value, { stream: !done });
    text += part;
    log?.write(part);

    if (done) {
      log?.end();
      return text;
    }
  }
}
