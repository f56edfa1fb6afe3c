/**
 * The requests for one object of a REST resource.
 *
 * @module
 */

import type { CallContext } from "../../protocol/context.ts";
import { normalizeId } from "../../values/object_id.ts";
import { logsBodies } from "../../runtime/http_log.ts";
import {
  ensureArray,
  getField,
  isEmpty,
  isRecord,
  type PlainObject,
  toRecord,
} from "../../values/values.ts";
import {
  addSecrets,
  type Api,
  createListing,
  ensureFromApi,
  getSecrets,
  type RestClient,
  verifyCredentials,
  withoutVerifyPath,
  withSignal,
} from "../client/client.ts";
import type { StepOptions, StepRequest } from "./definition.ts";
import { acceptInvalidText, RestError } from "../client/error.ts";
import type { Fact } from "./facts.ts";
import { Fields } from "./fields.ts";
import { createHeaders } from "../client/headers.ts";
import type { Layout, StepName } from "./layout.ts";
import type { Index, SharedListings } from "./listings.ts";
import type { Json, RestResponse } from "../client/options.ts";
import { iterateItems, type Listing } from "../client/paging.ts";
import { extractReason } from "../client/reason.ts";
import { searchCollection } from "./search.ts";
import { collectSecrets } from "../../schema/secrets.ts";
import { withStepHint } from "./step_hints.ts";
import { expand, getPlaceholders, type Parameters } from "./template.ts";
import {
  addSecretFields,
  isSecretField,
} from "../../runtime/http_redaction.ts";

/** The result of a step, which is a create, a read, an update or a delete. */
export interface StepResult {
  /** The body without its wrapper, or the result of the step's function. */
  object: unknown;
  /** Absent if the step is a function. */
  response?: RestResponse;
}

/** The result of a read. The object is `null` if it is missing. */
export interface ReadResult extends StepResult {
  object: PlainObject | null;
  /** The facts about the server without which a missing object may still exist. */
  assumptions?: Fact[];
}

/** The result of a read whose status means that the object is missing. */
const NOT_FOUND: ReadResult = { object: null, assumptions: ["verifyPath"] };

/** The inputs of a step that writes. */
interface StepInput {
  body?: unknown;
  currentProps?: PlainObject | null;
  headers?: Record<string, string>;
  /** Throws if the final body must not be sent. */
  checkBody?: (body: unknown) => void;
}

/** An object on the server, during one call of a script. */
export class Remote {
  readonly fields: Fields;
  /** The values of the placeholders that are known. */
  readonly parameters: Parameters;
  /** The stored outputs, which the path of an update or a delete can use. */
  storedState: unknown;

  /** `props` are the new props of a change, and otherwise the stored ones. */
  constructor(
    readonly layout: Layout,
    readonly api: RestClient,
    readonly context: CallContext,
    readonly props: PlainObject | null,
    id?: string,
  ) {
    const { fields, omitsEmpty } = layout.definition;
    this.fields = new Fields(fields, api.options.naming, omitsEmpty);
    addSecrets(api, collectSecrets(props, layout.props));
    if (logsBodies()) {
      addMappedSecretFields(this.fields, Object.keys(fields ?? {}));
    }

    this.parameters = toParameters(props ?? {});

    // The parts of the ID override the props.
    if (id !== undefined) Object.assign(this.parameters, layout.id.parse(id));
  }

  /** Whether every part of the ID is known. */
  get hasId(): boolean {
    return this.layout.id.names.every((name) => name in this.parameters);
  }

  /** The object's ID. All of its parts must be known. */
  get id(): string {
    return this.layout.id.format(this.parameters);
  }

  /** The parts of the ID, by placeholder. */
  get idParts(): Parameters {
    const parts = this.layout.id.names.map((
      name,
    ) => [name, this.parameters[name]]);
    return Object.fromEntries(parts);
  }

  /** The field in which responses wrap the object. */
  get wrapper(): string | undefined {
    return this.layout.definition.unwrap ?? this.api.options.unwrap;
  }

