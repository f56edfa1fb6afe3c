//! A provider schema whose types are decoded on first use.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::{Arc, OnceLock};

use thiserror::Error;

use super::{FunctionSignature, IdentitySchema, ProviderSchema, Schema, SchemaKind};
use crate::call::CallError;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::provider::{GetProviderSchemaResponse, ServerCapabilities};

/// An error decoding the schema of one type.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum CatalogError {
    /// The provider declared an invalid schema. Operations that visit every type skip the invalid type.
    #[error("{0}")]
    Invalid(String),
    /// The encoded schema cannot be read. Operations that visit every type fail, because the type may be valid.
    #[error("{0}")]
    Unreadable(String),
}

impl CatalogError {
    /// The summary of diagnostics about an invalid schema.
    pub const INVALID_SUMMARY: &str = "Provider has an invalid schema";
}

impl From<CatalogError> for CallError {
    fn from(error: CatalogError) -> Self {
        Self::Internal { message: error.to_string() }
    }
}

/// Supplies the schemas of a [lazy catalog](SchemaCatalog::lazy).
pub trait SchemaDecoder: Send + Sync + RefUnwindSafe + UnwindSafe {
    /// Decodes one of the catalog's types.
    ///
    /// # Errors
    /// The schema is invalid or cannot be read.
    fn decode(&self, kind: SchemaKind, name: &str) -> Result<Schema, CatalogError>;
}

/// The content of a GetProviderSchema response, with lookup by type.
///
/// A large provider has thousands of types, and a stack uses few of them. A lazy catalog therefore decodes a type only
/// when it is requested. The provider block, functions and identities are small and always decoded. Clones share the
/// decoded types.
#[derive(Clone)]
pub struct SchemaCatalog {
    base: GetProviderSchemaResponse,
    lazy: Option<Arc<LazySchemas>>,
}

struct LazySchemas {
    slots: BTreeMap<SchemaKind, BTreeMap<Arc<str>, OnceLock<Schema>>>,
    decoder: Box<dyn SchemaDecoder>,
    /// The whole schema, and a warning for each invalid type.
    complete: OnceLock<(Arc<ProviderSchema>, Diagnostics)>,
}

impl SchemaCatalog {
    /// Creates a catalog of the types in `names`, which `decoder` supplies on demand. They replace any types in `base`.
    #[must_use]
    pub fn lazy(
        mut base: GetProviderSchemaResponse,
        names: impl IntoIterator<Item = (SchemaKind, Arc<str>)>,
        decoder: impl SchemaDecoder + 'static,
    ) -> Self {
        for kind in SchemaKind::ALL {
            Arc::make_mut(&mut base.schema).schemas_mut(kind).clear();
        }

        let mut slots: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
        for (kind, name) in names {
            slots.entry(kind).or_default().insert(name, OnceLock::new());
        }

        let lazy = LazySchemas { slots, decoder: Box::new(decoder), complete: OnceLock::new() };
        Self { base, lazy: Some(Arc::new(lazy)) }
    }

    /// Replaces the capabilities, for a layer that adds a feature to its provider.
    #[must_use]
    pub fn with_capabilities(mut self, capabilities: ServerCapabilities) -> Self {
        self.base.server_capabilities = capabilities;
        self
    }

    /// Returns the protocol features that the provider supports.
    #[must_use]
    pub fn capabilities(&self) -> ServerCapabilities {
        self.base.server_capabilities
    }

    /// Returns the errors and warnings that are known without decoding any type.
    #[must_use]
    pub fn diagnostics(&self) -> &Diagnostics {
        &self.base.diagnostics
    }

    /// Returns the provider's own configuration.
    #[must_use]
    pub fn provider(&self) -> &Schema {
        &self.base.schema.provider
    }

    /// Returns the `provider_meta` block of modules, if the provider has one.
    #[must_use]
    pub fn provider_meta(&self) -> Option<&Schema> {
        self.base.schema.provider_meta.as_ref()
    }

    /// Returns the functions by name.
    #[must_use]
    pub fn functions(&self) -> &BTreeMap<Arc<str>, FunctionSignature> {
        &self.base.schema.functions
    }

    /// Returns the identities of managed resources by type name.
    #[must_use]
    pub fn identities(&self) -> &BTreeMap<Arc<str>, IdentitySchema> {
        &self.base.schema.identities
    }

