//! Installation errors and their hints.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use denobridge_core::hinted::{Hinted, hint_offset};
use semver::Version;

use crate::address::{AddressError, ProviderAddress};
use crate::cli_config::ConfigurationError;
use crate::constraint::{ConstraintError, VersionConstraint};
use crate::hashes::PackageHash;
use crate::http::FetchError;
use crate::limits::{LOCK_TIMEOUT, PACKAGE_BYTES};
use crate::platform::Platform;
use crate::verification::VerificationError;

/// Why a provider could not be installed. [`InstallError::advice`] suggests a fix.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// The address is invalid.
    #[error(transparent)]
    Address(#[from] AddressError),
    /// The version constraint is invalid.
    #[error(transparent)]
    Constraint(#[from] ConstraintError),
    /// The user's configuration cannot be used.
    #[error(transparent)]
    Configuration(#[from] ConfigurationError),
    /// An environment variable is invalid.
    #[error("invalid value {value:?} for {name}: expected a positive integer")]
    Setting {
        /// The name of the variable.
        name: &'static str,
        /// The invalid value.
        value: String,
    },
    /// A request failed.
    #[error(transparent)]
    Fetch(#[from] FetchError),
    /// The response is invalid.
    #[error("invalid response from {place}: {reason}")]
    Answer {
        /// The requested URL.
        place: String,
        /// The cause.
        reason: String,
    },
    /// The host is not a provider registry.
    #[error("{host} is not a provider registry: {place} does not list the \"providers.v1\" service")]
    NoRegistry {
        /// The host.
        host: String,
        /// The service discovery URL, or the setting that overrides it.
        place: String,
    },
    /// No source has the provider.
    #[error("provider {address} was not found in {}", asked.join(" or "))]
    UnknownProvider {
        /// The provider.
        address: ProviderAddress,
        /// The sources that were searched.
        asked: Vec<String>,
    },
    /// No installation method matches the provider.
    #[error("no `provider_installation` method in {file} matches {address}")]
    NoSource {
        /// The provider.
        address: ProviderAddress,
        /// The configuration file.
        file: String,
    },
    /// The matching installation method is not supported. denobridge supports all methods that OpenTofu defines.
    #[error("cannot install {address}: the `{kind}` method in {file} is not supported")]
    UnsupportedSource {
        /// The provider.
        address: ProviderAddress,
        /// The installation method.
        kind: String,
        /// The configuration file.
        file: String,
    },
    /// No version matches the constraint.
    #[error("could not find {}: {}", describe_requirement(address, constraint), describe_latest(asked, newest.as_ref(), pre_release.as_ref()))]
    NoVersion {
        /// The provider.
        address: ProviderAddress,
        /// The version constraint.
        constraint: VersionConstraint,
        /// The sources that were searched.
        asked: Vec<String>,
        /// The latest stable version.
        newest: Option<Version>,
        /// The latest pre-release, if there is no stable version.
        pre_release: Option<Version>,
    },
    /// The version is not available for this platform.
    #[error("{address} {version} is not available for {platform} in {}", asked.join(" or "))]
    NoPackage {
        /// The provider.
        address: ProviderAddress,
        /// The version.
        version: Version,
        /// This platform.
        platform: Platform,
        /// The sources that were searched.
        asked: Vec<String>,
        /// The supported platforms, if known.
        available: Vec<String>,
    },
    /// The provider uses an unsupported plugin protocol.
    #[error("{address} {version} requires plugin protocol {}, but only 5 and 6 are supported", protocols.join(", "))]
    Protocol {
        /// The provider.
        address: ProviderAddress,
        /// The version.
        version: Version,
        /// The protocol versions that the registry lists.
        protocols: Vec<String>,
        /// The latest version that supports protocol 5 or 6.
        closest: Option<Version>,
    },
    /// The provider is not installed, and network access is disabled.
    #[error("could not find {} locally, and network access is disabled", describe_requirement(address, constraint))]
    Offline {
        /// The provider.
        address: ProviderAddress,
        /// The version constraint.
        constraint: VersionConstraint,
    },
    /// The checksum or signature is invalid.
    #[error("failed to verify {address} {version} from {place}: {reason}")]
    Unverified {
        /// The provider.
        address: ProviderAddress,
        /// The version.
        version: Version,
        /// The package's URL or path.
        place: String,
        /// The cause.
        reason: VerificationError,
    },
    /// The package matches none of the recorded hashes.
    #[error(
        "{address} {version} from {place} does not match the recorded checksums: found {}, expected one of \
                 {}",
        format_hashes(found),
        format_hashes(recorded)
    )]
    NotAsRecorded {
        /// The provider.
        address: ProviderAddress,
        /// The version.
        version: Version,
        /// The package's URL or path.
        place: String,
        /// The computed hashes.
        found: Vec<PackageHash>,
        /// The recorded hashes.
        recorded: Vec<PackageHash>,
    },
    /// The archive cannot be unpacked.
    #[error("failed to unpack {place}: {reason}")]
    Archive {
        /// The package's URL or path.
        place: String,
        /// The cause.
        reason: String,
    },
    /// The package contains no provider executable.
    #[error("no provider executable starting with {prefix:?} was found in {place}")]
    NoExecutable {
        /// The folder, or where the archive came from.
        place: String,
        /// The expected file name prefix.
        prefix: String,
    },
    /// The path of a local provider is invalid.
    #[error("invalid provider path {given:?}: {reason}")]
    LocalPath {
        /// The path as given.
        given: String,
        /// The cause.
        reason: String,
    },
    /// No cache folder is available.
    #[error("cannot determine the provider cache directory")]
    NoFolder,
    /// A file cannot be read or written.
    #[error("{}: {error}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The operating system's error.
        #[source]
        error: io::Error,
    },
    /// Waiting for another process to install the provider timed out.
    #[error("timed out after {}s waiting for another process to release {}", limit.as_secs(), path.display())]
    Locked {
        /// The lock file.
        path: PathBuf,
        /// The timeout.
        limit: Duration,
    },
    /// The unpacked archive exceeds the size limit.
    #[error("the archive from {place} unpacks to more than {limit} bytes")]
    TooLarge {
        /// The package's URL or path.
        place: String,
        /// The size limit in bytes.
        limit: u64,
    },
}

