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

const print = console.error;
const counts = new Map<string, number>();
const timers = new Map<string, number>();
let isMarkingLevels = false;

/** Enables log level prefixes, for hosts that request them. */
export function enableLevelPrefixes(): void {
  isMarkingLevels = true;
}

/** Writes a message to stderr, with the prefix of its level if enabled. */
function log(level: Level, data: unknown[]): void {
  if (!isMarkingLevels) {
    print(...data);
    return;
  }
  if (data.length === 0) return;

  const mark = `<${PRIORITIES[level]}>`;
  const [first, ...rest] = data.map((item) => markLines(item, mark));

  // A command may have left its last line unfinished. The host skips empty
  // lines. A leading string may contain format specifiers.
  if (typeof first === "string") {
    print(`\n${mark}${first}`, ...rest);
  } else {
    print(`\n${mark}`, first, ...rest);
  }
}

/**
 * Repeats `mark` on the further lines of a string. The host reads one line at a
 * time, and only an indented line keeps the previous level.
 */
function markLines(item: unknown, mark: string): unknown {
  if (typeof item !== "string") return item;
  return item.replace(/\n(?=\S)/g, `\n${mark}`);
}

function createLogger(level: Level): (...data: unknown[]) => void {
  return (...data) => log(level, data);
}

const info = createLogger("info");

function formatTimer(label: string): string {
  const start = timers.get(label);
  if (start === undefined) return `Timer '${label}' does not exist`;

  const elapsed = performance.now() - start;
  return `${label}: ${elapsed.toFixed(3)} ms`;
}

// Deno's own versions of these write to standard output without passing
// through `console.log`, so each has to be replaced by itself.
Object.assign(console, {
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
});
