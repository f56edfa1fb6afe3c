//! Tests of the public API: packages, names and errors.
#![allow(clippy::unwrap_used)] // Helpers of tests may stop at the first wrong thing, as tests do.

mod adaptation;
mod collisions;
mod component_kinds;
mod enums;
mod languages;
mod names;
mod package;
mod support;
