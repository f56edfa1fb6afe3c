//! The package schema, as Pulumi's engine and SDK generators read it.

mod comments;
mod defaults;
pub(crate) mod docs;
mod elements;
mod functions;
mod precision;
mod schema_json;
pub(crate) mod spec;
mod type_names;
mod types;

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::schema::{ProviderSchema, Schema};
use serde_json::{Value, json};

use self::docs::DocSource;
use self::precision::Precision;
use self::spec::{
    BaseProviderSpec, ConfigSpec, MetadataSpec, PackageSpec, ParameterizationSpec, Properties, ResourceSpec, TypeSpec,
};
use self::types::{Direction, TypeWriter};
use crate::error::SchemaError;
use crate::languages::component_names::{self, ComponentUsage};
use crate::languages::{self, HelperClasses};
use crate::names::{ComponentNames, Field, ObjectNames, PackageNames, build_component, build_function, build_provider};
use crate::native::{self, ComponentKind};
use crate::options::{BasePlugin, PackageOptions, Refinements};

pub use self::elements::{Collection, ElementStyle, ElementType};
pub use self::schema_json::PackageSchema;

/// A Pulumi package: its schema and the name tables for the protocol server.
#[derive(Clone, Debug, PartialEq)]
pub struct Package {
    /// The package schema.
    pub schema: PackageSchema,
    /// The tables that translate between Terraform and Pulumi names.
    pub names: Arc<PackageNames>,
}

/// Generates the package for a provider.
///
/// # Errors
/// The options are invalid, or the schema has colliding or invalid names.
pub fn generate(
    schema: &ProviderSchema,
    options: &PackageOptions,
    refinements: &Refinements,
) -> Result<Package, SchemaError> {
    check_options(options)?;

    let mut types = TypeWriter::new(&options.name);
    let mut spec = package_spec(options);
    refinements.sdk_names.apply_to(&mut spec.language);

    // The provider's settings are both the inputs of the provider resource and the stack configuration.
    let provider = build_provider(&schema.provider, refinements)?;
    spec.provider = provider_spec(&provider, &schema.provider, Precision::of_config(refinements), &mut types)?;
    spec.config = ConfigSpec {
        variables: spec.provider.input_properties.clone(),
        required: spec.provider.required_inputs.clone(),
    };

    let components = add_components(schema, options, refinements, &mut spec, &mut types)?;
    ensure_unique_tokens(&components)?;
    ensure_unique_classes(&components)?;

    let mut names = PackageNames::new(options.name.as_str().into(), provider, components);
    names.create_first.clone_from(&refinements.create_first);
    names.never_deleted.clone_from(&refinements.never_deleted);

    if refinements.named_object_arguments {
        for function in spec.functions.values_mut() {
            functions::use_named_arguments(function);
        }
    }

    spec.types = types.finish();
    finish_types(&mut spec, &names, refinements)?;
    add_list_inputs(&mut spec, &names);
    add_former_names(&mut spec, &mut names, refinements);

    let schema = PackageSchema::from_spec(&options.name, &spec)?;
    Ok(Package { schema, names: Arc::new(names) })
}

/// Gives each renamed resource an alias. The former token stays valid, because a refresh or destroy still sends it.
fn add_former_names(spec: &mut PackageSpec, names: &mut PackageNames, refinements: &Refinements) {
    for (name, type_name) in &refinements.former_names {
        let former_token = native::token(&names.package, name);

        if let Some(token) = names.token(ComponentKind::Resource, type_name).cloned()
            && let Some(resource) = spec.resources.get_mut(&*token)
        {
            resource.aliases.push(spec::AliasSpec { token: former_token.clone() });
            names.former_tokens.insert(former_token, token);
        }
    }
}

/// Runs the passes that need to know every type of the package.
fn finish_types(spec: &mut PackageSpec, names: &PackageNames, refinements: &Refinements) -> Result<(), SchemaError> {
    elements::refine_element_types(spec, names, refinements);
    type_names::assign(spec)?;

    languages::unions::widen(spec);
    languages::dotnet::rename_members(spec);
    Ok(())
}

