//! Derive and attribute macros for the provider framework. Use the re-exports in `denobridge_framework`, because the
//! generated code refers to that crate.

mod arguments;
mod component;
mod flatten;
mod function;
mod model;
mod options;
mod rules;
mod string_enum;

use proc_macro::TokenStream;
use syn::{DeriveInput, ItemFn, ItemImpl, parse_macro_input};

use arguments::ComponentArgs;
use component::ComponentSpec;

/// Derives a schema and value conversions. A struct can describe a component, a nested block or a nested attribute, and
/// its doc comments become Markdown descriptions. An enum without fields becomes a string with a fixed set of values.
///
/// The `denobridge_framework::model` module describes every `#[tf(…)]` option:
///
/// | Purpose | Field options |
/// |---|---|
/// | Who sets the value | `required`, `optional`, `computed`, `always_present`, `default`, `env` |
/// | Secrets | `sensitive`, `write_only` |
/// | Plans | `use_state_for_unknown`, `requires_replace`, `requires_replace_if`, `equal` |
/// | Values | `validate`, `validate_each`, `validate_keys`, `one_of` |
/// | Relations | `conflicts_with`, `also_requires`, `exactly_one_of`, `at_least_one_of` |
/// | Nesting | `blocks`, `min`, `max`, `nested`, `flatten` |
/// | Names and documentation | `name`, `description`, `deprecated` |
///
/// A struct accepts `description`, `deprecated`, `computed` and `timeouts`. An enum's variant accepts `name`.
#[proc_macro_derive(Model, attributes(tf))]
pub fn model(input: TokenStream) -> TokenStream {
    model::expand(&parse_macro_input!(input as DeriveInput)).unwrap_or_else(syn::Error::into_compile_error).into()
}

fn expand_component(kind: &ComponentSpec, arguments: TokenStream, item: TokenStream) -> TokenStream {
    let item = parse_macro_input!(item as ItemImpl);
    ComponentArgs::parse(arguments)
        .and_then(|arguments| component::expand(kind, &arguments, item))
        .unwrap_or_else(syn::Error::into_compile_error)
        .into()
}

/// Completes an `impl Resource`. Sets `UPDATES` and `GENERATES_CONFIG` according to whether `update` and
/// `generate_config` are implemented. `Private` and `Identity` default to `()`. Lets `create`, `update`, `import` and
/// `import_by_identity` take `CreateRequest`, `UpdateRequest`, `ImportRequest` and `ImportByIdentityRequest`.
///
/// - `name = "…"` registers the resource for `ProviderBuilder::discover` under this type name.
/// - `new = …` constructs the resource, or a `Result` of it, instead of `Default`. Requires `name`.
/// - `capability = "…"` assigns the resource to a capability. Requires `name`.
#[proc_macro_attribute]
pub fn resource(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let kind = ComponentSpec {
        unit_types: &["Private", "Identity"],
        written: &[
            ("UPDATES", "update"),
            ("GENERATES_CONFIG", "generate_config"),
            ("HAS_IDENTITY_METHOD", "identity"),
            ("HAS_IMPORT_METHOD", "import"),
            ("HAS_IDENTITY_IMPORT_METHOD", "import_by_identity"),
        ],
        ..ComponentSpec::basic("Resource", "resource")
    };
    expand_component(&kind, arguments, item)
}

/// Registers an `impl DataSource` for discovery if `name` is set. Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn data_source(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand_component(&ComponentSpec::basic("DataSource", "data_source"), arguments, item)
}

/// Completes an `impl EphemeralResource`: `Private` defaults to `()`. Registers it for discovery if `name` is set.
/// Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn ephemeral_resource(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let kind =
        ComponentSpec { unit_types: &["Private"], ..ComponentSpec::basic("EphemeralResource", "ephemeral_resource") };
    expand_component(&kind, arguments, item)
}

/// Registers an `impl Action` for discovery if `name` is set. Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn action(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand_component(&ComponentSpec::basic("Action", "action"), arguments, item)
}

/// Registers an `impl ListResource` for discovery if `name` is set to the name of its managed resource. Takes the
/// arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn list_resource(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand_component(&ComponentSpec::basic("ListResource", "list_resource"), arguments, item)
}

/// Registers an `impl StateStore` for discovery if `name` is set. Takes the arguments of `#[resource]` except `new`,
/// because `configure` constructs a state store.
#[proc_macro_attribute]
pub fn state_store(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let kind = ComponentSpec { is_value: false, ..ComponentSpec::basic("StateStore", "state_store") };
    expand_component(&kind, arguments, item)
}

/// Registers an `impl Capability` for discovery if `name` is set. Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn capability(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand_component(&ComponentSpec::basic("Capability", "capability"), arguments, item)
}

/// Defines a provider function from a Rust function.
///
/// | Rust | Provider function |
/// |---|---|
/// | Name and doc comment | Name and description. The first paragraph is the summary. |
/// | `text: String`, `text: &str`, … | A parameter of any type that model fields support |
/// | `Option<T>` | A parameter that allows null |
/// | `Tf<T>` | A parameter that allows null and unknown values |
/// | Trailing `&[T]` | The variadic parameter |
/// | Leading `context: &Context` | Not a parameter. Provides cancellation and logging. |
/// | Doc comment on a parameter | The parameter's description |
/// | `-> T`, `-> Result<T, FunctionFailure>` | The return type |
///
/// The function may be `async`. The optional arguments are `name = "…"`, `summary = "…"`, `deprecated = "…"` and
/// `capability = "…"`.
///
/// The Rust function remains callable. The macro adds a type with the same name for `add_function::<…>()`.
#[proc_macro_attribute]
pub fn function(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let item = parse_macro_input!(item as ItemFn);
    ComponentArgs::parse(arguments)
        .and_then(|arguments| function::expand(&arguments, item))
        .unwrap_or_else(syn::Error::into_compile_error)
        .into()
}
