//! Decides whether a hook can wait for an unknown value until the apply.

use super::blind_spots::HiddenPaths;
use super::effect::HookPosition;
use super::{HookCall, Recheck};
use crate::configuration::{BlindSpotMode, Integration};
use crate::process::{Client, Failure};
use crate::protocol::{Action, HookResult};
use crate::saved_plan::DeletionOrder;
use crate::{Hook, HookSubject};

/// Whether the decision about an unknown value can be left to a second call of the same hook.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Waiting {
    Possible,
    /// No second call precedes the change.
    Impossible,
    /// The integration may pass the value on to `plan-stage-complete`, which is not called again.
    PreventedByStageHook,
}

impl Waiting {
    pub(super) fn of(call: &HookCall<'_>, client: &Client) -> Self {
        Self::new(call, client.integration(), client.subscribes(Hook::PlanStageComplete))
    }

    pub(super) fn new(call: &HookCall<'_>, integration: &Integration, checks_whole_plan: bool) -> Self {
        if !is_rechecked(call, integration) {
            Self::Impossible
        } else if checks_whole_plan && call.hook != Hook::PreApply {
            Self::PreventedByStageHook
        } else {
            Self::Possible
        }
    }
}

/// Returns `true` if a hook must end when it reads an unknown value, because the value would leave its check undecided.
pub(super) fn ends_at_unknown_value(hook: Hook, integration: &Integration) -> bool {
    let can_block = HookPosition::from_hook(hook) != HookPosition::AfterChange;
    integration.is_strict() && hook.subject() == HookSubject::Instance && can_block
}

/// Turns the error of a hook that read a hidden value into a blind spot, because the value may be its cause.
pub(super) fn after_failure(
    call: &HookCall<'_>,
    failure: Failure,
    integration: &Integration,
    payload: &str,
) -> Result<HookResult, Failure> {
    let Failure::Error { blind_spots, .. } = &failure else { return Err(failure) };
    if !ends_at_unknown_value(call.hook, integration) {
        return Err(failure);
    }

    // An unset argument only warns, so the change would pass although the hook has not finished.
    let hidden = HiddenPaths::of_event(payload);
    let exempt = call.context.unset.filter(|_| integration.blind_spots == BlindSpotMode::UndecidedUnlessUnset);
    if blind_spots.iter().all(|path| hidden.is_unset_argument(exempt, path)) {
        return Err(failure);
    }
    Ok(HookResult { blind_spots: Some(blind_spots.to_vec()), ..HookResult::pass() })
}

/// Returns `true` if this command is certain to call the same hook again before it applies the change.
///
/// Another hook does not count, because it may check other values.
fn is_rechecked(call: &HookCall<'_>, integration: &Integration) -> bool {
    let change = call.context.change;
    let order = change.map(|change| change.deletion_order).unwrap_or_default();

    // A check that follows the deletion of a replaced object comes too late.
    match (call.context.recheck, call.hook) {
        (Some(Recheck::Analyzer), Hook::PrePlan | Hook::PostPlan | Hook::PreApply) => {
            order != DeletionOrder::BeforePlan
        }
        (Some(Recheck::Provider), Hook::PreApply) => order == DeletionOrder::AfterCreation,
        (Some(Recheck::Provider), Hook::PrePlan | Hook::PostPlan) => {
            let action = change.and_then(|change| change.action);
            let is_planned_again = matches!(action, Some(Action::Create | Action::Update | Action::Replace));
            integration.replan_events && is_planned_again && order != DeletionOrder::BeforePlan
        }
        _ => false,
    }
}
