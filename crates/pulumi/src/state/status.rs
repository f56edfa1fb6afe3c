//! The mark that a failed operation leaves on a resource.
//!
//! Pulumi does not pass a resource's recorded errors back to its provider, so the mark is a field of [`META`]. The Go
//! bridge ignores the field.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use super::{META, StateError, parse_metadata, set_meta_field};
use crate::property_value::PropertyMap;

const TAINTED: &str = "tainted";
const UNCONFIRMED: &str = "unconfirmed";

/// String attributes that a failed update tried to change, by Terraform name. They locate the object if the update
/// renamed it before failing. Secrets are never included.
pub(crate) type AttemptedChanges = BTreeMap<String, String>;

/// How far stored outputs can be trusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ResourceStatus {
    /// The outputs carry no mark.
    Ready,
    /// The provider failed to finish creating the object, which must be replaced.
    Tainted,
    /// The object may differ from the outputs and must be refreshed before the next operation.
    Unconfirmed(AttemptedChanges),
}

impl ResourceStatus {
    pub(crate) fn from_outputs(outputs: &PropertyMap) -> Result<Self, StateError> {
        let mut meta = parse_metadata(outputs, META)?.unwrap_or_default();
        if meta.get(TAINTED) == Some(&Json::Bool(true)) {
            return Ok(Self::Tainted);
        }

        let Some(attempted) = meta.remove(UNCONFIRMED) else { return Ok(Self::Ready) };
        serde_json::from_value(attempted)
            .map(Self::Unconfirmed)
            .map_err(|_| StateError::Meta("the `unconfirmed` field must be a map of strings"))
    }

    /// Adds the mark to newly written outputs.
    pub(crate) fn write_to(&self, outputs: &mut PropertyMap) -> Result<(), StateError> {
        let (field, value) = match self {
            Self::Ready => return Ok(()),
            Self::Tainted => (TAINTED, json!(true)),
            Self::Unconfirmed(attempted) => (UNCONFIRMED, json!(attempted)),
        };

        set_meta_field(outputs, field, value)
    }
}