    /// Returns the sorted type names of one kind, including types that would fail to decode.
    pub fn names(&self, kind: SchemaKind) -> impl Iterator<Item = &Arc<str>> {
        let slots = self.lazy.as_ref().and_then(|lazy| lazy.slots.get(&kind));
        let lazy_names = slots.into_iter().flat_map(BTreeMap::keys);
        self.base.schema.of_kind(kind).keys().chain(lazy_names)
    }

    /// Returns `true` if the provider declares a type.
    #[must_use]
    pub fn contains(&self, kind: SchemaKind, name: &str) -> bool {
        self.slot(kind, name).is_some() || self.base.schema.of_kind(kind).contains_key(name)
    }

    /// Returns a type's schema and retains it for later calls, or `None` if the provider does not declare the type.
    ///
    /// # Errors
    /// The schema is invalid or cannot be read.
    pub fn get(&self, kind: SchemaKind, name: &str) -> Result<Option<&Schema>, CatalogError> {
        match self.decode(kind, name)? {
            None => Ok(None),
            Some(Cow::Borrowed(schema)) => Ok(Some(schema)),
            Some(Cow::Owned(schema)) => {
                let slot = self.slot(kind, name);
                Ok(slot.map(|slot| slot.get_or_init(|| schema)))
            }
        }
    }

    /// Like [`get`](Self::get), but does not retain the schema. Use it to visit every type with little memory.
    ///
    /// # Errors
    /// The schema is invalid or cannot be read.
    pub fn decode(&self, kind: SchemaKind, name: &str) -> Result<Option<Cow<'_, Schema>>, CatalogError> {
        let Some(lazy) = &self.lazy else {
            let schema = self.base.schema.of_kind(kind).get(name);
            return Ok(schema.map(Cow::Borrowed));
        };

        let Some(slot) = self.slot(kind, name) else { return Ok(None) };
        if let Some(schema) = slot.get() {
            return Ok(Some(Cow::Borrowed(schema)));
        }

        let schema = lazy.decoder.decode(kind, name)?;
        Ok(Some(Cow::Owned(schema)))
    }

    /// Decodes and retains the whole schema. Invalid types are skipped with a warning.
    ///
    /// # Errors
    /// A schema cannot be read.
    pub fn complete(&self) -> Result<GetProviderSchemaResponse, CatalogError> {
        let mut response = self.base.clone();
        let Some(lazy) = &self.lazy else { return Ok(response) };

        let (schema, warnings) = match lazy.complete.get() {
            Some(complete) => complete,
            None => {
                let complete = lazy.decode_into(ProviderSchema::clone(&response.schema))?;
                lazy.complete.get_or_init(|| complete)
            }
        };

        response.schema = Arc::clone(schema);
        response.diagnostics.extend(warnings.clone());
        Ok(response)
    }

    fn slot(&self, kind: SchemaKind, name: &str) -> Option<&OnceLock<Schema>> {
        self.lazy.as_ref()?.slots.get(&kind)?.get(name)
    }
}

impl LazySchemas {
    fn decode_into(
        &self,
        mut provider_schema: ProviderSchema,
    ) -> Result<(Arc<ProviderSchema>, Diagnostics), CatalogError> {
        let mut warnings = Diagnostics::new();
        for (&kind, slots) in &self.slots {
            for name in slots.keys() {
                match self.decoder.decode(kind, name) {
                    Ok(schema) => {
                        provider_schema.schemas_mut(kind).insert(Arc::clone(name), schema);
                    }
                    Err(CatalogError::Invalid(detail)) => {
                        warnings.push(Diagnostic::warning(CatalogError::INVALID_SUMMARY, detail));
                    }
                    Err(error) => return Err(error),
                }
            }
        }

        Ok((Arc::new(provider_schema), warnings))
    }
}

impl From<GetProviderSchemaResponse> for SchemaCatalog {
    fn from(base: GetProviderSchemaResponse) -> Self {
        Self { base, lazy: None }
    }
}

impl From<Arc<ProviderSchema>> for SchemaCatalog {
    fn from(schema: Arc<ProviderSchema>) -> Self {
        GetProviderSchemaResponse { schema, ..GetProviderSchemaResponse::default() }.into()
    }
}

impl From<ProviderSchema> for SchemaCatalog {
    fn from(schema: ProviderSchema) -> Self {
        Arc::new(schema).into()
    }
}

impl fmt::Debug for SchemaCatalog {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let types = SchemaKind::ALL.map(|kind| (kind, self.names(kind).count()));
        formatter.debug_struct("SchemaCatalog").field("types", &types).finish_non_exhaustive()
    }
}
