//! The mark on an object whose creation failed.
//!
//! Terraform taints such an object and replaces it. Pulumi retries with an update whose inputs may be unchanged, and
//! the mark makes that update reach the script. A successful update or refresh clears it, so the plan is empty after
//! `terraform untaint`. If the script has no `update`, Pulumi replaces the object too.

use denobridge_core::hinted::HintLine;
use denobridge_core::{Diagnostics, Severity};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::{PlanEdit, PlanKind, PrivateData, PrivateDataError};

use super::PRIVATE;

pub(crate) fn mark(private: &mut PrivateData, lifecycle: Lifecycle) -> Result<(), PrivateDataError> {
    if !lifecycle.updates {
        private.mark_unrepairable();
        return Ok(());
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

    let mut diagnostics = Vec::from_iter(diagnostics);
    if let Some(error) = diagnostics.iter_mut().rfind(|diagnostic| diagnostic.severity == Severity::Error) {
        error.detail = format!("{}\n\n{hint}", error.detail);
    }
    diagnostics.into_iter().collect()
}

pub(crate) fn clear(private: &mut PrivateData) {
    PRIVATE.unfinished.remove(private);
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
