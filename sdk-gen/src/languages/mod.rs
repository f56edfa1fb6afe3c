//! Naming restrictions of each SDK language. Pulumi's generators escape some names (`class_` in Python and Java, `ID_`
//! in Go). These rules cover the remaining names, which would break the SDK.
//!
//! | Rule | Failure | Source | Fix |
//! |---|---|---|---|
//! | [`is_reserved_object_member`] | TypeScript: `{}` no longer matches an all-optional type | ECMA-262 `Object.prototype` | native: `Value` suffix |
//! | [`is_reserved_resource_member`] | TypeScript, Python: collision with a base class member | the SDKs' `Resource` and `CustomResource` | native: `Value` suffix |
//! | [`is_reserved_in_javascript`] | TypeScript: `export function import`, `export const class` | ECMA-262 reserved words, which `tokenToFunctionName` and `genConfig` do not escape | native: `Function` suffix for functions, `Value` for settings |
//! | [`python::is_reserved_property`] | Python: a property shadows a builtin, member or parameter | the generator | native: `Value` suffix |
//! | [`python::shadows_builtin`] | Python: a function shadows a builtin that it calls | the generator | native: `Function` suffix |
//! | [`unions`] | Python: unions reject list inputs, and list or object outputs | Pulumi's runtime | native: widened to `any` |
//! | [`member_names`] | all: an enum's member collides with another member or a helper type | the generators | native: `Value` suffix, or the primitive type |
//! | [`is_reserved_class_name`] | all: collision with a standard SDK class | `Provider`, `Config`, `Utilities`; `Inputs` and `Outputs` in .NET | native: the component kind as a suffix |
//! | [`HelperClasses`] | all: a component collides with another's arguments class | the generators | native: an error |
//! | [`is_keyword`] | TypeScript, Go, .NET, Java: a positional parameter is a keyword | language specifications | the function takes an object |
//! | [`dotnet`] | .NET: a member collides with its class or another member | CS0542, CS0102 | .NET name override |
//! | [`dotnet_namespace_override`] | .NET: the namespace collides with a `Pulumi` class | the SDK | .NET namespace override |
//! | [`go_import_path`] | Go: `package import` | the Go specification; `goPackage` only drops dashes | native: Go package override |
//!
//! These rules apply to every SDK of a package. If the language of an SDK is known, [`component_names`],
//! [`property_names`] and [`adapt`] make the further changes that only this language needs.

mod adapt;
pub(crate) mod component_names;
pub(crate) mod dotnet;
mod helper_classes;
mod language;
pub(crate) mod member_names;
pub(crate) mod property_names;
pub(crate) mod python;
pub(crate) mod unions;

use serde_json::{Value, json};

pub use adapt::{AdaptedSchema, adapt_schema};
pub(crate) use helper_classes::HelperClasses;
pub use language::SdkLanguage;

/// The languages that `pulumi package gen-sdk` generates by default.
const ALL_LANGUAGES: [SdkLanguage; 5] =
    [SdkLanguage::Dotnet, SdkLanguage::Go, SdkLanguage::Java, SdkLanguage::Nodejs, SdkLanguage::Python];

/// Whether every JavaScript object has this member. If a property redeclares it with another type, TypeScript rejects
/// `{}`.
pub(crate) fn is_reserved_object_member(name: &str) -> bool {
    const MEMBERS: &str =
        "constructor hasOwnProperty isPrototypeOf propertyIsEnumerable toLocaleString toString valueOf";
    MEMBERS.split_ascii_whitespace().any(|field| field == name)
}

/// Whether the class of a resource has a member of that name in some SDK: `getProvider` in TypeScript, the static `get` in
/// Python, where a property and a method cannot share a name.
pub(crate) fn is_reserved_resource_member(name: &str) -> bool {
    matches!(name, "get" | "getProvider")
}

/// Whether the name is an ECMA-262 reserved word in strict mode, so that a TypeScript module cannot export it.
pub(crate) fn is_reserved_in_javascript(name: &str) -> bool {
    const RESERVED: &str = "arguments await break case catch class const continue debugger default delete do else enum eval \
                            export extends false finally for function if implements import in instanceof interface let new \
                            null package private protected public return static super switch this throw true try typeof var \
                            void while with yield";
    RESERVED.split_ascii_whitespace().any(|word| word == name)
}

/// Whether every SDK has a class or module with this name, ignoring case because it is also a file name. Java's
/// `functions` class is safe because it has the package name as a prefix.
pub(crate) fn is_reserved_class_name(name: &str) -> bool {
    const RESERVED_CLASSES: [&str; 8] =
        ["config", "index", "inputs", "outputs", "provider", "providerargs", "pulumi", "utilities"];
    RESERVED_CLASSES.contains(&name.to_ascii_lowercase().as_str())
}

/// Whether a camel-case parameter name is a keyword in TypeScript (strict mode), Python, Go, C# or Java.
pub(crate) fn is_keyword(name: &str) -> bool {
    const KEYWORDS: &str = "abstract and arguments as assert async await base bool boolean break byte case catch chan char \
                            checked class const continue debugger decimal def default defer delegate delete do double \
                            elif else enum eval event except explicit export extends extern fallthrough false final \
                            finally fixed float for foreach from func function global go goto if implements implicit \
                            import in instanceof int interface internal is lambda let lock long map namespace native \
                            new nonlocal not null object operator opts or out override package params pass private \
                            protected public raise range readonly ref return sbyte sealed select short sizeof \
                            stackalloc static strictfp string struct super switch synchronized this throw throws \
                            transient true try type typeof uint ulong unchecked unsafe ushort using var virtual void \
                            volatile while with yield";
    KEYWORDS.split_ascii_whitespace().any(|keyword| keyword == name)
}

/// Overrides the .NET namespace if the default collides with a class in `Pulumi`.
pub(crate) fn dotnet_namespace_override(package: &str) -> Option<Value> {
    const CLASSES: &str = "Alias Archive Asset Config Deployment Input Log Output Resource Stack Stash Union Urn";

    let name = dotnet_namespace(package);
    if !CLASSES.split_ascii_whitespace().any(|class| class == name) {
        return None;
    }

    Some(json!({package: format!("{name}Package")}))
}

/// Overrides the Go import path if the package name is invalid in Go. Only the last segment differs from the
/// generator's default (`ExtractModulePath`).
pub(crate) fn go_import_path(package: &str) -> Option<String> {
    go_package_override(package).map(|name| format!("example.com/pulumi-{package}/sdk/go/{name}"))
}

/// Returns a replacement name for the Go package if the default name is invalid in Go.
fn go_package_override(package: &str) -> Option<String> {
    const INVALID_NAMES: &str = "break case chan const continue default defer else fallthrough for func go goto if import init \
                           interface internal main map package range return select struct switch type var vendor";

    let name = package.replace('-', "");
    if !INVALID_NAMES.split_ascii_whitespace().any(|word| word == name) {
        return None;
    }

    Some(format!("{name}package"))
}

fn dotnet_namespace(package: &str) -> String {
    package.split('-').map(capitalize).collect()
}

pub(crate) fn last_segment(token: &str) -> &str {
    token.rsplit(':').next().unwrap_or(token)
}

/// Capitalizes the first character.
pub(crate) fn capitalize(name: &str) -> String {
    let mut characters = name.chars();
    let mut out = String::with_capacity(name.len());
    if let Some(first) = characters.next() {
        out.extend(first.to_uppercase());
    }
    out.push_str(characters.as_str());
    out
}