fn add_list_inputs(spec: &mut PackageSpec, names: &PackageNames) {
    for list in names.components().filter(|component| component.kind == ComponentKind::ListResource) {
        if let Some(token) = names.token(ComponentKind::Resource, &list.type_name)
            && let Some(resource) = spec.resources.get_mut(&**token)
        {
            resource.list_inputs = spec.functions.get(&*list.token).map(|function| function.to_list_inputs());
        }
    }
}

/// Adds all included components to the specification and returns their names.
fn add_components(
    schema: &ProviderSchema,
    options: &PackageOptions,
    refinements: &Refinements,
    spec: &mut PackageSpec,
    types: &mut TypeWriter<'_>,
) -> Result<Vec<Arc<ComponentNames>>, SchemaError> {
    let mut components = Vec::new();
    let kinds = [
        (ComponentKind::Resource, &schema.resources),
        (ComponentKind::DataSource, &schema.data_sources),
        (ComponentKind::EphemeralResource, &schema.ephemeral_resources),
        (ComponentKind::Action, &schema.actions),
        (ComponentKind::ListResource, &schema.list_resources),
    ];

    for (kind, schemas) in kinds {
        if options.without.contains(&kind) {
            continue;
        }

        for (type_name, component) in schemas {
            // The names that collide with generated code depend on how the SDK exposes the component.
            let needs_arguments = component.block.attributes.iter().any(|attribute| attribute.required);
            let usage = if kind.is_resource() {
                ComponentUsage::Resource
            } else {
                ComponentUsage::Function { needs_arguments }
            };

            let usual_name = component_name(kind, type_name, options)?;
            let name = usable_name(usual_name.clone(), usage, refinements, spec);
            let token = native::token(&options.name, &name);
            let names = build_component(kind, type_name, token.as_str().into(), component, schema, refinements)?;

            let precision = Precision::of_component(refinements, &names);
            if kind.is_resource() {
                let mut resource = resource_spec(&name, &names, component, precision, types)?;
                if let Some(id) = refinements.import_ids.get(&**type_name) {
                    resource.description = docs::with_import_section(&resource.description, &token, id);
                }

                // Alias a resource that was renamed for this language to the token that other languages use.
                if name != usual_name {
                    resource.aliases.push(spec::AliasSpec { token: native::token(&options.name, &usual_name) });
                }
                spec.resources.insert(token, resource);
            } else {
                spec.functions.insert(token, functions::from_schema(&name, &names, component, precision, types)?);
            }
            components.push(names);
        }
    }

    // Provider functions have signatures instead of schemas, so they need their own pass.
    if !options.without.contains(&ComponentKind::Function) {
        for (terraform_name, signature) in &schema.functions {
            let needs_arguments = signature.parameters.iter().any(|parameter| !parameter.allow_null);
            let usual_name = component_name(ComponentKind::Function, terraform_name, options)?;
            let name = usable_name(usual_name, ComponentUsage::Function { needs_arguments }, refinements, spec);
            let token = native::token(&options.name, &name);
            let names = build_function(terraform_name, token.as_str().into(), signature, refinements.language)?;

            let mut function = functions::from_signature(&name, &names, signature, types)?;
            if options.primitive_results_in_objects {
                functions::wrap_primitive_result(&mut function);
            }

            spec.functions.insert(token, function);
            components.push(names);
        }
    }

    Ok(components)
}

fn check_options(options: &PackageOptions) -> Result<(), SchemaError> {
    check_package(&options.name, &options.version)?;
    if let Some(base) = &options.parameterization {
        check_package(&base.name, &base.version)?;
    }
    Ok(())
}

pub(crate) fn check_package(name: &str, version: &str) -> Result<semver::Version, SchemaError> {
    if let Some(problem) = native::package_name_error(name) {
        return Err(SchemaError::InvalidPackageName { name: name.to_owned(), problem });
    }

    semver::Version::parse(version)
        .map_err(|_| SchemaError::InvalidVersion { package: name.to_owned(), version: version.to_owned() })
}

