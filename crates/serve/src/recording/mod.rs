//! Writes, reads and replays recordings of provider calls.

mod missing_responses;
mod play;
mod read;

pub use crate::recorder::{DEFAULT_MAX_BYTES, MAX_BYTES, RecordError, from_environment, recorded, recorder};
pub use play::{CallOutcome, Outcome, play, play_log};
pub use read::{EngineCall, Process, ReadError, RecordingFile, read};
