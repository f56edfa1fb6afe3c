//! Maps a response to its effect, based on the fail mode and the hook.

use crate::configuration::{FailMode, Integration};
use crate::process::Failure;
use crate::protocol::{HookResult, RequestedAction, Status};
use crate::{Hook, HookSubject, HookTiming};

/// A hook's position in the lifecycle, which limits the effects of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HookPosition {
    /// Before an operation that can still be blocked.
    Before,
    /// After an operation without side effects.
    AfterRead,
    /// After a change, which must be saved to state regardless of the response.
    AfterChange,
    /// After the plan stage. The host no longer accepts diagnostics.
    AfterPlanStage,
    /// After the apply stage. Nothing is left to block.
    AfterApplyStage,
}

impl HookPosition {
    /// Returns `true` if a stage has ended, so that the host no longer accepts diagnostics.
    pub(crate) fn is_end_of_stage(self) -> bool {
        matches!(self, Self::AfterPlanStage | Self::AfterApplyStage)
    }

    pub(crate) fn from_hook(hook: Hook) -> Self {
        match (hook.subject(), hook.moment()) {
            (_, HookTiming::Before) => Self::Before,
            (HookSubject::Stage, HookTiming::After) if hook == Hook::InitStageComplete => Self::AfterRead,
            (HookSubject::Stage, HookTiming::After) if hook == Hook::PlanStageComplete => Self::AfterPlanStage,
            (HookSubject::Stage, HookTiming::After) => Self::AfterApplyStage,
            (HookSubject::Instance, HookTiming::After) => match hook {
                Hook::PostApply | Hook::PostInvokeAction => Self::AfterChange,
                _ => Self::AfterRead,
            },
        }
    }
}

/// The effect of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ResponseEffect {
    /// The operation continues. The response is recorded, and `denobridge run` prints that of a stage hook.
    Logged,
    /// The user is warned.
    Warning,
    /// The user is warned, and no further operation starts.
    WarningAndHalt,
    /// The operation fails.
    Error,
    /// The operation is blocked.
    Denied,
    /// The operation is blocked, and no further operation starts.
    DeniedAndHalt,
    /// The run's apply stage is blocked.
    ApplyDenied,
}

impl ResponseEffect {
    /// Returns the name in reports.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Logged => "noted",
            Self::Warning => "warned",
            Self::WarningAndHalt => "warned and halted",
            Self::Error => "failed",
            Self::Denied => "denied",
            Self::DeniedAndHalt => "denied and halted",
            Self::ApplyDenied => "apply denied",
        }
    }

    pub(crate) fn halts(self) -> bool {
        matches!(self, Self::WarningAndHalt | Self::DeniedAndHalt)
    }

    pub(crate) fn denies(self) -> bool {
        matches!(self, Self::Denied | Self::DeniedAndHalt)
    }
}

pub(crate) fn response_effect(
    integration: &Integration,
    position: HookPosition,
    response: &Result<HookResult, Failure>,
) -> ResponseEffect {
    let kind = match response {
        Ok(result) if result.action == Some(RequestedAction::Halt) => ResponseKind::Fail,
        Ok(HookResult { status: Status::Pass, .. }) => return ResponseEffect::Logged,
        Ok(HookResult { status: Status::Warn, .. }) => ResponseKind::Warn,
        Ok(HookResult { status: Status::Fail, .. }) => ResponseKind::Fail,
        Err(_) => ResponseKind::Error,
    };

    match (integration.fail_mode, position, kind) {
        // The host accepts no diagnostics after a stage ends, so a response can only deny the apply or be logged.
        (FailMode::Hard, HookPosition::AfterPlanStage, ResponseKind::Fail | ResponseKind::Error) => {
            ResponseEffect::ApplyDenied
        }
        (FailMode::Hard, HookPosition::AfterApplyStage, ResponseKind::Fail) => ResponseEffect::ApplyDenied,
        (_, HookPosition::AfterPlanStage | HookPosition::AfterApplyStage, _) => ResponseEffect::Logged,
        (_, _, ResponseKind::Warn) | (FailMode::Soft, _, _) => ResponseEffect::Warning,
        (FailMode::Hard, HookPosition::Before, ResponseKind::Fail) => ResponseEffect::DeniedAndHalt,
        (FailMode::Hard, HookPosition::Before, ResponseKind::Error) => ResponseEffect::Denied,
        (FailMode::Hard, HookPosition::AfterRead, _) => ResponseEffect::Error,
        // An error here would taint the new resource and force its replacement.
        (FailMode::Hard, HookPosition::AfterChange, _) => ResponseEffect::WarningAndHalt,
    }
}

#[derive(Clone, Copy)]
enum ResponseKind {
    Warn,
    Fail,
    Error,
}
