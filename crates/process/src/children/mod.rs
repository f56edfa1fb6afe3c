//! Child processes that cannot outlive denobridge: scripts, integrations, bridged providers and their descendants.

#[cfg(target_os = "linux")]
mod marked;
mod spawn;
mod watcher;

#[cfg(unix)]
pub use spawn::pass_descriptor;
pub use spawn::{ChildGroup, SpawnedProcess, spawn, spawn_without_terminal};
pub(crate) use watcher::MARK;
pub use watcher::{Watcher, WatcherProgram, run_if_asked};
