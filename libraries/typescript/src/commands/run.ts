/**
 * Runs a command for a script.
 *
 * @module
 */

import { CommandError } from "../errors/command_error.ts";
import type {
  CallContext,
  CommandHost,
  FakeRun,
  RunOptions,
} from "../protocol/context.ts";
import { importNodeModule } from "../runtime/node_module.ts";
import { BoundedOutput } from "./bounded_output.ts";
import { CommandLog } from "./command_log.ts";
import { CompleteOutput } from "./complete_output.ts";
import { rejectUnknownNames } from "../errors/known_options.ts";
import { MARKER_VARIABLE, stopOnAbort } from "./stop_command.ts";

/** Collects the text of a stream. */
interface Output {
  readonly text: string;
  append(part: string): void;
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

const OWN_STOP_HINT =
  "hint: the script's own signal stopped the command. If that is expected, as for a tunnel, " +
  "write `run(…).catch((error) => { if (!error.wasStopped) throw error; })`";

const EXACT_BYTES_HINT =
  "hint: for the exact bytes, redirect the output to a file, or pipe it through `base64`";

/**
 * Runs a program to its end, and returns its stdout. `callSignal` is the
 * default for `options.signal`.
 */
export async function runCommand(
  program: string,
  args: readonly string[],
  options: RunOptions,
  callSignal: AbortSignal,
  host: CommandHost | undefined,
  warn: CallContext["warn"],
): Promise<string> {
  validateArguments(args, options);

  const marker = crypto.randomUUID();
  const PWD = await resolveDirectory(options.cwd);
  const env = { PWD, ...options.env, [MARKER_VARIABLE]: marker };
  options.signal?.throwIfAborted();

  const child = spawn(program, [...args], { ...options, env });
  if (options.input !== undefined) writeInput(child.stdin, options.input);

  // Stdout may hold a new secret, so it is only logged on request or on failure.
  const { secret: isSecret = false, stream = false } = options;
  const createLog = (): CommandLog | undefined =>
    host && !isSecret ? new CommandLog(host, stream) : undefined;

  const stdoutLog = stream ? createLog() : undefined;

  const output = new CompleteOutput(program);
  const { overflow } = output;
  const signal = AbortSignal.any([options.signal ?? callSignal, overflow]);

  const isExact = options.trim === false;
  const result = Promise.all([
    child.status,
    // A signal that is aborted after the exit has not stopped the command.
    child.status.then(() => options.signal?.aborted ?? false),
    readOutput(child.stdout, child.status, output, stdoutLog, isExact),
    readOutput(child.stderr, child.status, new BoundedOutput(), createLog()),
  ]);
  const [status, wasStopped, stdout, stderr] = await stopOnAbort(
    { program, child, marker },
    result,
    signal,
    host,
  ).finally(() => overflow.throwIfAborted());

  // Many programs exit with 0 after a clean shutdown, without having finished.
  if (status.success && !wasStopped) {
    // Other stdout is often a log that the script ignores.
    if (isExact && output.hasReplacement) {
      warn(
        "Command output was changed",
        `The stdout of \`${program}\` contains U+FFFD, which \`run\` puts in place of bytes that are not valid UTF-8.\n\n${EXACT_BYTES_HINT}`,
      );
    }
    return trimOutput(stdout, options);
  }

  const failureLog = stream ? undefined : createLog();
  failureLog?.write(stdout);
  failureLog?.end();

  // The arguments may hold secrets that nothing has marked.
  const outcome = describeExit(status, wasStopped);
  const note = isSecret ? "; its output is secret" : "";

  // The script's signal may follow the call's, as with `AbortSignal.any`.
  const hint = wasStopped && !callSignal.aborted ? `\n${OWN_STOP_HINT}` : "";
  const message = `\`${program}\` ${outcome}${note}${hint}`;

  const exitCode = status.code;
  const failure = { exitCode, stdout, stderr, isSecret, wasStopped };
  throw new CommandError(message, failure);
}

/** Like {@linkcode runCommand}, but calls `fake` instead of the program. */
export async function runFakeCommand(
  fake: FakeRun,
  program: string,
  args: readonly string[],
  options: RunOptions,
): Promise<string> {
  validateArguments(args, options);
  options.signal?.throwIfAborted();

  const stdout = await fake(program, args, options);
  if (typeof stdout !== "string") {
    throw new TypeError(
      `The fake \`run\` must return the stdout of \`${program}\` as a string`,
    );
  }
  return trimOutput(stdout, options);
}

/** Throws for the mistakes that a type check would find. */
function validateArguments(args: unknown, options: RunOptions): void {
  if (!Array.isArray(args)) {
    throw new TypeError("The second argument of `run` must be an array");
  }
  rejectUnknownNames("option", options, OPTION_NAMES);
}

function trimOutput(stdout: string, { trim = true }: RunOptions): string {
  return trim ? stdout.replace(FINAL_LINE_BREAK, "") : stdout;
}

function describeExit(status: Deno.CommandStatus, wasStopped: boolean): string {
  if (status.signal !== null) return `was stopped by ${status.signal}`;

  const exit = `exited with code ${status.code}`;
  return wasStopped ? `was told to stop, and ${exit}` : exit;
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
  output: Output,
  log: CommandLog | undefined,
  keepsByteOrderMark = false,
): Promise<string> {
  const reader = stream.getReader();
  const decoder = new TextDecoder("utf-8", { ignoreBOM: keepsByteOrderMark });
  const text = readText(reader, decoder, output, log);
  await exit;

  // One long timer could expire unread while another call blocks the process.
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks === DRAIN_TICKS) reader.cancel();
  }, DRAIN_TICK_MS);

  return await text.finally(() => clearInterval(timer));
}

/** Decodes the rest of a stream. */
async function readText(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  decoder: TextDecoder,
  output: Output,
  log: CommandLog | undefined,
): Promise<string> {
  while (true) {
    const { done, value } = await reader.read();
    const part = decoder.decode(value, { stream: !done });
    output.append(part);
    log?.write(part);

    if (done) {
      log?.end();
      return output.text;
    }
  }
}
