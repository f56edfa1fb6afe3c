//! The parts that bridged providers and script packages share.
//!
//! This crate is internal: its API can change in any release.

pub mod git;
pub mod identity;
pub mod lifecycle_flags;
pub mod middleware;
pub mod paths;
pub mod sidecar;
