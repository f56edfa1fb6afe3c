/**
 * The steps that all kinds of components share.
 *
 * @module
 */

import type { DescriptionOptions } from "../components/describe.ts";
import {
  COMPONENT_OPTIONS,
  rejectUnknownNames,
} from "../errors/known_options.ts";
import { type Provider, REFUSES_LOSS } from "../components/provider.ts";
import { type Infer, type InferInput, isSchema } from "../schema/schema.ts";

/** The options of every kind of component. */
export interface ComponentOptions extends DescriptionOptions {
  /** Gives the script its own process in a package with `"process": "shared"`. */
  isolated?: boolean;
}

/** A component that has its schemas, but no methods yet. */
export interface Builder<TOptions, TMethods, TProvider> {
  /** Sets the component's options. */
  options(options: TOptions): Builder<TOptions, TMethods, TProvider>;
  /** Completes the component. Make the result the script's default export. */
  methods(methods: TMethods): TProvider;
}

/** The type that a method returns for a schema, which then parses it. */
export type Returned<TSchema> = [InferInput<TSchema>] extends [never]
  ? Infer<TSchema>
  : InferInput<TSchema>;

/** The names that a kind of component accepts. */
export interface ComponentNames {
  /** The required method, followed by the optional ones. */
  methods: readonly string[];
  /** The options besides {@linkcode ComponentOptions}. */
  options?: readonly string[];
}

/** Creates a builder that checks the names, and ends by calling `construct`. */
export function createBuilder<
  TOptions extends ComponentOptions,
  TMethods extends object,
  TProvider extends Provider,
>(
  names: ComponentNames,
  construct: (methods: TMethods, options: TOptions) => TProvider,
  options: TOptions = {} as TOptions,
): Builder<TOptions, TMethods, TProvider> {
  return {
    options(added) {
      const ownNames = names.options ?? [];
      const validNames = [...COMPONENT_OPTIONS, ...ownNames];
      rejectUnknownNames("option", added, validNames.sort());

      return createBuilder(names, construct, { ...options, ...added });
    },

    methods(methods, ...extra: unknown[]) {
      rejectExtraArguments(extra);
      rejectUnknownNames("method", methods, names.methods);

      const [required] = names.methods;
      if (typeof Reflect.get(methods, required) !== "function") {
        throw new TypeError(`The method \`${required}\` is required`);
      }

      return construct(methods, { ...options, [REFUSES_LOSS]: true });
    },
  };
}

/** Throws if options or methods were passed where a schema belongs. */
export function rejectNonSchemas(values: Iterable<unknown>): void {
  const given = [...values].filter((value) => value !== undefined);
  rejectExtraArguments(given.filter((value) => !isSchema(value)));
}

/** Throws if there are any arguments, which would otherwise be ignored. */
function rejectExtraArguments(extra: unknown[]): void {
  if (extra.length === 0) return;

  throw new TypeError(
    "Unexpected argument. Pass the schemas first, then call `.options({ … })` and `.methods({ … })`",
  );
}
