//! Assembles the registered components and their schemas into the served provider schema.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::guarantees::ProviderGuarantees;
use denobridge_core::planning::empty_block;
use denobridge_core::provider::ServerCapabilities;
use denobridge_core::schema::{FunctionSignature, IdentitySchema, ProviderSchema, Schema};
use denobridge_core::{Diagnostic, Diagnostics, DynamicValue};

use super::signature;
use crate::composite::{ExpansionError, expand_composites};
use crate::edition::{Edition, find_pinned_fields};
use crate::erased::{
    ErasedAction, ErasedCapability, ErasedDataSource, ErasedEphemeralResource, ErasedFunction, ErasedListResource,
    ErasedResource, ErasedStateStore, MoveSource, StateUpgrades,
};
use crate::hub::{Component, ComponentKind, Registration};
use crate::model::{FieldKind, FieldRules};
use crate::panic_guard::panic_message;
use crate::plan::{PlanRules, with_defaults};
use crate::provider::{BuildError, ConfigModel};
use crate::schema::{ModelUsage, SchemaKind, SchemaProblem, check, check_identity, check_options};

/// A component with its cached schema and type.
pub(crate) struct ComponentEntry<C: ?Sized> {
    pub component: Arc<C>,
    pub schema: Schema,
    pub ty: Type,
    pub rules: FieldRules,
    pub capability: Option<Arc<str>>,
}

impl<C: ?Sized> ComponentEntry<C> {
    /// Decodes the configuration for a handler, with its defaults.
    pub(super) fn decode_config(&self, config: &DynamicValue, type_name: &str) -> Result<Value, Diagnostic> {
        let config = super::decode(config, &self.ty, "configuration", type_name)?;
        Ok(with_defaults(&self.rules, &config))
    }
}

/// A managed resource with its cached metadata.
pub(crate) struct ResourceEntry {
    pub resource: Arc<dyn ErasedResource>,
    pub schema: Schema,
    pub ty: Type,
    pub rules: PlanRules,
    pub identity: Option<IdentityEntry>,
    pub upgrades: StateUpgrades,
    pub move_sources: Vec<MoveSource>,
    pub capability: Option<Arc<str>>,
}

/// The identity of a resource's objects.
pub(crate) struct IdentityEntry {
    pub schema: IdentitySchema,
    pub ty: Type,
}

/// A function with its cached signature.
pub(crate) struct FunctionEntry {
    pub function: Arc<dyn ErasedFunction>,
    pub signature: FunctionSignature,
    pub capability: Option<Arc<str>>,
}

type NameMap<T> = BTreeMap<Arc<str>, T>;

/// All components of a provider.
#[derive(Default)]
pub(crate) struct Catalog {
    pub schema: Arc<ProviderSchema>,
    pub config_type: Option<Type>,
    pub config_rules: FieldRules,
    pub meta_rules: FieldRules,
    pub server_capabilities: ServerCapabilities,
    /// Warnings about skipped components.
    pub diagnostics: Diagnostics,
    pub resources: NameMap<ResourceEntry>,
    pub data_sources: NameMap<ComponentEntry<dyn ErasedDataSource>>,
    pub functions: NameMap<FunctionEntry>,
    pub ephemeral_resources: NameMap<ComponentEntry<dyn ErasedEphemeralResource>>,
    pub actions: NameMap<ComponentEntry<dyn ErasedAction>>,
    pub list_resources: NameMap<ComponentEntry<dyn ErasedListResource>>,
    pub state_stores: NameMap<ComponentEntry<dyn ErasedStateStore>>,
    pub capabilities: NameMap<Arc<dyn ErasedCapability>>,
}

/// The immutable inputs from the builder.
#[derive(Clone)]
pub(crate) struct CatalogInputs {
    pub name: String,
    pub config_schema: Schema,
    pub config_model: Option<ConfigModel>,
    pub meta_schema: Option<Schema>,
    pub components: Vec<(Arc<str>, Registration)>,
    pub edition: Option<Edition>,
}

