//! The provider of a package of scripts.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::Provider;
use denobridge_core::schema::SchemaKind;
use denobridge_framework::ProviderBuilder;
use denobridge_framework::provider::OnDemandType;
use denobridge_sdk_gen::{ComponentKind, native};

use super::bundled_deno::BundledDeno;
use super::component::{ComponentName, TypedFunction, TypedResource, kind_name};
use super::component_factory::ComponentFactory;
use super::definition::PackageScript;
use super::hints::PackageHints;
use super::names::snake_case;
use super::permissions::PermissionGrant;
use super::process_mode::shared_scripts;
use super::provider_config::ProviderConfig;
use super::{Description, Kind, ProviderError, ScriptPackage};
use crate::client::UnconfiguredRunner;
use crate::generic::GenericOptions;

/// Builds a package's provider, with one component for each script.
///
/// # Errors
/// A schema cannot be converted for Terraform, or two scripts define the same component.
pub fn provider(package: &ScriptPackage, options: GenericOptions) -> Result<Arc<dyn Provider>, ProviderError> {
    let Prepared { mut builder, factory, scripts } = prepare(&Arc::new(package.clone()), options)?;

    for (index, name) in scripts {
        for component in factory.build(&package.scripts[index], &name)? {
            builder = builder.component(name.terraform.as_str(), component);
        }
    }
    Ok(Arc::new(builder.build()?))
}

/// Like [`provider`], but builds each component when it is first used. The scripts' schemas must be known to be valid.
pub(super) fn on_demand_provider(
    package: ScriptPackage,
    options: GenericOptions,
) -> Result<Arc<dyn Provider>, ProviderError> {
    let package = Arc::new(package);
    let Prepared { mut builder, factory, scripts } = prepare(&package, options)?;

    for (index, name) in scripts {
        let description = &package.scripts[index].description;
        let is_resource = description.kind == Kind::Resource;

        let package = Arc::clone(&package);
        let factory = factory.clone();
        builder = builder.on_demand(OnDemandType {
            name: name.terraform.as_str().into(),
            kinds: schema_kinds(description),
            identity: is_resource.then(TypedResource::shared_identity_schema),
            accepts_moves: is_resource,
            build: Box::new(move || factory.build(&package.scripts[index], &name).map_err(|error| error.to_string())),
        });
    }
    Ok(Arc::new(builder.build()?))
}

/// Returns the kinds of the components that [`ComponentFactory::build`] returns for a script.
fn schema_kinds(description: &Description) -> Vec<SchemaKind> {
    match description.kind {
        Kind::Resource if description.list.is_some() => vec![SchemaKind::Resource, SchemaKind::ListResource],
        Kind::Resource => vec![SchemaKind::Resource],
        Kind::Datasource => vec![SchemaKind::DataSource],
        Kind::Ephemeral => vec![SchemaKind::EphemeralResource],
        Kind::Action => vec![SchemaKind::Action],
        Kind::Function => Vec::new(),
    }
}

/// A provider whose components have yet to be built.
struct Prepared {
    /// Has the package's settings and functions.
    builder: ProviderBuilder,
    factory: ComponentFactory,
    /// The index and name of every other script.
    scripts: Vec<(usize, ComponentName)>,
}

