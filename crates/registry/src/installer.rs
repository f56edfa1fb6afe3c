//! Resolves an address and a version constraint to an executable.
//!
//! 1. Use the `dev_overrides` folder, if one is configured.
//! 2. Select the latest matching version. Offline, use the latest installed version and warn.
//! 3. Look in the provider cache, then in Terraform's plugin cache, then download from the provider's sources.
//!    Offline, fall back to a copy that the Go bridge installed.
//! 4. Verify the signed checksum list, and the hashes recorded when the package was added.

mod fetch;
mod platforms;

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use semver::Version;

use crate::address::ProviderAddress;
use crate::cache::{Cache, EntryState};
use crate::cli_config::{CliConfig, ConfigurationError, InstallationMethod, MethodKind, implied_mirrors};
use crate::constraint::VersionConstraint;
use crate::environment::Environment;
use crate::error::InstallError;
use crate::executable;
use crate::hashes::PackageHash;
use crate::http::HttpClient;
use crate::platform::Platform;
use crate::source::{FilesystemMirror, ListedVersion, NetworkMirror, OciMirror, PackageLocation, Registry, Source};
use crate::verification::SignaturePolicy;

pub use platforms::Checksums;

/// The provider to install.
#[derive(Clone, Debug)]
pub struct Requirement {
    /// The provider.
    pub address: ProviderAddress,
    /// The version constraint.
    pub constraint: VersionConstraint,
    /// The hashes that were recorded when the package was added. The package must match one of them, unless the list is
    /// empty or describes another platform's package.
    pub recorded: Vec<PackageHash>,
    /// Disables network access.
    pub offline: bool,
}

impl Requirement {
    /// Creates a requirement without recorded hashes.
    #[must_use]
    pub fn new(address: ProviderAddress, constraint: VersionConstraint) -> Self {
        Self { address, constraint, recorded: Vec::new(), offline: false }
    }

    /// Parses an address and a version constraint.
    ///
    /// # Errors
    /// Fails if either is invalid.
    pub fn parse(address: &str, version: &str) -> Result<Self, InstallError> {
        Ok(Self::new(ProviderAddress::parse(address)?, VersionConstraint::parse(version)?))
    }

    fn allows_source(&self, source: &Source) -> bool {
        !self.offline || !source.is_remote()
    }
}

/// A provider that can be run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstalledProvider {
    /// The executable.
    pub path: PathBuf,
    /// The version, or 0.0.0 for a development override.
    pub version: Version,
    /// The known hashes, which may cover only this platform; see [`Installer::checksums`]. Empty for a development
    /// override.
    pub hashes: Vec<PackageHash>,
    /// Warnings for the user, without secrets.
    pub warnings: Vec<String>,
}

/// Installs providers according to the user's CLI configuration.
#[derive(Debug)]
pub struct Installer {
    environment: Environment,
    configuration: Arc<CliConfig>,
    policy: SignaturePolicy,
    platform: Platform,
    cache: Cache,
    hash_only_to_verify: bool,
    /// The HTTP client, created lazily so that using a cached provider does not load certificates.
    http: OnceLock<HttpClient>,
}

/// The selected version, with warnings about the selection.
struct SelectedVersion {
    version: Version,
    warnings: Vec<String>,
}

/// The state of a version in the cache.
enum CacheLookup {
    /// The provider is installed and matches its record.
    Hit(InstalledProvider),
    /// The provider differs from its record. The string describes the difference.
    Changed(String),
    /// The provider is missing or does not match the required hashes.
    Miss,
}

impl Installer {
    /// Loads the Terraform or OpenTofu CLI configuration. Does not use the network or write files.
    ///
    /// # Errors
    /// Fails if the configuration is invalid.
    pub fn from_environment(environment: &Environment) -> Result<Self, InstallError> {
        let mut configuration = CliConfig::load(environment)?;
        configuration.limits = configuration.limits.with_overrides(environment)?;

        let platform = Platform::current();
        Ok(Self {
            environment: environment.clone(),
            configuration: Arc::new(configuration),
            policy: SignaturePolicy::from_environment(environment),
            cache: Cache::from_environment(environment, platform.clone())?,
            platform,
            hash_only_to_verify: false,
            http: OnceLock::new(),
        })
    }

