//! Child processes that exit with their parent, and atomic file writes.

pub mod children;
pub mod files;