fn prepare(package: &Arc<ScriptPackage>, options: GenericOptions) -> Result<Prepared, ProviderError> {
    let prefix = type_prefix(package)?;
    let configuration = Arc::new(ProviderConfig::from_package(package, &prefix)?);

    let GenericOptions { runtime, deno } = options;
    let deno = deno.or_else(|| BundledDeno::from_package(package)?.select(None));
    let hints = PackageHints::new(package, &prefix, PermissionGrant::default()).for_functions();

    // Neither runner grants permissions, and functions have no configuration file.
    let (function_scripts, component_scripts): (Vec<_>, Vec<_>) =
        package.scripts.iter().partition(|script| script.description.kind == Kind::Function);
    let shared_functions = shared_scripts(function_scripts, None, &BTreeMap::new());
    let shared_components = shared_scripts(component_scripts, package.config_file.as_deref(), &BTreeMap::new());

    let runner = UnconfiguredRunner::new(runtime.clone(), deno);
    let validation = Arc::new(runner.for_validation().with_sharing(shared_components));
    let functions = Arc::new(runner.with_hints(Arc::new(hints)).with_sharing(shared_functions));
    let factory = ComponentFactory::new(package, validation, &runtime);

    let validator = Arc::clone(&configuration);
    let mut builder = ProviderBuilder::new(&prefix)
        .config_schema(configuration.schema())
        .validate(move |config| validator.validate(config))
        .configure(move |context| {
            let configuration = Arc::clone(&configuration);
            let runtime = runtime.clone();
            async move { configuration.configure(&runtime, &context).await }
        });

    let mut names = NameRegistry::default();
    let mut scripts = Vec::new();
    for (index, script) in package.scripts.iter().enumerate() {
        let PackageScript { file, location, description, .. } = script;

        if description.kind != Kind::Function {
            let name = ComponentName::new(file, description, &prefix)?;
            names.register(name.kind, &name.terraform, file)?;
            scripts.push((index, name));
            continue;
        }

        for (name, declaration) in &description.functions {
            let runner = Arc::clone(&functions);
            let (name, function) = TypedFunction::from_description(file, location, name, declaration, runner)?;

            names.register(ComponentKind::Function, &name, file)?;
            builder = builder.function(name, Box::new(function));
        }
    }

    Ok(Prepared { builder, factory, scripts })
}

/// Returns the package's Terraform type prefix: its name with hyphens replaced by underscores.
///
/// # Errors
/// The package name is invalid.
pub fn type_prefix(package: &ScriptPackage) -> Result<String, ProviderError> {
    let name = &package.name;
    match snake_case(name) {
        Some(prefix) if super::manifest::check_name(name).is_ok() => Ok(prefix),
        _ => Err(ProviderError::PackageName { name: name.clone() }),
    }
}

/// Returns the Pulumi names of a package's components, by kind and Terraform name, for
/// [`denobridge_sdk_gen::PackageOptions::component_names`].
///
/// # Errors
/// A name is invalid in Terraform or Pulumi.
pub fn component_names(package: &ScriptPackage) -> Result<BTreeMap<(ComponentKind, String), String>, ProviderError> {
    names_of_scripts(package, &package.scripts)
}

/// Like [`component_names`], but only for `scripts`.
pub fn names_of_scripts(
    package: &ScriptPackage,
    scripts: &[PackageScript],
) -> Result<BTreeMap<(ComponentKind, String), String>, ProviderError> {
    let prefix = type_prefix(package)?;

    let mut names = BTreeMap::new();
    for script in scripts {
        if script.description.kind == Kind::Function {
            let kind = ComponentKind::Function;
            for name in script.description.functions.keys() {
                if let Some(terraform) = snake_case(name) {
                    names.insert((kind, terraform), native::free_name(kind, name.clone()));
                }
            }
            continue;
        }

        let name = ComponentName::new(&script.file, &script.description, &prefix)?;
        if script.description.list.is_some() {
            let list = name.to_list_name();
            names.insert((list.kind, list.terraform), list.pulumi);
        }
        names.insert((name.kind, name.terraform), name.pulumi);
    }
    Ok(names)
}

/// The file that defines each name.
#[derive(Default)]
struct NameRegistry<'p>(BTreeMap<(ComponentKind, String), &'p str>);

impl<'p> NameRegistry<'p> {
    fn register(&mut self, kind: ComponentKind, name: &str, file: &'p str) -> Result<(), ProviderError> {
        match self.0.insert((kind, name.to_owned()), file) {
            None => Ok(()),
            Some(first) => Err(ProviderError::SameName {
                first: first.to_owned(),
                second: file.to_owned(),
                kind: kind_name(kind),
                name: name.to_owned(),
            }),
        }
    }
}
