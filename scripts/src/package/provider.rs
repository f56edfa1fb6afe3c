//! The provider of a package of scripts.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::Provider;
use denobridge_core::schema::{Block, Schema};
use denobridge_framework::ProviderBuilder;
use denobridge_sdk_gen::{ComponentKind, Edition, native};

use super::bundled_deno::BundledDeno;
use super::component::{
    AttributeLayout, Component, ComponentName, ComponentSchemas, Script, SharedScriptFunction, TypedAction,
    TypedDataSource, TypedEphemeral, TypedFunction, TypedList, TypedResource, build_validator, kind_name,
};
use super::definition::PackageScript;
use super::facts::Facts;
use super::hints::PackageHints;
use super::names::snake_case;
use super::permissions::PermissionGrant;
use super::provider_config::ProviderConfig;
use super::schema::{SchemaLocation, markdown_description, without_computed};
use super::{Kind, ProviderError, ScriptPackage, deprecation_message, edition};
use crate::generic::sensitive_fields::SensitiveFields;
use crate::generic::{GenericOptions, ScriptFunction};

/// Builds a package's provider, with one component for each script.
///
/// # Errors
/// A schema cannot be converted for Terraform, or two scripts define the same component.
pub fn provider(package: &ScriptPackage, options: GenericOptions) -> Result<Arc<dyn Provider>, ProviderError> {
    let prefix = type_prefix(package)?;
    let configuration = Arc::new(ProviderConfig::from_package(package, &prefix)?);

    let GenericOptions { runtime, deno } = options;
    let deno = deno.or_else(|| BundledDeno::from_package(package)?.select(None));
    let hints = PackageHints::new(package, &prefix, PermissionGrant::default()).for_functions();
    let functions = Arc::new(ScriptFunction::new(runtime.clone(), deno).with_hints(Arc::new(hints)));

    let validator = Arc::clone(&configuration);
    let builder = ProviderBuilder::new(&prefix)
        .config_schema(configuration.schema())
        .validate(move |config| validator.validate(config))
        .configure(move |context| {
            let configuration = Arc::clone(&configuration);
            let runtime = runtime.clone();
            async move { configuration.configure(&runtime, &context) }
        });

    let edition = edition::of_package(package);
    let mut typed =
        TypedProviderBuilder { package, prefix: &prefix, edition, functions, names: NameRegistry::default(), builder };
    for script in &package.scripts {
        typed = typed.with_script(script)?;
    }
    Ok(Arc::new(typed.builder.build()?))
}

