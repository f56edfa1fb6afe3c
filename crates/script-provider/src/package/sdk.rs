//! Generates the Pulumi package of a script package, including the types that its Terraform schema cannot express.

mod names;
mod objects;

use denobridge_core::schema::ProviderSchema;
use denobridge_hosts::pulumi_project::{self, ProjectFile};
use denobridge_process::shell::Shell;
use denobridge_registry::Environment;
use denobridge_sdk_gen::{Collection, ElementStyle, Package, PackageOptions, Refinements, SchemaError, SdkLanguage};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

pub use self::names::DeclaredSdkNames;
use super::component::ComponentName;
use super::facts::Facts;
use super::guarantees::read_properties;
use super::manifest::Manifest;
use super::rules::CREATE_FIRST;
use super::schema::{AttributeRole, Property, SchemaLocation, read_object};
use super::{ProviderError, ScriptPackage, component_names, guarantees, type_prefix};

/// The schema keyword that opts in to exact element types. Nested properties inherit it.
pub(super) const EXACT_TYPES: &str = "x-exact-types";

/// Returns the package's metadata for its Pulumi schema.
///
/// # Errors
/// The package or a component has an invalid name.
pub fn package_options(package: &ScriptPackage, manifest: &Manifest) -> Result<PackageOptions, ProviderError> {
    let manifest = manifest.clone();
    Ok(PackageOptions {
        name: package.name.clone(),
        version: package.version.clone(),
        type_prefix: Some(type_prefix(package)?),
        description: manifest.description,
        homepage: manifest.homepage,
        license: manifest.license,
        repository: manifest.repository,
        publisher: manifest.publisher,
        component_names: component_names(package)?,
        primitive_results_in_objects: true,
        ..PackageOptions::default()
    })
}

/// The SDK languages that a generated Pulumi schema must support.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum SdkTarget {
    /// An existing SDK whose parameter has no target.
    #[default]
    Legacy,
    /// Every language, including .NET and Java.
    Portable,
    /// Go, Python, YAML and TypeScript.
    Standard,
    /// Go and Python only.
    GoOrPython,
    /// TypeScript and JavaScript only.
    Nodejs,
}

impl SdkTarget {
    /// Returns the target for the Pulumi project in the working directory.
    pub fn from_project(environment: &Environment) -> Self {
        let project = pulumi_project::find_nearest(&environment.resolve("")).map(|(_, path)| ProjectFile::read(path));

        match project.as_ref().and_then(ProjectFile::runtime) {
            Some("dotnet" | "java") => Self::Portable,
            Some("go" | "python") => Self::GoOrPython,
            Some("nodejs" | "bun") => Self::Nodejs,
            _ => Self::Standard,
        }
    }
}

/// Generates the package. `schema` is the schema of the package's provider, so the scripts are known to be valid.
///
/// Properties whose names are invalid in `language` are renamed.
pub fn generate(
    package: &ScriptPackage,
    schema: &ProviderSchema,
    options: &PackageOptions,
    target: SdkTarget,
    language: Option<SdkLanguage>,
) -> Result<Package, SchemaError> {
    let prefix = options.type_prefix.as_deref().unwrap_or(&options.name);

    // Only use open enum types where all target languages support them. They break .NET and Java programs anywhere,
    // and YAML programs in outputs.
    let mut refinements = Refinements::default();
    refinements.style = match target {
        SdkTarget::Legacy => ElementStyle::Plain,
        SdkTarget::Portable => ElementStyle::Constants,
        SdkTarget::Standard => ElementStyle::OpenInputs,
        SdkTarget::GoOrPython | SdkTarget::Nodejs => ElementStyle::Open,
    };

    // For a positional object argument, Pulumi's TypeScript generator refers to a type that it does not emit.
    refinements.named_object_arguments = target == SdkTarget::Nodejs;
    refinements.language = language;
    refinements.former_names = super::former_names::resource_types(package);
    refinements.sdk_names = names::of_package(package);

    refinements.guarantees = Some(guarantees::of_package(package, schema, prefix));

    // Add the details that only the scripts' JSON Schemas have: collection elements and the replacement order.
    refinements.provider = schema_collections(&[&package.config]);
    for script in &package.scripts {
        let description = &script.description;
        let Ok(name) = ComponentName::new(&script.file, description, prefix) else { continue };

        let inputs = schema_collections(&[&description.props, &description.write_only_props]);
        refinements.components.insert((name.kind, name.terraform.clone()), inputs);

        if description.props.as_ref().is_some_and(|props| props[CREATE_FIRST] == true) {
            refinements.create_first.insert(name.terraform.clone());
        }
        if !Facts::lifecycle(description).unwrap_or_default().deletes {
            refinements.never_deleted.insert(name.terraform.clone());
        }
        if Facts::lifecycle(description).unwrap_or_default().reads
            && let Some(format) = Facts::of(description).import_id
        {
            refinements.import_ids.insert(name.terraform.clone(), Shell::Posix.quote_word(&format));
        }
        if description.list.is_some() {
            let list_inputs = schema_collections(&[&description.list]);
            refinements.components.insert((name.to_list_name().kind, name.terraform), list_inputs);
        }
    }

    // An object type would give its fields their Pulumi names.
    if !package.keeps_declared_names() {
        add_declared_objects(package, prefix, &mut refinements);
    }

    denobridge_sdk_gen::generate(schema, options, &refinements)
}

/// Adds the object types that Terraform cannot express.
fn add_declared_objects(package: &ScriptPackage, prefix: &str, refinements: &mut Refinements) {
    let input_objects = |schema| objects::of_properties(&read_properties(&[schema]), AttributeRole::Input);
    refinements.provider_objects = input_objects(&package.config);

    for script in &package.scripts {
        let description = &script.description;
        let Ok(name) = ComponentName::new(&script.file, description, prefix) else { continue };

        let components = &mut refinements.component_objects;
        components.insert((name.kind, name.terraform.clone()), objects::of_script(description));
        if description.list.is_some() {
            components.insert((name.to_list_name().kind, name.terraform), input_objects(&description.list));
        }
    }
}

fn schema_collections(schemas: &[&Option<Json>]) -> Vec<Collection> {
    let mut collections = Vec::new();
    for schema in schemas.iter().copied().flatten() {
        let properties = read_object(schema, &SchemaLocation::new("", "")).unwrap_or_default();
        find_collections(&properties, &[], schema[EXACT_TYPES] == true, &mut collections);
    }
    collections
}

fn find_collections(properties: &[Property], parent: &[String], exact: bool, collections: &mut Vec<Collection>) {
    for property in properties {
        let path = [parent, &[property.script.to_string()]].concat();
        let exact = exact || property.metadata.exact_types;

        if let Some(nested) = property.shape.declared().properties() {
            find_collections(nested, &path, exact, collections);
        } else if let Some(element) = property.metadata.element.clone() {
            collections.push(Collection { path, element, exact });
        }
    }
}

#[cfg(test)]
mod tests;
