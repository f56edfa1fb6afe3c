//! The components of a bridged package. Tokens depend only on type names, and name tables are built on first use.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use denobridge_core::schema::{Block, CatalogError, FunctionSignature, SchemaCatalog, SchemaKind};
use rustc_hash::FxHashMap;

use super::fields::TableBuilder;
use super::naming::{ROOT_MODULE, component_token};
use super::{BridgedOptions, Repair, extra_kinds, services, tokens};
use crate::error::{GenerateError, SchemaError, skip_invalid};
use crate::languages::SdkLanguage;
use crate::languages::component_names::{self, ComponentUsage};
use crate::names::{ComponentNames, NameSource, ObjectNames, ResourceId, ReturnKind, pulumi_only_inputs};
use crate::native::{ComponentKind, PropertyScope};

/// The provider configuration and the components that pass the package's filters.
pub(super) struct ComponentRegistry {
    pub(super) catalog: SchemaCatalog,
    pub(super) options: BridgedOptions,
    pub(super) provider: Arc<ObjectNames>,
    /// Resources, data sources, functions, then the [new kinds](kinds). Each kind is sorted by type name.
    pub(super) all: Vec<Component>,
    /// Maps the token that a component would have if `modules` were toggled to its indexes in `all`.
    equivalents: OnceLock<FxHashMap<Arc<str>, Vec<usize>>>,
    prefix: String,
    renamed: AtomicBool,
}

/// A resource, data source, function or other component.
pub(super) struct Component {
    pub(super) kind: ComponentKind,
    pub(super) type_name: Arc<str>,
    /// The SDK module.
    pub(super) module: String,
    /// The last segment of the token.
    pub(super) name: String,
    pub(super) token: Arc<str>,
    /// For a component in a service's module: its token in a package without modules.
    pub(super) alias: Option<Arc<str>>,
    /// For a component that was renamed for one language: its token in the other languages.
    pub(super) usual_token: Option<Arc<str>>,
    names: OnceLock<Arc<ComponentNames>>,
}

impl ComponentRegistry {
    /// Assigns tokens without decoding any component's schema.
    pub(super) fn new(catalog: SchemaCatalog, options: BridgedOptions) -> Result<Self, SchemaError> {
        // The Go bridge only has resources, data sources and functions. The `NewKinds` repair adds the other kinds.
        let tokens = tokens::assign_tokens(&catalog, &options)?;
        let new_kinds =
            options.repairs.contains(Repair::NewKinds).then(|| extra_kinds::assign_names(&catalog, &options, &tokens));
        let go_bridge_kinds = [
            (ComponentKind::Resource, tokens.resources),
            (ComponentKind::DataSource, tokens.data_sources),
            (ComponentKind::Function, tokens.functions),
        ];

        let to_token = |module: &str, name: &str| component_token(options.package_name(), module, name).into();
        let mut all = Vec::new();
        for (kind, names) in go_bridge_kinds.into_iter().chain(new_kinds.into_iter().flatten()) {
            all.extend(names.into_iter().map(|(type_name, name)| {
                // A component in a service's module keeps its token from the root module as an alias.
                let alias = options.modules.then(|| to_token(ROOT_MODULE, &name));
                let (module, name) = if options.modules {
                    services::module_and_name(kind, &type_name)
                } else {
                    (ROOT_MODULE.to_owned(), name)
                };

                let token = to_token(&module, &name);
                Component { kind, type_name, token, module, name, alias, usual_token: None, names: OnceLock::new() }
            }));
        }

        if options.modules {
            services::ensure_unique_tokens(&all)?;
        }

        let prefix = tokens.prefix;
        let renamed = AtomicBool::new(false);
        let provider = TableBuilder::new(&options, options.language, &prefix, &renamed).root_table(
            &catalog.provider().block,
            "provider configuration",
            PropertyScope::Provider,
        )?;

        let mut registry = Self { catalog, options, provider, all, equivalents: OnceLock::new(), prefix, renamed };
        if let Some(language) = registry.options.language
            && registry.options.repairs.has_identifiers()
        {
            registry.rename_unusable_components(language);
        }

        Ok(registry)
    }

