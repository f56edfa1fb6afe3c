//! Stepwise state upgrades.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::Diagnostics;
use denobridge_core::schema::Schema;
use serde_json::Value as Json;

/// Upgrades stored state by one schema version.
pub type UpgradeStep = Arc<dyn Fn(Json) -> Result<Json, Diagnostics> + Send + Sync>;

/// A chain of upgrade steps, one per schema version. State at version 1 passes through the step from 1, then the step
/// from 2, and so on. A schema change only needs to add one step.
#[derive(Clone, Default)]
pub struct StateUpgrades {
    steps: BTreeMap<i64, UpgradeStep>,
    /// Builds the schema of each version whose step has an old model.
    schemas: BTreeMap<i64, fn(i64) -> Schema>,
}

impl StateUpgrades {
    /// Adds the step from version `from` to `from + 1`. The step transforms the stored JSON.
    #[must_use]
    pub fn from_version<F>(mut self, from: i64, step: F) -> Self
    where
        F: Fn(Json) -> Result<Json, Diagnostics> + Send + Sync + 'static,
    {
        self.steps.insert(from, Arc::new(step));
        self.schemas.remove(&from);
        self
    }

    pub(crate) fn with_schema(mut self, version: i64, schema: fn(i64) -> Schema) -> Self {
        self.schemas.insert(version, schema);
        self
    }

    /// Returns the schema that the step from `version` reads, if it declares one.
    pub(crate) fn schema(&self, version: i64) -> Option<Schema> {
        self.schemas.get(&version).map(|schema| schema(version))
    }

    /// Returns the steps from `version` to `current`, or `None` if one is missing.
    pub(crate) fn steps_between(&self, version: i64, current: i64) -> Option<Vec<UpgradeStep>> {
        (version..current).map(|from| self.steps.get(&from).cloned()).collect()
    }

    /// Returns the first version between the oldest step and `current` that has no upgrade step.
    pub(crate) fn missing_version(&self, current: i64) -> Option<i64> {
        let first = *self.steps.keys().next()?;
        (first..current).find(|from| !self.steps.contains_key(from))
    }
}

impl std::fmt::Debug for StateUpgrades {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.steps.keys()).finish()
    }
}
