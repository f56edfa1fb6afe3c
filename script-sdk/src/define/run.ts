/**
 * Runs a command for a script.
 *
 * @module
 */

import { CommandError } from "../command_error.ts";
import { importNodeModule } from "../node_module.ts";
import { rejectUnknownNames } from "./mistakes.ts";

/** Options for `run`. */
export interface RunOptions {
  /** The working directory. Defaults to that of Terraform or Pulumi. */
  cwd?: string;
  /** Variables to add to the inherited ones. Skips `undefined` values. */
  env?: Readonly<Record<string, string | undefined>>;
  /** The standard input, which is empty by default. */
  input?: string | Uint8Array;
  /** Keeps the output out of errors, and redacts stdout from later ones. */
  secret?: boolean;
  /** Set to `false` to keep the final line break, as for a file's text. */
  trim?: boolean;
  /** Stops the command. Defaults to the call's signal. */
  signal?: AbortSignal;
}

const OPTION_NAMES = ["cwd", "env", "input", "secret", "signal", "trim"];

const FINAL_LINE_BREAK = /\r?\n$/;

/** After a command exits, its streams have this many ticks to close. */
const DRAIN_TICKS = 20;
const DRAIN_TICK_MS = 100;

/** Runs a program to its end, and returns its stdout. */
export async function runCommand(
  program: string,
  args: readonly string[],
  options: RunOptions,
): Promise<string> {
  if (!Array.isArray(args)) {
    throw new TypeError("The second argument of `run` must be an array");
  }
  rejectUnknownNames("option", options, OPTION_NAMES);

  const env = { PWD: await resolveDirectory(options.cwd), ...options.env };
  options.signal?.throwIfAborted();

  const child = spawn(program, args, { ...options, env });
  if (options.input !== undefined) writeInput(child.stdin, options.input);

  const [status, stdout, stderr] = await Promise.all([
    child.status,
    readOutput(child.stdout, child.status),
    readOutput(child.stderr, child.status),
  ]);
  if (status.success) {
    const { trim = true } = options;
    return trim ? stdout.replace(FINAL_LINE_BREAK, "") : stdout;
  }

  // The arguments may hold secrets that nothing has marked.
  const outcome = status.signal === null
    ? `exited with code ${status.code}`
    : `was stopped by ${status.signal}`;
  const isSecret = options.secret ?? false;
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
  { cwd, env = {}, input, signal }: RunOptions,
): Deno.ChildProcess {
  const variables: Record<string, string> = {};
  for (const [name, value] of Object.entries(env)) {
    if (value !== undefined) variables[name] = String(value);
  }

  const command = new Deno.Command(program, {
    args,
    cwd,
    env: variables,
    signal,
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
): Promise<string> {
  const reader = stream.getReader();
  const text = readText(reader);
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
): Promise<string> {
  const decoder = new TextDecoder();

  let text = "";
  while (true) {
    const { done, value } = await reader.read();
    text += decoder.decode(value, { stream: !done });
    if (done) return text;
  }
}