/// Why a component is not in the catalog.
enum ComponentError {
    Schema(Vec<SchemaProblem>),
    Other(String),
}

/// Builds the catalog. Invalid builder components are errors. Invalid hub components are skipped with a warning.
pub(crate) fn build_catalog(parts: &CatalogInputs, hub: &[(Arc<str>, Registration)]) -> Result<Catalog, BuildError> {
    let (components, errors) = expand_composites(&parts.components);
    if let Some(ExpansionError { component, reason }) = errors.into_iter().next() {
        return Err(BuildError::Component { provider: parts.name.clone(), component, reason });
    }

    let (hub, errors) = expand_composites(hub);
    let mut catalog = build_from_expanded(&CatalogInputs { components, ..parts.clone() }, &hub)?;
    for ExpansionError { component, reason } in errors {
        catalog.diagnostics.push(skipped_component_warning(&component, &ComponentError::Other(reason)));
    }

    if parts.edition.is_none() {
        let resources = catalog.resources.iter();
        let fields: Vec<_> =
            resources.flat_map(|(name, entry)| find_pinned_fields(&entry.rules.fields, name, false)).collect();
        if !fields.is_empty() {
            return Err(BuildError::Edition { provider: parts.name.clone(), fields });
        }
    }

    Ok(catalog)
}

fn build_from_expanded(parts: &CatalogInputs, hub: &[(Arc<str>, Registration)]) -> Result<Catalog, BuildError> {
    let mut catalog = Catalog::default();
    let mut schema = ProviderSchema {
        provider: merge_config_schema(parts, hub)?,
        provider_meta: parts.meta_schema.clone(),
        ..ProviderSchema::default()
    };
    let mut problems = check("provider configuration", SchemaKind::Provider, &schema.provider);

    let builder_components = parts.components.iter().map(|component| (false, component));
    let hub_components = hub.iter().map(|component| (true, component));
    for (from_hub, (name, registration)) in builder_components.chain(hub_components) {
        let kind = registration.component.kind();
        let component = format!("{} {name}", kind.name());

        // An unknown capability or a duplicate name fails the build, even for a hub component.
        if let Some(capability) = &registration.capability
            && !capabilities(parts, hub).any(|(known, _)| known == capability)
        {
            return Err(BuildError::UnknownCapability {
                provider: parts.name.clone(),
                component,
                capability: capability.to_string(),
            });
        }
        if catalog.contains(kind, name) {
            return Err(BuildError::Duplicate {
                provider: parts.name.clone(),
                kind: kind.name(),
                name: name.to_string(),
            });
        }

        // Schema methods are provider code and may panic.
        let result = catch_unwind(AssertUnwindSafe(|| catalog.add(&mut schema, &component, name, registration)));
        let error = match result {
            Ok(Ok(())) => continue,
            Ok(Err(error)) => error,
            Err(panic) => ComponentError::Other(format!(
                "the component panicked while declaring its schema: {}",
                panic_message(&*panic)
            )),
        };

        // An invalid hub component is only skipped. Schema errors are collected so that they are reported together.
        match error {
            error if from_hub => catalog.diagnostics.push(skipped_component_warning(&component, &error)),
            ComponentError::Schema(schema_problems) => problems.extend(schema_problems),
            ComponentError::Other(reason) => {
                return Err(BuildError::Component { provider: parts.name.clone(), component, reason });
            }
        }
    }

    if !problems.is_empty() {
        return Err(BuildError::Schema { provider: parts.name.clone(), problems });
    }

    // A list resource depends on its managed resource, so check it only after all components are added.
    catalog.check_list_resources(parts, &mut schema)?;

    catalog.server_capabilities = ServerCapabilities {
        plan_destroy: true,
        get_provider_schema_optional: true,
        move_resource_state: catalog.resources.values().any(|entry| !entry.move_sources.is_empty()),
        generate_resource_config: catalog.resources.values().any(|entry| entry.resource.generates_config()),
    };

    catalog.config_rules = merge_config_rules(parts, hub, &schema.provider)?;
    if let Some(meta) = &schema.provider_meta {
        catalog.meta_rules = FieldRules::default().with_schema(&meta.block);
    }

    catalog.config_type = Some(schema.provider.implied_type());
    catalog.schema = Arc::new(schema);
    Ok(catalog)
}

