// Collects all schemas of a package in one process without permissions.
// denobridge appends a call to `collectAll` with a literal `import` for each
// script, because only literal imports need no read permission.
//
// SDK providers register themselves. Scripts that implement JSON-RPC directly
// get simulated standard streams.

/** The result of requesting a script's schema. */
type Outcome =
  | { described: unknown }
  | "undescribed"
  | "notAScript"
  | "late"
  | "disturbed"
  | { failed: Failure };

interface Failure {
  message: string;
  /** Where it was thrown. */
  at?: string;
  /** The npm package that failed as it was imported. */
  library?: string;
  /** The variables that the script's own code read, and found unset. */
  variables?: string[];
}

interface Script {
  /** The script's URL, as it appears in stack traces. */
  address: string;
  load(): Promise<Record<string, unknown>>;
}

type Call = (method: string, params: unknown) => Promise<unknown>;

/** A registered SDK provider. */
interface Provider {
  call: Call;
  /** The module that constructed the provider. */
  madeBy: string | undefined;
  /** The script that was being imported then. */
  importedBy: Script;
}

const METHOD_NOT_FOUND = -32601;
const PROBING_DEFAULT = Symbol.for("denobridge.probingDefault");
/** How long a script may still take to load after a background failure. */
const GRACE_PERIOD_MS = 3000;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

const print = Deno.stdout.writeSync.bind(Deno.stdout);
const exit = Deno.exit.bind(Deno);
const pristineConsole = { ...console };
const listed = new Set<string>();
const providers: Provider[] = [];
let current: Session | undefined;
let lastId = 0;

/** Thrown when a script calls `Deno.exit`. */
class Ended extends Error {
  constructor(readonly exitCode: number) {
    super(`the script exited with code ${exitCode}`);
  }
}

/** Loads the scripts in order, and reports each result immediately. */
// deno-lint-ignore no-unused-vars
async function collectAll(
  mark: string,
  limit: number,
  scripts: Script[],
): Promise<void> {
  const report = (message: unknown) => {
    let rest = encoder.encode(`\n${mark}${JSON.stringify(message)}\n`);
    while (rest.length > 0) rest = rest.subarray(print(rest));
  };
  Error.stackTraceLimit = 200;
  replaceEnvironment();
  for (const { address } of scripts) listed.add(normal(address));
  (globalThis as Record<symbol, unknown>)[Symbol.for("denobridge.collecting")] =
    takeProvider;
  addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    current?.noteBackgroundFailure(event.reason);
  });
  addEventListener("error", (event) => {
    event.preventDefault();
    current?.noteBackgroundFailure(event.error);
  });
  for (const [index, script] of scripts.entries()) {
    report({ begun: index });
    report({ told: [index, await describe(script, limit, index === 0)] });
  }
  report("done");
  // Exit even if scripts left timers or sockets open.
  exit(0);
}

/**
 * Gives scripts an empty environment, so that they can read variables as they
 * load, but no value reaches a schema. Node's `process.env` calls `Deno.env`.
 */
function replaceEnvironment(): void {
  // `os.homedir()` reads the real variable.
  Deno.env.set(Deno.build.os === "windows" ? "USERPROFILE" : "HOME", "~");
  Deno.permissions.revokeSync({ name: "env" });

  const variables = new Map<string, string>();
  Object.assign(Deno.env, {
    get(name: string): string | undefined {
      if (!variables.has(name)) handleUnsetVariable(name);
      return variables.get(name);
    },
    has: (name: string) => variables.has(name),
    set: (name: string, value: string) => void variables.set(name, value),
    delete: (name: string) => void variables.delete(name),
    toObject: () => Object.fromEntries(variables),
  });
}

function handleUnsetVariable(name: string): void {
  const { stack } = new Error();

  // The script library calls a default function to find out whether it is a
  // constant such as `() => []`. An exception shows that it is not. A package
  // from Git or a URL can have a library from before 0.6.0, which does not
  // declare that call.
  const isProbing = Reflect.get(globalThis, PROBING_DEFAULT) ??
    String(stack).includes("at hasFunctionDefault (");
  if (isProbing) {
    throw new Error(`${name} is unknown while schemas load`);
  }

  const [reader] = stackModules(stack);
  if (reader !== undefined && npmPackage(reader) === undefined) {
    current?.variables.add(name);
  }
}

