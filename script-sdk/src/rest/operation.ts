/**
 * One call of a REST resource's method.
 *
 * @module
 */

import type { CallContext, CreateContext } from "../context.ts";
import { isRecord } from "../diagnostics.ts";
import { storedId } from "../object_id.ts";
import type { Members } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import { explanation } from "../thrown.ts";
import { childOf, isEmpty, sameJson } from "../values.ts";
import { defined } from "../wire.ts";
import { type RestClient, verifyCredentials } from "./client.ts";
import type { StepRequest } from "./definition.ts";
import {
  converted,
  Fields,
  isUnset,
  omitsChosen,
  patched,
  repeatedMask,
} from "./fields.ts";
import type { Layout, StepName } from "./layout.ts";
import type { Json, RestResponse } from "./options.ts";
import { fieldAt } from "./paging.ts";
import { expand, type Parameters, placeholders } from "./template.ts";

/** How long a new object may be missing from reads, in milliseconds. */
const VISIBILITY_TIMEOUT = 10_000;

/** The requests and conversions for one object. */
export class Operation {
  readonly #layout: Layout;
  readonly #api: RestClient;
  readonly #context: CallContext;
  readonly #fields: Fields;
  /** The new props of a change, and otherwise the stored ones. */
  readonly #props: Members | null;
  #parameters: Parameters = {};
  /** The latest response of a step that is not a function. */
  #response: RestResponse | undefined;

