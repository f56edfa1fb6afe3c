//! Installing providers from registries and mirrors on the loopback interface, and everything that goes wrong with them.

#![allow(clippy::unwrap_used, clippy::result_large_err)]

#[cfg(unix)]
mod cache;
#[cfg(target_os = "linux")]
mod compatibility;
mod concurrency;
mod configuration;
mod context;
mod failures;
mod go_bridge;
mod hashing;
#[cfg(unix)]
mod oci;
#[cfg(unix)]
mod platforms;
mod signatures;
mod terraform;
mod tools;
mod transport;
mod url_credentials;
mod versions;