fn format_hashes(hashes: &[PackageHash]) -> String {
    hashes.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn describe_requirement(address: &ProviderAddress, constraint: &VersionConstraint) -> String {
    match constraint.exact() {
        Some(version) => format!("{address} {version}"),
        None if constraint.is_any() => format!("a stable version of {address}"),
        None => format!("a version of {address} matching {constraint}"),
    }
}

fn describe_latest(searched: &[String], newest: Option<&Version>, pre_release: Option<&Version>) -> String {
    let places = searched.join(" and ");
    match (newest, pre_release) {
        (Some(newest), _) => format!("the latest version in {places} is {newest}"),
        (None, Some(pre_release)) => {
            format!("only pre-releases are available in {places}; the latest is {pre_release}")
        }
        (None, None) => format!("no versions are available in {places}"),
    }
}

impl InstallError {
    pub(crate) fn io(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |error| Self::Io { path, error }
    }

    /// Returns `true` if the source was unreachable, so that an installed version may be used instead.
    pub(crate) fn is_unreachable(&self) -> bool {
        matches!(self, Self::Fetch(error) if error.is_transient())
    }

    /// Returns a suggested fix, or an empty string if there is none.
    #[must_use]
    pub fn advice(&self) -> String {
        match self {
            Self::Fetch(error) => crate::http::hint(error),
            Self::Address(_) => "use [HOSTNAME/][NAMESPACE/]TYPE, for example hashicorp/random".into(),
            Self::Constraint(_) => "use a constraint such as 1.2.3, \">= 1.2, < 2.0\" or \"~> 1.2\"".into(),
            Self::Configuration(error) => error.advice().into(),
            Self::NoRegistry { host, .. } => format!(
                "check the hostname in the address. If {host} is unreachable, configure a `network_mirror` or \
                 `filesystem_mirror` in the Terraform CLI configuration."
            ),
            Self::UnknownProvider { address, .. } => unknown_provider_hint(address),
            Self::NoSource { .. } => "add an installation method whose `include` matches the provider".into(),
            Self::UnsupportedSource { .. } => {
                "use `direct`, `network_mirror` or `filesystem_mirror` for this provider".into()
            }
            Self::NoVersion { pre_release: Some(version), newest: None, .. } => {
                format!("to use a pre-release, specify its exact version: {version}")
            }
            Self::NoVersion { .. } => "select another version, or omit the version to use the latest".into(),
            Self::NoPackage { available, .. } if available.is_empty() => "select another version".into(),
            Self::NoPackage { available, .. } => {
                format!("select another version; this version is only available for {}", available.join(", "))
            }
            Self::Protocol { closest: Some(version), .. } => format!("use version {version}"),
            Self::Protocol { closest: None, .. } => "no published version of this provider is compatible".into(),
            Self::Offline { .. } => {
                "install the provider once with network access, or add it to a `filesystem_mirror`".into()
            }
            Self::Unverified { reason, .. } => reason.hint(),
            Self::NotAsRecorded { .. } => {
                "the package may have been tampered with. If the change is intentional, or the SDK was generated on a \
                 platform that this source does not have, run `pulumi package add` again. An unpacked directory cannot \
                 match a zh: checksum; use the packed archive instead."
                    .into()
            }
            Self::Archive { .. } => "select another version, or report the corrupt package to its author".into(),
            Self::NoExecutable { .. } => {
                "add the executable to the directory, or report the incomplete package to its author".into()
            }
            Self::LocalPath { .. } => "specify an executable whose name starts with \"terraform-provider-\"".into(),
            Self::NoFolder => "set HOME, PULUMI_HOME or PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR".into(),
            Self::Io { error, .. } if error.kind() == io::ErrorKind::StorageFull => {
                "free some disk space, or set PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR to a directory on another disk".into()
            }
            Self::Locked { .. } => format!("stop the other process, or increase {LOCK_TIMEOUT}"),
            Self::TooLarge { .. } => format!("if this size is expected, increase {PACKAGE_BYTES}"),
            Self::Io { .. } | Self::Setting { .. } | Self::Answer { .. } => String::new(),
        }
    }

    /// Returns `true` if the message ends with its own hint, which is more specific than the advice for its variant.
    fn has_hint(&self) -> bool {
        match self {
            Self::Address(error) => error.has_hint(),
            Self::Configuration(error) => error.has_hint(),
            // The hint is embedded in `reason`, because adding a field to this public variant would be a breaking
            // change.
            Self::LocalPath { reason, .. } => hint_offset(reason).is_some(),
            _ => false,
        }
    }

    /// Formats the error with its `hint:` line.
    #[must_use]
    pub fn report(&self) -> String {
        let message = self.to_string();
        let advice = self.advice();
        if advice.is_empty() || self.has_hint() {
            return message;
        }

        Hinted::new(message).or_hint(advice).to_string()
    }
}

fn unknown_provider_hint(address: &ProviderAddress) -> String {
    let other_registry = if address.hostname == crate::address::DEFAULT_HOST {
        format!(
            " The default registry is {}; for HashiCorp's registry, use registry.terraform.io/{}/{}.",
            address.hostname, address.namespace, address.provider_type
        )
    } else {
        String::new()
    };

    format!(
        "check the spelling of the namespace and type.{other_registry} A private registry may hide \
                 providers that your token cannot read."
    )
}
