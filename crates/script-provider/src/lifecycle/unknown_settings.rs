//! Diagnostics for reads that cannot run because provider settings are unknown until apply.
//!
//! A script would receive `null` for an unknown URL or token. It might then query the wrong server, and report that an
//! object no longer exists.

use denobridge_core::Diagnostic;
use denobridge_core::hinted::Hinted;

const CAUSE: &str = "The provider configuration depends on values that are unknown until apply";

pub(crate) fn refresh_warning() -> Diagnostic {
    unknown_settings_warning("Refresh skipped", "this plan uses the stored state and may miss outside changes")
}

pub(crate) fn always_plan_warning() -> Diagnostic {
    unknown_settings_warning(
        "Check for outside changes skipped",
        "no change is planned for this resource, although it may need one",
    )
}

pub(crate) fn import_error() -> Diagnostic {
    unknown_settings_error(
        "the object cannot be imported",
        "use `-target` to apply the resources that the provider depends on, then retry the import",
    )
}

pub(crate) fn data_source_error() -> Diagnostic {
    unknown_settings_error(
        "the data source cannot be read",
        "to read it during apply, add the resources that the provider depends on to the data source's `depends_on`",
    )
}

fn unknown_settings_warning(summary: &str, consequence: &str) -> Diagnostic {
    let message = format!("{CAUSE}, so {consequence}.");
    Diagnostic::warning(summary, Hinted::new(message).or_hint("plan again after the apply").spaced())
}

fn unknown_settings_error(consequence: &str, hint: &str) -> Diagnostic {
    let message = format!("{CAUSE}, so {consequence}.");
    Diagnostic::error("Unknown provider configuration", Hinted::new(message).or_hint(hint).spaced())
}