    /// Stores file checksums in `dir` when the provider cache is read-only, so that later runs need not hash again.
    #[must_use]
    pub fn with_checksum_fallback(self, dir: PathBuf) -> Self {
        Self { cache: self.cache.with_fallback(dir), ..self }
    }

    /// Skips hashing an unpacked provider in a mirror or plugin cache if there are no [`Requirement::recorded`] hashes
    /// to verify. [`InstalledProvider::hashes`] is then empty.
    #[must_use]
    pub fn hash_only_to_verify(self) -> Self {
        Self { hash_only_to_verify: true, ..self }
    }

    /// Finds a provider, and installs it if needed.
    ///
    /// # Errors
    /// Fails if the provider is unavailable or cannot be verified.
    pub async fn install(&self, requirement: &Requirement) -> Result<InstalledProvider, InstallError> {
        self.install_recorded_for(requirement, &[]).await
    }

    /// Finds or installs a provider that matches the recorded hashes, if there are any.
    async fn resolve(&self, requirement: &Requirement) -> Result<InstalledProvider, InstallError> {
        let mut warnings = self.configuration.warnings.clone();
        if let Some(dir) = self.configuration.dev_overrides.get(&requirement.address) {
            return self.apply_dev_override(requirement, dir, warnings);
        }

        // An exact version that is already cached needs no sources, and therefore no network access.
        if let Some(version) = requirement.constraint.exact()
            && let CacheLookup::Hit(installed) = self.lookup_cached(requirement, version).await?
        {
            warnings.extend(installed.warnings.clone());
            return Ok(InstalledProvider { warnings, ..installed });
        }

        let sources = self.sources(&requirement.address)?;
        let selected = self.select_version(requirement, &sources).await?;
        let mut installed = self.get_or_download(requirement, &selected.version, &sources).await?;

        warnings.extend(selected.warnings);
        warnings.append(&mut installed.warnings);
        Ok(InstalledProvider { warnings, ..installed })
    }

    /// Applies `dev_overrides`, which ignores versions and hashes.
    fn apply_dev_override(
        &self,
        requirement: &Requirement,
        dir: &Path,
        mut warnings: Vec<String>,
    ) -> Result<InstalledProvider, InstallError> {
        let address = &requirement.address;
        let location = format!("{} (dev_overrides)", dir.display());
        let path = executable::find_required(dir, &address.provider_type, &location)?;

        warnings.push(format!(
            "using {} from {} because of `dev_overrides` in the CLI configuration; versions and checksums are \
                 not verified",
            address.for_display(),
            dir.display()
        ));
        Ok(InstalledProvider { path, version: Version::new(0, 0, 0), hashes: Vec::new(), warnings })
    }

    fn http_client(&self) -> Result<HttpClient, InstallError> {
        if let Some(http) = self.http.get() {
            return Ok(http.clone());
        }

        let http = HttpClient::new(&self.environment, self.configuration.limits.clone())?;
        Ok(self.http.get_or_init(|| http).clone())
    }

    /// Returns the provider's sources, in order of precedence.
    fn sources(&self, address: &ProviderAddress) -> Result<Vec<Source>, InstallError> {
        let Some(installation) = &self.configuration.installation else { return self.implied_sources(address) };

        let mut sources = Vec::new();
        for InstallationMethod { kind, .. } in installation.methods.iter().filter(|method| method.applies_to(address)) {
            sources.push(self.build_source(kind.clone(), address, &installation.file)?);
        }

        if sources.is_empty() {
            return Err(InstallError::NoSource { address: address.clone(), file: installation.file.clone() });
        }
        Ok(sources)
    }

    /// Returns the default sources: implied local mirrors, or the registry if none of them has the provider.
    fn implied_sources(&self, address: &ProviderAddress) -> Result<Vec<Source>, InstallError> {
        let mirrors: Vec<_> = implied_mirrors(&self.environment)
            .into_iter()
            .map(FilesystemMirror::implied)
            .filter(|mirror| mirror.contains(address))
            .map(Source::FilesystemMirror)
            .collect();
        if !mirrors.is_empty() {
            return Ok(mirrors);
        }

        let registry = self.build_source(MethodKind::Direct { download_retries: None }, address, "")?;
        Ok(vec![registry])
    }

