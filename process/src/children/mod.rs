//! Child processes that cannot outlive denobridge: scripts, integrations, bridged providers and their descendants.

mod spawn;
mod watch;

#[doc(hidden)]
pub use spawn::{Group, SpawnedProcess, spawn, spawn_without_terminal};
pub use watch::{MARK, Watcher, WatcherProgram, run_if_asked};
