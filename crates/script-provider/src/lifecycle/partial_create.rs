//! The marks on an object whose creation failed.
//!
//! Terraform taints such an object and replaces it. Pulumi retries with an update whose inputs may be unchanged, and
//! the mark makes that update reach the script. A successful update or refresh clears it, so the plan is empty after
//! `terraform untaint`. If the script has no `update`, Pulumi replaces the object too.
//!
//! A refresh that misses the object does not prove a deletion, because no read has ever shown it. The object then stays
//! in the state, and the next run replaces it, so that its delete is sent.

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::{PlanEdit, PlanKind, PrivateData, PrivateDataError};

use super::PRIVATE;
use crate::client::attribute;

pub(crate) fn mark(private: &mut PrivateData, lifecycle: Lifecycle) -> Result<(), PrivateDataError> {
    if !lifecycle.updates {
        private.mark_unrepairable();
        return PRIVATE.unseen.set(private, &true);
    }
    PRIVATE.unfinished.set(private, &true)
}

/// Adds a hint on keeping the object to the last error of an interrupted `create`.
pub(crate) fn explain_interruption(diagnostics: Diagnostics, id: &str, lifecycle: Lifecycle) -> Diagnostics {
    let pulumi = if lifecycle.updates {
        "Pulumi keeps the object and calls \"update\"."
    } else {
        "In Pulumi, run `pulumi up` once with DENOBRIDGE_UNTAINT=NAME."
    };
    let hint = HintLine(format!(
        "to keep the unfinished object {id:?} instead of replacing it, run `terraform untaint ADDRESS` or `tofu \
         untaint ADDRESS`. {pulumi}"
    ));

    append_to_last_error(diagnostics, &hint.to_string())
}

/// Adds a note to the last error of a `create` that has lost its network access before it reported an ID.
pub(crate) fn explain_disconnection(diagnostics: Diagnostics) -> Diagnostics {
    append_to_last_error(diagnostics, "The object may exist, although it is not in the state.")
}

fn append_to_last_error(diagnostics: Diagnostics, text: &str) -> Diagnostics {
    let mut diagnostics = Vec::from_iter(diagnostics);
    if let Some(error) = diagnostics.iter_mut().rfind(|diagnostic| diagnostic.severity == Severity::Error) {
        error.detail = format!("{}\n\n{text}", error.detail);
    }
    diagnostics.into_iter().collect()
}

pub(crate) fn clear(private: &mut PrivateData) {
    for mark in [PRIVATE.unfinished, PRIVATE.unseen, PRIVATE.missed] {
        mark.remove(private);
    }
}

/// Records that an update has finished the object. Only a read can show that it is visible.
pub(super) fn finish(private: &mut PrivateData) -> Result<(), Diagnostic> {
    let was_unseen = is_unseen(private);
    clear(private);

    if was_unseen { PRIVATE.unseen.store(private, &true) } else { Ok(()) }
}

/// Returns `true` if the object's creation failed, and no read has shown it since.
pub(crate) fn is_unseen(private: &PrivateData) -> bool {
    is_marked(private) || PRIVATE.unseen.exists(private)
}

/// Returns `true` if a refresh has missed an unseen object.
pub(crate) fn is_missed(private: &PrivateData) -> bool {
    PRIVATE.missed.exists(private)
}

/// Marks an unseen object that a refresh has missed. Returns the warning for that refresh.
pub(super) fn mark_missed(private: &mut PrivateData, object: &Value) -> Result<Diagnostic, Diagnostic> {
    PRIVATE.missed.store(private, &true)?;

    let id = attribute(object, "id").as_str().unwrap_or_default();
    let message = format!(
        "The create of {id:?} failed, and no read has shown the object since. It may still exist, so it stays in the \
         state until a replacement or a destroy deletes it."
    );
    let hint =
        "if the object is gone and its delete fails, run `terraform state rm ADDRESS` or `pulumi state delete URN`";
    Ok(Diagnostic::warning("The unfinished object was not found", Hinted::new(message).or_hint(hint).spaced()))
}

/// Replaces an object that a refresh has missed. Returns `true` if the plan does so.
pub(super) fn plan_replacement(plan: &mut PlanEdit) -> bool {
    let is_replaced = plan.kind() == PlanKind::Update && is_missed(&plan.private);
    if is_replaced {
        plan.set("id", Value::unknown(Type::String));
        plan.require_replace(Path::root().attribute("id"));
    }
    is_replaced
}

pub(crate) fn is_marked(private: &PrivateData) -> bool {
    PRIVATE.unfinished.exists(private)
}

/// Forces an update if the object is marked as partially created. Returns `true` if an update was forced.
pub(crate) fn plan_update(plan: &mut PlanEdit) -> bool {
    let marked = plan.kind() == PlanKind::Update && is_marked(&plan.private);
    if marked {
        plan.expect_changes();
    }
    marked
}
