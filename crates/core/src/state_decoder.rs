//! A call extension for `UpgradeResourceState`. Not a stable API.

use bytes::Bytes;

use crate::schema::Schema;

type Decode = dyn Fn(&Schema) -> Option<Bytes> + Send + Sync;

/// Rebuilds the raw state with the schema that wrote it. Returns `None` if the state does not match that schema.
///
/// A host attaches this if it stores objects under its own names. Without the old schema, it cannot tell the fields of
/// an object from the keys of a map.
pub struct StateDecoder(pub Box<Decode>);