async function describe(
  script: Script,
  limit: number,
  isFirst: boolean,
): Promise<Outcome> {
  const session = new Session(script);
  current = session;
  giveStreams(session);

  const timer = setTimeout(() => session.settle("late"), limit);
  script.load().then((module) => imported(module, session)).catch((error) => {
    // This error is certainly the script's own.
    session.backgroundFailure = undefined;
    session.settle(outcomeOfError(error));
  });

  const outcome = await session.outcome;
  clearTimeout(timer);

  // A background failure, such as a client's attempt to connect, is harmless in
  // a script that has responded, and in a module that exports the client.
  const isUnexplained = outcome === "late" ||
    (outcome === "notAScript" && !session.hasExports);
  if (!isUnexplained || session.backgroundFailure === undefined) return outcome;

  // An earlier script may be the cause, which only a new process can rule out.
  return isFirst ? session.backgroundFailure : "disturbed";
}

/** Classifies a loaded module: SDK provider, HTTP, stdio or not a script. */
async function imported(
  module: Record<string, unknown>,
  session: Session,
): Promise<void> {
  const { script } = session;
  session.hasExports = Object.keys(module).length > 0;

  // A provider may register shortly after its module is evaluated.
  for (let turn = 0; turn < 2 && ownProviders(script).length === 0; turn++) {
    await new Promise((resolve) => setTimeout(resolve));
  }
  const own = ownProviders(script);
  const served = module.default as
    | { fetch?: (request: Request) => unknown }
    | null
    | undefined;
  if (own.length > 1) {
    const message =
      "the script defines more than one provider\nhint: move each provider to its own file";
    session.settle({ failed: { message } });
  } else if (own.length === 1) {
    session.settle(await asked(own[0].call));
  } else if (typeof served?.fetch === "function") {
    session.settle(
      await askedOverHttp((request) => served.fetch?.(request)),
    );
  } else if (!session.isRead) {
    session.settle("notAScript");
  }
}

function takeProvider(call: Call): void {
  if (current) {
    providers.push({
      call,
      madeBy: evaluated(new Error().stack),
      importedBy: current.script,
    });
  }
}

/** A provider belongs to the script that defines it, not to its importers. */
function ownProviders(script: Script): Provider[] {
  return providers.filter(({ madeBy, importedBy }) =>
    madeBy !== undefined && listed.has(madeBy)
      ? madeBy === normal(script.address)
      : importedBy === script
  );
}

/** The module that was being evaluated: the outermost one of a stack. */
function evaluated(stack: unknown): string | undefined {
  return stackModules(stack).at(-1);
}

/** Returns the modules of a stack, innermost first, without the collector. */
function stackModules(stack: unknown): string[] {
  const places = typeof stack === "string"
    ? stack.matchAll(/((?:file|https?):\/\/.+?):\d+:\d+\)?$/gm)
    : [];
  return [...places]
    .map(([, address]) => normal(address))
    .filter((address) => address !== here);
}

/** Returns the specifier of the npm package that contains a module. */
function npmPackage(address: string | undefined): string | undefined {
  const installed = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//;
  const cached = /\/npm\/.+?\/((?:@[^/]+\/)?[^/]+)\/\d+\.\d+\.\d+[^/]*\//;

  if (address === undefined || listed.has(address)) return undefined;

  const installedName = address.match(installed)?.[1];
  if (installedName !== undefined) return installedName;

  const cachedName = address.match(cached)?.[1];
  return cachedName === undefined ? undefined : `npm:${cachedName}`;
}

function normal(address: string): string {
  try {
    return decodeURI(new URL(address).href);
  } catch {
    return address;
  }
}

const here = normal(import.meta.url);

