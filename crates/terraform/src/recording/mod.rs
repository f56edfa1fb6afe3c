//! Records and replays `Provider` calls. [`Recording`] wraps any provider, [`replay`] serves responses from a
//! recording, and [`Host`] sends recorded requests to the protocol server.
//!
//! All three reuse the protocol 6 conversions and store messages in the JSON format of [`denobridge_core::recording`].
//! [`go_log`] reads the same messages from Go bridge logs.

pub mod go_log;
mod host;
mod layer;
mod messages;
pub mod replay;
mod rpc;
mod stored_state;
mod tape;
mod value_schema;

pub use host::Host;
pub use layer::Recording;
pub use tape::{RecordedCall, RecordedResponse, Tape, UnmatchedRequest, recorded_schema};

#[cfg(test)]
mod tests;