    /// Returns the provider's registry if an implied mirror shadows it. The registry may still be needed for a package
    /// that matches the recorded hashes.
    fn implied_registry(&self, address: &ProviderAddress, sources: &[Source]) -> Option<Source> {
        if self.configuration.installation.is_some() || sources.iter().any(Source::is_remote) {
            return None;
        }

        self.build_source(MethodKind::Direct { download_retries: None }, address, "").ok()
    }

    fn build_source(&self, method: MethodKind, address: &ProviderAddress, file: &str) -> Result<Source, InstallError> {
        let configuration = &self.configuration;

        Ok(match method {
            MethodKind::Direct { download_retries } => {
                let registry = Registry::new(
                    &address.hostname,
                    self.http_client()?,
                    Arc::clone(configuration),
                    self.policy,
                    download_retries,
                );
                Source::Registry(registry)
            }
            MethodKind::NetworkMirror { url, download_retries, trusts_all_hashes } => {
                let http = self.http_client()?;
                Source::NetworkMirror(NetworkMirror::new(url, http, configuration, download_retries, trusts_all_hashes))
            }
            MethodKind::FilesystemMirror { dir } => Source::FilesystemMirror(FilesystemMirror::configured(dir)),
            MethodKind::OciMirror { template } => {
                let repository = template.resolve_template(address).map_err(|reason| {
                    ConfigurationError::new(file, format!("invalid `repository_template`: {reason}"))
                })?;
                Source::OciMirror(OciMirror::new(repository, self.http_client()?, configuration, &self.environment))
            }
        })
    }

    async fn select_version(
        &self,
        requirement: &Requirement,
        sources: &[Source],
    ) -> Result<SelectedVersion, InstallError> {
        if let Some(version) = requirement.constraint.exact() {
            return Ok(SelectedVersion { version: version.clone(), warnings: Vec::new() });
        }

        let allowed: Vec<&Source> = sources.iter().filter(|source| requirement.allows_source(source)).collect();
        let result = if allowed.is_empty() {
            Err(offline_error(requirement))
        } else {
            self.latest_available(requirement, &allowed).await
        };

        match result {
            Err(error) if requirement.offline || error.is_unreachable() => self.latest_installed(requirement, error),
            result => result,
        }
    }

    /// Returns the latest matching version in any source.
    async fn latest_available(
        &self,
        requirement: &Requirement,
        sources: &[&Source],
    ) -> Result<SelectedVersion, InstallError> {
        let (listed, warnings) = list_versions(&requirement.address, sources).await?;

        match requirement.constraint.newest(listed.iter().map(|listed| &listed.version)) {
            Some(version) => Ok(SelectedVersion { version: version.clone(), warnings }),
            None => Err(no_version_error(requirement, sources, &listed)),
        }
    }

    /// Selects the latest installed version when the sources cannot be queried. Returns `error` if none matches.
    fn latest_installed(
        &self,
        requirement: &Requirement,
        error: InstallError,
    ) -> Result<SelectedVersion, InstallError> {
        let address = &requirement.address;
        let mut installed = self.cache.versions(address);
        if let Some(mirror) = self.plugin_cache()
            && let Some(versions) = mirror.versions_for_platform(address, &self.platform)
        {
            installed.extend(versions);
        }

        let Some(version) = requirement.constraint.newest(&installed) else { return Err(error) };

        let reason = if requirement.offline { "network access is disabled".to_owned() } else { error.to_string() };
        let warning = format!(
            "using {} {version}, the latest installed version; could not check for a newer one: {reason}",
            address.for_display()
        );
        Ok(SelectedVersion { version: version.clone(), warnings: vec![warning] })
    }

    fn plugin_cache(&self) -> Option<FilesystemMirror> {
        self.configuration.plugin_cache.clone().map(FilesystemMirror::implied)
    }

