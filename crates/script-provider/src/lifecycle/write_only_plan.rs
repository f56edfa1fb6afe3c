//! Reports write-only values that a plan cannot compare: those without a record, and those in `ignore_changes`.
//!
//! Terraform plans an ignored write-only attribute as null, but applies it with its value. Private data therefore
//! carries the names of the planned values to the apply.

use std::collections::BTreeSet;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_framework::{PlanEdit, PlanKind, PrivateData};

use super::PRIVATE;
use super::object::WRITE_ONLY_VERSION;
use super::plan::is_attribute_changed;
use super::write_only::{configured_version, lacks_record};
use crate::client::ScriptMethod;

const LACKED_SUMMARY: &str = "The plan lacked a write-only value";
const LACKED_MESSAGE: &str = "Terraform passed a write-only value to the apply, but not to the plan.";

const FIRST_SEND_SUMMARY: &str = "The update will send the write-only values";
const FIRST_RECORD_SUMMARY: &str = "The write-only values are only recorded";

/// The summaries of the warnings about an object that has no record of its write-only values.
pub const MISSING_RECORD_SUMMARIES: [&str; 2] = [FIRST_SEND_SUMMARY, FIRST_RECORD_SUMMARY];

pub(crate) const IGNORE_CHANGES_HINT: &str = "under Terraform, `ignore_changes` hides a write-only value from the \
    plan. To set the value only once, remove it from `ignore_changes`, and set `write_only_props_version` to the version \
    in the state";

/// Returns the warning for a plan that stores a first record, or that replaces the object because `props` are null.
pub(crate) fn plan_warning(plan: &PlanEdit, props: &Value, updates: bool) -> Option<Diagnostic> {
    if plan.kind() != PlanKind::Update || !is_attribute_changed(plan, WRITE_ONLY_VERSION) {
        return None;
    }

    // With a configured version and no record, the apply still receives the values that `ignore_changes` hides.
    let has_version = configured_version(plan.config()).is_some();
    if props.is_null() && !has_version {
        let replaces = plan.requires_replace().contains(&Path::root().attribute(WRITE_ONLY_VERSION));
        let summary = "Removed write-only values replace the object";
        return replaces
            .then(|| ignore_changes_warning(summary, "The object has write-only values, but the plan has none."));
    }
    if !lacks_record(plan.prior()) || !plan.requires_replace().is_empty() {
        return None;
    }

    let cause = "The state has no record of the write-only values, because the object was imported or is older.";
    if updates {
        let detail = format!("{cause} The configured values may overwrite those on the server.");
        return Some(Diagnostic::warning(FIRST_SEND_SUMMARY, detail));
    }

    let message = format!("{cause} The script has no \"update\", so the server may have different values.");
    let hint = "to apply the configured values, replace the object with `terraform apply -replace=ADDRESS`, or set \
                `deleteBeforeReplace` and run `pulumi up --replace URN`";
    Some(Diagnostic::warning(FIRST_RECORD_SUMMARY, Hinted::new(message).or_hint(hint).spaced()))
}

/// Stores the names of the values in `props` until the update is applied.
pub(crate) fn store_names(plan: &mut PlanEdit, props: &Value) -> Result<(), Diagnostic> {
    PRIVATE.planned_write_only_names.remove(&mut plan.private);
    if plan.kind() != PlanKind::Update || !plan.has_changes() || !props.is_known() {
        return Ok(());
    }

    let stored = PRIVATE.planned_write_only_names.set(&mut plan.private, &value_names(props));
    stored.map_err(|error| ScriptMethod::ModifyPlan.error(error.to_string()))
}

/// Returns `true` if the plan had no write-only value, but the apply has one in `props`.
pub(super) fn is_ignored(private: &PrivateData, props: &Value) -> bool {
    PRIVATE.planned_write_only_names.load(private).is_some_and(|names| names.is_empty())
        && !value_names(props).is_empty()
}

/// Fails if `props` has a value that the plan lacked. The update would write it, although the user may have ignored it.
pub(super) fn ensure_planned(private: &mut PrivateData, props: &Value) -> Result<(), Diagnostic> {
    if PRIVATE.planned_write_only_names.load(private).is_none_or(|planned| value_names(props).is_subset(&planned)) {
        return Ok(());
    }

    PRIVATE.planned_write_only_names.remove(private);
    let message = format!("{LACKED_MESSAGE} The update would send it, so nothing was changed.");
    Err(Diagnostic::error(LACKED_SUMMARY, Hinted::new(message).or_hint(IGNORE_CHANGES_HINT).spaced()))
}

/// Removes the stored names. Returns a warning if `props` has a value that the plan lacked.
pub(crate) fn finish_apply(private: &mut PrivateData, props: &Value) -> Option<Diagnostic> {
    let planned = PRIVATE.planned_write_only_names.load(private)?;
    PRIVATE.planned_write_only_names.remove(private);

    (!value_names(props).is_subset(&planned)).then(|| ignore_changes_warning(LACKED_SUMMARY, LACKED_MESSAGE))
}

/// Returns the names of the fields that are set. A value that is not an object counts as one unnamed field.
pub(super) fn value_names(props: &Value) -> BTreeSet<String> {
    let Some(fields) = props.as_entries() else { return BTreeSet::from_iter((!props.is_null()).then(String::new)) };
    fields.iter().filter(|(_, value)| !value.is_null()).map(|(name, _)| name.to_string()).collect()
}

fn ignore_changes_warning(summary: &str, message: &str) -> Diagnostic {
    Diagnostic::warning(summary, Hinted::new(message).or_hint(IGNORE_CHANGES_HINT).spaced())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compares_planned_and_applied_values() {
        let cases: [(&[&str], &[&str], bool, bool); 4] = [
            (&[], &["password"], true, true),
            (&["token"], &["password", "token"], false, true),
            (&["password"], &["password"], false, false),
            (&[], &[], false, false),
        ];

        for (planned, applied, is_unchanged, warns) in cases {
            let props = Value::object(applied.iter().map(|name| (*name, Value::string("secret"))));
            let mut private = PrivateData::default();
            PRIVATE
                .planned_write_only_names
                .set(&mut private, &planned.iter().map(ToString::to_string).collect())
                .unwrap();

            assert_eq!(is_ignored(&private, &props), is_unchanged, "{planned:?}");
            assert_eq!(ensure_planned(&mut private.clone(), &props).is_err(), warns, "{planned:?}");
            assert_eq!(finish_apply(&mut private, &props).is_some(), warns, "{planned:?}");
            assert!(!PRIVATE.planned_write_only_names.exists(&private));
        }
    }
}
