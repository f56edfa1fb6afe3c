//! Finds, verifies and caches Terraform providers, following the user's Terraform or OpenTofu CLI configuration.
//!
//! This crate is internal: its API can change in any release.
//!
//! [`Installer::install`] resolves an [`address`] and a version [`constraint`] to a verified executable.
//! [`LocalProvider`] resolves a path.
//!
//! Internally, `cli_config` reads the configuration, `source` queries registries and mirrors, `verification` and
//! `signature` check packages, and `cache` stores them. The crate is independent of the plugin protocols.

#![expect(clippy::result_large_err, reason = "errors are rare, and callers match on their fields")]

pub mod address;
mod cache;
mod cli_config;
pub mod constraint;
pub mod environment;
mod error;
mod executable;
mod hashes;
mod http;
mod installer;
pub mod limits;
mod locked;
mod platform;
mod signature;
mod source;
mod stamp;
mod verification;
mod version;

pub use address::ProviderAddress;
pub use cache::CACHE_VARIABLE;
pub use cli_config::{ConfigurationError, JoinedConfig, ProviderSearch};
pub use constraint::VersionConstraint;
pub use environment::Environment;
pub use error::InstallError;
pub use executable::{EXECUTABLE_PREFIX, LocalProvider, find as find_executable, is_local_path, local_candidates};
pub use hashes::{Checksum, PackageHash, UnknownHash};
pub use installer::{Checksums, InstalledProvider, Installer, Requirement};
pub use locked::verified_package;
pub use platform::Platform;
pub use signature::KeyError;
pub use stamp::FileStamp;
pub use verification::VerificationError;
pub use version::parse_version;