fn skipped_component_warning(component: &str, error: &ComponentError) -> Diagnostic {
    let reason = match error {
        ComponentError::Schema(problems) => problems.iter().map(|problem| format!("\n  - {problem}")).collect(),
        ComponentError::Other(reason) => format!(" {reason}"),
    };
    Diagnostic::warning(
        format!("The {component} is not available"),
        format!(
            "The provider skipped this component because it is invalid:{reason}\n\nReport this to the provider \
             developers."
        ),
    )
}

fn capabilities<'p>(
    parts: &'p CatalogInputs,
    hub: &'p [(Arc<str>, Registration)],
) -> impl Iterator<Item = (&'p Arc<str>, &'p Arc<dyn ErasedCapability>)> {
    parts.components.iter().chain(hub).filter_map(|(name, registration)| match &registration.component {
        Component::Capability(capability) => Some((name, capability)),
        _ => None,
    })
}

/// The provider's configuration with the settings of every capability.
fn merge_config_schema(parts: &CatalogInputs, hub: &[(Arc<str>, Registration)]) -> Result<Schema, BuildError> {
    let mut merged = parts.config_schema.clone();

    // All settings share one namespace. Track the owner of each name, so that a conflict can report both sides.
    let mut owners: BTreeMap<Arc<str>, String> = BTreeMap::new();
    let attribute_names = merged.block.attributes.iter().map(|attribute| &attribute.name);
    let block_names = merged.block.blocks.iter().map(|nested| &nested.name);
    for name in attribute_names.chain(block_names) {
        owners.insert(Arc::clone(name), "the provider itself".to_owned());
    }

    for (capability, component) in capabilities(parts, hub) {
        // `settings` is provider code and may panic.
        let settings = catch_unwind(AssertUnwindSafe(|| component.settings())).map_err(|panic| {
            let reason = format!("the component panicked while declaring its schema: {}", panic_message(&*panic));
            BuildError::Component {
                provider: parts.name.clone(),
                component: format!("capability {capability}"),
                reason,
            }
        })?;

        let attribute_names = settings.attributes.iter().map(|attribute| &attribute.name);
        let block_names = settings.blocks.iter().map(|nested| &nested.name);
        for name in attribute_names.chain(block_names) {
            let owner = format!("the capability {capability}");
            if let Some(other) = owners.insert(Arc::clone(name), owner.clone()) {
                return Err(BuildError::SettingClash {
                    provider: parts.name.clone(),
                    setting: name.to_string(),
                    owners: [other, owner],
                });
            }
        }

        merged.block.attributes.extend(settings.attributes);
        merged.block.blocks.extend(settings.blocks);
    }

    Ok(merged)
}

/// The rules for the provider's own settings and those of every capability.
fn merge_config_rules(
    parts: &CatalogInputs,
    hub: &[(Arc<str>, Registration)],
    schema: &Schema,
) -> Result<FieldRules, BuildError> {
    let provider_rules = parts.config_model.iter().map(|model| model.rules.clone());
    let capability_rules = capabilities(parts, hub).map(|(_, capability)| capability.field_rules());

    let mut rules = FieldRules::default();
    for model in provider_rules.chain(capability_rules) {
        if model.kind == FieldKind::Model {
            rules.kind = FieldKind::Model;
            rules.fields.extend(model.fields);
        }
    }

    let rules = rules.with_schema(&schema.block);
    check_options(ModelUsage::Settings, &rules).map_err(|reason| BuildError::Component {
        provider: parts.name.clone(),
        component: "provider configuration".to_owned(),
        reason,
    })?;
    Ok(rules)
}