/// Builds the parts of the package specification that do not depend on the provider's schema.
fn package_spec(options: &PackageOptions) -> PackageSpec {
    let text = |option: &Option<String>| option.clone().unwrap_or_default();
    PackageSpec {
        name: options.name.clone(),
        display_name: text(&options.display_name),
        version: options.version.clone(),
        description: text(&options.description),
        keywords: options.keywords.clone(),
        homepage: text(&options.homepage),
        license: text(&options.license),
        repository: text(&options.repository),
        plugin_download_url: text(&options.plugin_download_url),
        publisher: text(&options.publisher),
        meta: Some(MetadataSpec { module_format: None, support_pack: true }),
        language: language_options(&options.name),
        parameterization: options.parameterization.as_ref().map(parameterization_spec),
        ..PackageSpec::default()
    }
}

/// Options for SDK generators. SDKs use the package's version instead of the generator's.
fn language_options(package: &str) -> Value {
    let mut options = json!({
        "csharp": {"respectSchemaVersion": true},
        "go": {"generateExtraInputTypes": true, "respectSchemaVersion": true},
        "nodejs": {"respectSchemaVersion": true},
        "python": {"pyproject": {"enabled": true}, "respectSchemaVersion": true},
    });

    if let Some(namespaces) = languages::dotnet_namespace_override(package) {
        options["csharp"]["namespaces"] = namespaces;
    }
    if let Some(path) = languages::go_import_path(package) {
        options["go"]["importBasePath"] = path.into();
    }

    options
}

pub(crate) fn parameterization_spec(base: &BasePlugin) -> ParameterizationSpec {
    ParameterizationSpec {
        base_provider: BaseProviderSpec { name: base.name.clone(), version: base.version.clone() },
        parameter: STANDARD.encode(&base.parameter),
    }
}

fn provider_spec(
    names: &ObjectNames,
    schema: &Schema,
    precision: Precision<'_>,
    types: &mut TypeWriter<'_>,
) -> Result<ResourceSpec, SchemaError> {
    let inputs = types.root_properties(
        "Provider",
        "provider configuration",
        names,
        DocSource::Block(&schema.block),
        Direction::Input,
        precision,
    )?;
    let required_inputs = pulumi_names(names, |field| field.required);

    // Provider resources only support string outputs.
    let mut properties = inputs.clone();
    properties.retain(|_, property| property.ty.is_string());

    Ok(ResourceSpec {
        description: docs::description_text(&schema.block.description),
        required: required_inputs.iter().filter(|name| properties.contains_key(*name)).cloned().collect(),
        properties,
        input_properties: inputs,
        required_inputs,
        ..ResourceSpec::default()
    })
}

fn resource_spec(
    name: &str,
    names: &ComponentNames,
    schema: &Schema,
    precision: Precision<'_>,
    types: &mut TypeWriter<'_>,
) -> Result<ResourceSpec, SchemaError> {
    let fields = &names.fields;
    let location = describe_component(names);
    let doc_source = DocSource::Block(&schema.block);
    let all_properties = types.root_properties(name, &location, fields, doc_source, Direction::Input, precision)?;

    // Pulumi-only properties appear in both the inputs and the outputs.
    let pulumi_only = pulumi_only_properties(names, types)?;
    let select_properties = |keep| {
        let mut properties = filter_properties(fields, &all_properties, keep);
        properties.extend(pulumi_only.clone());
        properties
    };

    let mut input_properties = select_properties(Field::is_input);
    defaults::add_defaults(&mut input_properties, fields);

    Ok(ResourceSpec {
        description: docs::description_text(&schema.block.description),
        properties: select_properties(Field::is_output),
        required: pulumi_names(fields, |field| field.is_output() && precision.is_always_present(field)),
        input_properties,
        // A program can omit a required name if that name is auto-generated.
        required_inputs: pulumi_names(fields, |field| field.required && !field.is_autonamed()),
        deprecation_message: docs::deprecation_message(schema.block.deprecation.as_deref()),
        ..ResourceSpec::default()
    })
}

fn describe_component(names: &ComponentNames) -> String {
    format!("{} {}", names.kind, names.type_name)
}