async function asked(call: Call): Promise<Outcome> {
  try {
    return { described: await call("schema", {}) };
  } catch (error) {
    return refused(error);
  }
}

function refused(error: unknown): Outcome {
  const isMissing =
    (error as { code?: unknown } | null)?.code === METHOD_NOT_FOUND;
  return isMissing ? "undescribed" : { failed: failure(error) };
}

/** Queries a `deno serve` script, which may return anything for unknown paths. */
async function askedOverHttp(
  handle: (request: Request) => unknown,
): Promise<Outcome> {
  const headers = { "content-type": "application/json" };
  try {
    const request = new Request("http://127.0.0.1/schema", {
      method: "POST",
      headers,
      body: "{}",
    });
    const response = await handle(request) as Response;
    const described = response.status === 200 ? await response.json() : null;
    return typeof described?.kind === "string" ? { described } : "undescribed";
  } catch {
    return "undescribed";
  }
}

function failure(error: unknown): Failure {
  if (typeof error !== "object" || error === null) {
    return { message: String(error) };
  }
  const { name, message, stack } = error as Partial<Error>;
  const text = `${name && name !== "Error" ? `${name}: ` : ""}${
    message || "no message"
  }`;
  const at = typeof stack === "string"
    ? stack.match(/((?:file|https?):\/\/[^\n]+?:\d+:\d+)\)?$/m)?.[1]
    : undefined;
  return {
    message: text,
    at: at?.includes("$deno$stdin") ? undefined : at,
    library: npmPackage(evaluated(stack)),
    variables: [...current?.variables ?? []],
  };
}

function outcomeOfError(error: unknown): Outcome {
  const isCleanExit = error instanceof Ended && error.exitCode === 0;
  return isCleanExit ? "notAScript" : { failed: failure(error) };
}

/** A JSON-RPC session over a script's simulated standard streams. */
class Session {
  readonly outcome: Promise<Outcome>;
  /** Whether the script has accessed stdin. */
  isRead = false;
  /** Whether the module has loaded and exports anything. */
  hasExports = false;
  /** The first uncaught error or exit, which any loaded script may have caused. */
  backgroundFailure: Outcome | undefined;
  /** The unset variables that code outside npm packages has read. */
  readonly variables = new Set<string>();
  readonly settle: (outcome: Outcome) => void;
  readonly #healthy = Promise.withResolvers<void>();
  /** Request IDs are unique, because an earlier script may still respond. */
  readonly #ids = { health: lastId++, schema: lastId++ };
  /** The number of messages sent. */
  #given = 0;
  #isOver = false;
  #line = "";
  /** Lines of a message that is not complete. */
  #begun = "";

  constructor(readonly script: Script) {
    const { promise, resolve } = Promise.withResolvers<Outcome>();
    this.outcome = promise;
    this.settle = resolve;
    // A finished script reads EOF.
    promise.then(() => {
      this.#isOver = true;
      this.#healthy.resolve();
    });
  }

  /** Waits for the next request. Returns `undefined` at EOF. */
  async next(): Promise<Uint8Array<ArrayBuffer> | undefined> {
    this.isRead = true;
    const number = this.#given++;
    if (number === 1) await this.#healthy.promise;
    if (number > 1) await this.outcome;
    return this.#message(number);
  }

  /** The next request, for synchronous reads. */
  nextNow(): Uint8Array<ArrayBuffer> | undefined {
    this.isRead = true;
    return this.#message(this.#given++);
  }

