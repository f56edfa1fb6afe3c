//! Components that are built when a request first names them.
//!
//! Terraform starts a provider several times for one command, and requests the whole schema only once. The other
//! processes pay only for the types that they serve.

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, OnceLock};

use denobridge_core::provider::GetProviderSchemaResponse;
use denobridge_core::schema::{
    CatalogError, IdentitySchema, ProviderSchema, Schema, SchemaCatalog, SchemaDecoder, SchemaKind,
};

use super::catalog::{Catalog, CatalogInputs, build_catalog};
use crate::hub::{Component, Registration};

/// Components that share a type name, such as a resource and its list resource.
pub struct OnDemandType {
    /// The type name.
    pub name: Arc<str>,
    /// The kinds of the components that `build` returns.
    pub kinds: Vec<SchemaKind>,
    /// The identity of the resource, if there is one.
    pub identity: Option<IdentitySchema>,
    /// Whether the resource accepts objects that move from other types.
    pub accepts_moves: bool,
    /// Builds the components. It runs at most once.
    pub build: Box<dyn Fn() -> Result<Vec<Component>, String> + Send + Sync>,
}

/// The components of a provider that are not built at startup.
#[derive(Default)]
pub(crate) struct OnDemandComponents {
    groups: BTreeMap<Arc<str>, ComponentGroup>,
}

/// Everything that was added under one type name.
#[derive(Default)]
struct ComponentGroup {
    types: Vec<OnDemandType>,
    catalog: OnceLock<Result<Catalog, String>>,
}

impl OnDemandComponents {
    pub(crate) fn add(&mut self, declared: OnDemandType) {
        let group = self.groups.entry(Arc::clone(&declared.name)).or_default();
        group.types.push(declared);
    }

    /// Returns a catalog of the components called `name`, or `None` if no such component is built on demand.
    pub(super) fn find(&self, name: &str) -> Option<&Result<Catalog, String>> {
        let group = self.groups.get(name)?;
        Some(group.catalog.get_or_init(|| group.build(name)))
    }

    /// Adds the components to `base`, the schema of the rest of the provider, without building them.
    pub(super) fn extend_schema(self: &Arc<Self>, mut base: GetProviderSchemaResponse) -> SchemaCatalog {
        if self.groups.is_empty() {
            return base.into();
        }

        let eager = Arc::clone(&base.schema);
        let mut names = Vec::new();
        for kind in SchemaKind::ALL {
            names.extend(eager.of_kind(kind).keys().map(|name| (kind, Arc::clone(name))));
        }

        for declared in self.groups.values().flat_map(|group| &group.types) {
            names.extend(declared.kinds.iter().map(|kind| (*kind, Arc::clone(&declared.name))));
            base.server_capabilities.move_resource_state |= declared.accepts_moves;

            if let Some(identity) = &declared.identity {
                Arc::make_mut(&mut base.schema).identities.insert(Arc::clone(&declared.name), identity.clone());
            }
        }

        let on_demand = AssertUnwindSafe(Arc::clone(self));
        SchemaCatalog::lazy(base, names, Decoder { eager, on_demand })
    }
}

impl ComponentGroup {
    fn build(&self, name: &str) -> Result<Catalog, String> {
        let mut components = Vec::new();
        for declared in &self.types {
            for component in (declared.build)()? {
                components.push((Arc::clone(&declared.name), Registration { component, capability: None }));
            }
        }

        let parts = CatalogInputs {
            name: name.to_owned(),
            config_schema: Schema::default(),
            config_model: None,
            meta_schema: None,
            components,
            edition: None,
        };
        build_catalog(&parts, &[]).map_err(|error| error.to_string())
    }
}

/// Supplies the schemas of both the ordinary components and those that are built on demand.
struct Decoder {
    eager: Arc<ProviderSchema>,
    /// A panic while building leaves the group unbuilt, so no broken state can be observed.
    on_demand: AssertUnwindSafe<Arc<OnDemandComponents>>,
}

impl SchemaDecoder for Decoder {
    fn decode(&self, kind: SchemaKind, name: &str) -> Result<Schema, CatalogError> {
        if let Some(schema) = self.eager.of_kind(kind).get(name) {
            return Ok(schema.clone());
        }

        let schema = match self.on_demand.find(name) {
            Some(Ok(catalog)) => catalog.schema.of_kind(kind).get(name),
            Some(Err(reason)) => return Err(CatalogError::Invalid(reason.clone())),
            None => None,
        };
        schema.cloned().ok_or_else(|| CatalogError::Invalid(format!("{name} was declared, but not built")))
    }
}
