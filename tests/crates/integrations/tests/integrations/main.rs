//! Tests of `denobridge-integrations` that run the fake integration as a child process.
#![cfg(unix)]
// Clippy does not recognise helper functions as test code.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod hooks;
mod process;
mod support;
