//! A call extension for `UpgradeResourceState`. Not a stable API.

use std::collections::BTreeSet;

/// The attributes that a resource's configuration sets, as dotted paths without indexes or map keys.
///
/// A host attaches this if it stores no nulls. Its raw state then cannot tell a new attribute from an unset one.
#[derive(Debug, Default)]
pub struct ConfiguredPaths {
    /// The paths in the configuration that was last applied.
    pub stored: BTreeSet<String>,
    /// The paths in the new configuration. A refresh or deletion has none.
    pub current: Option<BTreeSet<String>>,
}
