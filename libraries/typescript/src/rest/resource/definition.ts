/**
 * The declaration of a REST resource.
 *
 * @module
 */

import type { CallContext } from "../../protocol/context.ts";
import type { ResourceProviderMethods } from "../../components/resource.ts";
import type { Infer, Schema } from "../../schema/schema.ts";
import type { StateOf, ZodResourceOptions } from "../../components/zod.ts";
import type { RestClient } from "../client/client.ts";
import type {
  Encoding,
  Json,
  Paging,
  PollOptions,
  RestResponse,
} from "../client/options.ts";

/** Describes how an API stores one kind of object. */
export interface RestDefinition<TProps extends Schema, TState, TBody = Json>
  extends
    Omit<ZodResourceOptions, "find" | "schema">,
    Pick<
      ResourceProviderMethods<Infer<TProps>, NoInfer<StateOf<TState>>>,
      "migrateState" | "modifyPlan"
    > {
  /**
   * The object's path. A placeholder such as `{id}` names a prop or a response
   * field. `{+name}` keeps the slashes in its value.
   *
   * A path without placeholders is a singleton, whose ID is that path.
   */
  path: string;
  /**
   * The path to create and list at. Defaults to `path` without its last
   * segment.
   */
  collection?: string;
  /**
   * The format of the ID, such as `"{project}:{id}"`. Defaults to all
   * placeholders, joined by slashes. A separator in a parent's name is
   * percent-encoded, so `web` in `team/a` has the ID `team%2Fa/web`.
   *
   * The values come from the props, the create's response or its `Location`
   * header.
   */
  id?: string;
  /**
   * The inputs. Those in a path cannot be updated in place.
   *
   * Requests have all props except the parents, including write-only props. An
   * empty string, list or map for an unset prop is not drift.
   *
   * A refresh keeps the stored value in place of a mask such as `***` or
   * `[REDACTED]`, at any depth, including in JSON text and a URL's password.
   * `sk-****1234` is a mask if it matches the stored value or the prop is
   * sensitive. A run of `X` or `x` is one only in a URL's password, a sensitive
   * value, or a field named like a credential. In a list, a refresh finds each
   * stored element by its visible values, then by `id`, `name` or `key`, or by
   * position if it has none.
   *
   * An import leaves a masked prop unset, and a later PATCH omits that prop
   * while it is unchanged.
   */
  props: TProps;
  /**
   * The outputs, which are taken from responses.
   *
   * If the response to a write lacks an output or is unusable, the resource
   * reads the object. No read can recover an `x-unreadable` output, so an
   * unusable response then fails the create.
   *
   * An output of the wrong type causes a warning and is not stored, but an
   * unlisted enum value is accepted.
   */
  state?: TState;
  /**
   * The API's name or format for top-level props, outputs and placeholders.
   *
   * If two paths overlap, such as `config` and `config.url`, a request has both
   * values, and the more specific path wins. Numbers and strings are converted
   * to the schema's type.
   *
   * For a nested prop, set the keyword `x-api-name`, which can differ between
   * the branches of a union. The undeclared fields of a loose object keep their
   * names, but a package's typed attributes drop them, so use `z.record()`.
   */
  fields?: Record<string, FieldName | FieldMapping>;
  /**
   * Whether responses omit `false`, `0` and empty values, as with Go's
   * `omitempty`. An absent prop then reads as its empty value, not its default.
   *
   * That applies to a prop or nested field that is required, has a default, or
   * has a stored value. After an import, other props stay unset, so the first
   * plan may set them to `false`. The option does not apply to outputs, data
   * sources, map entries, `x-unreadable` fields, props with `decode`, unions,
   * or enums without an empty member.
   */
  omitsEmpty?: boolean;
  /** Overrides the API's `unwrap`. */
  unwrap?: string;
  /** Overrides the API's `paging`. Without a `style`, only adds to it. */
  paging?: Paging;
  /**
   * A path without placeholders that succeeds if the base URL is right. It is
   * requested before an object counts as missing, instead of the API's.
   *
   * A path from the fixes file is requested in addition to the API's.
   */
  verifyPath?: string | false;
  /** Defaults to POST to the collection. PUT defaults to the object's path. */
  create?: Step<Infer<TProps>, TBody>;
  /**
   * Defaults to GET. `"collection"` searches the collection, `"exists"` uses only
   * the status of a GET, and `false` never reads. A function returns `null` for
   * a missing object.
   *
   * With `"collection"`, an object counts as missing only after a new, complete
   * listing. Refreshes share one listing until the next write, for at most a
   * minute. With `"exists"`, the attributes outside the ID count as
   * `x-unreadable`.
   */
  read?: Step<Infer<TProps> | null, TBody> | false;
  /**
   * Defaults to PATCH. With `false`, every change replaces the object.
   *
   * A request needs `merge`, `partial` or `mergePatch`. Below, a PATCH stands for
   * the last two, and a PUT for `merge: false`.
   *
   * An update first reads the object, and fails if it is gone. A PATCH omits the
   * props that cannot change in place. A PUT repeats the server's `x-computed`
   * values. For a removed prop, the update sends:
   *
   * - Its default, from the schema or the fixes file
   * - Its `x-reset` value. A merge removes the map keys that this value lacks.
   * - An empty value, if its `x-equality` is `empty-is-absent`. A PUT without
   *   `merge` omits the prop.
   * - Otherwise `null`. A PUT omits the prop, even after a merge.
   */
  update?: Step<Infer<TProps>, TBody> | false;
  /**
   * The `body` of an `update` function: that of a PUT, or that of a PATCH, which
   * omits the props that cannot change in place. Both have the unreadable and
   * write-only values. If they differ, reading `body` without this option fails.
   */
  updateBody?: "whole" | "partial";
  /**
   * Props that an update does not accept, or `"all"` for all props of a
   * resource with `update: false`. Only a changed configuration replaces the
   * object. A different value on the server causes a warning. If the server
   * only normalizes or hides the value, add `x-equality` or `x-unreadable`.
   *
   * - An unknown value replaces the object. So does a removed prop, unless it
   *   is `x-computed` or `x-reset`.
   * - Adding an `x-unreadable` or masked value replaces an object that
   *   denobridge created. For an imported object, the value is only stored,
   *   with a warning. Older state may not record which of the two applies.
   * - An imported value that differs only in format, such as case, order or an
   *   SSH key's comment, does not replace the object. With `true`, which
   *   otherwise acts like `"all"`, it does.
   * - `"all"` also warns about a changed `x-stable` output or creation time,
   *   because another object may have taken the ID.
   */
  replaceOnChange?: boolean | "all" | string[];
  /**
   * Whether a PATCH leaves out the unchanged write-only, `x-unreadable` and
   * masked values, so that it does not undo a change on the server. The API must
   * keep omitted fields. Without the option, a PATCH that has such a value fails.
   *
   * Write-only props are left out unless `writeOnlyChanged` is true, so do not
   * set this option if every request needs one. `check --probe --fix` turns the
   * option off if the server resets an omitted readable prop.
   *
   * A merge patch omits a nested value alone. Any other PATCH omits the whole
   * top-level field, and only if nothing in it has changed. A PATCH that finishes
   * a failed create or an adoption sends all props.
   */
  omitUnchanged?: boolean;
  /**
   * Defaults to DELETE. With `false`, a destroy leaves the object in place.
   *
   * A missing object counts as deleted. One that remains fails the delete,
   * unless it is a singleton.
   */
  delete?: Step<Infer<TProps>, TBody> | false;
  /** Whether a delete only resets the object, which a read then still returns. */
  deleteResets?: boolean;
  /**
   * The request that lists the objects, such as `"POST /things/filter"`, or a
   * function that returns the objects or their names. Defaults to a GET of the
   * collection. Its arguments are the parents. With `false`, the resource has
   * no `list`.
   */
  list?:
    | string
    | ListOptions
    | false
    | ((request: ListRequest<TBody>) => Promise<Json[]> | AsyncIterable<Json>);
  /**
   * Also sends the update after a create, for fields that a create ignores. A
   * boolean that the new object contradicts causes that update anyway.
   */
  updateAfterCreate?: boolean;
  /**
   * Props that a create does not accept. If one is set, an update follows the
   * create.
   */
  updateOnly?: string[];
  /**
   * Props that an update does not accept. Changing one warns in the plan and
   * fails the update, unless it has `x-replaces` or `replaceOnChange` lists it.
   */
  createOnly?: string[];
  /**
   * Whether a create may take over an existing object. By default, it may only
   * if the path has no placeholders, and there is no delete. With a delete, such
   * a create needs this option once it finds the object.
   *
   * Otherwise, if the props determine the ID, a create first checks that the
   * object does not exist. If that read returns 400 or 403, a POST to a
   * collection proceeds with a warning.
   */
  overwrite?: boolean;
  /**
   * The status or response with which a create reports that the object already
   * exists.
   */
  exists?:
    | number
    | ((
      response: Pick<RestResponse, "status" | "headers" | "body">,
    ) => boolean);
  /**
   * Props whose values identify an object together. A create first searches the
   * collection for them, which needs `paging`. It searches again if its response
   * has no ID. Creates with the same values run one at a time.
   */
  unique?: string[];
  /**
   * The error status with which the API reports an empty collection, such as
   * 404.
   */
  emptyListStatus?: number;
  /** How to wait for a write that starts a job. */
  job?: JobOptions;
  /** Overrides the API's `lag`. */
  lag?: number;
  /**
   * A key such as `"{team}"`. Changes with the same key run one at a time.
   *
   * By default, a create locks the object's path if the props determine it, or
   * else its `unique` values, unless a step is a function.
   */
  lock?: string;
  /**
   * Whether the object has finished changing. Changes wait for it. Throw if it
   * has failed, which fails a change and makes a refresh warn.
   *
   * With this option, a delete also waits until the object is missing.
   */
  ready?: (object: Json) => boolean;
  /**
   * Whether the API only keeps a record of a deleted object. Defaults to
   * `deleted: true`.
   *
   * The default does not apply if the schemas declare a field `deleted`.
   */
  isDeleted?: (object: Json) => boolean;
}