    /// Adds a suffix to the component names that are invalid in `language`.
    fn rename_unusable_components(&mut self, language: SdkLanguage) {
        for index in 0..self.all.len() {
            let Some(usage) = self.unusable_usage(&self.all[index], language) else { continue };

            let mut name = self.all[index].name.clone() + usage.suffix();
            while self.all.iter().any(|other| other.name.eq_ignore_ascii_case(&name)) {
                name.push_str(usage.suffix());
            }

            let component = &mut self.all[index];
            let token = component_token(self.options.package_name(), &component.module, &name);
            component.usual_token = Some(std::mem::replace(&mut component.token, token.into()));
            component.name = name;
            component.names = OnceLock::new();
            self.renamed.store(true, Ordering::Relaxed);
        }
    }

    /// Returns how the component is used if its name is invalid in `language`. The schema is only decoded in that case.
    fn unusable_usage(&self, component: &Component, language: SdkLanguage) -> Option<ComponentUsage> {
        let is_resource = |name: &str| {
            self.all
                .iter()
                .any(|other| other.kind.is_resource() && other.name == name && other.module == component.module)
        };
        let is_unusable =
            |usage: &ComponentUsage| component_names::is_unusable(&component.name, *usage, language, is_resource);

        if component.kind.is_resource() {
            let usage = ComponentUsage::Resource;
            return is_unusable(&usage).then_some(usage);
        }

        // Avoid decoding the schema if the name is valid even for a function without required arguments.
        if !is_unusable(&ComponentUsage::Function { needs_arguments: false }) {
            return None;
        }

        let names = self.names(component).ok()?;
        let needs_arguments = names.fields.fields().any(|field| field.required);
        let usage = ComponentUsage::Function { needs_arguments };
        is_unusable(&usage).then_some(usage)
    }

    /// Whether the `identifiers` repair renamed anything in the tables built so far.
    pub(super) fn has_renamed_identifiers(&self) -> bool {
        self.renamed.load(Ordering::Relaxed)
    }

    /// Builds and caches all tables, stopping at the first error.
    pub(super) fn build_all_names(&self) -> Result<Vec<Arc<ComponentNames>>, GenerateError> {
        let mut tables = Vec::new();
        for component in &self.all {
            if let Some(names) = skip_invalid(self.names(component))? {
                tables.push(Arc::clone(names));
            }
        }
        Ok(tables)
    }

