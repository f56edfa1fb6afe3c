//! Selects the Deno executable on first use, so plugin startup does not wait for it.

use super::find::{DenoSource, FindError, RELEASE_ORIGIN};
use super::install::{Cache, Installer, ReleaseSource, VersionGuard, cache_folder, fallback_cache};
use super::release::ReleaseDir;
use super::version::{MINIMUM, VersionRequest, query_version};
use semver::Version;
use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;

/// A lazily located Deno executable. Clones share the result.
#[derive(Debug, Clone)]
pub struct Deno(Arc<DenoInner>);

#[derive(Debug)]
struct DenoInner {
    request: DenoRequest,
    resolved: OnceCell<Result<ResolvedDeno, FindError>>,
}

/// The search locations and version requirements for Deno.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct DenoSearch {
    /// The local search locations.
    pub source: DenoSource,
    /// The requested Deno version.
    pub version: VersionRequest,
    /// The download source, or `None` if downloads are disabled.
    pub download: Option<ReleaseSource>,
    /// The download cache directory, if there is one.
    pub cache: Option<PathBuf>,
    /// How long a download may make no progress.
    pub download_limit: Duration,
}

impl DenoSearch {
    /// Creates the default search from environment variables.
    pub fn from_environment() -> Self {
        Self {
            source: DenoSource::from_environment(None),
            version: VersionRequest::Any,
            download: Some(ReleaseSource::new(None)),
            cache: cache_folder(),
            download_limit: super::Limits::default().download,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum DenoRequest {
    /// Uses this executable without validating it.
    Path(PathBuf),
    Search(DenoSearch),
    Unavailable(String),
}

#[derive(Debug, Clone)]
struct ResolvedDeno {
    program: PathBuf,
    /// Keeps a downloaded version from being removed.
    _in_use: Option<VersionGuard>,
}

impl From<PathBuf> for Deno {
    /// Uses this executable without validating it.
    fn from(program: PathBuf) -> Self {
        Self::from_request(DenoRequest::Path(program))
    }
}

impl From<&Path> for Deno {
    fn from(program: &Path) -> Self {
        program.to_owned().into()
    }
}

impl From<DenoSearch> for Deno {
    fn from(search: DenoSearch) -> Self {
        Self::from_request(DenoRequest::Search(search))
    }
}

impl From<FindError> for Deno {
    /// Makes every script fail with `error`.
    fn from(error: FindError) -> Self {
        let deno = Self::from_request(DenoRequest::Unavailable(error.to_string()));
        // Setting a new cell cannot fail.
        let _ = deno.0.resolved.set(Err(error));
        deno
    }
}

impl Deno {
    fn from_request(request: DenoRequest) -> Self {
        Self(Arc::new(DenoInner { request, resolved: OnceCell::new() }))
    }

    /// Returns the executable, locating or downloading it on the first call. Failures are cached, so each script in a
    /// run does not wait for another attempt.
    ///
    /// # Errors
    /// No suitable Deno is available.
    pub async fn locate(&self) -> Result<PathBuf, FindError> {
        match self.0.resolved.get_or_init(|| self.0.find()).await {
            Ok(deno) => Ok(deno.program.clone()),
            Err(error) => Err(error.clone()),
        }
    }

    /// Returns the executable that [`locate`](Self::locate) would try first. Its version is not checked.
    pub fn candidate(&self) -> Option<PathBuf> {
        match &self.0.request {
            DenoRequest::Path(program) => Some(program.clone()),
            DenoRequest::Search(search) => {
                search.source.find().ok().or_else(|| search.find_installed().map(|installed| installed.program))
            }
            DenoRequest::Unavailable(_) => None,
        }
    }
}

// Compares the requirements, regardless of whether the search has run.
impl PartialEq for Deno {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.request == other.0.request
    }
}

impl Eq for Deno {}

impl Hash for Deno {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.request.hash(state);
    }
}

impl DenoInner {
    async fn find(&self) -> Result<ResolvedDeno, FindError> {
        match &self.request {
            DenoRequest::Path(program) => Ok(ResolvedDeno { program: program.clone(), _in_use: None }),
            DenoRequest::Search(search) => search.find().await,
            DenoRequest::Unavailable(_) => Err(FindError::Missing),
        }
    }
}

impl DenoSearch {
    /// Returns the version of the configured executable if that executable overrides a version request that excludes it.
    ///
    /// Returns `None` for an unusable executable, which [`Deno::locate`] reports.
    pub async fn conflicting_version(&self) -> Option<Version> {
        if self.source.configured.is_none() || !matches!(self.version, VersionRequest::Matching(..)) {
            return None;
        }

        let version = query_version(&self.source.find().ok()?).await.ok()?;
        (!self.version.accepts(&version)).then_some(version)
    }

