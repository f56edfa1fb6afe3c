//! Restores a replacement in the plan events that Terraform repeats during the apply.
//!
//! Terraform plans the new object without the old one, so its provider reports a creation. A rule about replacements
//! that has waited for an unknown value would pass that event.

use serde_json::{Value as Json, json};

use super::HookCall;
use crate::Hook;
use crate::configuration::Integration;
use crate::protocol::{Action, HostKind};
use crate::redaction::{self, KnownSecrets, View};
use crate::saved_plan::InstanceChange;

/// Returns `true` if `change` is a replacement whose new object `call` plans again.
pub(super) fn is_replacement(call: &HookCall<'_>, change: &InstanceChange) -> bool {
    let is_repeated_plan = call.repeated && matches!(call.hook, Hook::PrePlan | Hook::PostPlan);
    is_repeated_plan && call.host.kind == HostKind::Terraform && change.action == Some(Action::Replace)
}

/// Returns the action that `call` has if it belongs to `change`.
pub(super) fn action(call: &HookCall<'_>, change: Option<&InstanceChange>) -> Option<Action> {
    match call.action {
        Some(Action::Create) if change.is_some_and(|change| is_replacement(call, change)) => Some(Action::Replace),
        action => action,
    }
}

/// Adds the old object and the action of the replacement `change` to the event of `call`.
pub(super) fn restore(
    event: &mut Json,
    call: &HookCall<'_>,
    change: &InstanceChange,
    integration: &Integration,
    known: &KnownSecrets,
) {
    let known = change.scoped_secrets(known);
    let view = View::from(integration);
    let prior = redaction::project(&change.block, &change.prior, &view, &known);

    event["prior_state"] = prior.value;
    event["redacted"]["prior_state"] = prior.redacted.into();
    if view.shows_id() {
        event["resource"]["id"] = json!(redaction::id(&change.block, &change.prior, &known));
    }

    if call.action == Some(Action::Create) {
        event["action"] = json!(Action::Replace);
        event["requires_replace"] =
            change.requires_replace.iter().map(|path| redaction::scrubbed_path(path, &known)).collect();
    }
}
