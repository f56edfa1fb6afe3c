//! Chooses the way out for a blind spot.

use super::{Assessment, PLANNED_STATES, Reason, is_literal, planned_attribute, strip_parent};
use crate::configuration::{BlindSpotMode, DynamicMode, Integration, ValueMode};
use crate::engine::unset_arguments::Derivation;
use crate::engine::waiting::Waiting;
use crate::protocol::HostKind;
use crate::saved_plan::DeletionOrder;

pub(super) const WHOLE_PLAN_HINT: &str = "a rule about literals needs `values = \"full\"` and no `scope`, `attributes` or \
    `dynamic` limit, which also reveals the plan's secrets";

const VARIABLE_HINT: &str = "list the variable in the integration's `variables`. A sensitive one, or one that is named \
    like a credential, needs `values = \"full\"`";

const AMBIGUOUS_HINT: &str = "run the command again: the next plan has the values that are now known. If the resources \
    still look alike, apply them one at a time with `-target`";

const WAITING_HINT: &str = "if the rule needs this value, first decide the case `inspect(event, PATH).cause === \
    \"unset\"`, then wait with `return { status: \"pass\", blind_spots: [PATH] }`; a review cannot wait (see \
    docs/guides/enforce-a-policy.md)";

const STAGE_HOOK_HINT: &str = "a policy with `plan-stage-complete` cannot wait for the value, because that hook does \
    not run again. Apply the resource's dependencies first, or move a rule about one resource to `pre-apply`";

const DELETES_FIRST_HINT: &str = "the replacement deletes the old object before the value is known. If the new object \
    has another name, let it create first, with `create_before_destroy` or `deleteBeforeReplace: false`. Otherwise, \
    apply its dependencies first with `-target`, and use `plantimestamp()` in place of `timestamp()`";

const RESULT_HINT: &str = "only the provider sets this attribute, so make the policy check an argument instead";

const TAGS_HINT: &str = "the provider cannot plan `tags_all` while any tag is unknown or empty. Omit such tags or give \
    them a known value. For a tag of the resource itself, the policy can also read `tags?.KEY ?? tags_all?.KEY`";

const UNRECORDED_INPUTS_HINT: &str = "Pulumi has no inputs for this component. Pass its arguments to the constructor \
    of `ComponentResource`, or make the policy check the component's resources instead";

const UNRECORDED_PRIOR_HINT: &str = "Pulumi has stored no inputs for this component. Make the policy handle that with \
    `inspect(event, \"prior_state\")`, or deploy once with `blind_spots = \"warn\"`";

impl Assessment<'_> {
    pub(super) fn hint(&self, path: &str, reason: Reason<'_>) -> Option<String> {
        let host = self.call.host.kind;
        let has_plan_file = self.call.context.unit.is_some_and(|unit| unit.plan_file.is_some());
        let lacks_proof = host == HostKind::Terraform
            && self.mode == BlindSpotMode::UndecidedUnlessUnset
            && self.call.context.unset.is_none();
        let deletes_before_recheck = self.call.context.recheck.is_some()
            && self.call.context.change.is_some_and(|change| change.deletion_order != DeletionOrder::AfterCreation);

        let derivation = planned_attribute(path).and_then(|attribute| self.call.context.derivation(attribute));
        if reason == Reason::Unknown
            && let Some(Derivation::Prefix(argument)) = &derivation
        {
            let prefix = self.printable(argument);
            return Some(format!(
                "the provider generates the value from `{prefix}` during the create. Make the policy check `{prefix}` \
                 if `inspect(event, PATH).cause` is \"derived\", or set the value in place of its prefix"
            ));
        }

        let is_component = self.call.context.change.is_some_and(|change| change.is_component);
        let is_whole_state = path == "prior_state" || PLANNED_STATES.contains(&path);
        let is_result = planned_attribute(path).is_some_and(|name| !name.is_empty()) && self.is_result(path);

        let hint = match reason {
            Reason::Unknown if self.has_denied => WAITING_HINT,
            Reason::Unknown if is_component && path == "prior_state" => UNRECORDED_PRIOR_HINT,
            Reason::Unknown if is_component && is_whole_state => UNRECORDED_INPUTS_HINT,
            Reason::Unknown if derivation == Some(Derivation::Tags) => TAGS_HINT,
            Reason::Unknown if is_result && host == HostKind::Terraform => RESULT_HINT,
            Reason::Unknown if self.waiting == Waiting::PreventedByStageHook => STAGE_HOOK_HINT,
            Reason::Unknown if deletes_before_recheck && self.waiting == Waiting::Impossible => DELETES_FIRST_HINT,
            Reason::Unknown if lacks_proof && has_plan_file => {
                "a JSON plan alone cannot prove that an argument is unset; review the saved plan, or pass the \
                 initialized root module as --root-module"
            }
            Reason::Unknown if is_whole_state => {
                "Pulumi sends providers only a part of this replacement; use `denobridge run`"
            }
            Reason::Unknown => unknown_hint(has_plan_file && host == HostKind::Pulumi),
            // The denial may be unrelated to this value.
            Reason::Unset(_) | Reason::Unlisted if self.has_denied => return None,
            Reason::Unset(_) => "set the argument",
            Reason::Redacted if is_literal(path) => WHOLE_PLAN_HINT,
            Reason::Redacted if strip_parent(path, "plan.variables").is_some() => VARIABLE_HINT,
            Reason::Redacted => redacted_hint(self.integration, host),
            Reason::Ambiguous => AMBIGUOUS_HINT,
            Reason::Unlisted => "handle unknown and redacted values in the policy with `inspect`",
        };
        Some(hint.to_owned())
    }
}

/// Returns the fix for an unknown value.
fn unknown_hint(is_preview_file: bool) -> &'static str {
    if is_preview_file {
        "a preview's JSON also omits defaults; set the attribute to a known value, or use `denobridge run -- pulumi up`"
    } else {
        "set the attribute to a known value, or apply its dependencies first"
    }
}

/// Returns the fix for a redacted value. It names only the settings that could reveal the value.
fn redacted_hint(integration: &Integration, host: HostKind) -> &'static str {
    let is_restricted = integration.values == ValueMode::None
        || integration.attributes.is_some()
        || integration.dynamic == DynamicMode::Omit;

    if is_restricted {
        "handle it in the policy with `inspect`; if it is not a secret, check the integration's `values`, \
         `attributes` and `dynamic` settings"
    } else if integration.values == ValueMode::Full {
        "handle it in the policy with `inspect`; no setting reveals this secret"
    } else if host == HostKind::Pulumi {
        "handle it in the policy with `inspect`; `values = \"full\"` reveals sensitive attributes and fields that are \
         redacted by name, but never a Pulumi secret"
    } else {
        "handle it in the policy with `inspect`; `values = \"full\"` reveals sensitive values and fields that are \
         redacted by name, such as `*_token`"
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::configuration::Program;

    #[test]
    fn hints_match_the_cause() {
        let hint = |values, host| {
            redacted_hint(&Integration { values, ..Integration::new("policy", Program::Command(Vec::new()), "") }, host)
        };

        assert!(hint(ValueMode::Redacted, HostKind::Terraform).contains("redacted by name"));
        assert!(hint(ValueMode::Redacted, HostKind::Pulumi).contains("never a Pulumi secret"));
        assert!(hint(ValueMode::Full, HostKind::Pulumi).contains("no setting reveals"));
        assert!(hint(ValueMode::None, HostKind::Terraform).contains("`attributes`"));
        assert!(unknown_hint(true).contains("omits defaults"));
    }
}