    async fn find(&self) -> Result<ResolvedDeno, FindError> {
        if let Some(program) = self.source.configured.as_deref().map(Path::new)
            && let Some(release) = ReleaseDir::containing(program)
            && release.bundled_deno().is_some_and(|(bundled, _)| bundled == program)
        {
            return self.find_for_release(program, &release).await;
        }
        if self.source.explicit_path().is_some() {
            return self.find_explicit().await;
        }

        // Use the first matching Deno on PATH. Keep the reason for the first rejection, to show if the download fails.
        let mut on_path = None;
        let mut first_rejection = None;
        let candidates: Vec<PathBuf> = self.source.all_on_path("deno".as_ref()).collect();
        for program in candidates {
            match self.check_version(&program).await {
                Ok(_) => {
                    on_path = Some(ResolvedDeno { program, _in_use: None });
                    break;
                }
                Err(reason) => first_rejection = first_rejection.or(Some(reason)),
            }
        }

        let find_local = || on_path.or_else(|| self.find_installed().map(ResolvedDeno::from));

        // For `latest`, a local version is only a fallback for a failed download.
        if matches!(self.version, VersionRequest::Latest) && self.download.is_some() {
            return self.download(first_rejection).await.or_else(|error| find_local().ok_or(error));
        }

        match find_local() {
            Some(deno) => Ok(deno),
            None => self.download(first_rejection).await,
        }
    }

    /// Returns a release's own Deno, or one from PATH if it cannot run. A download would fail in the same way.
    async fn find_for_release(&self, bundled: &Path, release: &ReleaseDir) -> Result<ResolvedDeno, FindError> {
        let Err(FindError::NotDeno { path, reason, .. }) = query_version(bundled).await else {
            return Ok(ResolvedDeno { program: bundled.to_owned(), _in_use: None });
        };

        let minimum = release.minimum_deno();
        let mut reasons = vec![format!("{reason}. PATH has no suitable Deno, which must be {minimum} or newer")];

        let candidates: Vec<PathBuf> = self.source.all_on_path("deno".as_ref()).collect();
        for program in candidates {
            match query_version(&program).await {
                Ok(version) if version < minimum => reasons.push(format!("{} is {version}", program.display())),
                Ok(version) if !self.version.accepts(&version) => {
                    reasons.push(format!("{} is {version}, which `deno_version` excludes", program.display()));
                }
                Ok(_) => return Ok(ResolvedDeno { program, _in_use: None }),
                Err(error) => reasons.push(error.to_string()),
            }
        }

        Err(FindError::NotDeno { origin: Some(RELEASE_ORIGIN), path, reason: reasons.join("; ") })
    }

    /// Validates an explicitly specified Deno. There is no fallback.
    async fn find_explicit(&self) -> Result<ResolvedDeno, FindError> {
        let program = self.source.find()?;
        let version = query_version(&program).await.map_err(|error| match error {
            FindError::NotDeno { path, reason, .. } => {
                let origin = self.source.explicit_path().map(|(_, origin)| origin);
                FindError::NotDeno { origin, path, reason }
            }
            other => other,
        })?;

        if version < MINIMUM {
            return Err(FindError::TooOld { path: program, version });
        }

        // A configured path overrides `deno_version`, but a path from the environment must match it.
        if self.source.configured.is_none() && !self.version.accepts(&version) {
            return Err(FindError::OtherVersion { wish: self.version.to_string(), path: program, version });
        }

        Ok(ResolvedDeno { program, _in_use: None })
    }

    /// Returns the program's version if it matches, or else the reason for rejecting it.
    async fn check_version(&self, program: &Path) -> Result<Version, String> {
        let version = query_version(program).await.map_err(|error| error.to_string())?;
        if version < MINIMUM || !self.version.accepts(&version) {
            return Err(format!("{} is {version}", program.display()));
        }
        Ok(version)
    }

    /// Returns the newest matching version in the cache.
    fn find_installed(&self) -> Option<VersionGuard> {
        let cache = self.cache.as_deref()?;
        self.find_installed_in(cache).or_else(|| self.find_installed_in(&fallback_cache(cache)?))
    }

    fn find_installed_in(&self, cache: &Path) -> Option<VersionGuard> {
        let cache = Cache::new(cache);
        cache
            .versions()
            .into_iter()
            .filter(|version| *version >= MINIMUM && self.version.accepts(version))
            .find_map(|version| cache.take(&version))
    }

    async fn download(&self, rejection_reason: Option<String>) -> Result<ResolvedDeno, FindError> {
        let requested = self.version.to_string();
        // Errors mention why the Deno on PATH was rejected, to explain the need for a download.
        let rejection_note = rejection_reason.map(|reason| format!(" ({reason})")).unwrap_or_default();

        let Some(source) = &self.download else {
            return Err(FindError::NotAllowed { wish: requested, found: rejection_note });
        };
        if let Some(version) = self.version.exact()
            && version < MINIMUM
        {
            return Err(FindError::TooOld { path: "the requested release".into(), version });
        }

        let install = async {
            let cache = self.cache.as_ref().ok_or(super::install::InstallError::NoFolder)?;
            let fallback = fallback_cache(cache);
            let installer = Installer::new(source.clone(), Cache::new(fallback.as_ref().unwrap_or(cache)))?;
            installer.install(&self.version, self.download_limit).await
        };
        install.await.map(ResolvedDeno::from).map_err(|error| FindError::NotInstalled {
            wish: requested,
            found: rejection_note,
            reason: error.to_string(),
            advice: error.advice(),
        })
    }
}

impl From<VersionGuard> for ResolvedDeno {
    fn from(installed: VersionGuard) -> Self {
        Self { program: installed.program.clone(), _in_use: Some(installed) }
    }
}
