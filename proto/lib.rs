//! Support for the build scripts that compile the `.proto` files. A packaged crate cannot read files outside its own
//! directory.
//!
//! This crate is internal: its API can change in any release.

/// The include directory of the `.proto` files. It exists only on the machine that runs the build.
pub const DIRECTORY: &str = env!("CARGO_MANIFEST_DIR");
