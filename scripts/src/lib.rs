//! Providers implemented by TypeScript scripts.
//!
//! [`scripted`] is the generic provider, which runs any script by its path. [`typed`] builds on it to turn a folder of
//! scripts into a provider with typed attributes. [`contracts`] describes the script protocol as OpenRPC and OpenAPI.

pub mod contracts;
pub mod scripted;
pub mod typed;