/// Returns the package's Terraform type prefix: its name with hyphens replaced by underscores.
///
/// # Errors
/// The package name is invalid.
pub fn type_prefix(package: &ScriptPackage) -> Result<String, ProviderError> {
    let name = &package.name;
    match snake_case(name) {
        Some(prefix) if super::folder::check_name(name).is_ok() => Ok(prefix),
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
pub(super) fn names_of_scripts(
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

/// A partly built provider.
struct TypedProviderBuilder<'p> {
    package: &'p ScriptPackage,
    prefix: &'p str,
    edition: Edition,
    functions: SharedScriptFunction,
    names: NameRegistry<'p>,
    builder: ProviderBuilder,
}

impl<'p> TypedProviderBuilder<'p> {
    fn with_script(mut self, script: &'p PackageScript) -> Result<Self, ProviderError> {
        if script.description.kind == Kind::Function {
            return self.with_functions(script);
        }

        let name = ComponentName::new(&script.file, &script.description, self.prefix)?;
        self.names.register(name.kind, &name.terraform, &script.file)?;

        let component = self.script_component(script, &name)?;
        let schema = self.build_schema(script, &component.layout, i64::from(script.description.state_version));

        let type_name = name.terraform.as_str();
        self.builder = match script.description.kind {
            Kind::Resource => {
                let shares_reads = Facts::of(&script.description).shares_reads;
                let resource = Arc::new(TypedResource { component, schema, shares_reads });
                if let Some(list) = self.build_list_resource(script, &name, &resource)? {
                    self.builder = self.builder.list_resource(type_name, Box::new(list));
                }
                self.builder.component(type_name, denobridge_framework::hub::Component::Resource(resource))
            }
            Kind::Datasource => self.builder.data_source(type_name, Box::new(TypedDataSource { component, schema })),
            Kind::Ephemeral => {
                self.builder.ephemeral_resource(type_name, Box::new(TypedEphemeral { component, schema }))
            }
            Kind::Action => self.builder.action(type_name, Box::new(TypedAction { component, schema })),
            // Functions were handled above.
            Kind::Function => self.builder,
        };
        Ok(self)
    }

    fn with_functions(mut self, script: &'p PackageScript) -> Result<Self, ProviderError> {
        for (name, declaration) in &script.description.functions {
            let scripts = Arc::clone(&self.functions);
            let (name, function) = TypedFunction::from_description(
                &script.file,
                &script.location,
                name,
                declaration,
                scripts,
                self.edition,
            )?;

            self.names.register(ComponentKind::Function, &name, &script.file)?;
            self.builder = self.builder.function(name, Box::new(function));
        }
        Ok(self)
    }

    fn build_script(&self, script: &PackageScript, layout: &AttributeLayout) -> Arc<Script> {
        let names = layout.props.iter().chain(&layout.state).flat_map(|property| property.sensitive_names());
        Arc::new(Script {
            file: script.file.clone(),
            location: script.location.clone(),
            config_file: self.package.config_file.clone(),
            sensitive_fields: Arc::new(SensitiveFields(names.collect())),
            lifecycle: Facts::lifecycle(&script.description),
        })
    }

    fn script_component(&self, script: &PackageScript, name: &ComponentName) -> Result<Component, ProviderError> {
        let description = &script.description;
        let is_resource = description.kind == Kind::Resource;
        let has_state = description.kind != Kind::Action;

        let schemas = ComponentSchemas {
            file: &script.file,
            edition: self.edition,
            name,
            props: ("props", description.props.as_ref()),
            write_only: if is_resource { description.write_only_props.as_ref() } else { None },
            state: if has_state { description.state.as_ref() } else { None },
            sensitive_state: if has_state { description.sensitive_state.as_ref() } else { None },
        };
        self.build_component(script, &schemas)
    }

    fn build_component(
        &self,
        script: &PackageScript,
        schemas: &ComponentSchemas<'_>,
    ) -> Result<Component, ProviderError> {
        let layout = AttributeLayout::from_schemas(schemas)?;
        let (field, props) = schemas.props;
        let location = |field| SchemaLocation::new(&script.file, field);

        Ok(Component {
            script: self.build_script(script, &layout),
            props: build_validator(props, &layout.props, &location(field))?,
            write_only: build_validator(schemas.write_only, &layout.write_only, &location("writeOnlyProps"))?,
            layout,
        })
    }

    fn build_list_resource(
        &self,
        script: &PackageScript,
        name: &ComponentName,
        resource: &Arc<TypedResource>,
    ) -> Result<Option<TypedList>, ProviderError> {
        let Some(list) = &script.description.list else { return Ok(None) };

        let name = name.to_list_name();
        let props = ("list", Some(list));
        let schemas = ComponentSchemas {
            file: &script.file,
            edition: self.edition,
            name: &name,
            props,
            write_only: None,
            state: None,
            sensitive_state: None,
        };

        let component = self.build_component(script, &schemas)?;
        let schema = self.build_schema(script, &component.layout, 0);
        Ok(Some(TypedList { component, schema, resource: Arc::clone(resource) }))
    }

    fn build_schema(&self, script: &PackageScript, layout: &AttributeLayout, version: i64) -> Schema {
        let description = match layout.kind() {
            ComponentKind::Resource => markdown_description(resource_description(script).as_deref()),
            _ => markdown_description(script.description.description.as_deref()),
        };
        let deprecation = deprecation_message(script.description.deprecated.as_ref());

        let mut attributes = layout.attributes();
        if matches!(layout.kind(), ComponentKind::Action | ComponentKind::ListResource) {
            attributes = attributes.into_iter().map(without_computed).collect();
        }

        Schema { version, block: Block { attributes, description, deprecation, ..Block::default() } }
    }
}

/// Returns the author's description, followed by notes on the resource's lifecycle, verification and import ID.
fn resource_description(script: &PackageScript) -> Option<String> {
    let facts = Facts::of(&script.description);
    let mut paragraphs = Vec::from_iter(script.description.description.clone());

    let notes = Facts::lifecycle(&script.description).unwrap_or_default().notes();
    if !notes.is_empty() {
        paragraphs.push(notes.join(" "));
    }
    if facts.rest.as_ref().is_some_and(|rest| rest.replaces_on_change) {
        paragraphs.push("A changed configuration replaces the object.".to_owned());
    }
    paragraphs.extend(facts.verification().note());
    if let Some(format) = facts.import_id {
        paragraphs.push(format!("Import ID: `{format}`"));
    }

    if paragraphs.is_empty() { None } else { Some(paragraphs.join("\n\n")) }
}
