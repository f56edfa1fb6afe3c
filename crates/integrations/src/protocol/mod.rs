//! Version 1 of the integration protocol: JSON-RPC 2.0, one object per line.
//!
//! An integration may respond to requests in any order. Both sides ignore unknown fields. The child's stderr is free-form
//! log output.

mod event;
mod response;
mod samples;
mod schema;
#[cfg(test)]
mod tests;

pub(crate) use event::Shutdown;
pub use event::{
    Action, AddressSource, Counts, DiagnosticMessage, DiagnosticSeverity, Event, Host, HostKind, Initialize,
    InstanceEvent, Operation, Phase, PlannedChange, Provider, Resource, Run, ShutdownReason, Stage, StageEvent, State,
};
pub use response::{Filter, HookResult, RequestedAction, Status};
pub(crate) use response::{Initialized, LogMessage};
pub use samples::samples;
pub use schema::schema;

/// The protocol version that denobridge implements.
pub const PROTOCOL_VERSION: u32 = 1;

/// The maximum line length in either direction, in bytes. A longer line is a protocol error.
pub const MAXIMUM_LINE: usize = 8 << 20;
