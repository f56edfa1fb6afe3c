//! Renames the properties that one language cannot have. Generators have no override for these names, so they also change
//! on the wire, and the SDK's parameter records the language.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{SdkLanguage, capitalize, is_reserved_in_javascript, is_reserved_object_member};
use crate::case::camel_case;
use crate::names::{Field, Shape};
use crate::native::PropertyScope;

/// Whether the SDK does not compile, or cannot be imported, with a property of this name.
pub(crate) fn is_unusable(name: &str, scope: PropertyScope, language: SdkLanguage) -> bool {
    let is_resource = matches!(scope, PropertyScope::Provider | PropertyScope::Resource | PropertyScope::Action);
    let is_function = matches!(scope, PropertyScope::Function | PropertyScope::List);
    let has_punctuation = name.contains(|character: char| !character.is_alphanumeric() && !"_-$".contains(character));

    match language {
        SdkLanguage::Dotnet => has_punctuation,
        SdkLanguage::Go => {
            has_punctuation || matches!(capitalize(name).as_str(), "ApplyT" | "ApplyTWithContext" | "OutputState")
        }
        SdkLanguage::Java => name == "yield" || (is_resource && name == "com"),
        SdkLanguage::Nodejs => {
            (is_resource && matches!(name, "constructor" | "getProvider"))
                || (is_function && is_reserved_object_member(name))
                || (scope == PropertyScope::Provider && is_reserved_in_javascript(name))
        }
        SdkLanguage::Python => name == "opts" && (is_resource || is_function),
        SdkLanguage::Yaml | SdkLanguage::All => false,
    }
}

/// Renames the unusable fields of one object, and adds the new names to `renames`, keyed by the old ones.
pub(crate) fn rename_unusable(
    fields: &mut [Field],
    scope: PropertyScope,
    language: SdkLanguage,
    renames: &mut BTreeMap<Arc<str>, Arc<str>>,
) {
    let is_python_function = language == SdkLanguage::Python && scope == PropertyScope::Function;
    let builtins: BTreeSet<_> = fields.iter().filter(|_| is_python_function).map(python_type).collect();
    let is_unusable = |name: &str| is_unusable(name, scope, language) || builtins.contains(name);

    if !fields.iter().any(|field| is_unusable(&field.pulumi)) {
        return;
    }

    let mut taken: BTreeSet<_> = fields.iter().map(|field| field.pulumi.to_lowercase()).collect();
    for field in fields.iter_mut().filter(|field| is_unusable(&field.pulumi)) {
        let mut name = camel_case(&field.pulumi.replace(|character: char| !character.is_alphanumeric(), "_"));
        while is_unusable(&name) || !taken.insert(name.to_lowercase()) {
            name.push_str("Value");
        }

        let old = std::mem::replace(&mut field.pulumi, name.into());
        renames.insert(old, Arc::clone(&field.pulumi));
    }
}

/// The builtin with which a Python function checks this field of its result. A field of that name would hide it.
fn python_type(field: &Field) -> &'static str {
    match field.shape {
        Shape::String => "str",
        Shape::Number => "float",
        Shape::Bool => "bool",
        Shape::List(_) | Shape::Set(_) | Shape::Tuple(_) if !field.flattened => "list",
        _ => "dict",
    }
}
