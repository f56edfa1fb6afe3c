//! The kinds of types that have a block schema.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{ProviderSchema, Schema};

/// A kind of type that has a [`Schema`]. Functions have a signature instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SchemaKind {
    /// A managed resource.
    Resource,
    /// A data source.
    DataSource,
    /// An ephemeral resource.
    EphemeralResource,
    /// A list resource.
    ListResource,
    /// A state store.
    StateStore,
    /// An action.
    Action,
}

impl SchemaKind {
    /// Every kind.
    pub const ALL: [Self; 6] =
        [Self::Resource, Self::DataSource, Self::EphemeralResource, Self::ListResource, Self::StateStore, Self::Action];

    /// Returns the capitalized name for messages.
    #[must_use]
    pub fn noun(self) -> &'static str {
        match self {
            Self::Resource => "Resource type",
            Self::DataSource => "Data source",
            Self::EphemeralResource => "Ephemeral resource type",
            Self::ListResource => "List resource type",
            Self::StateStore => "State store type",
            Self::Action => "Action type",
        }
    }
}

impl ProviderSchema {
    /// Returns the schemas of one kind by type name.
    #[must_use]
    pub fn of_kind(&self, kind: SchemaKind) -> &BTreeMap<Arc<str>, Schema> {
        match kind {
            SchemaKind::Resource => &self.resources,
            SchemaKind::DataSource => &self.data_sources,
            SchemaKind::EphemeralResource => &self.ephemeral_resources,
            SchemaKind::ListResource => &self.list_resources,
            SchemaKind::StateStore => &self.state_stores,
            SchemaKind::Action => &self.actions,
        }
    }

    pub(super) fn schemas_mut(&mut self, kind: SchemaKind) -> &mut BTreeMap<Arc<str>, Schema> {
        match kind {
            SchemaKind::Resource => &mut self.resources,
            SchemaKind::DataSource => &mut self.data_sources,
            SchemaKind::EphemeralResource => &mut self.ephemeral_resources,
            SchemaKind::ListResource => &mut self.list_resources,
            SchemaKind::StateStore => &mut self.state_stores,
            SchemaKind::Action => &mut self.actions,
        }
    }
}
