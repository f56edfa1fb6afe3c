/**
 * The requests for one object of a REST resource.
 *
 * @module
 */

import type { CallContext } from "../context.ts";
import { isRecord } from "../diagnostics.ts";
import { normalizeId } from "../object_id.ts";
import type { PlainObject } from "../provider.ts";
import { getField, isEmpty, toRecord } from "../values.ts";
import {
  addSecrets,
  createListing,
  getSecrets,
  type RestClient,
  verifyCredentials,
} from "./client.ts";
import { IncompleteListing } from "./completeness.ts";
import type { StepRequest } from "./definition.ts";
import { RestError } from "./error.ts";
import { Fields } from "./fields.ts";
import type { Layout, StepName } from "./layout.ts";
import type { Index, SharedListings } from "./listings.ts";
import type { Json, RestResponse } from "./options.ts";
import { iterateItems, type Listing } from "./paging.ts";
import { extractReason } from "./reason.ts";
import { collectSecrets } from "./secrets.ts";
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
  currentProps?: PlainObject | null;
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
    readonly props: PlainObject | null,
    id?: string,
  ) {
    this.fields = new Fields(layout.definition.fields, api.options.naming);
    addSecrets(api, collectSecrets(props, layout.props));

    for (const [name, value] of Object.entries(props ?? {})) {
      const text = typeof value === "boolean"
        ? String(value)
        : normalizeId(value);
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
   * How long reads may lag behind a write, if the resource or the API sets it.
   */
  get lag(): number | undefined {
    const { lag = this.api.options.lag } = this.layout.definition;
    return lag;
  }

  /** Returns the object with another ID. */
  withId(id: string, props: PlainObject | null = this.props): Remote {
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
    const request = this.#createStepRequest(input);
    const customStep = this.layout.definition[name];
    if (typeof customStep === "function") {
      return { object: await customStep(request) };
    }

    const step = this.layout.getStep(name);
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

    // Only a missing object is `null`, so a `null` body must not look like one.
    const object = getField(response.body, this.wrapper) ?? undefined;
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
  async find(): Promise<PlainObject | null> {
    const { object } = await this.read();
    return object;
  }

  /** Like `find`, but also returns the response. */
  async read(): Promise<StepResult & { object: PlainObject | null }> {
    if (this.layout.definition.read === "collection") {
      const object = await this.api.unlessMissing(this.#search());
      return { object };
    }

    const { object, response } = await this.runUnlessMissing("read");
    if (object === null) return { object };

    const failure = this.findFailure({ object, response });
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
  async findListed(listings: SharedListings): Promise<PlainObject | null> {
    const listing = listings.get(
      this.#getListingKey(),
      () => this.#buildIndex(),
    );

    // If the listing fails, `find` reports the error for this call.
    const index = await listing.catch(() => undefined);
    const id = this.layout.toComparableId(this.parameters);
    const listed = index?.get(id);

    return listed ?? await this.find();
  }

  /** Returns a key that all objects in the same listing share. */
  #getListingKey(): string {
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
  async *items({ provesAbsence = false } = {}): AsyncGenerator<Json> {
    const { list, emptyListStatus } = this.layout.definition;
    if (typeof list === "function") {
      yield* await list(this.#createStepRequest({}));
      return;
    }

    const listing = await this.#createListing();
    try {
      yield* iterateItems({ ...listing, provesAbsence });
    } catch (error) {
      const isEmptyList = error instanceof RestError &&
        error.status === emptyListStatus;
      if (!isEmptyList) throw error;

      // Invalid credentials can produce the same status.
      await verifyCredentials(this.api);
    }
  }

  /** Describes the requests that list the collection. */
  async #createListing(): Promise<Listing> {
    const { paging = this.api.options.paging } = this.layout.definition;
    const { method, path, headers, body } = this.layout.listStep;

    const collectionPath = expand(path, this.parameters);
    const listing = createListing(this.api, collectionPath, {
      method,
      headers,
      body: await body?.(this.#createStepRequest({})),
      paging: { style: "link", ...paging },
    });
    return { ...listing, unwrap: this.wrapper };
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
        const apiName = this.fields.getMapping(name).read;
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
  extractId(object: unknown): string | undefined {
    const parameters = { ...this.parameters };

    for (const name of this.layout.ownIdParts) {
      const returned = normalizeId(this.fields.read(object, name));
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
  findFailure({ object, response }: StepResult): string | undefined {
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
   * Whether the API only keeps a record of the object. `isDeleted` takes
   * precedence over a `deleted` field.
   */
  #isDeleted(object: PlainObject): boolean {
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
  async *#entries(
    { provesAbsence = false } = {},
  ): AsyncGenerator<[string, PlainObject]> {
    for await (const item of this.items({ provesAbsence })) {
      const object = toRecord(item);
      if (this.#isDeleted(object)) continue;

      const parameters = this.#getItemParameters(item);
      yield [this.layout.toComparableId(parameters), object];
    }
  }

  /** Lists the collection, and indexes its objects by comparable ID. */
  async #buildIndex(): Promise<Index> {
    // Of items with the same ID, the first one counts, as in a search.
    const entries = await Array.fromAsync(this.#entries());
    return new Map(entries.toReversed());
  }

  /** Searches a new listing for the object. Returns `null` if it is missing. */
  async #search(attempt = 1): Promise<PlainObject | null> {
    const targetId = this.layout.toComparableId(this.parameters);
    try {
      for await (const [id, object] of this.#entries({ provesAbsence: true })) {
        if (id === targetId) return object;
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

/** Prefers the part of an ID that the API has returned to the current one. */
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