  #message(number: number): Uint8Array<ArrayBuffer> | undefined {
    const [method, id] = Object.entries(this.#ids)[number] ?? [];
    if (method === undefined || this.#isOver) return undefined;
    return encoder.encode(
      JSON.stringify({ jsonrpc: "2.0", id, method, params: {} }) + "\n",
    );
  }

  /** Processes the script's output. */
  take(text: string): void {
    const lines = (this.#line + text).split("\n");
    this.#line = lines.pop() ?? "";
    for (const line of lines) this.#takeLine(line + "\n");
    // The last message may lack a newline.
    if (parsed(this.#begun + this.#line) !== undefined) {
      this.#takeLine(this.#line);
      this.#line = "";
    }
  }

  #takeLine(line: string): void {
    const message = parsed(this.#begun + line) ?? parsed(line);
    const goesOn = this.#begun !== "" || line.trimStart().startsWith("{");
    this.#begun = message === undefined && goesOn ? this.#begun + line : "";
    for (const answer of Array.isArray(message) ? message : [message]) {
      this.#takeAnswer(answer);
    }
  }

  #takeAnswer(
    answer:
      | { id?: unknown; result?: unknown; error?: { message?: unknown } }
      | undefined,
  ): void {
    if (
      answer === undefined || answer === null || typeof answer !== "object" ||
      answer.id == null
    ) return;
    if (Number(answer.id) === this.#ids.health) {
      if ((answer.result as { ok?: unknown } | null | undefined)?.ok === true) {
        return this.#healthy.resolve();
      }
      const said = JSON.stringify(answer.error ?? answer.result ?? null);
      return this.settle({
        failed: {
          message:
            `invalid "health" response: expected {"ok": true}, found ${said}`,
        },
      });
    }
    if (Number(answer.id) !== this.#ids.schema) return;
    this.settle(
      answer.error ? refused(answer.error) : { described: answer.result },
    );
  }

  /** Shortens the timeout, because the script may wait for the failed work. */
  noteBackgroundFailure(error: unknown): void {
    if (this.backgroundFailure !== undefined) return;

    this.backgroundFailure = outcomeOfError(error);
    setTimeout(() => this.settle("late"), GRACE_PERIOD_MS);
  }
}

/** Parses a JSON object or array, or returns `undefined`. */
// deno-lint-ignore no-explicit-any
function parsed(text: string): any {
  try {
    const value = JSON.parse(text);
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Replaces Deno's standard streams with those of a session. */
function giveStreams(session: Session): void {
  const take = (bytes: Uint8Array) => {
    session.take(decoder.decode(bytes));
    return bytes.length;
  };
  const readable = new ReadableStream<Uint8Array<ArrayBuffer>>({
    async pull(controller) {
      const message = await session.next();
      if (message) controller.enqueue(message);
      else controller.close();
    },
  }, { highWaterMark: 0 });
  const common = { close() {}, isTerminal: () => false };
  // The bytes that did not fit into the script's buffer.
  let left = new Uint8Array();
  const fill = (
    target: Uint8Array,
    message: Uint8Array<ArrayBuffer> | undefined,
  ) => {
    if (!message) return null;
    target.set(message.subarray(0, target.length));
    left = message.subarray(target.length);
    return Math.min(target.length, message.length);
  };
  const stdin = {
    ...common,
    setRaw() {},
    get readable() {
      // Treat access to the stream as intent to read it.
      session.isRead = true;
      return readable;
    },
    read: async (target: Uint8Array) =>
      fill(target, left.length > 0 ? left : await session.next()),
    readSync: (target: Uint8Array) =>
      fill(target, left.length > 0 ? left : session.nextNow()),
  };
  const stdout = {
    ...common,
    writable: new WritableStream<Uint8Array>({
      write: (bytes) => void take(bytes),
    }),
    write: (bytes: Uint8Array) => Promise.resolve(take(bytes)),
    writeSync: take,
  };
  Object.defineProperty(Deno, "stdin", { value: stdin, configurable: true });
  Object.defineProperty(Deno, "stdout", { value: stdout, configurable: true });
  Object.defineProperty(Deno, "exit", {
    configurable: true,
    value: (code = Deno.exitCode) => {
      const ended = new Ended(code);
      session.noteBackgroundFailure(ended);
      throw ended;
    },
  });
  const line = (...data: unknown[]) =>
    session.take(
      data.map((part) => typeof part === "string" ? part : Deno.inspect(part))
        .join(" ") + "\n",
    );
  Object.assign(console, pristineConsole, {
    log: line,
    info: line,
    debug: line,
  });
}
