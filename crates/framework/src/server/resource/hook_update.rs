//! Explains the failure of an update that only `modify_plan` started.
//!
//! The framework marks computed values as unknown before the hook runs, and only if something changed by then.

use denobridge_core::cty::{PathStep, Value};
use denobridge_core::planning::{proposed_new_state, rules, same_value};
use denobridge_core::{Diagnostic, Diagnostics};

use super::ResourceEntry;
use crate::model::FieldKind;
use crate::plan::{PlanEdit, PlanInput};
use crate::private::PrivateData;

/// Returns an error for each computed value that the update changed, and that the hook left at its prior value.
pub(super) fn unplanned_changes(
    entry: &ResourceEntry,
    config: &Value,
    prior: &Value,
    planned: &Value,
    applied: &Value,
) -> Diagnostics {
    if entry.rules.fields.kind != FieldKind::Model {
        return Diagnostics::new();
    }

    let block = &entry.schema.block;
    let violations = rules::apply_result(block, planned, applied);
    if violations.is_empty() {
        return Diagnostics::new();
    }

    let proposed = proposed_new_state(block, prior, config);
    let input = PlanInput { config: config.clone(), prior: prior.clone(), proposed, private: PrivateData::default() };
    let mut edit = PlanEdit::start(&entry.rules, input);
    if edit.has_changes() {
        return Diagnostics::new();
    }

    // The host reports the violations that an ordinary update would have too.
    edit.expect_changes();
    let unrelated = rules::apply_result(block, edit.planned(), applied);

    let mut diagnostics = Diagnostics::new();
    for violation in violations {
        let Some(PathStep::Attribute(name)) = violation.path.steps().first() else { continue };
        let versions = prior.attribute(name).zip(planned.attribute(name));
        let is_kept = versions.is_some_and(|(prior, planned)| same_value(prior, planned));
        if !is_kept || unrelated.iter().any(|other| other.path == violation.path) {
            continue;
        }

        let fix = if edit.planned().attribute(name).is_some_and(Value::is_known) {
            "`request.untyped().expect_changes()` before it sets any value".to_owned()
        } else {
            format!("`request.unknown(\"{name}\")`")
        };
        let detail = format!(
            "The update succeeded, but changed \"{name}\", which the plan showed as unchanged.\n\nThis is a bug in the \
             provider. Report it to the provider developers: when `modify_plan` starts an update, it must call {fix}."
        );
        let error = Diagnostic::error("Provider produced inconsistent result after apply", detail);
        diagnostics.push(error.at(violation.path));
    }

    diagnostics
}
