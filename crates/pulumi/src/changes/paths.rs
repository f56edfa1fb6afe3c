//! The paths that a plan changes, for a comparison of two plans of one edit.

use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep};

use super::detailed_diff::ChangeKind;
use super::diff_property;
use super::differ::DiffCause;
use crate::resource::{ResourceEdit, ResourcePlan};

pub(crate) struct PathChange {
    pub(crate) path: PropertyPath,
    kind: ChangeKind,
}

impl PathChange {
    pub(super) fn is_addition(&self) -> bool {
        self.kind == ChangeKind::Add
    }

    /// Returns `true` if a preview that shows this change accounts for `other`.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let Some(below) = other.path.steps().strip_prefix(self.path.steps()) else { return false };

        // An addition does not show that a value is lost. That includes the element that a new one overwrites.
        let mut steps = self.path.steps().last().into_iter().chain(below);
        let loses_value = match other.kind {
            ChangeKind::Add => false,
            ChangeKind::Delete => true,
            ChangeKind::Update => steps.any(|step| matches!(step, PropertyStep::Index(_))),
        };
        !(self.kind == ChangeKind::Add && loses_value)
    }
}

/// Returns the changes that `plan` makes to inputs, apart from values that are only computed again.
pub(crate) fn changed_paths(fields: &ObjectNames, plan: &ResourcePlan, edit: &ResourceEdit<'_>) -> Vec<PathChange> {
    fields
        .fields()
        .filter(|field| field.is_input() && !field.write_only)
        .flat_map(|field| diff_property(fields, field, plan, edit))
        .filter(|entry| entry.cause != DiffCause::SideEffect)
        .map(|entry| PathChange { path: entry.path, kind: entry.change })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addition_covers_no_loss() {
        use ChangeKind::{Add, Delete, Update};
        let change = |(kind, path): (_, &str)| PathChange { path: path.parse().unwrap(), kind };

        for (shown, other, is_covered) in [
            ((Update, "spec.image"), (Update, "spec.image"), true),
            ((Update, "spec.image"), (Update, "spec.replicas"), false),
            ((Add, "limit"), (Update, "limit"), true),
            ((Add, "tags"), (Add, "tags.team"), true),
            ((Add, "tags"), (Delete, "tags.manual"), false),
            ((Add, "roles[1]"), (Update, "roles[1]"), false),
            ((Add, "roles"), (Update, "roles[0]"), false),
            ((Delete, "roles[1]"), (Update, "roles"), false),
            ((Delete, "tags"), (Delete, "tags.manual"), true),
        ] {
            assert_eq!(change(shown).covers(&change(other)), is_covered, "{shown:?} {other:?}");
        }
    }
}
