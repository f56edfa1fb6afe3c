//! A provider's guarantees about its values, beyond their Terraform types. Pulumi SDKs derive exact types from them.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::schema::SchemaKind;

/// The guarantees for one value. The default value guarantees nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Guarantees {
    /// The value is present whenever its parent is.
    pub is_never_null: bool,
    /// The value is a signed 32-bit integer, or a collection of them.
    pub fits_in_32_bits: bool,
    /// The value is a collection of integers, at any depth.
    pub has_integer_elements: bool,
    /// The attributes of an object, or of the objects in a collection, by Terraform name.
    pub fields: BTreeMap<Arc<str>, Guarantees>,
}

static NONE: Guarantees =
    Guarantees { is_never_null: false, fits_in_32_bits: false, has_integer_elements: false, fields: BTreeMap::new() };

impl Guarantees {
    /// Returns the guarantees for an object that is always present.
    pub fn object(fields: impl IntoIterator<Item = (Arc<str>, Self)>) -> Self {
        Self { is_never_null: true, fields: fields.into_iter().collect(), ..Self::default() }
    }

    /// Returns the guarantees for an attribute.
    pub fn field(&self, name: &str) -> &Self {
        self.fields.get(name).unwrap_or(&NONE)
    }
}

/// The guarantees for the configuration and the components of a provider.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProviderGuarantees {
    pub config: Guarantees,
    pub components: BTreeMap<(SchemaKind, Arc<str>), Guarantees>,
}

impl ProviderGuarantees {
    /// Returns the guarantees for a component.
    pub fn component(&self, kind: SchemaKind, type_name: &Arc<str>) -> &Guarantees {
        self.components.get(&(kind, Arc::clone(type_name))).unwrap_or(&NONE)
    }
}
