/**
 * The declaration of a REST resource.
 *
 * @module
 */

import type { CallContext } from "../components/context.ts";
import type { ResourceProviderMethods } from "../components/resource.ts";
import type { Infer, Schema } from "../schema/schema.ts";
import type { StateOf, ZodResourceOptions } from "../components/zod.ts";
import type { RestClient } from "./client.ts";
import type {
  Encoding,
  Json,
  Paging,
  PollOptions,
  RestResponse,
} from "./options.ts";

/** Describes how an API stores one kind of object. */
export interface RestDefinition<TProps extends Schema, TState>
  extends
    Omit<ZodResourceOptions, "find" | "schema">,
    Pick<
      ResourceProviderMethods<Infer<TProps>, NoInfer<StateOf<TState>>>,
      "migrateState" | "modifyPlan"
    > {
  /**
   * The object's path. A placeholder such as `{id}` names a prop or a response
   * field.
   */
  path: string;
  /**
   * The path to create and list at. Defaults to `path` without its last
   * segment.
   */
  collection?: string;
  /** The format of the ID. Defaults to all placeholders, joined by slashes. */
  id?: string;
  /** The inputs. Those in a path cannot be updated in place. */
  props: TProps;
  /** The outputs, which are taken from responses. */
  state?: TState;
  /** The API's name or format for top-level props, outputs and placeholders. */
  fields?: Record<string, FieldName | FieldMapping>;
  /**
   * Whether responses omit `false`, `0` and empty values, as with Go's
   * `omitempty`. An absent prop then reads as its empty value, not its default.
   */
  omitsEmpty?: boolean;
  /** Overrides the API's `unwrap`. */
  unwrap?: string;
  /** Overrides the API's `paging`. */
  paging?: Paging;
  /**
   * A path without placeholders that succeeds if the base URL is right. It is
   * requested before an object counts as missing, instead of the API's.
   */
  verifyPath?: string;
  /** Defaults to POST to the collection. PUT defaults to the object's path. */
  create?: Step<Infer<TProps>>;
  /**
   * Defaults to GET. `"collection"` searches the collection, `"exists"` uses only
   * the status of a GET, and `false` never reads. A function returns `null` for
   * a missing object.
   */
  read?: Step<Infer<TProps> | null> | false;
  /** Defaults to PATCH. With `false`, every change replaces the object. */
  update?: Step<Infer<TProps>> | false;
  /**
   * Props that an update does not accept, or "all" for all props of a resource
   * with `update: false`. Only a changed configuration replaces the object. A
   * different value on the server causes a warning. `true` is like "all", except
   * that a normalized value replaces an imported object.
   */
  replaceOnChange?: boolean | "all" | string[];
  /**
   * Whether a PATCH leaves out the unchanged write-only and `x-unreadable`
   * props, so that it does not undo a change on the server. The API must keep
   * omitted fields.
   */
  omitUnchanged?: boolean;
  /** Defaults to DELETE. With `false`, a destroy leaves the object in place. */
  delete?: Step<Infer<TProps>> | false;
  /**
   * The request that lists the objects, if it is not a GET of the collection,
   * or a function that returns the items.
   */
  list?:
    | string
    | ListOptions
    | false
    | ((request: ListRequest) => Promise<Json[]> | AsyncIterable<Json>);
  /** Also sends the update after a create, for fields that a create ignores. */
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
   * if the path has no placeholders.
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
   * collection for them.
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
  /** A key such as `"{team}"`. Changes with the same key run one at a time. */
  lock?: string;
  /**
   * Whether the object has finished changing. Changes wait for it. Throw if it
   * has failed, which fails a change and makes a refresh warn.
   */
  ready?: (object: Json) => boolean;
  /**
   * Whether the API only keeps a record of a deleted object. Defaults to
   * `deleted: true`.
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
   */
  write?: FieldName | false;
  /** Converts a value for a request. */
  encode?: (value: Json) => unknown;
  /**
   * Converts a value from a response. `context.stored` is the prop's value in
   * the state, or its new value after a write. It is `null` after an import,
   * for an unset prop, and for an output. `context` is loosely typed, so that
   * functions such as `parseInt` are accepted.
   */
  decode?: (value: Json, context: Json) => unknown;
}

/**
 * A method, a path or both, such as `"PUT /users/{name}"`, or options, or a
 * function that returns the API's object.
 */
export type Step<TProps> =
  | string
  | StepOptions<TProps>
  | ((request: StepRequest<TProps>) => unknown);

/** The request of one step. */
export interface StepOptions<TProps> {
  /** The HTTP method. */
  method?: string;
  /** A path template, which may have a query. */
  path?: string;
  /**
   * Returns the body to send. `request.body` is the usual one. With `false`, the
   * request has no body.
   */
  body?: ((request: StepRequest<TProps>) => unknown) | false;
  /** Sends the body as a form instead of JSON. */
  encoding?: Encoding;
  /** Overrides the resource's `unwrap`. With `false`, there is no wrapper. */
  unwrap?: string | false;
  /** Headers to add or override. */
  headers?: Record<string, string>;
  /**
   * For an update that reads first: whether to send a strong ETag as
   * `If-Match`. Defaults to `true`.
   */
  ifMatch?: boolean;
  /** For an update: reads the object, and sends it back with the changes. */
  merge?: boolean;
  /**
   * For an update: sends a JSON Merge Patch, which sets removed map keys to
   * null. With `form-brackets`, it defaults to `true` and sends them empty.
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

/** The format of an API's jobs. */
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
export interface ListRequest {
  /** The client for this call. */
  api: RestClient;
  /** The context of the call. */
  context: CallContext;
  /** The values of the placeholders that are known. */
  parameters: Record<string, string>;
  /** The collection's path. */
  collection: string;
}

/** The arguments of a step's function. */
export interface StepRequest<TProps> extends ListRequest {
  /** The object's path. During a create, it may not be known yet. */
  path: string;
  /** The new props for a create or an update, and otherwise the stored ones. */
  props: TProps;
  /** For an update, the stored props. */
  currentProps?: TProps;
  /**
   * The props in the API's format, for a create or an update. With
   * `read: false`, the `body` function of a delete receives them too.
   */
  body: Json;
}
