//! The `include` setting: data that an integration receives only on request.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Inclusion {
    /// The whole plan document, at `plan-stage-complete`.
    Plan,
    /// The settings of each resource's provider.
    ProviderSettings,
    /// Plan events for resources that leave the state without being destroyed.
    Removals,
    /// No warning about resources that have Pulumi's names. Set by `pulumi_names`, not by `include`.
    PulumiNames,
}

impl Inclusion {
    pub(super) const NAMES: &[&str] = &["plan", "provider-settings", "removals"];

    pub(super) fn parse(name: &str) -> Option<Self> {
        match name {
            "plan" => Some(Self::Plan),
            "provider-settings" => Some(Self::ProviderSettings),
            "removals" => Some(Self::Removals),
            _ => None,
        }
    }
}

/// The `include` and `blind_spots` settings of each integration, keyed by its name.
///
/// These are stored separately because a new field in `Integration` would break existing struct literals.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Inclusions {
    included: BTreeMap<Arc<str>, BTreeSet<Inclusion>>,
    /// The integrations that set `blind_spots = "undecided"`.
    pub(crate) strict: BTreeSet<Arc<str>>,
}

impl Inclusions {
    /// Returns the settings that apply without a checked plan.
    pub(crate) fn without_plan_data(self) -> Self {
        Self { included: BTreeMap::new(), ..self }
    }

    pub(super) fn insert(&mut self, integration: Arc<str>, inclusion: Inclusion) {
        self.included.entry(integration).or_default().insert(inclusion);
    }

    pub(crate) fn has(&self, integration: &str, inclusion: Inclusion) -> bool {
        self.included.get(integration).is_some_and(|included| included.contains(&inclusion))
    }

    pub(crate) fn any_has(&self, inclusion: Inclusion) -> bool {
        self.included.values().any(|included| included.contains(&inclusion))
    }
}
