/**
 * Redirects console output to stderr, which the host logs, because stdout
 * carries the protocol. Modules are evaluated in import order, so the library
 * imports this one before any other can print.
 *
 * @module
 */

/** Log level prefixes, as used by systemd. */
const priority = { error: 3, warning: 4, info: 6, debug: 7 } as const;

const print = console.error;
const counts = new Map<string, number>();
const timers = new Map<string, number>();
let marked = false;

/** Enables log level prefixes, for hosts that request them. */
export function markLevels(): void {
  marked = true;
}

function printer(level: keyof typeof priority) {
  return (...data: unknown[]): void => {
    if (!marked) return print(...data);

    // The host reads one line at a time, and only an indented line keeps the
    // previous level.
    const mark = `<${priority[level]}>`;
    const [first, ...rest] = data.map((item) =>
      typeof item === "string" ? item.replace(/\n(?=\S)/g, `\n${mark}`) : item
    );

    // A command may have left its last line unfinished. The host skips empty
    // lines. A leading string may contain format specifiers.
    if (typeof first === "string") print(`\n${mark}${first}`, ...rest);
    else if (data.length > 0) print(`\n${mark}`, first, ...rest);
  };
}

const info = printer("info");

function elapsed(label: string): string {
  const since = timers.get(label);
  return since === undefined
    ? `Timer '${label}' does not exist`
    : `${label}: ${(performance.now() - since).toFixed(3)} ms`;
}

// Deno's own versions of these write to standard output without passing
// through `console.log`, so each has to be replaced by itself.
Object.assign(console, {
  error: printer("error"),
  warn: printer("warning"),
  log: info,
  info,
  debug: printer("debug"),
  dir: (value: unknown, options?: Deno.InspectOptions) =>
    info(Deno.inspect(value, options)),
  dirxml: info,
  table: (data: unknown) => info(Deno.inspect(data)),
  group: info,
  groupCollapsed: info,
  groupEnd: () => {},
  count: (label = "default") => {
    counts.set(label, (counts.get(label) ?? 0) + 1);
    info(`${label}: ${counts.get(label)}`);
  },
  countReset: (label = "default") => counts.delete(label),
  time: (label = "default") => timers.set(label, performance.now()),
  timeLog: (label = "default", ...data: unknown[]) =>
    info(elapsed(label), ...data),
  timeEnd: (label = "default") => {
    info(elapsed(label));
    timers.delete(label);
  },
});
