//! The diagnostics about existing objects.

use denobridge_core::Diagnostic;
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_urls;

use super::{ADOPT_VARIABLE, EXISTS_SUMMARY};
use crate::client::Script;

const REFUSAL_SUMMARY: &str = "Failed to adopt the existing object";

/// The hint for a create that ended without a response, in a script without `find`.
pub(super) const DEFINE_FIND_HINT: &str = "look for the object before you retry, and import or delete it. If the script \
    defines \"find\" and \"read\", the next run finds the object instead of creating another";

/// The same hint for a script with `find`.
pub(super) fn retry_hint(script: &Script) -> String {
    format!("run again with {}. If \"find\" returns the object, that run adopts it", adopt_setting(script))
}

fn adopt_setting(script: &Script) -> String {
    let name = script.resource_type.as_ref().map_or("TYPE", |resource_type| &resource_type.terraform);
    format!("{ADOPT_VARIABLE}={name}")
}

pub(super) fn exists_error(script: &Script, id: &str) -> Diagnostic {
    let message = format!(
        "Script {} found the object {id:?}, so nothing was created. An interrupted run may have left it.",
        redact_urls(&script.spec.script)
    );
    let hint = format!(
        "if this resource replaces that object, let the replacement delete first. If no state has the object, import \
         it, or adopt it by running once with {}",
        adopt_setting(script)
    );
    Diagnostic::error(EXISTS_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
}

pub(super) fn in_state_error(id: &str) -> Diagnostic {
    let message = format!("The object {id:?} matches this resource, but the state has it too. Nothing was created.");
    let hint = "if this resource replaces the object, let the replacement delete first, or untaint the object to keep it. \
                If you have removed it from the state, import it. Otherwise, give the resource other props";
    Diagnostic::error(EXISTS_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
}

pub(super) fn clash_error(id: &str) -> Diagnostic {
    let message = format!("A new resource would adopt the object {id:?}, but another resource has it too.");
    let hint = "if you renamed the resource, add a `moved` block in Terraform or an alias in Pulumi. Otherwise, give \
                the resources different props";
    Diagnostic::error(REFUSAL_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
}

pub(super) fn refusal(id: &str, reason: &str) -> Diagnostic {
    let message = format!("The object {id:?} exists, but {reason}. It was not added to the state.");
    let hint = "delete the object, and run again to create it";
    Diagnostic::error(REFUSAL_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
}

/// Terraform shows only one of several warnings with the same summary, so the summary has the ID.
pub(super) fn announcement(id: &str) -> Diagnostic {
    let detail =
        format!("{ADOPT_VARIABLE} lists this type, so the resource takes that object instead of creating one.");
    Diagnostic::warning(format!("Adopting the existing object {id:?}"), detail)
}

pub(super) fn cannot_find_warning(script: &Script) -> Diagnostic {
    let detail = format!(
        "{ADOPT_VARIABLE} lists this type, but script {} does not define both \"find\" and \"read\". The resource \
         creates a new object.",
        redact_urls(&script.spec.script)
    );
    Diagnostic::warning("No object can be adopted", detail)
}

pub(super) fn kept_warning(id: &str) -> Diagnostic {
    let detail = "This run adopted the object, so only its old entry is removed from the state.";
    Diagnostic::warning(format!("Keeping the object {id:?}"), detail)
}