  /** Returns the field in which the responses to a step wrap the object. */
  #getWrapper(
    { unwrap }: Pick<StepOptions<Json>, "unwrap">,
  ): string | undefined {
    return unwrap === false ? undefined : unwrap ?? this.wrapper;
  }

  /** How long reads may lag behind a write, if the resource or the API sets it. */
  get lag(): number | undefined {
    return this.layout.definition.lag ?? this.api.options.lag;
  }

  /** Returns a `Remote` for another ID of the same resource. */
  withId(id: string, props: PlainObject | null = this.props): Remote {
    const remote = new Remote(this.layout, this.api, this.context, props, id);
    remote.storedState = this.storedState;
    return remote;
  }

  /** Returns a `Remote` for this object whose requests only `signal` aborts. */
  uninterrupted(signal?: AbortSignal): Remote {
    const { api, context, id, layout, props } = this;
    return new Remote(layout, withSignal(api, signal), context, props, id);
  }

  /**
   * Waits for other changes that must not overlap with this one: all changes to
   * an API without `concurrentWrites`, or those with the same `lock` key.
   * `fallback` is the key if neither option applies.
   */
  async lock(fallback?: string): Promise<void> {
    const key = this.declaredLock ?? fallback;
    if (key === undefined) return;

    await this.context.lock(`${this.api.options.baseUrl} ${key}`);
  }

  /** The key that the options `concurrentWrites` and `lock` select, if any. */
  get declaredLock(): string | undefined {
    // All resources of an API without concurrent writes share the empty key.
    if (this.api.options.concurrentWrites === false) return "";

    const { lock } = this.layout.definition;
    return lock === undefined ? undefined : expand(lock, this.parameters);
  }

  /**
   * Runs a create, a read, an update or a delete. Calls the definition's
   * function for that step if it has one, and otherwise sends the request.
   */
  async run(name: StepName, input: StepInput = {}): Promise<StepResult> {
    const customStep = this.layout.definition[name];
    if (typeof customStep !== "function") return await this.#send(name, input);

    // A function may build its request from the props instead.
    const request = new Proxy(this.#createStepRequest(input), {
      get(target, key) {
        if (key === "body") input.checkBody?.(target.body);
        return Reflect.get(target, key);
      },
    });
    return { object: await customStep(request) };
  }

  /** Sends the HTTP request of a step, and unwraps the response's object. */
  async #send(name: StepName, input: StepInput): Promise<StepResult> {
    const step = this.layout.getStep(name);
    const headers = createHeaders({ ...input.headers, ...step.headers });
    const isJsonPatch = step.mergePatch && step.encoding === undefined;
    if (isJsonPatch && !headers.has("content-type")) {
      headers.set("content-type", "application/merge-patch+json");
    }

    const body = await this.#createBody(step, input);
    input.checkBody?.(body);

    const path = await this.#expandPath(name, step.path);
    const request = this.api.request(step.method, path, {
      body,
      encoding: step.encoding,
      headers: Object.fromEntries(headers),
      // The response is the only record of a new object's ID.
      abortable: name !== "create",
      // The callers of a write inspect its `Location` themselves.
      followSeeOther: name === "read",
    }).catch((error) => Promise.reject(withStepHint(error, this.layout, name)));

    // No value from the response to a delete is stored.
    const response = name === "delete"
      ? await request.catch(acceptInvalidText)
      : await request;

    // Only a missing object is `null`, so a `null` body must not look like one.
    const object = getField(response.body, this.#getWrapper(step)) ?? undefined;
    return { object, response };
  }

  /** Fills the path of a step. An update or a delete can also use outputs. */
  async #expandPath(step: StepName, path: string): Promise<string> {
    const { layout, parameters } = this;
    const missing = getPlaceholders(path).filter((name) =>
      !(name in parameters)
    );

    if (
      step === "create" &&
      missing.some((it) =>
        layout.id.names.includes(it) && !layout.propNames.includes(it)
      )
    ) {
      const { method } = layout.getStep(step);
      throw new Error(
        `The path of the create has {${
          missing[0]
        }}, which the server chooses\nhint: set \`create: "${method} ${layout.collection}"\``,
      );
    }

    const names = missing.filter((name) => layout.outputNames.includes(name));
    if (names.length === 0 || step === "create" || step === "read") {
      return expand(path, parameters);
    }

    // A create that is still running, or has failed, has stored no outputs.
    const state = toRecord(this.storedState);
    const outputs = { ...toRecord(state.sensitive), ...state };
    const unstored = names.filter((name) => outputs[name] == null);
    if (unstored.length > 0 && layout.readsFields) {
      const { object } = await this.run("read");
      for (const name of unstored) {
        outputs[name] = this.fields.read(object, name);
      }
    }

    return expand(path, { ...toParameters(outputs), ...parameters });
  }

  /** Returns the body of a step's request, if it has one. */
  async #createBody(
    step: StepOptions<Json>,
    input: StepInput,
  ): Promise<unknown> {
    if (step.body === false) return undefined;
    if (!step.body) return input.body;

    return await step.body(this.#createStepRequest(input));
  }

  /** Like `run`, but the object is `null` if it is missing. */
  async runUnlessMissing(
    name: StepName,
    input?: StepInput,
  ): Promise<StepResult> {
    // A function may request other objects too, so a 404 from it does not prove
    // that this object is missing.
    if (typeof this.layout.definition[name] === "function") {
      return await this.run(name, input);
    }

    const result = await this.api.unlessMissing(this.run(name, input));
    return result ?? { object: null };
  }

  /** Reads the object from the server. Returns `null` if it is missing. */
  async find(): Promise<PlainObject | null> {
    const { object } = await this.read();
    return object;
  }

  /** Like `find`, but also returns the response. */
  async read(): Promise<ReadResult> {
    const { read } = this.layout.definition;
    if (read === false) throw new Error("The resource has no `read`");
    if (read === "exists") return await this.#readStatus();

    if (read === "collection") {
      return await this.api.unlessMissing(this.#search()) ?? NOT_FOUND;
    }

    const { object, response } = await this.runUnlessMissing("read");
    if (object === null) {
      return typeof read === "function" ? { object } : NOT_FOUND;
    }

    // Some APIs report an error with a successful status.
    const failure = this.findFailure({ object, response });
    if (failure) throw new Error(`The read failed: ${failure}`);
    if (!isRecord(object)) {
      throw new Error(
        "The response to the read is not an object\nhint: check `path` and `unwrap`. A function must return `null` for a missing object",
      );
    }

    return { object: this.isDeleted(object) ? null : object, response };
  }

  /** Requests the object's path for its status. An existing object is empty. */
  async #readStatus(): Promise<ReadResult> {
    const path = expand(this.layout.definition.path, this.parameters);
    const request = this.api.request("GET", path).catch(acceptInvalidText);

    const response = await this.api.unlessMissing(request);
    if (!response) return NOT_FOUND;

    ensureFromApi(response);
    return { object: {} };
  }

  /**
   * Like `read`, but first looks in a listing that other reads share. That
   * listing may be outdated, so an object that it lacks is looked up again.
   */
  async readListed(listings: SharedListings): Promise<ReadResult> {
    const listing = listings.get(
      this.#getListingKey(),
      () => this.#buildIndex(),
    );

    // If the listing fails, `read` reports the error for this call.
    const index = await listing.catch(() => undefined);
    const id = this.layout.toComparableId(this.parameters);
    const listedObject = index?.get(id);

    return listedObject ? { object: listedObject } : await this.read();
  }

  /** Returns a key that all objects in the same listing share. */
  #getListingKey(): string {
    const { layout, parameters } = this;
    const { list } = layout.definition;

    const isFunction = typeof list === "function";
    const hasBody = typeof list === "object" && Boolean(list.body);
    if (!isFunction && !hasBody) {
      return expand(layout.listStep.path, parameters);
    }

    // The path does not identify the listing: a function or a body may depend
    // on any part of the ID but the last.
    const parentNames = layout.id.names.slice(0, -1);
    return JSON.stringify(parentNames.map((name) => parameters[name]));
  }

  /**
   * Yields the items of the collection, which are objects or names. To find out
   * whether an object exists, use `searchCollection` instead.
   */
  async *items(
    options?: Pick<Listing, "provesAbsence" | "onTotal">,
  ): AsyncGenerator<Json> {
    const { list, emptyListStatus } = this.layout.definition;
    if (typeof list === "function") {
      yield* await list(this.#createStepRequest({}));
      return;
    }

    const listing = await this.#createListing();
    try {
      yield* iterateItems({ ...listing, ...options });
    } catch (error) {
      const isEmptyList = error instanceof RestError &&
        error.status === emptyListStatus;
      if (!isEmptyList) throw withStepHint(error, this.layout, "list");

      // Invalid credentials can produce the same status.
      await verifyCredentials(this.api);
    }
  }

  /** Describes the requests that list the collection. */
  async #createListing(): Promise<Listing> {
    const { listStep } = this.layout;
    const { method, path, headers, encoding, body: createBody } = listStep;

    const collectionPath = expand(path, this.parameters);
    const body = await createBody?.(this.#createStepRequest({}));
    const listing = createListing(this.api, collectionPath, {
      method,
      headers,
      body,
      encoding,
      paging: this.layout.getPaging(this.api.options),
    });

    return { ...listing, unwrap: this.#getWrapper(listStep) };
  }

  /** Returns the ID of an item of the collection. */
  getItemId(item: unknown): string {
    const parameters = this.#getItemParameters(item);
    return this.layout.id.format(parameters);
  }

  /** Returns the parts of an item's ID. Throws if the item lacks one. */
  #getItemParameters(item: unknown): Parameters {
    const parameters = { ...this.parameters };
    const lastName = this.layout.id.names.at(-1);

    for (const name of this.layout.ownIdParts) {
      let value = normalizeId(this.fields.read(item, name));

      // An item that is not an object is the last part of its own ID.
      if (name === lastName) value ??= normalizeId(item);

      if (value === undefined) {
        const apiName = this.fields.describe(name);
        throw new Error(
          `An item of the collection has no field "${apiName}" for the ID\nhint: set \`fields.${name}\``,
        );
      }
      parameters[name] = value;
    }

    return parameters;
  }

  /**
   * Returns the ID of an object from a response. Parts that the object lacks
   * keep their current values. Returns `undefined` if a part has neither.
   */
  extractId(object: unknown): string | undefined {
    const parameters = { ...this.parameters };

    for (const name of this.layout.ownIdParts) {
      const returnedPart = normalizeId(this.fields.read(object, name));
      const part = chooseIdPart(parameters[name], returnedPart);
      if (part === undefined) return undefined;

      parameters[name] = part;
    }

    return this.layout.id.format(parameters);
  }

  /**
   * Returns the server's explanation if a successful response has an error as
   * its body, such as `{ ok: false, error: "Name taken" }`.
   */
  findFailure({ object, response }: StepResult): string | undefined {
    // An error usually lacks the wrapper, so fall back to the whole body.
    const body = object ?? response?.body;
    if (!isRecord(body) || !reportsError(body)) return undefined;

    // A body with a declared field is the object, so its `error` is just data.
    const { id, propNames, state } = this.layout;
    const declaredNames = [...id.names, ...propNames, ...state.fields];
    const hasDeclaredField = declaredNames.some((name) =>
      this.fields.read(body, name) !== undefined
    );

    return hasDeclaredField ? undefined : this.explain(body);
  }

  /** Returns the explanation in a body, without secrets. */
  explain(body: unknown): string {
    return extractReason(body, getSecrets(this.api));
  }

  /**
   * Creates the argument of a step's function. Paths are expanded on access,
   * because their placeholders may not be known yet.
   */
  #createStepRequest({ body, currentProps }: StepInput): StepRequest<Json> {
    const { api, context, layout, parameters, props } = this;
    return {
      api,
      context,
      props,
      currentProps,
      parameters,
      body,
      get path(): string {
        return expand(layout.definition.path, parameters);
      },
      get collection(): string {
        return expand(layout.collection, parameters);
      },
    };
  }

  /**
   * Whether an object that the API still returns is marked as deleted. Uses the
   * definition's `isDeleted`, or else looks for `deleted: true`.
   */
  isDeleted(object: PlainObject): boolean {
    const { definition, propNames, state } = this.layout;
    const isDeleted = definition.isDeleted?.(object);
    if (isDeleted != null) return isDeleted;

    // A declared field of this name is ordinary data.
    const isDeclared = [...propNames, ...state.fields].includes("deleted");
    return object.deleted === true && !isDeclared;
  }

  /**
   * Yields `[id, object]` for each item that is not marked as deleted. The ID
   * is normalized by `Layout.toComparableId`.
   */
  async *#entries(
    items: AsyncIterable<Json>,
  ): AsyncGenerator<[string, PlainObject]> {
    for await (const item of items) {
      const object = toRecord(item);
      if (this.isDeleted(object)) continue;

      const parameters = this.#getItemParameters(item);
      yield [this.layout.toComparableId(parameters), object];
    }
  }

  /** Lists the collection, and indexes its objects by comparable ID. */
  async #buildIndex(): Promise<Index> {
    const entries = await Array.fromAsync(this.#entries(this.items()));

    // A map keeps the last duplicate. Reverse to keep the first, like `#search`.
    return new Map(entries.toReversed());
  }

  /** Lists the collection until it finds the object. */
  async #search(): Promise<ReadResult> {
    const targetId = this.layout.toComparableId(this.parameters);
    const found = await searchCollection(this, async (items) => {
      for await (const [id, object] of this.#entries(items)) {
        if (id === targetId) return object;
      }
    });
    if (found) return { object: found };

    // With invalid credentials, an API may list only its public objects.
    await verifyCredentials(this.api).catch((cause) => {
      throw new Error(`The credentials may be wrong: ${cause.message}`);
    });

    const { list, emptyListStatus } = this.layout.definition;
    if (typeof list === "function") return { object: null };

    // The status of an empty collection is also that of a wrong base URL.
    const assumptions: Fact[] = emptyListStatus
      ? ["paging", "verifyPath"]
      : ["paging"];
    return { object: null, assumptions };
  }
}