/**
 * The API's name for a field. Dots select a nested field. An array lists the
 * path's segments literally, so `["a.b"]` is a name with a dot.
 */
export type FieldName = string | string[];

/** How the API represents a field. */
export interface FieldMapping {
  /** The name in requests and responses. */
  name?: FieldName;
  /** The name in responses, if it differs. */
  read?: FieldName;
  /**
   * The name in requests, if it differs. With `false`, the prop is not sent.
   *
   * Mark a prop that is never sent `x-unreadable` too.
   */
  write?: FieldName | false;
  /**
   * Converts a value other than `null` for a request.
   */
  encode?: (value: Json) => unknown;
  /**
   * Converts a value from a response. `context.stored` is the prop's value in
   * the state, or its new value after a write. It is `null` after an import,
   * for an unset prop, and for an output. `context` is loosely typed, so that
   * functions such as `parseInt` are accepted.
   *
   * The function is not called for `null`.
   */
  decode?: (value: Json, context: Json) => unknown;
}

/**
 * A method, a path or both, such as `"PUT /users/{name}"`, or options, or a
 * function that returns the API's object.
 */
export type Step<TProps, TBody = Json> =
  | string
  | StepOptions<TProps, TBody>
  | ((request: StepRequest<TProps, TBody>) => unknown);

