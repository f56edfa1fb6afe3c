//! The wire format of a detailed diff: property paths with the kind of change.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_sdk_gen::PropertyPath;

use crate::proto::pulumirpc::PropertyDiff;
use crate::proto::pulumirpc::property_diff::Kind;

/// The kind of change at a property path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ChangeKind {
    Add,
    Delete,
    Update,
}

impl ChangeKind {
    /// Returns the kind of change between two different values, given whether each value is present.
    pub(crate) fn between(before: bool, after: bool) -> Self {
        match (before, after) {
            (false, true) => Self::Add,
            (true, false) => Self::Delete,
            _ => Self::Update,
        }
    }
}

/// Differences by property path, in the engine's format.
#[derive(Clone, Debug, Default)]
pub(crate) struct DetailedDiff(BTreeMap<String, (PropertyPath, PropertyDiff)>);

impl DetailedDiff {
    /// Adds a difference unless the path already has one.
    pub(crate) fn add(&mut self, path: PropertyPath, change: ChangeKind, replace: bool, input_diff: bool) {
        let text = path.to_string();
        if text.is_empty() {
            return;
        }

        let kind = match (change, replace) {
            (ChangeKind::Add, false) => Kind::Add,
            (ChangeKind::Add, true) => Kind::AddReplace,
            (ChangeKind::Delete, false) => Kind::Delete,
            (ChangeKind::Delete, true) => Kind::DeleteReplace,
            (ChangeKind::Update, false) => Kind::Update,
            (ChangeKind::Update, true) => Kind::UpdateReplace,
        };
        self.0.entry(text).or_insert((path, PropertyDiff { kind: kind.into(), input_diff }));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the top-level properties that contain a difference.
    pub(crate) fn changed_properties(&self) -> Vec<String> {
        self.top_level_properties(|_| true)
    }

    /// Returns the top-level properties whose change replaces the resource.
    pub(crate) fn replaced_properties(&self) -> Vec<String> {
        self.top_level_properties(|diff| {
            matches!(diff.kind(), Kind::AddReplace | Kind::DeleteReplace | Kind::UpdateReplace)
        })
    }

    fn top_level_properties(&self, predicate: impl Fn(&PropertyDiff) -> bool) -> Vec<String> {
        let names: BTreeSet<_> =
            self.0.values().filter(|(_, diff)| predicate(diff)).filter_map(|(path, _)| path.first_property()).collect();
        names.into_iter().map(str::to_owned).collect()
    }

    pub(crate) fn into_wire(self) -> BTreeMap<String, PropertyDiff> {
        self.0.into_iter().map(|(text, (_, diff))| (text, diff)).collect()
    }
}
