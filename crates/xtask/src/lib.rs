//! Builds the project and installs its test tools. Shared by `cargo xtask` and the benchmarks.

pub mod files;
pub mod process;
pub mod project;
pub mod pulumi;
pub mod terraform;
pub mod tools;