impl Catalog {
    /// Collects the value guarantees of the provider configuration and of each component's model.
    pub(super) fn guarantees(&self) -> ProviderGuarantees {
        use denobridge_core::schema::SchemaKind as Kind;

        let mut components = BTreeMap::new();
        let mut add = |kind, name: &Arc<str>, rules: &FieldRules| {
            components.insert((kind, Arc::clone(name)), rules.guarantees());
        };

        for (name, entry) in &self.resources {
            add(Kind::Resource, name, &entry.rules.fields);
        }
        for (name, entry) in &self.data_sources {
            add(Kind::DataSource, name, &entry.rules);
        }
        for (name, entry) in &self.ephemeral_resources {
            add(Kind::EphemeralResource, name, &entry.rules);
        }
        for (name, entry) in &self.actions {
            add(Kind::Action, name, &entry.rules);
        }
        for (name, entry) in &self.list_resources {
            add(Kind::ListResource, name, &entry.rules);
        }

        ProviderGuarantees { config: self.config_rules.guarantees(), components }
    }

    fn contains(&self, kind: ComponentKind, name: &str) -> bool {
        match kind {
            ComponentKind::Resource => self.resources.contains_key(name),
            ComponentKind::DataSource => self.data_sources.contains_key(name),
            ComponentKind::Function => self.functions.contains_key(name),
            ComponentKind::EphemeralResource => self.ephemeral_resources.contains_key(name),
            ComponentKind::Action => self.actions.contains_key(name),
            ComponentKind::ListResource => self.list_resources.contains_key(name),
            ComponentKind::StateStore => self.state_stores.contains_key(name),
            ComponentKind::Capability => self.capabilities.contains_key(name),
            // The catalog only stores the components that a composite expands to.
            ComponentKind::Composite(_) => false,
        }
    }

    fn add(
        &mut self,
        served: &mut ProviderSchema,
        label: &str,
        name: &Arc<str>,
        registration: &Registration,
    ) -> Result<(), ComponentError> {
        let name = Arc::clone(name);

        // Validates a component, then adds it to the served schema and the catalog. This is a macro because each
        // component kind has its own trait.
        macro_rules! entry {
            ($component:ident, $entries:ident, $usage:ident) => {{
                let schema = $component.schema();
                let problems = $component.schema_problems(label, &schema);
                let entry = build_entry(
                    label,
                    Arc::clone($component),
                    schema,
                    $component.field_rules(),
                    problems,
                    registration,
                )?;
                check_options(ModelUsage::$usage, &entry.rules).map_err(ComponentError::Other)?;
                served.$entries.insert(Arc::clone(&name), entry.schema.clone());
                self.$entries.insert(name, entry);
            }};
        }

        match &registration.component {
            Component::Resource(resource) => {
                let entry = build_resource_entry(label, resource, registration)?;
                served.resources.insert(Arc::clone(&name), entry.schema.clone());
                if let Some(identity) = &entry.identity {
                    served.identities.insert(Arc::clone(&name), identity.schema.clone());
                }
                self.resources.insert(name, entry);
            }
            Component::DataSource(component) => entry!(component, data_sources, DataSource),
            Component::EphemeralResource(component) => entry!(component, ephemeral_resources, Other),
            Component::Action(component) => entry!(component, actions, Other),
            Component::ListResource(component) => entry!(component, list_resources, Other),
            Component::StateStore(component) => entry!(component, state_stores, Other),
            Component::Function(function) => {
                let signature = function.signature();
                signature::check(&name, &signature).map_err(ComponentError::Other)?;
                served.functions.insert(Arc::clone(&name), signature.clone());
                let capability = registration.capability.clone();
                self.functions.insert(name, FunctionEntry { function: Arc::clone(function), signature, capability });
            }
            Component::Capability(capability) => {
                self.capabilities.insert(name, Arc::clone(capability));
            }
            // Composites are already expanded.
            Component::Composite(_) => {}
        }

        Ok(())
    }

