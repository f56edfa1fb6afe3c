//! Object-safe component traits that use run-time schemas and untyped values.
//!
//! Implement these traits if a schema is only known at run time. Otherwise, prefer [`crate::typed`]. Optional methods
//! have defaults that either do nothing or report the operation as unsupported.

mod action;
mod capability;
mod data_source;
mod ephemeral_resource;
mod function;
mod list_resource;
mod resource;
mod state_store;
mod upgrades;

pub use action::{ActionPlan, ErasedAction, Progress};
pub use capability::ErasedCapability;
pub(crate) use capability::unset_settings;
pub use data_source::{ErasedDataSource, ReadResult};
pub use ephemeral_resource::{ErasedEphemeralResource, OpenResult, RenewResult};
pub use function::{ErasedFunction, argument_error, async_function, function};
pub use list_resource::{ErasedListResource, ListItem, ListQuery, ListSink};
pub use resource::{
    Create, Delete, ErasedResource, Import, ImportIdentity, ImportTarget, Move, MoveSource, Outcome, Read, Update,
    Upgrade, UpgradeIdentity,
};
pub use state_store::ErasedStateStore;
pub use upgrades::{StateUpgrades, UpgradeStep};
