//! Generates packages for bridged providers. The output matches the Go dynamic bridge, so existing SDKs and stacks keep
//! working. Optional [`Repair`]s restore information that the Go bridge loses.
//!
//! | Item | Rule |
//! |---|---|
//! | property | camel case; lists and sets are pluralized unless another attribute has that name |
//! | block with at most one element | flattened to an object |
//! | a resource's `id`, `urn`, `pulumi` | renamed, except that a computed string `id` becomes the Pulumi ID |
//! | token | `package:index/name:Name`, or `package:index/getName:getName` for data sources |
//! | object type | the parent's name, then the property name (singular for arrays) |
//!
//! | Step | Modules |
//! |---|---|
//! | Derive names | [`filter`], [`inflect`], [`naming`], [`tokens`], [`services`] |
//! | Build name tables on first use | [`components`], [`fields`], [`table_cache`], [`identifiers`] |
//! | Describe one component | [`module`], [`extra_kinds`], [`types`], [`writer`] |
//! | Rewrite descriptions | [`markdown`], [`references`] |
//! | Add the provider's documentation | [`pages`] |
//! | Merge components into the package schema | [`generate`], [`document`], [`dedup`], [`collisions`], [`template`] |
//! | Serve `pulumi convert` | [`mapping`] |

mod collisions;
mod components;
mod dedup;
mod document;
mod extra_kinds;
mod fields;
mod filter;
mod generate;
mod identifiers;
mod inflect;
mod mapping;
mod markdown;
mod module;
mod naming;
mod package;
mod pages;
mod references;
mod repairs;
mod services;
mod table_cache;
mod template;
mod tokens;
mod types;
mod writer;

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::schema::{ProviderSchema, SchemaCatalog};

use self::components::ComponentRegistry;
pub use self::filter::matches_filter;
pub use self::mapping::{catalog_mapped_provider, catalog_mapping};
pub use self::package::unparameterized;
pub use self::pages::ProviderDocs;
pub use self::repairs::{Repair, Repairs};
use crate::error::{GenerateError, SchemaError};
use crate::languages::SdkLanguage;
use crate::names::PackageNames;
use crate::options::BasePlugin;
use crate::package::{Package, PackageSchema};

/// Options for generating a bridged provider's package.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BridgedOptions {
    /// The provider's name: the last part of its address, or of its binary's name.
    pub provider: String,
    /// The provider version as MAJOR.MINOR.PATCH, or `0.0.0` if unknown.
    pub version: String,
    /// The registry namespace, or `None` for a local binary.
    pub namespace: Option<String>,
    /// Overrides the package name, which defaults to the provider name.
    pub package: Option<String>,
    /// Terraform names of the resources, data sources and functions to include. Empty means all. Unknown names are
    /// ignored, and `*` matches any text.
    pub includes: BTreeSet<String>,
    /// Terraform names of the components to exclude.
    pub excludes: BTreeSet<String>,
    /// The base plugin and the parameter that selects this package.
    pub parameterization: Option<BasePlugin>,
    /// The enabled improvements over the Go bridge.
    pub repairs: Repairs,
    /// Groups the components into one module for each service, and shares identical nested types.
    pub modules: bool,
    /// The URL from which the engine downloads the base plugin.
    pub plugin_download_url: Option<String>,
    /// The pages that supply the descriptions that the provider's schema lacks.
    pub docs: Option<Arc<ProviderDocs>>,
    /// Extends the `identifiers` repair to the component and property names that are invalid in this language.
    pub language: Option<SdkLanguage>,
}

impl BridgedOptions {
    /// Options that include every component and enable all repairs.
    #[must_use]
    pub fn new(provider: impl Into<String>, version: impl Into<String>) -> Self {
        Self {
            provider: provider.into(),
            version: version.into(),
            namespace: None,
            package: None,
            includes: BTreeSet::new(),
            excludes: BTreeSet::new(),
            parameterization: None,
            repairs: Repairs::all(),
            modules: false,
            plugin_download_url: None,
            docs: None,
            language: None,
        }
    }

