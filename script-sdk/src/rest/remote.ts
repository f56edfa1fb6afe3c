/**
 * The requests for one object of a REST resource.
 *
 * @module
 */

import type { CallContext } from "../context.ts";
import { isRecord } from "../diagnostics.ts";
import { storedId } from "../object_id.ts";
import type { Members } from "../provider.ts";
import { fieldAt, isEmpty, toRecord } from "../values.ts";
import {
  listingOf,
  type RestClient,
  secretsOf,
  verifyCredentials,
} from "./client.ts";
import { IncompleteListing } from "./completeness.ts";
import type { StepRequest } from "./definition.ts";
import { RestError } from "./error.ts";
import { Fields } from "./fields.ts";
import type { Layout, StepName } from "./layout.ts";
import type { Index, SharedListings } from "./listings.ts";
import type { Json, RestResponse } from "./options.ts";
import { items, type Listing } from "./paging.ts";
import { reasonIn } from "./reason.ts";
import { secretsIn } from "./secrets.ts";
import { expand, type Parameters } from "./template.ts";

/**
 * A concurrent change can move an item to a page that has already been read.
 */
const LISTING_ATTEMPTS = 3;

/** The result of a step. */
export interface StepResult {
  /** The body without its wrapper, or the result of the step's function. */
  object: unknown;
  /** Absent if the step is a function. */
  response?: RestResponse;
}

/** The inputs of a step that writes. */
interface StepInput {
  body?: unknown;
  currentProps?: Members | null;
  headers?: Record<string, string>;
}

/** An object on the server, during one call of a script. */
export class Remote {
  readonly fields: Fields;
  /** The values of the placeholders that are known. */
  readonly parameters: Parameters = {};

