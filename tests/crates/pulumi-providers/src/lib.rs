//! Test providers for the Pulumi protocol server. This crate's `server` tests and the end-to-end cases use them.
#![allow(clippy::expect_used, clippy::unwrap_used, clippy::panic, reason = "test code")]

pub mod demo;
pub mod kinds;