/**
 * Returns the client for one call. Only the script's own `verifyPath` replaces
 * the API's, because a stored one may succeed without valid credentials.
 */
export function createClient(
  api: Api,
  layout: Layout,
  context: CallContext,
): RestClient {
  const client = api(context);
  if (!layout.declaresVerifyPath) return client;

  return withoutVerifyPath(client, context.signal);
}

/** Returns the props that can fill a placeholder, as strings. */
function toParameters(props: PlainObject): Parameters {
  const parameters: Parameters = {};

  for (const [name, value] of Object.entries(props)) {
    const text = typeof value === "boolean"
      ? String(value)
      : normalizeId(value);
    if (text !== undefined) parameters[name] = text;
  }

  return parameters;
}

/**
 * Chooses between the current and the returned value of one part of an ID. The
 * returned value wins, unless it is a path and the current one is not.
 */
function chooseIdPart(
  currentPart: string | undefined,
  returnedPart: string | undefined,
): string | undefined {
  if (currentPart === undefined) return returnedPart;
  if (returnedPart === undefined) return currentPart;

  // Some APIs return the path of the object, or of an operation, as `name`.
  const isPath = returnedPart.includes("/") && !currentPart.includes("/");
  return isPath ? currentPart : returnedPart;
}

/** Whether a body has one of the usual fields that report an error. */
function reportsError(body: PlainObject): boolean {
  if (body.success === false || body.ok === false) return true;

  const error = body.error || body.errors;
  return Boolean(error) && !isEmpty(error);
}

/** Redacts the secret ones among `names` under the API's names too. */
function addMappedSecretFields(fields: Fields, names: string[]): void {
  for (const name of names.filter(isSecretField)) {
    const { read, write } = fields.getMapping(name);
    const paths = [read, write || read].map((path) =>
      ensureArray(path).join(".").split(".")
    );
    addSecretFields(paths.map((steps) => steps.at(-1)));
  }
}
