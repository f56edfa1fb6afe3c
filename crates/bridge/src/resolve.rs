//! Resolves a provider request to an executable or a running provider.

use std::path::PathBuf;

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_package_support::paths::stored_path;
use denobridge_pulumi::PackageError;
use denobridge_registry::{Environment, InstallError, Installer, LocalProvider, PackageHash, Platform, Requirement};
use denobridge_terraform::launch::Reattach;
use semver::Version;

use super::parameter::ProviderRecord;
use super::{ProviderSpec, StartReason, reattach};
use crate::cache;

/// The module name in log entries.
const LOG_MODULE: &str = "registry";

/// The placeholder version of a provider under development.
const DEV_VERSION: Version = Version::new(0, 0, 0);

/// How to reach a provider.
#[derive(Debug)]
pub(super) enum ProviderLocation {
    /// Start this executable.
    Program(PathBuf),
    /// Attach to a running process.
    Running(Reattach),
}

#[derive(Debug)]
pub(super) struct ResolvedProvider {
    /// The display name, such as `hashicorp/random 3.6.3`.
    pub(super) title: String,
    /// The provider type, from the address or from the file name after `terraform-provider-`.
    pub(super) name: String,
    /// The publisher. `None` for a local provider.
    pub(super) namespace: Option<String>,
    /// The provider's version, or 0.0.0 if it is unknown.
    pub(super) version: Version,
    pub(super) location: ProviderLocation,
    /// The reference to store in the SDK.
    pub(super) record: ProviderRecord,
}

impl ResolvedProvider {
    /// Returns the checksums of the installation. Empty if the provider was not verified.
    pub(super) fn checksums(&self) -> &[PackageHash] {
        match &self.record {
            ProviderRecord::Remote { hashes, .. } => hashes,
            ProviderRecord::Local { .. } => &[],
        }
    }

    /// Returns the source address, or the provider type for a local provider.
    pub(super) fn address(&self) -> String {
        match &self.record {
            ProviderRecord::Remote { address, .. } => address.clone(),
            ProviderRecord::Local { .. } => self.name.clone(),
        }
    }
}

/// Resolves a provider and installs it if necessary.
///
/// # Errors
/// Fails if the request is invalid or the provider is unavailable.
pub(super) async fn resolve_provider(
    call: &Call,
    spec: &ProviderSpec,
    reason: StartReason,
    environment: &Environment,
) -> Result<ResolvedProvider, PackageError> {
    let to_package_error = |error: InstallError| match error {
        InstallError::Address(_) | InstallError::Constraint(_) => PackageError::InvalidParameter(error.report()),
        _ => PackageError::Unavailable(error.report()),
    };

    let (address, versions, hashes, platforms) = match spec {
        ProviderSpec::Local { path } => {
            let local = LocalProvider::find(path, environment).map_err(to_package_error)?;
            return Ok(resolve_local(local, environment));
        }
        ProviderSpec::Remote { address, versions, hashes, platforms } => (address, versions, hashes, platforms),
    };

    let mut requirement = Requirement::parse(address, versions).map_err(to_package_error)?;
    requirement.recorded = hashes.clone();

    // A provider that is already running, for example in a debugger, needs no installation.
    let running =
        reattach::find_reattach_config(&requirement.address, environment).map_err(PackageError::InvalidParameter)?;
    if let Some(running) = running {
        return Ok(resolve_attached(requirement, running));
    }

    // A provider under development is never in a registry, but `dev_overrides` or a local mirror may supply it.
    let is_unreleased = requirement.constraint.exact() == Some(&DEV_VERSION) && hashes.is_empty();
    requirement.offline = is_unreleased;

    let name = requirement.address.for_display();
    match resolve_installed(call, requirement, platforms, reason, environment).await {
        Err(
            InstallError::Offline { .. }
            | InstallError::NoSource { .. }
            | InstallError::UnknownProvider { .. }
            | InstallError::NoVersion { .. },
        ) if is_unreleased => {
            let message = format!(
                "the SDK was generated from a development build of {name} (version 0.0.0), but no such build is \
                 configured"
            );
            let hint = format!(
                "add the provider to `dev_overrides` in the CLI configuration, set {}, or regenerate the SDK from a \
                 released version",
                reattach::env_var_names()
            );
            Err(PackageError::Unavailable(Hinted::new(message).or_hint(hint).to_string()))
        }
        result => result.map_err(to_package_error),
    }
}

fn resolve_attached(requirement: Requirement, running: Reattach) -> ResolvedProvider {
    let address = requirement.address;
    ResolvedProvider {
        title: address.for_display(),
        record: ProviderRecord::Remote {
            address: address.to_string(),
            version: DEV_VERSION.to_string(),
            hashes: Vec::new(),
            platforms: Vec::new(),
        },
        name: address.provider_type,
        namespace: Some(address.namespace),
        version: DEV_VERSION,
        location: ProviderLocation::Running(running),
    }
}

#[expect(clippy::result_large_err, reason = "errors are rare, and callers match on their fields")]
async fn resolve_installed(
    call: &Call,
    requirement: Requirement,
    platforms: &[Platform],
    reason: StartReason,
    environment: &Environment,
) -> Result<ResolvedProvider, InstallError> {
    let mut installer = Installer::from_environment(environment)?;

    // If the provider cache is read-only, store file checksums elsewhere so that later runs need not hash again.
    if let Some(root) = cache::root(environment) {
        installer = installer.with_checksum_fallback(root.join(cache::CHECKSUMS_DIR));
    }

    // An existing SDK records no new checksums, so hashing is only needed to verify the stored ones.
    if reason == StartReason::Run {
        installer = installer.hash_only_to_verify();
    }

    let install = installer.install_recorded_for(&requirement, platforms);
    let installed = denobridge_http::progress::report_to(call.progress_sink().clone(), install).await?;

    let mut warnings = installed.warnings.clone();
    let (version, hashes, platforms) = match reason {
        StartReason::Add => {
            // A new SDK pins the selected version and its checksums.
            let checksums = installer.checksums(&requirement, &installed).await;
            warnings.extend(checksums.warnings);
            (installed.version, checksums.hashes, checksums.platforms)
        }
        StartReason::Run => {
            // Pulumi expects the version that the SDK pins, even if `dev_overrides` supplied a different executable.
            let version = requirement.constraint.exact().cloned().unwrap_or(installed.version);
            (version, installed.hashes, platforms.to_vec())
        }
    };

    for warning in &warnings {
        call.log(LogLevel::Warn, LOG_MODULE, warning);
    }

    let address = requirement.address;
    Ok(ResolvedProvider {
        title: format!("{} {version}", address.for_display()),
        record: ProviderRecord::Remote {
            address: address.to_string(),
            version: version.to_string(),
            hashes,
            platforms,
        },
        name: address.provider_type,
        namespace: Some(address.namespace),
        version,
        location: ProviderLocation::Program(installed.path),
    })
}

fn resolve_local(provider: LocalProvider, environment: &Environment) -> ResolvedProvider {
    ResolvedProvider {
        record: ProviderRecord::Local { path: stored_path(&provider.given, environment) },
        title: provider.given,
        name: provider.name,
        namespace: None,
        version: DEV_VERSION,
        location: ProviderLocation::Program(provider.executable),
    }
}
