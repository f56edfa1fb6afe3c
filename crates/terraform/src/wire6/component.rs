//! The components of a provider and the types that their values have on the wire.

use std::collections::HashMap;
use std::sync::Arc;

use denobridge_core::cty::Type;
pub(crate) use denobridge_core::schema::SchemaKind as ComponentKind;
use denobridge_core::schema::{CatalogError, IdentitySchema, ProviderSchema, Schema, SchemaCatalog};
use parking_lot::RwLock;

/// The types of one component's values.
#[derive(Debug)]
pub(crate) struct ComponentTypes {
    /// The type of the component's configuration and state.
    pub ty: Type,
    /// The type of the identity, if the component is a resource with an identity schema.
    pub identity: Option<Type>,
}

/// The component kind and type name in a request.
type ComponentKey = (ComponentKind, Arc<str>);

/// Caches component types by name, because deriving a type visits every attribute.
#[derive(Default)]
pub(crate) struct ComponentCache {
    known: RwLock<HashMap<ComponentKey, Arc<ComponentTypes>>>,
}

impl ComponentCache {
    /// Returns the types of a component, or `None` if the provider does not declare it.
    pub(crate) fn find(
        &self,
        provider: &ProviderSchema,
        kind: ComponentKind,
        type_name: &str,
    ) -> Option<Arc<ComponentTypes>> {
        let schema = provider.of_kind(kind).get(type_name)?;
        Some(self.get_or_derive(kind, type_name, schema, provider.identities.get(type_name)))
    }

    /// Like [`find`](Self::find), but loads only this component's schema.
    pub(crate) fn find_in_catalog(
        &self,
        catalog: &SchemaCatalog,
        kind: ComponentKind,
        type_name: &str,
    ) -> Result<Option<Arc<ComponentTypes>>, CatalogError> {
        let Some(schema) = catalog.get(kind, type_name)? else { return Ok(None) };
        Ok(Some(self.get_or_derive(kind, type_name, schema, catalog.identities().get(type_name))))
    }

    /// Returns a component's cached types, or derives them from its schemas. `identity` applies only to resources.
    pub(crate) fn get_or_derive(
        &self,
        kind: ComponentKind,
        type_name: &str,
        schema: &Schema,
        identity: Option<&IdentitySchema>,
    ) -> Arc<ComponentTypes> {
        let key = (kind, Arc::from(type_name));
        if let Some(cached) = self.known.read().get(&key) {
            return Arc::clone(cached);
        }

        let identity = if kind == ComponentKind::Resource { identity.map(IdentitySchema::implied_type) } else { None };
        let component = Arc::new(ComponentTypes { ty: schema.implied_type(), identity });

        self.known.write().insert(key, Arc::clone(&component));
        component
    }
}
