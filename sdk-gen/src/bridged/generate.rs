//! Generates the package schema in one pass, with one component's provider schema decoded at a time.

use std::sync::Arc;

use super::components::{Component, ComponentRegistry};
use super::dedup;
use super::document::SchemaBuilder;
use super::module::{self, Module};
use super::naming::{ROOT_MODULE, lower_first};
use super::references::ReferenceRewriter;
use super::writer::WriterContext;
use super::{extra_kinds, package, pages};
use crate::error::{GenerateError, skip_invalid};
use crate::native::ComponentKind;
use crate::options::BasePlugin;
use crate::package::parameterization_spec;
use crate::package::spec::{AliasSpec, FunctionSpec, ReturnSpec, TypeSpec};

/// Generates the package schema as JSON.
///
/// If the `identifiers` repair renames nothing, `parameter_without_identifiers` replaces the package's parameter.
pub(super) fn package_schema(
    components: &ComponentRegistry,
    parameter_without_identifiers: Option<&[u8]>,
) -> Result<String, GenerateError> {
    let options = &components.options;
    let references = collect_references(components);
    let context = WriterContext {
        package: options.package_name(),
        module: ROOT_MODULE,
        references: &references,
        repairs: &options.repairs,
    };

    let mut spec = package::package_spec(options)?;
    spec.plugin_download_url = components.options.plugin_download_url.clone().unwrap_or_default();
    let mut document = SchemaBuilder::new(context);

    let settings = &components.catalog.provider().block;
    document.add_module(package::provider_module(context, &components.provider, settings, &mut spec))?;
    document.add_module(package::config_module(context, &components.provider, settings, &mut spec))?;

    // The order decides which component owns a type name that several of them generate.
    for component in sort_by_precedence(components) {
        let context = WriterContext { module: &component.module, ..context };
        let mut module = match skip_invalid(build_module(components, component, context)) {
            Ok(Some(module)) => module,
            Ok(None) => continue,
            // If several components fail, report the same one as `generate_bridged`.
            Err(error) => return components.build_all_names().and(Err(error)),
        };

        // Alias a resource that was renamed for this language to the token that other languages use.
        if let Some(token) = &component.usual_token {
            for resource in module.resources.values_mut() {
                resource.aliases.push(AliasSpec { token: token.to_string() });
            }
        }

        // These steps would change the existing SDKs of packages without service modules.
        if components.options.modules {
            module = adapt_for_service(module, component);
            document.deduplicate(&mut module)?;
        }

        if let Some(docs) = &components.options.docs {
            pages::add_descriptions(&mut module, component, docs, &references);
        }

        document.add_module(module)?;
    }

    // Whether anything was renamed is only known once every component has been built.
    if let (Some(base), Some(parameter)) = (&options.parameterization, parameter_without_identifiers)
        && !components.has_renamed_identifiers()
    {
        spec.parameterization =
            Some(parameterization_spec(&BasePlugin { parameter: parameter.into(), ..base.clone() }));
    }

    Ok(document.finish(spec)?)
}

/// Adapts a component to a package with service modules: resources get an alias for their token in the root module,
/// and functions get signatures that all of Pulumi's generators support.
///
/// Packages without service modules skip this step, because it would change their existing SDKs.
fn adapt_for_service(mut module: Module, component: &Component) -> Module {
    if let Some(alias) = &component.alias {
        for resource in module.resources.values_mut() {
            resource.aliases.push(AliasSpec { token: alias.to_string() });
        }
    }

    for function in module.functions.values_mut() {
        make_signature_portable(function);
    }

    module
}

/// Replaces the types in a function's signature that some SDK cannot handle with `Any`.
///
/// The Go SDK cannot return a primitive, and the TypeScript SDK cannot take a positional object. Wrapping the result
/// or naming the arguments would compile too, but would silently change the meaning of existing calls.
fn make_signature_portable(function: &mut FunctionSpec) {
    if let Some(ReturnSpec::Value(ty)) = &mut function.outputs
        && ty.is_primitive()
    {
        *ty = TypeSpec::any();
    }

    if !function.multi_argument_inputs.is_empty()
        && let Some(inputs) = &mut function.inputs
    {
        for parameter in inputs.properties.values_mut() {
            if !dedup::referenced_tokens(&parameter.ty).is_empty() {
                parameter.ty = TypeSpec::any();
            }
        }
    }
}

/// Sorts components by descending precedence, which decides the owner of a type name that several of them generate.
///
/// As in the Go bridge, the component whose module sorts last wins. Kinds that the Go bridge lacks come last.
fn sort_by_precedence(components: &ComponentRegistry) -> impl Iterator<Item = &Component> {
    let mut all: Vec<_> = components.all.iter().collect();
    all.sort_by_cached_key(|component| {
        // `None` sorts first, so the extra kinds come last once the order is reversed.
        if extra_kinds::ALL.contains(&component.kind) { None } else { Some(lower_first(&component.name)) }
    });
    all.into_iter().rev()
}

fn build_module(
    components: &ComponentRegistry,
    component: &Component,
    context: WriterContext<'_>,
) -> Result<Module, GenerateError> {
    // Provider functions have a signature instead of a schema.
    let Some(kind) = component.kind.schema_kind() else {
        let signature = components.signature(component)?;
        let (parameters, returns) = components.table_builder().function_table(signature, &component.describe())?;
        return Ok(module::function_module(context, &component.name, &parameters, &returns, signature)?);
    };

    let schema =
        components.catalog.decode(kind, &component.type_name)?.ok_or_else(|| component.missing_schema_error())?;
    let names = components.names_for_block(component, &schema.block)?;

    let module = match component.kind {
        ComponentKind::Resource => module::resource_module(context, &component.name, &names, &schema.block),
        ComponentKind::DataSource => module::data_source_module(context, &component.name, &names, &schema.block),
        ComponentKind::ListResource => Module {
            // A list resource returns objects of the resource with the same type name.
            listed: components.resource(&component.type_name).map(|resource| resource.token.clone()),
            ..extra_kinds::component_module(context, &component.name, &names, &schema)
        },
        _ => extra_kinds::component_module(context, &component.name, &names, &schema),
    };

    Ok(Module { fields: Some(Arc::clone(&names.fields)), ..module })
}

fn collect_references(components: &ComponentRegistry) -> ReferenceRewriter {
    let names = |kind| {
        components
            .all
            .iter()
            .filter(|component| component.kind == kind)
            .map(|component| (component.type_name.to_string(), qualified_name(component)))
            .collect()
    };

    ReferenceRewriter {
        package: components.options.package_name().to_owned(),
        resources: names(ComponentKind::Resource),
        data_sources: names(ComponentKind::DataSource),
    }
}

fn qualified_name(component: &Component) -> String {
    match component.module.as_str() {
        ROOT_MODULE => component.name.clone(),
        module => format!("{module}.{}", component.name),
    }
}