  /** `id` is absent for a create and for a list. */
  constructor(
    layout: Layout,
    api: RestClient,
    context: CallContext,
    props: Members | null,
    id?: string,
  ) {
    this.#layout = layout;
    this.#api = api;
    this.#context = context;
    this.#fields = new Fields(layout.definition.fields, api.options.naming);
    this.#props = props;
    for (const [name, value] of Object.entries(props ?? {})) {
      const text = typeof value === "boolean" ? String(value) : storedId(value);
      if (text !== undefined) this.#parameters[name] = text;
    }
    if (id !== undefined) Object.assign(this.#parameters, layout.id.parse(id));
  }

  async create(
    context: CreateContext,
  ): Promise<{ id: string; state: unknown }> {
    const { definition, id: template } = this.#layout;
    await this.#lock();
    const writesOwnPath = typeof definition.create !== "function" &&
      this.#layout.step("create").path === definition.path;
    // A destroy would later delete an object that belongs to someone else.
    if (
      writesOwnPath && !definition.overwrite && template.names.length > 0 &&
      await this.#find()
    ) {
      throw new Error(
        `The object already exists\nhint: import it with the ID "${
          template.format(this.#parameters)
        }"`,
      );
    }
    const created = await this.#run("create", this.#body("create"));
    const location = this.#response?.headers.get("location")?.match(
      /([^/?#]+)\/?([?#].*)?$/,
    )?.[1];
    this.#parameters = this.#parametersOf(
      created,
      location && decodeURIComponent(location),
    );
    const id = template.format(this.#parameters);
    await context.reportId(id);
    if (!definition.updateAfterCreate) {
      return { id, state: await this.#settle([created]) };
    }
    await this.#waitUntilReady();
    return {
      id,
      state: await this.#settle([await this.#update(this.#props), created]),
    };
  }

  async read(
    stored: unknown,
  ): Promise<{ props: Members; state: unknown } | { exists: false }> {
    const object = await this.#find();
    if (!object) return { exists: false };
    const { props: schema, parents, propNames, id } = this.#layout;
    const props = propNames.map((name) => {
      const [field, before] = [schema.child(name), this.#props?.[name] ?? null];
      const part = id.names.includes(name)
        ? converted(this.#parameters[name], field)
        : undefined;
      if (field.is("x-unreadable")) return [name, part ?? before ?? undefined];
      const value = parents.includes(name)
        ? part
        : this.#fields.read(object, name, field, before) ?? part;
      return [name, isUnset(value, schema, name, before) ? undefined : value];
    });
    return {
      props: defined(Object.fromEntries(props)),
      state: this.#outputs([object], stored, []),
    };
  }

  async update(current: Members, stored: unknown): Promise<unknown> {
    const { definition, propNames, id } = this.#layout;
    // The generic provider does not apply `x-replaces`.
    const fixed = propNames.find((name) =>
      (id.names.includes(name) ||
        definition.update === false && this.#layout.replaces(name)) &&
      !this.#layout.props.child(name).is("x-unreadable") &&
      current[name] != null && this.#props?.[name] != null &&
      !sameJson(current[name], this.#props[name])
    );
    if (fixed) {
      throw new Error(
        `\`${fixed}\` cannot be updated in place\nhint: replace the resource`,
      );
    }
    if (definition.update === false) return stored ?? undefined;
    await this.#lock();
    const updated = await this.#update(current);
    await this.#undoChangedId(updated, current);
    return await this.#settle([updated], stored);
  }

  /** An ID cannot change in the state, so the object would be lost. */
  async #undoChangedId(updated: unknown, current: Members): Promise<void> {
    const { id, propNames } = this.#layout;
    const parameters = this.#parametersOf(updated);
    const isChanged = (name: string): boolean =>
      !propNames.includes(name) && parameters[name] !== this.#parameters[name];
    // The response may describe a job instead.
    if (!id.names.some(isChanged) || await this.#find()) return;
    const moved = id.format(parameters);
    const outcome = await new Operation(
      this.#layout,
      this.#api,
      this.#context,
      current,
      moved,
    )
      .#update(this.#props).then(
        () => "so it was undone",
        (error) =>
          `and undoing it failed: ${error.message}. Import the object with that ID`,
      );
    throw new Error(
      `The update changed the ID to "${moved}", ${outcome}\n` +
        "hint: use an ID that never changes, or mark the prop with `x-replaces`",
    );
  }

  async delete(): Promise<void> {
    await this.#lock();
    await this.#runUnlessMissing("delete");
    if (this.#response?.status === 202 || this.#layout.definition.ready) {
      await this.#api.poll(() => this.#find(), (object) => !object);
    }
  }

  /** The IDs of the objects below the parents in the props. */
  async list(
    limit: number | null,
  ): Promise<{ id: string; displayName?: string }[]> {
    const found = [];
    for await (const item of await this.#items()) {
      const name = this.#fields.read(item, "name");
      const id = this.#layout.id.format(
        this.#parametersOf(item, storedId(item)),
      );
      found.push({
        id,
        displayName: typeof name === "string" ? name : undefined,
      });
      if (found.length === limit) break;
    }
    return found;
  }

  async #items(): Promise<AsyncIterable<Json> | Json[]> {
    const { list, unwrap, paging = this.#api.options.paging } =
      this.#layout.definition;
    if (typeof list === "function") return await list(this.#request());
    return this.#api.list(
      expand(list || this.#layout.collection, this.#parameters),
      { paging: { style: "link", ...unwrap && { items: unwrap }, ...paging } },
    );
  }

  async #lock(): Promise<void> {
    const { lock } = this.#layout.definition;
    if (lock === undefined) return;
    await this.#context.lock(
      `${this.#api.options.baseUrl} ${expand(lock, this.#parameters)}`,
    );
  }

  #request(body?: unknown, currentProps?: Members | null): StepRequest<Json> {
    const [layout, parameters] = [this.#layout, this.#parameters];
    return {
      api: this.#api,
      context: this.#context,
      props: this.#props,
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

  /** Runs a step, and returns the API's object if the response has one. */
  async #run(
    name: StepName,
    body?: unknown,
    current?: Members | null,
  ): Promise<unknown> {
    const { [name]: custom, unwrap = this.#api.options.unwrap } =
      this.#layout.definition;
    const request = this.#request(body, current);
    if (typeof custom === "function") return await custom(request);
    const step = this.#layout.step(name);
    this.#response = await this.#api.request(
      step.method,
      expand(step.path, this.#parameters),
      {
        body: step.body ? await step.body(request) : body,
        headers: step.mergePatch
          ? { "content-type": "application/merge-patch+json" }
          : {},
        // The response is the only record of a new object's ID.
        abortable: name !== "create",
      },
    );
    return fieldAt(this.#response.body, unwrap) ?? undefined;
  }

  /** A function may send other requests too, so its errors prove nothing. */
  #runUnlessMissing(name: StepName): Promise<unknown> {
    const isFunction = typeof this.#layout.definition[name] === "function";
    return isFunction
      ? this.#run(name)
      : this.#api.unlessMissing(this.#run(name));
  }

  /** The API's object, or `null` if it is missing. */
  async #find(): Promise<Members | null> {
    const isListed = this.#layout.definition.read === "collection";
    const object =
      await (isListed
        ? this.#api.unlessMissing(this.#search())
        : this.#runUnlessMissing("read"));
    if (isRecord(object) && this.#isFailure(object)) {
      throw new Error(`The read failed: ${explanation(object)}`);
    }
    if (object === null) return null;
    if (isRecord(object)) return this.#isDeleted(object) ? null : object;
    throw new Error(
      "The response to the read is not an object\nhint: check `path` and `unwrap`. A function must return `null` for a missing object",
    );
  }

  #isDeleted(object: Members): boolean {
    const { definition, propNames, state } = this.#layout;
    return definition.isDeleted?.(object) ?? (object.deleted === true &&
      ![...propNames, ...state.fields].includes("deleted"));
  }

  /** Some APIs report an error with status 200. */
  #isFailure(object: Members): boolean {
    const { id, propNames, state } = this.#layout;
    return !isEmpty(object.error ?? object.errors) &&
      [...id.names, ...propNames, ...state.fields].every((name) =>
        this.#fields.read(object, name) === undefined
      );
  }

  async #search(): Promise<unknown> {
    const id = this.#layout.id.format(this.#parameters);
    const fold = (text: string): string =>
      this.#layout.props.child(this.#layout.id.names.at(-1) ?? "").all(
          "x-equality",
        ).includes("case-insensitive")
        ? text.toLowerCase()
        : text;
    for await (const item of await this.#items()) {
      const parameters = this.#parametersOf(item, storedId(item), false);
      if (fold(this.#layout.id.format(parameters)) === fold(id)) {
        return isRecord(item) ? item : {};
      }
    }
    // An anonymous user may see only part of the collection.
    await verifyCredentials(this.#api).catch((cause) => {
      throw new Error(`The credentials may be wrong: ${cause.message}`);
    });
    return null;
  }

  /** The parts of an object's ID. `last` stands in for the last one. */
  #parametersOf(object: unknown, last?: string, usesProps = true): Parameters {
    const { parents, id } = this.#layout;
    const parameters = { ...this.#parameters };
    for (const name of id.names.filter((name) => !parents.includes(name))) {
      const given = usesProps ? parameters[name] : undefined;
      const returned = storedId(this.#fields.read(object, name));
      // Some APIs return the path of the object, or of an operation, as `name`.
      const isPath = given?.includes("/") === false && returned?.includes("/");
      const value = (isPath ? given : returned ?? given) ??
        (name === id.names.at(-1) ? last : undefined);
      if (value === undefined) {
        const field = this.#fields.mapping(name).read;
        throw new Error(
          `The response has no field "${field}" for the ID. If an object was created, it is not in the state.\n` +
            `hint: set \`unwrap\` or \`fields.${name}\``,
        );
      }
      parameters[name] = value;
    }
    return parameters;
  }

  async #update(current: Members | null): Promise<unknown> {
    const { props, definition } = this.#layout;
    const { method, merge, body: edit } = this.#layout.step("update");
    const resetsChosen = typeof definition.update !== "function" &&
      method === "PUT" && omitsChosen(props, this.#props);
    if (!merge && !resetsChosen) {
      return await this.#run("update", this.#body("update", current), current);
    }
    const object = await this.#find();
    if (!object) {
      throw new Error("The object no longer exists\nhint: refresh the state");
    }
    const changes = this.#body("update", current, object);
    if (!merge) return await this.#run("update", changes, current);
    // The API may have returned placeholders for unreadable fields.
    const removals: Members = {};
    for (const schema of [props, props.child("writeOnly")]) {
      schema.fields.filter((name) =>
        schema !== props || props.child(name).is("x-unreadable")
      )
        .forEach((name) =>
          this.#fields.write(removals, name, schema.child(name), {
            value: null,
          })
        );
    }
    const body = patched(patched(object, removals), changes);
    const masked = edit ? undefined : repeatedMask(body, this.#props);
    if (masked !== undefined) {
      throw new Error(
        `The API returned the field "${masked}" as a mask, which the update would write back\n` +
          "hint: declare it as a prop with `x-unreadable`, or set `update.body`",
      );
    }
    return await this.#run("update", body, current);
  }

  /** The props in the API's format. */
  #body(
    name: "create" | "update",
    current?: Members | null,
    remote?: Members,
  ): Members {
    const { props, state, parents, propNames } = this.#layout;
    const { method, path, merge, mergePatch } = this.#layout.step(name);
    const isPartial = name === "update" && method === "PATCH" && !merge;
    const clears = name === "update" && (method !== "PUT" || merge);
    const body: Members = {};
    for (const prop of propNames) {
      const isInPath = parents.includes(prop) ||
        method !== "PUT" && !merge && placeholders(path).includes(prop);
      if (isInPath || isPartial && this.#layout.replaces(prop)) continue;
      const previous = clears && !state.fields.includes(prop)
        ? current?.[prop]
        : undefined;
      const change = {
        value: this.#props?.[prop],
        previous,
        clearsKeys: merge || mergePatch,
        remote,
      };
      this.#fields.write(body, prop, props.child(prop), change);
    }
    for (const [prop, value] of Object.entries(this.#props?.writeOnly ?? {})) {
      this.#fields.write(body, prop, props.child("writeOnly").child(prop), {
        value,
      });
    }
    return body;
  }

  /** Waits until the object is visible and ready, and returns it. */
  async #waitUntilReady(): Promise<Members> {
    const { ready = () => true } = this.#layout.definition;
    const deadline = Date.now() + VISIBILITY_TIMEOUT;
    const isAccepted = this.#response?.status === 202;
    const object = await this.#api.poll(
      () => this.#find(),
      (object) => object ? ready(object) : !isAccepted && Date.now() > deadline,
    );
    if (!object) {
      throw new Error(
        "The object was written, but cannot be read\nhint: check `path`",
      );
    }
    return object;
  }

  /** The outputs after a change. Reads the object unless `responses` have them all. */
  async #settle(responses: unknown[], stored?: unknown): Promise<unknown> {
    const { state, definition } = this.#layout;
    const isMissing = (schema: SchemaCursor) => (name: string): boolean =>
      name !== "sensitive" && !schema.child(name).is("x-unreadable") &&
      this.#fields.read(responses[0], name) === undefined;
    const isIncomplete = [state, state.child("sensitive")].some((it) =>
      it.fields.some(isMissing(it))
    );
    if (definition.ready || this.#response?.status === 202 || isIncomplete) {
      const object = await this.#waitUntilReady();
      return this.#outputs([object, ...responses], stored, responses);
    }
    return this.#outputs(responses, stored, responses);
  }

  /** The state from `objects`, of which earlier ones win. Only `responses` to a change can have unreadable outputs. */
  #outputs(objects: unknown[], stored: unknown, responses: unknown[]): unknown {
    const collect = (schema: SchemaCursor, stored: unknown): Members =>
      defined(Object.fromEntries(schema.fields.map((name) => {
        const field = schema.child(name);
        const read = (object: unknown): unknown =>
          this.#fields.read(object, name, field);
        if (schema === this.#layout.state && name === "sensitive") {
          return [name, collect(field, childOf(stored, name))];
        }
        if (!field.is("x-unreadable")) {
          return [
            name,
            objects.map(read).find((it) => it !== undefined),
          ];
        }
        const issued = responses.map(read).find((it) => !isEmpty(it));
        return [name, issued ?? childOf(stored, name) ?? undefined];
      })));
    return this.#layout.definition.state && collect(this.#layout.state, stored);
  }
}