    /// Looks up a version in the cache.
    async fn lookup_cached(&self, requirement: &Requirement, version: &Version) -> Result<CacheLookup, InstallError> {
        let entry = self.cache.entry(&requirement.address, version);
        let state = {
            let entry = entry.clone();
            run_blocking(move || entry.check()).await?
        };

        match state {
            EntryState::Valid(record) if matches_recorded_hashes(requirement, &record.accepted_hashes()) => {
                let provider = fetch::provider_from_entry(&requirement.address, version, &entry, &record)?;
                Ok(CacheLookup::Hit(provider))
            }
            EntryState::Valid(_) | EntryState::Missing => Ok(CacheLookup::Miss),
            EntryState::Changed(change) => Ok(CacheLookup::Changed(change)),
        }
    }

    /// Returns an installed version, or downloads it.
    async fn get_or_download(
        &self,
        requirement: &Requirement,
        version: &Version,
        sources: &[Source],
    ) -> Result<InstalledProvider, InstallError> {
        let address = &requirement.address;
        let mut warnings = Vec::new();

        match self.lookup_cached(requirement, version).await? {
            CacheLookup::Hit(installed) => return Ok(installed),
            CacheLookup::Changed(change) => warnings.push(format!(
                "reinstalled {} {version} because the cached copy was modified: {change}",
                address.for_display()
            )),
            CacheLookup::Miss => {}
        }

        if let Some(installed) = self.find_in_plugin_cache(requirement, version).await {
            return Ok(installed);
        }

        // A copy that the Go bridge installed has no install record, so only prefer it to a download if the recorded
        // hashes can verify it.
        if !requirement.recorded.is_empty()
            && let Some(installed) = self.find_in_go_cache(requirement, version).await
        {
            return Ok(installed);
        }

        let mut installed = match self.download(requirement, version, sources).await {
            // Without access to the sources, use the Go bridge's copy as a last resort.
            Err(error) if error.is_unreachable() || matches!(error, InstallError::Offline { .. }) => {
                let Some(installed) = self.find_in_go_cache(requirement, version).await else { return Err(error) };
                warnings.push(format!(
                    "using {} {version} from the provider cache without verifying it: {error}",
                    address.for_display()
                ));
                installed
            }
            result => result?,
        };

        installed.warnings.append(&mut warnings);
        Ok(installed)
    }

    /// Installs a version from the first source that has it.
    async fn download(
        &self,
        requirement: &Requirement,
        version: &Version,
        sources: &[Source],
    ) -> Result<InstalledProvider, InstallError> {
        let allowed: Vec<&Source> = sources.iter().filter(|source| requirement.allows_source(source)).collect();

        for (index, source) in allowed.iter().enumerate() {
            let Some(package) = source.find_package(&requirement.address, version, &self.platform).await? else {
                continue;
            };

            let is_folder = matches!(package.content, PackageLocation::Folder(_));
            return match self.fetch(requirement, package).await {
                // An unpacked directory can never match a `zh:` hash, which may be all that another platform recorded.
                // Look for a matching package in the remaining sources before reporting the mismatch.
                Err(error @ InstallError::NotAsRecorded { .. }) if is_folder => {
                    let registry = self.implied_registry(&requirement.address, sources);
                    let fallbacks = allowed.iter().copied().skip(index + 1).chain(&registry).collect();
                    self.install_from_fallback(requirement, version, source, fallbacks).await.ok_or(error)
                }
                result => result,
            };
        }

        // A remote source that was skipped in offline mode may have the package.
        if allowed.len() < sources.len() {
            let pinned = Requirement { constraint: VersionConstraint::exactly(version), ..requirement.clone() };
            return Err(offline_error(&pinned));
        }
        Err(self.not_found_error(requirement, version, &allowed).await)
    }

    /// Looks for a package that matches the recorded hashes in the sources after `skipped`.
    async fn install_from_fallback(
        &self,
        requirement: &Requirement,
        version: &Version,
        skipped: &Source,
        fallbacks: Vec<&Source>,
    ) -> Option<InstalledProvider> {
        for source in fallbacks.into_iter().filter(|source| requirement.allows_source(source)) {
            if let Ok(Some(package)) = source.find_package(&requirement.address, version, &self.platform).await
                && let Ok(mut installed) = self.fetch(requirement, package).await
            {
                installed.warnings.push(format!(
                    "using {} {version} from {}, because the unpacked copy in {} matches no recorded checksum",
                    requirement.address.for_display(),
                    source.describe(),
                    skipped.describe()
                ));
                return Some(installed);
            }
        }
        None
    }

