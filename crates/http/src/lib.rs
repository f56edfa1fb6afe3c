//! The HTTP client for providers, Deno releases, package manifests and remote scripts.
//!
//! This crate is internal: its API can change in any release.
//!
//! Every [`Client`] reads the proxy and certificate variables as Go programs such as Terraform do.
//!
//! A [`Downloader`] follows redirects itself, so that a token reaches only the origins in its [`OriginTokens`] and TLS is
//! never dropped. Each request has [`Limits`]. A [`FetchError`] never contains credentials or query strings.

mod access;
mod body;
mod client;
mod downloader;
mod error;
pub mod heartbeat;
pub mod progress;
mod proxy;
mod trust;

pub use access::{Credentials, OriginTokens, Token};
pub use client::{Client, USER_AGENT};
pub use downloader::{Document, Downloader, Limits};
pub use error::{FetchError, FetchErrorKind, causes};
pub use trust::{INVALID_CERTIFICATE, certificate_hint, custom_certificates};