  /** `props` are the new props of a change, and otherwise the stored ones. */
  constructor(
    readonly layout: Layout,
    readonly api: RestClient,
    readonly context: CallContext,
    readonly props: Members | null,
    id?: string,
  ) {
    this.fields = new Fields(layout.definition.fields, api.options.naming);
    secretsOf(api).push(...secretsIn(props, layout.props));

    for (const [name, value] of Object.entries(props ?? {})) {
      const text = typeof value === "boolean" ? String(value) : storedId(value);
      if (text !== undefined) this.parameters[name] = text;
    }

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

  /** The field in which responses wrap the object. */
  get wrapper(): string | undefined {
    return this.layout.definition.unwrap ?? this.api.options.unwrap;
  }

  /**
   * How long reads may lag behind a write, if the resource or the API says so.
   */
  get lag(): number | undefined {
    const { lag = this.api.options.lag } = this.layout.definition;
    return lag;
  }

  /** Returns the object with another ID. */
  at(id: string, props: Members | null = this.props): Remote {
    return new Remote(this.layout, this.api, this.context, props, id);
  }

  /** Takes the lock of the API or the resource, if either has one. */
  async lock(): Promise<void> {
    const { baseUrl, concurrentWrites } = this.api.options;

    // All resources of an API without concurrent writes share the empty key.
    const template = concurrentWrites === false
      ? ""
      : this.layout.definition.lock;
    if (template === undefined) return;

    const key = expand(template, this.parameters);
    await this.context.lock(`${baseUrl} ${key}`);
  }

  /** Sends the request of a step, or calls its function. */
  async run(name: StepName, input: StepInput = {}): Promise<StepResult> {
    const request = this.#stepRequest(input);
    const custom = this.layout.definition[name];
    if (typeof custom === "function") return { object: await custom(request) };

    const step = this.layout.step(name);
    const headers = new Headers({ ...input.headers, ...step.headers });
    if (step.mergePatch && !headers.has("content-type")) {
      headers.set("content-type", "application/merge-patch+json");
    }

    const path = expand(step.path, this.parameters);
    const body = step.body ? await step.body(request) : input.body;
    const response = await this.api.request(step.method, path, {
      body,
      headers: Object.fromEntries(headers),
      // The response is the only record of a new object's ID.
      abortable: name !== "create",
      followSeeOther: name === "read",
    });

    const object = fieldAt(response.body, this.wrapper) ?? undefined;
    return { object, response };
  }

  /** Like `run`, but the object is `null` if it is missing. */
  async runUnlessMissing(name: StepName): Promise<StepResult> {
    // A function may send other requests too, so its errors prove nothing.
    if (typeof this.layout.definition[name] === "function") {
      return await this.run(name);
    }

    const result = await this.api.unlessMissing(this.run(name));
    return result ?? { object: null };
  }

  /** Reads the object from the server. Returns `null` if it is missing. */
  async find(): Promise<Members | null> {
    const { object } = await this.read();
    return object;
  }

  /** Like `find`, but also returns the response. */
  async read(): Promise<StepResult & { object: Members | null }> {
    if (this.layout.definition.read === "collection") {
      return { object: await this.api.unlessMissing(this.#search()) };
    }

    const { object, response } = await this.runUnlessMissing("read");
    if (object === null) return { object };

    const failure = this.failureIn({ object, response });
    if (failure) throw new Error(`The read failed: ${failure}`);
    if (!isRecord(object)) {
      throw new Error(
        "The response to the read is not an object\nhint: check `path` and `unwrap`. A function must return `null` for a missing object",
      );
    }

    return { object: this.#isDeleted(object) ? null : object, response };
  }

  /**
   * Like `find`, but tries a shared listing first. Only a new listing proves
   * absence.
   */
  async findListed(listings: SharedListings): Promise<Members | null> {
    const listing = listings.get(this.#listingKey(), () => this.#index());

    // If the listing fails, `find` reports the error for this call.
    const index = await listing.catch(() => undefined);
    const listed = index?.get(this.layout.comparableId(this.parameters));

    return listed ?? await this.find();
  }

  /** Returns a key that all objects in the same listing share. */
  #listingKey(): string {
    const { layout, parameters } = this;
    const { list } = layout.definition;

    const hasBody = typeof list === "object" && list.body;
    if (typeof list !== "function" && !hasBody) {
      return expand(layout.listStep.path, parameters);
    }

    // A function or a body may select the listing by any parent.
    const parents = layout.id.names.slice(0, -1);
    return JSON.stringify(parents.map((name) => parameters[name]));
  }

  /** Yields the items of the collection, which are objects or names. */
  async *items(provesAbsence = false): AsyncGenerator<Json> {
    const { list, emptyListStatus } = this.layout.definition;
    if (typeof list === "function") {
      yield* await list(this.#stepRequest({}));
      return;
    }

    const listing = await this.#listing();
    try {
      yield* items({ ...listing, provesAbsence });
    } catch (error) {
      const isEmptyList = error instanceof RestError &&
        error.status === emptyListStatus;
      if (!isEmptyList) throw error;

      // Invalid credentials can produce the same status.
      await verifyCredentials(this.api);
    }
  }

  /** Describes the requests that list the collection. */
  async #listing(): Promise<Listing> {
    const { paging = this.api.options.paging } = this.layout.definition;
    const { method, path, headers, body } = this.layout.listStep;

    const listing = listingOf(this.api, expand(path, this.parameters), {
      method,
      headers,
      body: await body?.(this.#stepRequest({})),
      paging: { style: "link", ...paging },
    });
    return { ...listing, unwrap: this.wrapper };
  }

  /** Returns the parts of the ID of an item of the collection. */
  parametersOfItem(item: unknown): Parameters {
    const parameters = { ...this.parameters };
    const lastName = this.layout.id.names.at(-1);

    for (const name of this.layout.ownIdParts) {
      let value = storedId(this.fields.read(item, name));

      // An item that is not an object is the last part of its own ID.
      if (name === lastName) value ??= storedId(item);

      if (value === undefined) {
        const apiName = this.fields.mapping(name).read;
        throw new Error(
          `An item of the collection has no field "${apiName}" for the ID\nhint: set \`fields.${name}\``,
        );
      }
      parameters[name] = value;
    }

    return parameters;
  }

  /**
   * Returns the ID that a response states. Parts that it lacks keep their known
   * values.
   */
  idIn(object: unknown): string | undefined {
    const parameters = { ...this.parameters };

    for (const name of this.layout.ownIdParts) {
      const returned = storedId(this.fields.read(object, name));
      const part = chooseIdPart(parameters[name], returned);
      if (part === undefined) return undefined;

      parameters[name] = part;
    }

    return this.layout.id.format(parameters);
  }

  /**
   * Returns the server's reason, if it reports an error with a successful
   * status.
   */
  failureIn({ object, response }: StepResult): string | undefined {
    const body = object ?? response?.body;
    if (!isRecord(body) || !reportsError(body)) return undefined;

    // The object itself may have a field such as `error`.
    const { id, propNames, state } = this.layout;
    const names = [...id.names, ...propNames, ...state.fields];
    const isObject = names.some((name) =>
      this.fields.read(body, name) !== undefined
    );

    return isObject ? undefined : this.explain(body);
  }

  /** Returns the explanation in a body, without secrets. */
  explain(body: unknown): string {
    return reasonIn(body, secretsOf(this.api));
  }

  #stepRequest({ body, currentProps }: StepInput): StepRequest<Json> {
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

  #isDeleted(object: Members): boolean {
    const { definition, propNames, state } = this.layout;
    const isDeleted = definition.isDeleted?.(object);
    if (isDeleted != null) return isDeleted;

    // A declared field of this name is ordinary data.
    const isDeclared = [...propNames, ...state.fields].includes("deleted");
    return object.deleted === true && !isDeclared;
  }

  /**
   * Yields the objects of the collection that exist, each with its comparable
   * ID.
   */
  async *#entries(provesAbsence: boolean): AsyncGenerator<[string, Members]> {
    for await (const item of this.items(provesAbsence)) {
      const object = toRecord(item);
      if (this.#isDeleted(object)) continue;

      yield [this.layout.comparableId(this.parametersOfItem(item)), object];
    }
  }

  async #index(): Promise<Index> {
    // Of items with the same ID, the first one counts, as in a search.
    const entries = await Array.fromAsync(this.#entries(false));
    return new Map(entries.reverse());
  }

  /** Searches a new listing for the object. Returns `null` if it is missing. */
  async #search(attempt = 1): Promise<Members | null> {
    const wanted = this.layout.comparableId(this.parameters);
    try {
      for await (const [id, object] of this.#entries(true)) {
        if (id === wanted) return object;
      }
    } catch (error) {
      const mayRetry = error instanceof IncompleteListing &&
        attempt < LISTING_ATTEMPTS;
      if (!mayRetry) throw error;

      return await this.#search(attempt + 1);
    }

    // An anonymous user may see only part of the collection.
    await verifyCredentials(this.api).catch((cause) => {
      throw new Error(`The credentials may be wrong: ${cause.message}`);
    });
    return null;
  }
}

/** Prefers the part of an ID that the API has returned to the known one. */
function chooseIdPart(
  known: string | undefined,
  returned: string | undefined,
): string | undefined {
  if (known === undefined) return returned;
  if (returned === undefined) return known;

  // Some APIs return the path of the object, or of an operation, as `name`.
  const isPath = returned.includes("/") && !known.includes("/");
  return isPath ? known : returned;
}

/** Whether a body has one of the usual fields that report an error. */
function reportsError(body: Members): boolean {
  if (body.success === false || body.ok === false) return true;

  const error = body.error || body.errors;
  return Boolean(error) && !isEmpty(error);
}