/// Filters properties by their field.
fn filter_properties(fields: &ObjectNames, all: &Properties, keep: fn(&Field) -> bool) -> Properties {
    fields
        .properties()
        .filter(|field| keep(field))
        .filter_map(|field| all.get_key_value(&*field.pulumi))
        .map(|(name, property)| (name.clone(), property.clone()))
        .collect()
}

/// A component's Pulumi-only inputs.
fn pulumi_only_properties(names: &ComponentNames, types: &mut TypeWriter<'_>) -> Result<Properties, SchemaError> {
    let location = describe_component(names);
    let properties =
        types.root_properties("", &location, &names.own, DocSource::None, Direction::Input, Precision::PLAIN)?;
    Ok(describe_pulumi_only(properties))
}

/// Adds descriptions and exact types to Pulumi-only inputs.
pub(crate) fn describe_pulumi_only(mut properties: Properties) -> Properties {
    for (name, property) in &mut properties {
        property.description = pulumi_only_description(name);
        if name == native::LIMIT {
            property.ty = TypeSpec::integer();
        }
    }
    properties
}

fn pulumi_only_description(name: &str) -> String {
    match name {
        native::TRIGGERS => {
            "An arbitrary value. The action runs when the resource is created and whenever this value changes."
                .to_owned()
        }
        native::INCLUDE_RESOURCE => {
            "Whether to return full resource objects in addition to their identities.".to_owned()
        }
        native::LIMIT => format!("The maximum number of results. Defaults to {}.", native::DEFAULT_LIMIT),
        _ => String::new(),
    }
}

/// The sorted Pulumi names of the properties that `keep` picks.
fn pulumi_names(names: &ObjectNames, keep: impl Fn(&Field) -> bool) -> Vec<String> {
    let mut kept: Vec<_> =
        names.properties().filter(|field| keep(field)).map(|field| field.pulumi.to_string()).collect();
    kept.sort();
    kept
}

fn component_name(kind: ComponentKind, type_name: &str, options: &PackageOptions) -> Result<String, SchemaError> {
    let prefix = options.type_prefix.as_deref().unwrap_or(&options.name);
    let name = match options.component_names.get(&(kind, type_name.to_owned())) {
        Some(name) => name.clone(),
        None => native::component_name(kind, type_name, prefix),
    };

    if let Some(problem) = native::component_name_error(&name) {
        return Err(SchemaError::InvalidComponentName { kind, type_name: type_name.to_owned(), name, problem });
    }
    Ok(name)
}

/// Returns `name`, with a suffix if the name is invalid in the SDK's language or clashes with a resource in `spec`.
fn usable_name(name: String, usage: ComponentUsage, refinements: &Refinements, spec: &PackageSpec) -> String {
    let is_resource = |name: &str| spec.resources.contains_key(&native::token(&spec.name, name));

    match refinements.language {
        Some(language) if component_names::is_unusable(&name, usage, language, is_resource) => name + usage.suffix(),
        _ => name,
    }
}

/// Checks that resource and function tokens are unique, ignoring case. [`TypeWriter`] checks type tokens separately.
fn ensure_unique_tokens(components: &[Arc<ComponentNames>]) -> Result<(), SchemaError> {
    let describe = |names: &ComponentNames| format!("the {}", describe_component(names));

    let mut seen: BTreeMap<String, &ComponentNames> = BTreeMap::new();
    for names in components {
        if let Some(first) = seen.insert(names.token.to_lowercase(), names) {
            return Err(SchemaError::TokenCollision {
                first: describe(first),
                second: describe(names),
                token: names.token.to_string(),
            });
        }
    }

    Ok(())
}

/// Checks that no two components generate the same SDK class.
fn ensure_unique_classes(components: &[Arc<ComponentNames>]) -> Result<(), SchemaError> {
    let mut helpers = HelperClasses::default();
    for names in components {
        let description = format!("the {}", describe_component(names));
        helpers.reserve(languages::last_segment(&names.token), names.kind.is_resource(), &description)?;
    }
    Ok(())
}
