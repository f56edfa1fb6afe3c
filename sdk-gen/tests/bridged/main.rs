//! Compares packages for real providers with those of the Go dynamic bridge.

// Helpers of tests panic on recordings that cannot be read; the lint lets only the tests themselves do so.
#![allow(clippy::expect_used, clippy::panic)]

mod go_parity;
mod goldens;
mod identifiers;
mod json_diff;
mod lazy;
mod modules;
mod pages;
mod repairs;
mod repeated_blocks;
