//! Adapts a finished package schema to one SDK language.
//!
//! Each step changes only what Pulumi's generator for that language, or the language's compiler, would reject. No step
//! changes a value on the wire, so a provider serves every adapted SDK in the same way. Names on the wire are the job of
//! [`property_names`](super::property_names).
//!
//! | Step | Changes |
//! |---|---|
//! | [`properties`] | Wide integers, large defaults, and collections that Go's library lacks |
//! | [`functions`] | Results and positional parameters |
//! | [`collisions`] | The names of types whose classes collide |
//! | [`enums`] | Enums whose values a language cannot express |

mod collisions;
mod document;
mod enums;
mod functions;
mod inventory;
mod properties;

use std::collections::BTreeMap;

use denobridge_core::hinted::Hinted;

use self::document::{Document, Replacement, Section};
use self::inventory::Inventory;
use super::{ALL_LANGUAGES, SdkLanguage, go_package_override};

/// A package schema for one language.
#[derive(Debug)]
pub struct AdaptedSchema {
    /// The schema.
    pub json: String,
    /// The problems that the schema still has, each with a hint.
    pub warnings: Vec<String>,
    /// The import path of the Go SDK, if it is not Pulumi's default.
    pub go_import_path: Option<String>,
}

/// Adapts the JSON of a [`PackageSchema`](crate::PackageSchema).
///
/// For [`SdkLanguage::All`] the schema is unchanged, because a fix for one language would break programs in the others.
///
/// # Errors
/// `json` is not a JSON object.
pub fn adapt_schema(json: String, language: SdkLanguage) -> serde_json::Result<AdaptedSchema> {
    if language == SdkLanguage::All {
        let warnings = Vec::from_iter(shared_schema_warning(&json)?);
        return Ok(AdaptedSchema { json, warnings, go_import_path: None });
    }

    let mut document = Document::parse(&json)?;
    let warnings = repair(&mut document, language)?;

    if !language.has_32_bit_integers() {
        document.edit_matching(properties::WIDE_INTEGER_KEY, properties::restore_integers)?;
    }

    let settings = document.field("language")?;
    let go_import_path = settings["go"]["importBasePath"].as_str().map(str::to_owned);

    let json = if document.is_changed() { document.to_json() } else { json };
    Ok(AdaptedSchema { json, warnings, go_import_path })
}

/// Fixes the parts of the schema that would break the SDK, and returns warnings about the remaining problems.
fn repair(document: &mut Document<'_>, language: SdkLanguage) -> serde_json::Result<Vec<String>> {
    let mut warnings = Vec::new();
    // YAML programs use the schema directly, so there is no generated code to break.
    if language == SdkLanguage::Yaml {
        return Ok(warnings);
    }

    let parameterization = document.field("parameterization")?;
    let parameter = parameterization["parameter"].as_str();
    if language == SdkLanguage::Java
        && let Some(warning) = parameter.and_then(java_parameter_warning)
    {
        warnings.push(warning);
    }

    if language == SdkLanguage::Go {
        rename_go_package(document)?;
    }

    let mut inventory = Inventory::default();
    inventory.has_bridge_names = document.field("language")?["csharp"].get("compatibility").is_some();

    // Fix each entry in isolation, and collect the components and types for the steps below.
    let mut replacements = BTreeMap::new();
    document.edit(|section, token, entry| {
        if section == Section::Functions {
            functions::repair(entry, language, parameter.is_some());
        }
        if language == SdkLanguage::Go {
            properties::limit_go_nesting(entry);
        }
        if language == SdkLanguage::Dotnet {
            properties::remove_large_defaults(entry);
        }

        // If the generator would write an enum's values incorrectly, use the enum's primitive type instead.
        if section == Section::Types && !enums::is_expressible(entry, language) {
            replacements.insert(token.to_owned(), Replacement::Primitive(entry["type"].clone()));
            return;
        }

        enums::make_serializable(entry, language);

        warnings.extend(properties::unusable_name_warnings(section, token, entry, language));
        inventory.add(section, token, entry);
    })?;
    inventory.propagate_usage();
    warnings.extend(inventory.unusable_component_warnings(language));

    // In Go, a property named `elem` collides with the `Elem` method of a pointer type, so such types become maps.
    if language == SdkLanguage::Go {
        let untyped = inventory.remove_types_with_pointer_conflict();
        replacements.extend(untyped.into_iter().map(|token| (token, Replacement::UntypedMap)));
    }

    collisions::rename_types(&mut inventory, language);
    replacements.extend(inventory.renamed_tokens().map(|(old, new)| (old, Replacement::Token(new))));
    document.replace_types(&replacements);
    Ok(warnings)
}

/// Renames the Go package of a bridged provider whose name Go rejects.
fn rename_go_package(document: &mut Document<'_>) -> serde_json::Result<()> {
    let mut settings = document.field("language")?;
    let Some(name) = settings["go"]["rootPackageName"].as_str().and_then(go_package_override) else { return Ok(()) };

    if let Some((parent, _)) = settings["go"]["importBasePath"].as_str().and_then(|path| path.rsplit_once('/')) {
        settings["go"]["importBasePath"] = format!("{parent}/{name}").into();
    }
    settings["go"]["rootPackageName"] = name.into();

    document.set_field("language", &settings);
    Ok(())
}

/// Returns a warning if the parameter is too long for the single string literal that the Java generator writes.
fn java_parameter_warning(base64: &str) -> Option<String> {
    let length = base64.len();
    let limit = usize::from(u16::MAX);
    if length < limit {
        return None;
    }

    Some(
        Hinted::new(format!(
            "the Java SDK will not compile, because its parameter has {length} bytes and a string literal holds {limit}"
        ))
        .or_hint("publish the scripts as a plugin with `denobridge build --pulumi`, and add that plugin instead")
        .to_string(),
    )
}

fn shared_schema_warning(json: &str) -> serde_json::Result<Option<String>> {
    let mut affected = Vec::new();

    for language in ALL_LANGUAGES {
        let mut document = Document::parse(json)?;
        if !repair(&mut document, language)?.is_empty() || document.is_changed() {
            affected.push(language.name());
        }
    }

    if affected.is_empty() {
        return Ok(None);
    }

    Ok(Some(
        Hinted::new(format!(
            "one schema cannot serve every language, so these SDKs may not compile or run: {}",
            affected.join(", ")
        ))
        .or_hint("generate each of them separately with --language")
        .to_string(),
    ))
}