    /// Checks that each list resource has a managed resource with an identity.
    fn check_list_resources(&mut self, parts: &CatalogInputs, served: &mut ProviderSchema) -> Result<(), BuildError> {
        let invalid: Vec<Arc<str>> = self
            .list_resources
            .keys()
            .filter(|name| self.resources.get(*name).is_none_or(|entry| entry.identity.is_none()))
            .cloned()
            .collect();

        for name in invalid {
            let component = format!("list resource {name}");
            let reason = "a managed resource with the same name and an identity schema is required".to_owned();

            // An invalid component fails the build if it was added directly, but is only skipped if it is from the hub.
            let from_builder = parts.components.iter().any(|(registered, registration)| {
                *registered == name && registration.component.kind() == ComponentKind::ListResource
            });
            if from_builder {
                return Err(BuildError::Component { provider: parts.name.clone(), component, reason });
            }

            self.list_resources.remove(&name);
            served.list_resources.remove(&name);
            self.diagnostics.push(skipped_component_warning(&component, &ComponentError::Other(reason)));
        }

        Ok(())
    }

    /// The missing settings of each capability in an unconfigured provider.
    pub(super) fn missing_settings(&self) -> BTreeMap<Arc<str>, Vec<Arc<str>>> {
        let empty_config = empty_block(&self.schema.provider.block);

        let mut missing = BTreeMap::new();
        for (name, capability) in &self.capabilities {
            let settings = catch_unwind(AssertUnwindSafe(|| capability.missing_settings(&empty_config)));
            missing.insert(Arc::clone(name), settings.unwrap_or_default());
        }
        missing
    }
}

fn build_entry<C: ?Sized>(
    label: &str,
    component: Arc<C>,
    schema: Schema,
    rules: FieldRules,
    component_problems: Vec<SchemaProblem>,
    registration: &Registration,
) -> Result<ComponentEntry<C>, ComponentError> {
    let mut problems = check(label, SchemaKind::Other, &schema);
    problems.extend(component_problems);
    if !problems.is_empty() {
        return Err(ComponentError::Schema(problems));
    }

    let rules = rules.with_schema(&schema.block);
    Ok(ComponentEntry {
        component,
        ty: schema.implied_type(),
        schema,
        rules,
        capability: registration.capability.clone(),
    })
}

fn build_resource_entry(
    label: &str,
    resource: &Arc<dyn ErasedResource>,
    registration: &Registration,
) -> Result<ResourceEntry, ComponentError> {
    let schema = resource.schema();
    let mut problems = check(label, SchemaKind::Resource, &schema);
    problems.extend(resource.schema_problems(label, &schema));

    let identity = resource.identity_schema();
    if let Some(identity) = &identity {
        problems.extend(check_identity(&format!("identity of {label}"), identity));
    }
    if !problems.is_empty() {
        return Err(ComponentError::Schema(problems));
    }

    // Upgrade steps run in sequence, so a gap would prevent older states from reaching the current version.
    let upgrades = resource.state_upgrades();
    if let Some(gap) = upgrades.missing_version(schema.version) {
        return Err(ComponentError::Other(format!("missing state upgrade step from schema version {gap}")));
    }

    let rules = PlanRules::with_fields(&schema.block, resource.plan_modifiers(), resource.field_rules());
    check_options(ModelUsage::Resource, &rules.fields).map_err(ComponentError::Other)?;

    Ok(ResourceEntry {
        resource: Arc::clone(resource),
        rules,
        ty: schema.implied_type(),
        schema,
        identity: identity.map(|schema| IdentityEntry { ty: schema.implied_type(), schema }),
        upgrades,
        move_sources: resource.move_sources(),
        capability: registration.capability.clone(),
    })
}
