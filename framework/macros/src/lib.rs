//! Derive and attribute macros for the provider framework. Use the re-exports in `denobridge_framework`, because the
//! generated code refers to that crate.

mod arguments;
mod component;
mod field;
mod function;
mod model;

use proc_macro::TokenStream;
use syn::{DeriveInput, ItemFn, ItemImpl, parse_macro_input};

use arguments::Arguments;
use component::Kind;

/// Derives a schema and value conversions for a struct. The struct can describe a component, a nested block or a nested
/// attribute. Doc comments become Markdown descriptions.
///
/// Fields accept these options in `#[tf(…)]`:
///
/// | Option | Effect |
/// |---|---|
/// | `required`, `optional`, `computed` | Whether the configuration or the provider sets the value. Defaults to optional. |
/// | `default = …` | Planned when the configuration omits the attribute. Implies optional and computed. |
/// | `keep` | Plans the prior value of a computed attribute instead of an unknown value. |
/// | `replace` | Changing the value forces replacement. |
/// | `sensitive`, `write_only` | Hides the value in output, or omits it from plan and state, respectively. |
/// | `check = "function"` | A repeatable validator, `fn(&T) -> Result<(), impl Display>`. The message follows the attribute name and must not contain secrets. |
/// | `one_of = […]` | Restricts the allowed values. |
/// | `blocks = "list"` | Declares nested blocks: `list`, `set`, `map`, `single` or `group`. `min` and `max` limit their count. |
/// | `nested = "set"` | Overrides the nesting mode: `list`, `set`, or `object` for a plain object type. |
/// | `name = "…"` | Overrides the attribute name. |
/// | `description = "…"` | Sets a plain-text description. |
/// | `deprecated = "…"` | Deprecates the attribute with this message. |
///
/// The struct accepts `deprecated = "…"`, `description = "…"` and, for blocks that the provider may set, `computed`.
#[proc_macro_derive(Model, attributes(tf))]
pub fn model(input: TokenStream) -> TokenStream {
    model::expand(&parse_macro_input!(input as DeriveInput)).unwrap_or_else(syn::Error::into_compile_error).into()
}

fn component(kind: &Kind, arguments: TokenStream, item: TokenStream) -> TokenStream {
    let item = parse_macro_input!(item as ItemImpl);
    Arguments::read(arguments)
        .and_then(|arguments| component::expand(kind, &arguments, item))
        .unwrap_or_else(syn::Error::into_compile_error)
        .into()
}

/// Completes an `impl Resource`. Sets `UPDATES` and `GENERATES_CONFIG` according to whether `update` and
/// `generate_config` are implemented. `Private` and `Identity` default to `()`.
///
/// - `name = "…"` registers the resource for `ProviderBuilder::discover` under this type name.
/// - `new = …` constructs the resource, or a `Result` of it, instead of `Default`. Requires `name`.
/// - `capability = "…"` assigns the resource to a capability. Requires `name`.
#[proc_macro_attribute]
pub fn resource(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let kind = Kind {
        nothing_unless_written: &["Private", "Identity"],
        written: &[("UPDATES", "update"), ("GENERATES_CONFIG", "generate_config")],
        ..Kind::plain("Resource", "resource")
    };
    component(&kind, arguments, item)
}

/// Registers an `impl DataSource` for discovery if `name` is set. Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn data_source(arguments: TokenStream, item: TokenStream) -> TokenStream {
    component(&Kind::plain("DataSource", "data_source"), arguments, item)
}

/// Completes an `impl EphemeralResource`: `Private` defaults to `()`. Registers it for discovery if `name` is set.
/// Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn ephemeral_resource(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let kind = Kind { nothing_unless_written: &["Private"], ..Kind::plain("EphemeralResource", "ephemeral_resource") };
    component(&kind, arguments, item)
}

/// Registers an `impl Action` for discovery if `name` is set. Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn action(arguments: TokenStream, item: TokenStream) -> TokenStream {
    component(&Kind::plain("Action", "action"), arguments, item)
}

/// Registers an `impl ListResource` for discovery if `name` is set to the name of its managed resource. Takes the
/// arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn list_resource(arguments: TokenStream, item: TokenStream) -> TokenStream {
    component(&Kind::plain("ListResource", "list_resource"), arguments, item)
}

/// Registers an `impl StateStore` for discovery if `name` is set. Takes the arguments of `#[resource]` except `new`,
/// because `configure` constructs a state store.
#[proc_macro_attribute]
pub fn state_store(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let kind = Kind { is_value: false, ..Kind::plain("StateStore", "state_store") };
    component(&kind, arguments, item)
}

/// Registers an `impl Capability` for discovery if `name` is set. Takes the arguments of `#[resource]`.
#[proc_macro_attribute]
pub fn capability(arguments: TokenStream, item: TokenStream) -> TokenStream {
    component(&Kind::plain("Capability", "capability"), arguments, item)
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
    Arguments::read(arguments)
        .and_then(|arguments| function::expand(&arguments, item))
        .unwrap_or_else(syn::Error::into_compile_error)
        .into()
}