    /// Returns a component's tables and caches them.
    pub(super) fn names<'c>(&self, component: &'c Component) -> Result<&'c Arc<ComponentNames>, GenerateError> {
        if let Some(names) = component.names.get() {
            return Ok(names);
        }

        let names = match component.kind.schema_kind() {
            Some(kind) => {
                let schema =
                    self.catalog.get(kind, &component.type_name)?.ok_or_else(|| component.missing_schema_error())?;
                self.build_names(component, &schema.block)?
            }
            None => self.build_function(component)?,
        };

        Ok(component.names.get_or_init(|| Arc::new(names)))
    }

    /// Returns the tables for a block that the caller decoded. They are cached only if a list resource reuses them.
    pub(super) fn names_for_block(
        &self,
        component: &Component,
        block: &Block,
    ) -> Result<Arc<ComponentNames>, GenerateError> {
        if let Some(names) = component.names.get() {
            return Ok(Arc::clone(names));
        }

        let names = Arc::new(self.build_names(component, block)?);
        if component.kind == ComponentKind::Resource
            && self.catalog.contains(SchemaKind::ListResource, &component.type_name)
        {
            component.names.get_or_init(|| Arc::clone(&names));
        }

        Ok(names)
    }

    pub(super) fn signature(&self, function: &Component) -> Result<&FunctionSignature, CatalogError> {
        self.catalog.functions().get(&function.type_name).ok_or_else(|| function.missing_schema_error())
    }

    pub(super) fn table_builder(&self) -> TableBuilder<'_> {
        TableBuilder::new(&self.options, self.options.language, &self.prefix, &self.renamed)
    }

    fn build_names(&self, component: &Component, block: &Block) -> Result<ComponentNames, GenerateError> {
        let builder = self.table_builder();
        let location = component.describe();
        let type_name = &component.type_name;

        let (fields, id) = match component.kind {
            ComponentKind::Resource => builder.resource_table(type_name, block, &location)?,
            ComponentKind::DataSource => {
                (builder.root_table(block, &location, PropertyScope::Function)?, ResourceId::Absent)
            }
            kind => (builder.native_table(kind, block, &location)?, ResourceId::Absent),
        };

        let mut names = ComponentNames { id, ..component.to_names(fields) };
        if component.kind == ComponentKind::ListResource {
            let identity = self.catalog.identities().get(type_name);
            let resource = self.resource_fields(type_name)?;
            names.returns = ReturnKind::Object(builder.list_result_table(identity, resource, &location)?);
        }

        Ok(names)
    }

    fn build_function(&self, component: &Component) -> Result<ComponentNames, GenerateError> {
        let signature = self.signature(component)?;
        let (fields, returns) = self.table_builder().function_table(signature, &component.describe())?;

        let parameters = fields.iter().map(|field| Arc::clone(&field.terraform)).collect();
        let table = Arc::new(ObjectNames::new(fields));
        Ok(ComponentNames { parameters, returns, ..component.to_names(table) })
    }

    fn resource_fields(&self, type_name: &str) -> Result<Option<Arc<ObjectNames>>, GenerateError> {
        let Some(resource) = self.resource(type_name) else { return Ok(None) };
        skip_invalid(self.names(resource).map(|names| Arc::clone(&names.fields)))
    }

    pub(super) fn resource(&self, type_name: &str) -> Option<&Component> {
        // Resources come first, both in `all` and in the order of kinds.
        let position = self
            .all
            .binary_search_by_key(&(ComponentKind::Resource, type_name), |other| (other.kind, &other.type_name));
        self.all.get(position.ok()?)
    }
}

impl NameSource for ComponentRegistry {
    fn get(&self, index: usize) -> Result<Option<&Arc<ComponentNames>>, GenerateError> {
        self.all.get(index).map(|component| self.names(component)).transpose()
    }

    /// Finds the component that would have `token` if `--modules` were toggled.
    ///
    /// While a stack adds or removes the flag, the engine sends the same provider both the old and the new tokens.
    fn find_equivalent(&self, token: &str) -> Option<usize> {
        let equivalents = self.equivalents.get_or_init(|| {
            let mut indexes = FxHashMap::<_, Vec<_>>::default();
            for (index, component) in self.all.iter().enumerate() {
                let token = component.alias.clone().unwrap_or_else(|| {
                    let (module, name) = services::module_and_name(component.kind, &component.type_name);
                    component_token(self.options.package_name(), &module, &name).into()
                });
                indexes.entry(token).or_default().push(index);
            }
            indexes
        });

        // A token that several components would share is ambiguous.
        match equivalents.get(token)?[..] {
            [index] => Some(index),
            _ => None,
        }
    }
}

impl Component {
    /// Describes the component in messages.
    pub(super) fn describe(&self) -> String {
        format!("{} {}", self.kind, self.type_name)
    }

    /// The error for a catalog that lists the component but has no schema for it.
    pub(super) fn missing_schema_error(&self) -> CatalogError {
        CatalogError::Invalid(format!("the provider declares no schema for {}", self.describe()))
    }

    fn to_names(&self, fields: Arc<ObjectNames>) -> ComponentNames {
        ComponentNames {
            kind: self.kind,
            token: Arc::clone(&self.token),
            type_name: Arc::clone(&self.type_name),
            fields,
            own: pulumi_only_inputs(self.kind),
            parameters: Arc::default(),
            returns: ReturnKind::Fields,
            id: ResourceId::Absent,
        }
    }
}