    /// The package name.
    #[must_use]
    pub fn package_name(&self) -> &str {
        self.package.as_deref().unwrap_or(&self.provider)
    }

    /// Whether the filters include the component with this Terraform name.
    fn includes_component(&self, name: &str) -> bool {
        let matches = |patterns: &BTreeSet<String>| patterns.iter().any(|pattern| matches_filter(pattern, name));
        !matches(&self.excludes) && (self.includes.is_empty() || matches(&self.includes))
    }
}

/// Generates the package for a bridged provider.
///
/// # Errors
/// The options are invalid, or Pulumi cannot represent a name or type. The latter is rare with all repairs enabled.
pub fn generate_bridged(schema: &ProviderSchema, options: &BridgedOptions) -> Result<Package, SchemaError> {
    let components = validate_components(schema.clone().into(), options)?;
    let names = components.build_all_names().map_err(|error| into_schema_error(error, options))?;
    let text = generate::package_schema(&components, None).map_err(|error| into_schema_error(error, options))?;

    let names = PackageNames::new(options.package_name().into(), components.provider, names);
    Ok(Package { schema: PackageSchema::from_text(text), names: Arc::new(names) })
}

/// Like [`generate_bridged`], but decodes no component's schema until it is needed. [`PackageNames::try_component`] builds
/// the tables of one component, and [`PackageSchema::generate`] generates the package schema.
///
/// `parameter_without_identifiers` replaces the parameter in the package schema if the `identifiers` repair renames
/// nothing. This saves a separate pass with [`needs_identifier_repair`].
///
/// # Errors
/// The options are invalid, tokens collide, or Pulumi cannot represent the provider's configuration.
pub fn generate_bridged_lazily(
    catalog: &SchemaCatalog,
    options: &BridgedOptions,
    parameter_without_identifiers: Option<Vec<u8>>,
) -> Result<Package, SchemaError> {
    let components = Arc::new(validate_components(catalog.clone(), options)?);

    let listed = components.all.iter().map(|component| (component.kind, &component.type_name, &component.token));
    let provider = Arc::clone(&components.provider);
    let names = PackageNames::with_source(options.package_name().into(), provider, components.clone(), listed);

    let generate = move || generate::package_schema(&components, parameter_without_identifiers.as_deref());
    Ok(Package { schema: PackageSchema::lazy(Box::new(generate)), names: Arc::new(names) })
}

/// Returns whether [`Repairs::with_identifiers`] would rename anything in the package. This builds only the name tables,
/// not the package schema.
///
/// # Errors
/// The provider cannot become a package; see [`generate_bridged`].
pub fn needs_identifier_repair(schema: &ProviderSchema, options: &BridgedOptions) -> Result<bool, SchemaError> {
    let repairs = options.repairs.clone().with_identifiers(true);
    let repaired = BridgedOptions { repairs, ..options.clone() };

    let components = ComponentRegistry::new(schema.clone().into(), repaired)?;
    components.build_all_names().map_err(|error| into_schema_error(error, options))?;
    Ok(components.has_renamed_identifiers())
}

/// Lists the components and validates the options.
fn validate_components(catalog: SchemaCatalog, options: &BridgedOptions) -> Result<ComponentRegistry, SchemaError> {
    let conflicts: Vec<_> = options.includes.intersection(&options.excludes).cloned().collect();
    if !conflicts.is_empty() {
        return Err(SchemaError::IncludedAndExcluded { tokens: conflicts.join(", ") });
    }

    let components = ComponentRegistry::new(catalog, options.clone())?;

    // Building the specification validates the package's name and version.
    package::package_spec(options)?;
    Ok(components)
}

/// Converts a `GenerateError` to a `SchemaError`. Callers have a fully decoded schema, so catalog errors do not occur.
fn into_schema_error(error: GenerateError, options: &BridgedOptions) -> SchemaError {
    match error {
        GenerateError::Schema(error) => error,
        GenerateError::Catalog(error) => SchemaError::json(options.package_name(), &error),
    }
}
