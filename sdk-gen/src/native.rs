//! The naming policy for scripts and framework providers.
//!
//! | Item | Rule |
//! |---|---|
//! | property | the attribute name in camel case, never pluralized or flattened |
//! | reserved property ([`is_reserved`]) | `Value` suffix, as in `idValue`: `id`, `urn`, `get` and `getProvider` in resources, `triggers` in actions, `limit` in lists, `opts` in functions, `items` in objects, `constructor` everywhere |
//! | token | `package:index:Name` |
//! | resource | the type name in Pascal case, without the provider prefix: `acme_web_server` → `WebServer` |
//! | data source, ephemeral resource, list resource | `get`, `open` or `list` prefix |
//! | action | `Action` suffix |
//! | function | the function name in camel case |
//! | reserved component name ([`free_name`]) | `Resource` or `Function` suffix: `provider` → `ProviderResource`, `import` → `importFunction` |
//!
//! Explicit names in [`crate::PackageOptions::component_names`] and attribute annotations override these rules.

use denobridge_core::schema::SchemaKind;

use crate::case::{camel_case, pascal_case};
use crate::languages;

/// The input that reruns an action when it changes. It is not sent to the provider.
pub const TRIGGERS: &str = "triggers";

/// The list input that requests full objects as well as identities.
pub(crate) const INCLUDE_RESOURCE: &str = "includeResource";

/// The list input that sets the maximum number of results.
pub const LIMIT: &str = "limit";

/// The default list limit, which matches Terraform's.
pub const DEFAULT_LIMIT: i64 = 100;

/// The key that wraps a non-object function result. SDKs unwrap the single entry regardless of its name.
pub(crate) const RESULT: &str = "result";

/// The kind of a provider component.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ComponentKind {
    /// A managed resource; a resource in Pulumi.
    Resource,
    /// A data source; a function in Pulumi.
    DataSource,
    /// An ephemeral resource; a function in Pulumi.
    EphemeralResource,
    /// A function; a function in Pulumi.
    Function,
    /// An action; a resource in Pulumi that runs on create and when its triggers change.
    Action,
    /// A list resource; a function in Pulumi.
    ListResource,
}

impl ComponentKind {
    /// Returns `true` if Pulumi exposes this kind as a resource rather than a function.
    #[must_use]
    pub fn is_resource(self) -> bool {
        matches!(self, Self::Resource | Self::Action)
    }

    /// The kind in a schema catalog. Functions have a signature instead of a schema.
    #[must_use]
    pub fn schema_kind(self) -> Option<SchemaKind> {
        match self {
            Self::Resource => Some(SchemaKind::Resource),
            Self::DataSource => Some(SchemaKind::DataSource),
            Self::EphemeralResource => Some(SchemaKind::EphemeralResource),
            Self::Action => Some(SchemaKind::Action),
            Self::ListResource => Some(SchemaKind::ListResource),
            Self::Function => None,
        }
    }

    /// The level of the root block, which determines its reserved names.
    #[must_use]
    pub fn level(self) -> PropertyScope {
        match self {
            Self::Resource => PropertyScope::Resource,
            Self::Action => PropertyScope::Action,
            Self::ListResource => PropertyScope::List,
            Self::DataSource | Self::EphemeralResource | Self::Function => PropertyScope::Function,
        }
    }
}

impl std::fmt::Display for ComponentKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Resource => "resource",
            Self::DataSource => "data source",
            Self::EphemeralResource => "ephemeral resource",
            Self::Function => "function",
            Self::Action => "action",
            Self::ListResource => "list resource",
        })
    }
}

/// The scope of a property, which determines the reserved names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PropertyScope {
    /// The provider's configuration.
    Provider,
    /// The root block of a resource.
    Resource,
    /// The root block of an action, which is a resource with `triggers` in Pulumi.
    Action,
    /// The inputs or the result of a function.
    Function,
    /// The root block of a list resource, which is a function with a `limit` in Pulumi.
    List,
    /// An object inside a property.
    Nested,
}

/// The Pulumi name of a component (the last part of its token). `prefix` is the provider's type name.
#[must_use]
pub(crate) fn component_name(kind: ComponentKind, type_name: &str, prefix: &str) -> String {
    free_name(kind, plain_component_name(kind, type_name, prefix))
}

/// Returns the name, with the component kind appended if SDKs reserve it.
#[must_use]
pub fn free_name(kind: ComponentKind, name: String) -> String {
    let is_reserved_class = languages::is_reserved_class_name(&name);
    if kind.is_resource() {
        return if is_reserved_class { format!("{name}Resource") } else { name };
    }

    let is_reserved_function = languages::is_reserved_in_javascript(&name) || languages::python::shadows_builtin(&name);
    if is_reserved_class || is_reserved_function { format!("{name}Function") } else { name }
}

fn plain_component_name(kind: ComponentKind, type_name: &str, prefix: &str) -> String {
    if kind == ComponentKind::Function {
        return camel_case(type_name);
    }

    let unprefixed = type_name
        .strip_prefix(prefix)
        .and_then(|rest| rest.strip_prefix('_'))
        .filter(|rest| !rest.is_empty())
        .unwrap_or(type_name);
    let name = pascal_case(unprefixed);

    match kind {
        ComponentKind::Resource | ComponentKind::Function => name,
        ComponentKind::DataSource => format!("get{name}"),
        ComponentKind::EphemeralResource => format!("open{name}"),
        ComponentKind::Action => format!("{name}Action"),
        ComponentKind::ListResource => format!("list{name}"),
    }
}

