//! Aids for script authors that change how Deno starts: a debugger, and a record of the permissions that scripts use.

mod inspector;
mod recorder;
mod usage;

use std::sync::Arc;

pub use inspector::Inspector;
pub use recorder::PermissionRecorder;

/// The aids that a pool applies to its scripts.
#[derive(Clone, Default)]
pub struct DevTools {
    /// Makes scripts wait for a debugger.
    pub inspector: Option<Inspector>,
    /// Records the permissions that scripts use. Applies only to scripts that are granted every permission.
    pub recorder: Option<Arc<PermissionRecorder>>,
}
