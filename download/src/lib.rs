//! The HTTP client that downloads providers, Deno releases and package manifests.
//!
//! A [`Downloader`] follows redirects itself, so that a token reaches only the origins in its [`Access`] and TLS is
//! never dropped. Each request has [`Limits`]. A [`FetchError`] never contains credentials or query strings.

mod access;
mod client;
mod error;

pub use access::{Access, Credentials, Token};
pub use client::{Document, Downloader, Limits, USER_AGENT, client_builder};
pub use error::{Failure, FetchError, causes};
