//! Builds the components that one script defines.

use std::sync::Arc;

use denobridge_core::schema::{Block, Schema};
use denobridge_framework::hub::Component as ProviderComponent;
use denobridge_sdk_gen::ComponentKind;

use super::component::{
    AttributeLayout, Component, ComponentName, ComponentSchemas, DeclaredScript, TypedAction, TypedDataSource,
    TypedEphemeral, TypedList, TypedResource, build_validator,
};
use super::definition::PackageScript;
use super::facts::{Facts, has_flag};
use super::schema::{SchemaLocation, markdown_description, without_computed};
use super::{Kind, ProviderError, ScriptPackage, deprecation_message, validation};
use crate::client::runtime::Runtime;
use crate::client::sensitive_fields::SensitiveFields;
use crate::client::{ResourceType, UnconfiguredRunner};

/// The settings that all components of a package share.
#[derive(Clone)]
pub(super) struct ComponentFactory {
    package_name: String,
    type_prefix: String,
    config_file: Option<String>,
    host_strips_attributes: bool,
    functions: Arc<UnconfiguredRunner>,
}

impl ComponentFactory {
    pub(super) fn new(package: &ScriptPackage, functions: Arc<UnconfiguredRunner>, runtime: &Runtime) -> Self {
        Self {
            package_name: package.name.clone(),
            type_prefix: super::type_prefix(package).unwrap_or_default(),
            config_file: package.config_file.clone(),
            host_strips_attributes: runtime.host_strips_attributes(),
            functions,
        }
    }

    /// Builds a script's component, and its list resource if it has one.
    pub(super) fn build(
        &self,
        script: &PackageScript,
        name: &ComponentName,
    ) -> Result<Vec<ProviderComponent>, ProviderError> {
        let mut component = self.script_component(script, name)?;
        let mut schema = self.build_schema(script, &component.layout, i64::from(script.description.state_version));

        let mut components = Vec::new();
        match script.description.kind {
            Kind::Resource => {
                if has_flag(&script.description, "timeouts") {
                    TypedResource::add_timeouts(&mut schema.block);
                }

                if self.host_strips_attributes {
                    component.layout.add_placeholders(&mut schema.block.attributes, name);
                }

                let shares_reads = Facts::of(&script.description).shares_reads;
                let resource = Arc::new(TypedResource {
                    component,
                    schema,
                    shares_reads,
                    needs_origin: Facts::needs_origin(&script.description),
                    host_strips_attributes: self.host_strips_attributes,
                    name: name.clone(),
                    functions: Arc::clone(&self.functions),
                });

                if let Some(list) = self.build_list_resource(script, name, &resource)? {
                    components.push(ProviderComponent::ListResource(Arc::new(list)));
                }
                components.push(ProviderComponent::Resource(resource));
            }
            Kind::Datasource => {
                components.push(ProviderComponent::DataSource(Arc::new(TypedDataSource { component, schema })));
            }
            Kind::Ephemeral => {
                components.push(ProviderComponent::EphemeralResource(Arc::new(TypedEphemeral { component, schema })));
            }
            Kind::Action => components.push(ProviderComponent::Action(Arc::new(TypedAction { component, schema }))),
            // Functions have their own names, so the provider adds them.
            Kind::Function => {}
        }
        Ok(components)
    }

    fn build_script(
        &self,
        script: &PackageScript,
        layout: &AttributeLayout,
        name: &ComponentName,
    ) -> Arc<DeclaredScript> {
        let to_type = |name: &ComponentName| ResourceType {
            terraform: name.terraform.clone(),
            package: self.package_name.clone(),
            pulumi: name.pulumi.clone(),
            former: Vec::new(),
        };
        let former = super::former_names::component_names(script, &self.type_prefix).iter().map(to_type).collect();
        let resource_type = (name.kind == ComponentKind::Resource).then(|| ResourceType { former, ..to_type(name) });

        let names = layout.props.iter().chain(&layout.state).flat_map(|property| property.sensitive_names());
        Arc::new(DeclaredScript {
            file: script.file.clone(),
            location: script.location.clone(),
            config_file: self.config_file.clone(),
            sensitive_fields: Arc::new(SensitiveFields { names: names.collect(), protocol: &[] }),
            lifecycle: Facts::lifecycle(&script.description),
            resource_type: resource_type.map(Arc::new),
        })
    }

    fn script_component(&self, script: &PackageScript, name: &ComponentName) -> Result<Component, ProviderError> {
        let description = &script.description;
        let is_resource = description.kind == Kind::Resource;
        let has_state = description.kind != Kind::Action;

        let schemas = ComponentSchemas {
            file: &script.file,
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
        let has_library = props.is_some_and(validation::has_library);

        Ok(Component {
            script: self.build_script(script, &layout, schemas.name),
            props: build_validator(props, &layout.props, &location(field), has_library)?,
            write_only: build_validator(
                schemas.write_only,
                &layout.write_only,
                &location("writeOnlyProps"),
                has_library,
            )?,
            library: has_library.then(|| Arc::clone(&self.functions)),
            running_schema: tokio::sync::OnceCell::new(),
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