/** The request of one step. */
export interface StepOptions<TProps, TBody = Json> {
  /** The HTTP method. */
  method?: string;
  /** A path template, which may have a query. */
  path?: string;
  /**
   * Returns the body to send. `request.body` is the usual one. With `false`, the
   * request has no body.
   */
  body?: ((request: StepRequest<TProps, TBody>) => unknown) | false;
  /** Sends the body as a form instead of JSON. */
  encoding?: Encoding;
  /** Overrides the resource's `unwrap`. With `false`, there is no wrapper. */
  unwrap?: string | false;
  /** Headers to add or override. */
  headers?: Record<string, string>;
  /**
   * For an update that reads first: whether to send a strong ETag as
   * `If-Match`. Defaults to `true`.
   *
   * After status 412, the update starts again.
   */
  ifMatch?: boolean;
  /**
   * For an update: reads the object, and sends it back with the changes.
   *
   * The method defaults to PUT, and unmanaged fields are preserved. List
   * elements are matched by value, then by `id` or `name`. The update fails if
   * several elements match and differ in a declared field, or if it would drop
   * one of several that differ only on the server.
   *
   * With `false`, the request sends the props as the whole object.
   */
  merge?: boolean;
  /** For an update: whether the server keeps the fields that it omits. */
  partial?: boolean;
  /**
   * For an update: sends a JSON Merge Patch, which sets removed map keys to
   * null. With `form-brackets`, it defaults to `true` and sends them empty.
   *
   * A merge patch cannot store `null` in a map. With `form-brackets`, set this
   * to `false` if the API replaces whole maps.
   */
  mergePatch?: boolean;
}

/** The request that lists a collection. */
export interface ListOptions extends
  Pick<
    StepOptions<never>,
    "method" | "path" | "headers" | "encoding" | "unwrap"
  > {
  /** Returns the body to send, without the paging parameters. */
  body?: (request: ListRequest) => unknown;
}

/**
 * The format of an API's jobs.
 *
 * By default, the job's URL comes from `Operation-Location`,
 * `Azure-AsyncOperation` or `Location`. The resource understands a `done` flag,
 * common words in `status` or `state`, and a redirect or link to the new
 * object.
 *
 * Without a readable job, the resource polls the object: for 20 minutes after a
 * create or a delete, and for 2 after an update.
 */
export interface JobOptions extends PollOptions {
  /**
   * The path or URL of the job that a write has started, if any. Defaults to a
   * header of status 202.
   */
  url?: (response: RestResponse) => string | URL | undefined;
  /** Whether the job has finished. Throw if it has failed. */
  isDone?: (job: Json) => boolean;
  /** The object that a finished job has created, or the last part of its ID. */
  result?: (job: Json) => unknown;
}

/** The arguments of a `list` function. */
export interface ListRequest<TBody = Json> {
  /** The client for this call. */
  api: RestClient<TBody>;
  /** The context of the call. */
  context: CallContext;
  /** The values of the placeholders that are known. */
  parameters: Record<string, string>;
  /** The collection's path. */
  collection: string;
}

/** The arguments of a step's function. */
export interface StepRequest<TProps, TBody = Json> extends ListRequest<TBody> {
  /** The object's path. During a create, it may not be known yet. */
  path: string;
  /** The new props for a create or an update, and otherwise the stored ones. */
  props: TProps;
  /** For an update, the stored props. */
  currentProps?: TProps;
  /**
   * The props in the API's format, for a create or an update. For an `update`
   * function, `updateBody` selects them. With `read: false`, the `body` function
   * of a delete receives them too.
   */
  body: Json;
}
