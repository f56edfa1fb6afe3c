//! The result of comparing an edit with a state.

use crate::deployment::DeleteFirstReason;
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::resource::ResourcePlan;

/// A Diff response, and the details that Check, Create and Delete need if the resource is replaced.
#[derive(Default)]
pub(crate) struct DiffOutcome {
    pub(crate) response: DiffResponse,
    pub(crate) deletes_first: Option<DeleteFirstReason>,
    /// The provider's plan, if the response lists its changes.
    pub(crate) plan: Option<ResourcePlan>,
    /// The plan starts from a state that no read has confirmed.
    pub(crate) is_from_stored_state: bool,
    /// The quoted paths that force a replacement. Empty if the program changed any of them.
    pub(crate) unedited_causes: Vec<String>,
    /// See [`crate::changes::planned_defaults`].
    pub(crate) planned_defaults: Vec<String>,
    /// See [`crate::changes::write_only::unversioned_edits`].
    pub(crate) unversioned_edits: Vec<String>,
    /// A read did not find the object.
    pub(crate) is_gone: bool,
    /// The update only encrypts stored outputs.
    pub(crate) only_encrypts: bool,
}

impl DiffOutcome {
    pub(crate) fn unchanged(deletes_first: Option<DeleteFirstReason>) -> Self {
        Self { response: empty_diff(), deletes_first, ..Self::default() }
    }

    pub(crate) fn has_changes(&self) -> bool {
        self.response.changes() == DiffChanges::DiffSome
    }

    pub(crate) fn is_replacement(&self) -> bool {
        !self.response.replaces.is_empty()
    }

    /// Returns a replacement that no property causes. Like the engine's own `--replace`, it names the ID.
    pub(crate) fn forced_replacement(deletes_first: Option<DeleteFirstReason>) -> Self {
        let response = DiffResponse {
            changes: DiffChanges::DiffSome.into(),
            replaces: vec!["id".to_owned()],
            delete_before_replace: deletes_first.is_some(),
            ..DiffResponse::default()
        };
        Self { response, deletes_first, ..Self::default() }
    }
}

pub(crate) fn empty_diff() -> DiffResponse {
    DiffResponse { changes: DiffChanges::DiffNone.into(), has_detailed_diff: true, ..DiffResponse::default() }
}

/// Returns an update that only rewrites the state. Without a detailed diff, the engine displays the changed inputs.
pub(crate) fn state_only_update(has_detailed_diff: bool) -> DiffResponse {
    DiffResponse { changes: DiffChanges::DiffSome.into(), has_detailed_diff, ..DiffResponse::default() }
}
