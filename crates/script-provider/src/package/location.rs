//! Resolves the package locations that users and SDKs specify.

use std::path::PathBuf;

use denobridge_registry::{Environment, local_candidates};

/// A script package requested on the command line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScriptsRequest {
    /// The path or URL, as the user specified it.
    pub location: String,
    /// Overrides the name that the package declares.
    pub name: Option<String>,
    /// Permissions to request in addition to those in the manifest.
    pub allow: Vec<String>,
}

/// Returns `true` if `location` is a URL rather than a path.
#[must_use]
pub fn is_url(location: &str) -> bool {
    location.contains("://") || location.starts_with("jsr:") || location.starts_with("npm:")
}

/// Returns `true` if `location` is a path or a `file:` URL.
#[must_use]
pub fn is_local(location: &str) -> bool {
    !is_url(location) || location.starts_with("file://")
}

/// Resolves a path against the working directory, then against the nearest parent with a `Pulumi.yaml`.
///
/// # Errors
/// The path does not exist. The message lists the locations that were tried.
pub fn local(given: &str, environment: &Environment) -> Result<PathBuf, String> {
    if given.starts_with("file://") {
        let url = reqwest::Url::parse(given).map_err(|error| error.to_string())?;
        let path = url.to_file_path().map_err(|()| "the URL does not refer to a local file".to_owned())?;
        return if path.exists() { Ok(path) } else { Err(format!("no such file or directory: {}", path.display())) };
    }

    let candidates = local_candidates(given, environment);
    if let Some(location) = candidates.iter().find(|location| location.exists()) {
        return Ok(location.clone());
    }

    let searched: Vec<_> = candidates.iter().map(|location| normalize_path(location).display().to_string()).collect();
    Err(format!("no such file or directory: {}", searched.join(" or ")))
}

/// Removes redundant `.` components.
fn normalize_path(path: &std::path::Path) -> PathBuf {
    path.components().collect()
}