    /// Looks for a copy that the Go bridge installed. A copy that fails the recorded hashes is ignored.
    async fn find_in_go_cache(&self, requirement: &Requirement, version: &Version) -> Option<InstalledProvider> {
        let entry = self.cache.entry(&requirement.address, version);
        if !entry.is_missing_record() {
            return None;
        }

        // Wait for the lock, because the Go bridge unpacks in place while holding it. Ignore errors other than a
        // timeout, since a read-only cache cannot be locked.
        let lock = entry.lock(&self.configuration.limits).await;
        if matches!(lock, Err(InstallError::Locked { .. })) {
            return None;
        }

        self.use_external_dir(requirement, version, entry.dir(), Vec::new()).await.ok()
    }

    /// Looks in Terraform's plugin cache, which Terraform has verified. Entries that fail the recorded hashes are
    /// ignored.
    async fn find_in_plugin_cache(&self, requirement: &Requirement, version: &Version) -> Option<InstalledProvider> {
        let cache = self.plugin_cache()?;
        let package = cache.find_package(&requirement.address, version, &self.platform).ok()??;

        match package.content {
            PackageLocation::Folder(dir) => self.use_external_dir(requirement, version, dir, Vec::new()).await.ok(),
            PackageLocation::Download { .. } | PackageLocation::Archive(_) => None,
        }
    }

    /// Builds the error for a package that no source has, distinguishing a missing version from a missing platform.
    async fn not_found_error(
        &self,
        requirement: &Requirement,
        version: &Version,
        searched: &[&Source],
    ) -> InstallError {
        let listed = match list_versions(&requirement.address, searched).await {
            Ok((listed, _)) => listed,
            Err(error) => return error,
        };

        match listed.iter().find(|listed| listed.version == *version) {
            Some(listed) => InstallError::NoPackage {
                address: requirement.address.clone(),
                version: version.clone(),
                platform: self.platform.clone(),
                asked: source_locations(searched),
                available: listed.platforms.clone(),
            },
            None => no_version_error(requirement, searched, &listed),
        }
    }
}

/// Lists the versions of all sources.
async fn list_versions(
    address: &ProviderAddress,
    sources: &[&Source],
) -> Result<(Vec<ListedVersion>, Vec<String>), InstallError> {
    let mut listed = Vec::new();
    let mut warnings = Vec::new();
    let mut is_known = false;

    for source in sources {
        let Some(versions) = source.versions(address).await? else { continue };
        is_known = true;
        listed.extend(versions.listed);

        let location = source.describe();
        for warning in versions.warnings {
            warnings.push(format!("warning from {location}: {warning}"));
        }
    }

    if !is_known {
        return Err(InstallError::UnknownProvider { address: address.clone(), asked: source_locations(sources) });
    }
    Ok((listed, warnings))
}

fn source_locations(sources: &[&Source]) -> Vec<String> {
    sources.iter().map(|source| source.describe()).collect()
}

fn no_version_error(requirement: &Requirement, searched: &[&Source], listed: &[ListedVersion]) -> InstallError {
    let (released, unreleased): (Vec<_>, Vec<_>) =
        listed.iter().map(|listed| listed.version.clone()).partition(|version| version.pre.is_empty());

    InstallError::NoVersion {
        address: requirement.address.clone(),
        constraint: requirement.constraint.clone(),
        asked: source_locations(searched),
        newest: released.into_iter().max(),
        pre_release: unreleased.into_iter().max(),
    }
}

fn offline_error(requirement: &Requirement) -> InstallError {
    InstallError::Offline { address: requirement.address.clone(), constraint: requirement.constraint.clone() }
}

/// Returns `true` if any hash matches the recorded ones, or none are recorded.
fn matches_recorded_hashes(requirement: &Requirement, hashes: &[PackageHash]) -> bool {
    requirement.recorded.is_empty() || requirement.recorded.iter().any(|recorded| hashes.contains(recorded))
}

/// Runs file operations on a blocking thread.
async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, InstallError> + Send + 'static,
) -> Result<T, InstallError> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) => Err(InstallError::Io { path: PathBuf::new(), error: std::io::Error::other(error) }),
    }
}
