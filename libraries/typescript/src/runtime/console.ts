/**
 * Redirects console output to stderr, which the host logs, because stdout
 * carries the protocol. Modules are evaluated in import order, so the library
 * imports this one before any other can print.
 *
 * @module
 */

/** Log level prefixes, as used by systemd. */
const PRIORITIES = { error: 3, warning: 4, info: 6, debug: 7 } as const;

type Level = keyof typeof PRIORITIES;

/** A line break before an unindented line: in `"a\nb"`, but not `"a\n  b"`. */
const BREAK_BEFORE_UNINDENTED_LINE = /\n(?=\S)/g;

/** Deno's own `console.error`, saved before this module replaces it. */
const printToStderr = console.error;
const counts = new Map<string, number>();
const timers = new Map<string, number>();
let usesLevelPrefixes = false;

/** Enables log level prefixes, for hosts that request them. */
export function enableLevelPrefixes(): void {
  usesLevelPrefixes = true;
}

/**
 * Writes a message to stderr. If level prefixes are enabled, the message starts
 * with one, such as `<3>` for an error.
 */
function log(level: Level, data: unknown[]): void {
  if (!usesLevelPrefixes) {
    printToStderr(...data);
    return;
  }
  if (data.length === 0) return;

  const prefix = `<${PRIORITIES[level]}>`;
  const [first, ...rest] = data.map((item) => prefixLaterLines(item, prefix));

  // Start a new line, because a subprocess may have left one unfinished. The
  // host skips empty lines.
  const lineStart = `\n${prefix}`;

  // Format specifiers such as `%d` only work in the first argument.
  if (typeof first === "string") {
    printToStderr(`${lineStart}${first}`, ...rest);
  } else {
    printToStderr(lineStart, first, ...rest);
  }
}

/**
 * Adds `prefix` to each unindented line of a string, except the first line. The
 * host gives an indented line the level of the line before it. Other values are
 * returned unchanged.
 */
function prefixLaterLines(item: unknown, prefix: string): unknown {
  if (typeof item !== "string") return item;
  return item.replace(BREAK_BEFORE_UNINDENTED_LINE, `\n${prefix}`);
}

/** Writes a line that the user only sees if a call fails or times out. */
export function logForErrors(message: string): void {
  // The host quotes lines without a level, and logs them at the debug level.
  printToStderr(`\n${message}`);
}

/** Creates a replacement for a console method that logs at `level`. */
function createLogger(level: Level): (...data: unknown[]) => void {
  return (...data) => log(level, data);
}

const info = createLogger("info");

/** Formats the elapsed time of a `console.time` timer: `load: 1.250 ms`. */
function formatTimer(label: string): string {
  const start = timers.get(label);
  if (start === undefined) return `Timer '${label}' does not exist`;

  const elapsed = performance.now() - start;
  return `${label}: ${elapsed.toFixed(3)} ms`;
}

// Deno's own versions of these write to standard output without passing
// through `console.log`, so each has to be replaced by itself.
const replacements = {
  error: createLogger("error"),
  warn: createLogger("warning"),
  log: info,
  info,
  debug: createLogger("debug"),
  dir: (value: unknown, options?: Deno.InspectOptions) =>
    info(Deno.inspect(value, options)),
  dirxml: info,
  table: (data: unknown) => info(Deno.inspect(data)),
  group: info,
  groupCollapsed: info,
  groupEnd: () => {},
  count: (label = "default") => {
    const count = (counts.get(label) ?? 0) + 1;
    counts.set(label, count);
    info(`${label}: ${count}`);
  },
  countReset: (label = "default") => counts.delete(label),
  time: (label = "default") => timers.set(label, performance.now()),
  timeLog: (label = "default", ...data: unknown[]) =>
    info(formatTimer(label), ...data),
  timeEnd: (label = "default") => {
    info(formatTimer(label));
    timers.delete(label);
  },
};

const originals = { ...console };
Object.assign(console, replacements);

/** Undoes the redirection, for a process that serves no protocol. */
export function restoreConsole(): void {
  for (const [name, replacement] of Object.entries(replacements)) {
    // Keep a method that a test has replaced since.
    if (Reflect.get(console, name) !== replacement) continue;

    Reflect.set(console, name, Reflect.get(originals, name));
  }
}
