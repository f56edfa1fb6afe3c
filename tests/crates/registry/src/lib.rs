//! A loopback provider registry, network mirror and OCI mirror for tests, with fault injection.
//!
//! ```no_run
//! # async fn example() {
//! use denobridge_registry_testing::{CertificateAuthority, Package, Registry, SigningKey};
//!
//! let authority = CertificateAuthority::new();
//! let registry = Registry::start(&authority).await;
//! registry.publish(&Package::new("acme/random", "1.2.3"), &[&SigningKey::new()]);
//! // SSL_CERT_FILE=authority.certificate() … HOST/acme/random
//! println!("{}/acme/random", registry.host());
//! # }
//! ```
//!
//! Keys and certificates are generated on demand, so the repository contains no secrets.

mod authority;
mod keys;
mod oci;
mod package;
mod proxy;
mod registry;
mod server;

pub use authority::CertificateAuthority;
pub use denobridge_test_support::{find_tool, write_executable};
pub use keys::SigningKey;
pub use oci::{OciAuth, OciRegistry};
pub use package::{Package, current_platform};
pub use proxy::Proxy;
pub use registry::Registry;
pub use server::{Fault, Request, Response, Server};
