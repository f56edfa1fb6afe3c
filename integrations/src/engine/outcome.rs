//! Maps a response to its effect, based on the fail mode and the hook.

use crate::configuration::{FailMode, Integration};
use crate::process::Failure;
use crate::protocol::{HookResult, RequestedAction, Status};
use crate::{Hook, Moment, Subject};

/// A hook's position in the lifecycle, which limits the effects of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// Before an operation that can still be blocked.
    Before,
    /// After an operation without side effects.
    Harmless,
    /// After a change, which must be saved to state regardless of the response.
    Changed,
    /// After the plan stage. The host no longer accepts diagnostics.
    Planned,
    /// After the apply stage. Nothing is left to block.
    Applied,
}

impl Place {
    /// Whether a stage has ended, so that the host no longer accepts diagnostics.
    pub(crate) fn is_end_of_stage(self) -> bool {
        matches!(self, Self::Planned | Self::Applied)
    }

    pub(crate) fn of(hook: Hook) -> Self {
        match (hook.subject(), hook.moment()) {
            (_, Moment::Before) => Self::Before,
            (Subject::Stage, Moment::After) if hook == Hook::InitStageComplete => Self::Harmless,
            (Subject::Stage, Moment::After) if hook == Hook::PlanStageComplete => Self::Planned,
            (Subject::Stage, Moment::After) => Self::Applied,
            (Subject::Instance, Moment::After) => match hook {
                Hook::PostApply | Hook::PostInvokeAction => Self::Changed,
                _ => Self::Harmless,
            },
        }
    }
}

/// The effect of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Effect {
    /// Recorded in the log and the report only.
    Noted,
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
    Verdict,
}

impl Effect {
    /// The name in reports.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Noted => "noted",
            Self::Warning => "warned",
            Self::WarningAndHalt => "warned and halted",
            Self::Error => "failed",
            Self::Denied => "denied",
            Self::DeniedAndHalt => "denied and halted",
            Self::Verdict => "apply denied",
        }
    }

    pub(crate) fn halts(self) -> bool {
        matches!(self, Self::WarningAndHalt | Self::DeniedAndHalt)
    }

    pub(crate) fn denies(self) -> bool {
        matches!(self, Self::Denied | Self::DeniedAndHalt)
    }
}

/// The table of effects.
pub(crate) fn effect(integration: &Integration, place: Place, answer: &Result<HookResult, Failure>) -> Effect {
    let said = match answer {
        Ok(result) if result.action == Some(RequestedAction::Halt) => Said::Fail,
        Ok(HookResult { status: Status::Pass, .. }) => return Effect::Noted,
        Ok(HookResult { status: Status::Warn, .. }) => Said::Warn,
        Ok(HookResult { status: Status::Fail, .. }) => Said::Fail,
        Err(_) => Said::Fault,
    };
    match (integration.fail_mode, place, said) {
        // Diagnostics cannot follow the end of a stage.
        (FailMode::Hard, Place::Planned, Said::Fail | Said::Fault) => Effect::Verdict,
        (FailMode::Hard, Place::Applied, Said::Fail) => Effect::Verdict,
        (_, Place::Planned | Place::Applied, _) => Effect::Noted,
        (_, _, Said::Warn) | (FailMode::Soft, _, _) => Effect::Warning,
        (FailMode::Hard, Place::Before, Said::Fail) => Effect::DeniedAndHalt,
        (FailMode::Hard, Place::Before, Said::Fault) => Effect::Denied,
        (FailMode::Hard, Place::Harmless, _) => Effect::Error,
        // An error here would taint the new resource and force its replacement.
        (FailMode::Hard, Place::Changed, _) => Effect::WarningAndHalt,
    }
}

#[derive(Clone, Copy)]
enum Said {
    Warn,
    Fail,
    Fault,
}
