//! The values that describe one resource in a request: its name, edit, state and plan.

mod edit;
mod plan;
mod prior_state;
mod subject;

pub(crate) use self::edit::ResourceEdit;
pub(crate) use self::plan::{
    AppliedResource, KeptChanges, KeptPaths, ReadResult, Resend, ResourcePlan, is_same_attribute,
};
pub(crate) use self::prior_state::PriorState;
pub(crate) use self::subject::Subject;