/// The Pulumi name of an attribute or nested block that has no explicit one.
pub(crate) fn property_name(level: PropertyScope, terraform: &str) -> String {
    free_property_name(level, camel_case(terraform))
}

/// Returns the name, with `Value` appended if it is reserved.
#[must_use]
pub(crate) fn free_property_name(level: PropertyScope, name: String) -> String {
    if is_reserved(level, &name) { format!("{name}Value") } else { name }
}

/// Returns `true` if `name` is a valid property name that is not reserved at `level`.
#[must_use]
pub fn is_property_name(level: PropertyScope, name: &str) -> bool {
    !is_reserved(level, name) && property_name_error(name).is_none()
}

/// Whether Pulumi or an SDK reserves the property name at this level.
#[must_use]
pub fn is_reserved(level: PropertyScope, name: &str) -> bool {
    // The schema binder always rejects `pulumi`.
    if name == "pulumi"
        || languages::is_reserved_object_member(name)
        || languages::python::is_reserved_property(level, name)
    {
        return true;
    }

    // Resources and providers also have built-in fields.
    match level {
        PropertyScope::Nested | PropertyScope::Function => false,
        PropertyScope::Resource => matches!(name, "id" | "urn") || languages::is_reserved_resource_member(name),
        PropertyScope::Action => {
            matches!(name, "id" | "urn" | TRIGGERS) || languages::is_reserved_resource_member(name)
        }
        PropertyScope::List => matches!(name, INCLUDE_RESOURCE | LIMIT),
        PropertyScope::Provider => {
            matches!(name, "id" | "urn" | "version" | "pluginDownloadURL" | "pluginChecksums" | "parameterization")
                || languages::is_reserved_in_javascript(name)
        }
    }
}

/// A nested type's name: the parent's name, then the property name. Underscores and characters that are invalid in
/// tokens separate words.
pub(crate) fn type_name(parent: &str, property: &str) -> String {
    let words = property.replace(|c: char| !c.is_ascii_alphanumeric(), "_");
    format!("{parent}{}", pascal_case(&words))
}

/// The token of a resource, function or type. Everything is in the root module.
pub(crate) fn token(package: &str, name: &str) -> String {
    format!("{package}:index:{name}")
}

/// Returns the reason if a property name is invalid.
pub(crate) fn property_name_error(name: &str) -> Option<&'static str> {
    if !name.contains(|character: char| character.is_ascii_alphabetic()) {
        Some("names must contain at least one ASCII letter")
    } else if name.contains(|character: char| character.is_whitespace() || character.is_control()) {
        Some("names must not contain whitespace or control characters")
    } else if name.starts_with("__") {
        Some("names that start with two underscores are reserved for engine and provider metadata")
    } else {
        None
    }
}

/// Returns the reason if a component name is invalid. Reserved names are case-insensitive.
pub(crate) fn component_name_error(name: &str) -> Option<&'static str> {
    if languages::is_reserved_class_name(name) {
        Some("the name is reserved")
    } else if !name.starts_with(|character: char| character.is_ascii_alphabetic()) {
        Some("names must start with an ASCII letter")
    } else if !name.chars().all(|character| character.is_ascii_alphanumeric() || character == '_') {
        Some("only ASCII letters, digits and underscores are allowed")
    } else {
        None
    }
}

/// Returns the reason if a package name is invalid.
pub(crate) fn package_name_error(name: &str) -> Option<&'static str> {
    if matches!(name, "pulumi" | "input") {
        Some("the name is reserved")
    } else if !name.starts_with(|character: char| character.is_ascii_alphabetic()) {
        Some("names must start with an ASCII letter")
    } else if !name.chars().all(|character| character.is_ascii_alphanumeric() || matches!(character, '-' | '_')) {
        Some("only ASCII letters, digits, hyphens and underscores are allowed")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_each_component_kind() {
        let cases = [
            (ComponentKind::Resource, "WebServer"),
            (ComponentKind::DataSource, "getWebServer"),
            (ComponentKind::EphemeralResource, "openWebServer"),
            (ComponentKind::Action, "WebServerAction"),
            (ComponentKind::ListResource, "listWebServer"),
        ];
        for (kind, expected) in cases {
            assert_eq!(component_name(kind, "acme_web_server", "acme"), expected);
        }
        // A function name keeps any apparent provider prefix.
        assert_eq!(component_name(ComponentKind::Function, "acme_parse_id", "acme"), "acmeParseId");
    }

    #[test]
    fn strips_only_whole_word_prefixes() {
        assert_eq!(component_name(ComponentKind::Resource, "acmecorp_thing", "acme"), "AcmecorpThing");
        assert_eq!(component_name(ComponentKind::Resource, "acme", "acme"), "Acme");
        assert_eq!(component_name(ComponentKind::Resource, "acme_", "acme"), "Acme");
        assert_eq!(component_name(ComponentKind::Resource, "acme_my-token", "acme"), "MyToken");
    }

    #[test]
    fn type_names_drop_invalid_characters() {
        assert_eq!(type_name("Script", "writeOnlyProps"), "ScriptWriteOnlyProps");
        assert_eq!(type_name("Script", "a.b größe"), "ScriptABGrE");
    }
}
