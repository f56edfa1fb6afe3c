//! Installing providers from registries and mirrors on the loopback interface, and everything that goes wrong with them.

#![allow(clippy::unwrap_used, clippy::result_large_err)]

#[cfg(unix)]
mod cache;
mod concurrency;
mod configuration;
mod failures;
mod go_bridge;
mod hashing;
mod machine;
#[cfg(unix)]
mod oci;
#[cfg(target_os = "linux")]
mod parity;
#[cfg(unix)]
mod platforms;
mod reference;
mod signatures;
mod terraform;
mod transport;
mod url_credentials;
mod versions;
