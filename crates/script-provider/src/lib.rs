//! Providers implemented by TypeScript scripts.
//!
//! This crate is internal: its API can change in any release.
//!
//! [`generic`] is the generic provider, which runs any script by its path. [`package`] builds on it to turn a folder of
//! scripts into a provider with typed attributes. [`contracts`] describes the script protocol as OpenRPC and OpenAPI.

mod client;
pub mod contracts;
pub mod generic;
mod lifecycle;
pub mod package;
