//! Loads remote packages from the URL of a script or of a `denobridge.json`.
//!
//! The generated SDK pins the manifest by its digest, and all imported modules with a Deno lock file. Code that has
//! changed causes an error and never runs.
//!
//! ```text
//! CACHE/packages/SHA256/deno.json     enables the frozen lock file
//! CACHE/packages/SHA256/deno.lock
//! ```

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::url::redact_url;
use denobridge_deno::Deno;
use denobridge_deno::certificates::share_trust;
use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::imports::ScriptImports;
use denobridge_http::{Downloader, Limits, OriginTokens, progress};
use denobridge_process::files::write_atomically;
use denobridge_process::user_file;
use denobridge_script_provider::package::manifest::is_glob;
use reqwest::Url;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::collect::Collector;
use super::folder::{FolderError, LoadOptions, LoadedPackage, MANIFEST, Manifest, PackageBuilder};

/// The checksums that pin a remote package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PackagePin {
    /// The hexadecimal SHA-256 of `denobridge.json`, or `None` for a single script.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manifest: Option<String>,
    /// The Deno lock file for all modules that the scripts import.
    pub lock: String,
}

/// The limits for downloading a manifest.
const MANIFEST_LIMITS: Limits = Limits {
    max_bytes: Some(1 << 20),
    size_setting: None,
    timeout: Some(Duration::from_secs(60)),
    timeout_setting: None,
    retries: 3,
    retry_timeouts: false,
    first_delay: Duration::from_millis(250),
};

/// Loads remote packages.
pub(crate) struct RemoteLoader<'a> {
    /// Collects the schemas.
    pub collector: &'a Collector,
    /// Generates the lock file.
    pub deno: &'a Deno,
    /// The cache directory for lock files.
    pub cache: &'a Path,
}

/// A resolved URL, before any code is loaded.
struct ResolvedPackage {
    manifest: Manifest,
    /// The manifest's digest, if there is a manifest.
    digest: Option<String>,
    /// The fallback for the package name.
    stem: String,
    /// Each script's path in the package, and its URL.
    scripts: Vec<(String, String)>,
}

impl RemoteLoader<'_> {
    /// Loads the package at `url`, and verifies it against `pin`.
    ///
    /// # Errors
    /// The package is unavailable, is invalid or does not match `pin`.
    pub(crate) async fn open(
        &self,
        call: &Call,
        url: &str,
        options: &LoadOptions,
        pin: Option<&PackagePin>,
    ) -> Result<(LoadedPackage, PackagePin), FolderError> {
        let resolved = resolve_url(url).await?;
        if let Some(pin) = pin
            && pin.manifest != resolved.digest
        {
            let reason = "refusing to run the package because it has changed since the SDK was generated";
            return Err(remote_error(url, reason));
        }

        // The pin's lock file makes Deno reject modules that have changed. Without a pin, lock the current modules.
        let addresses: Vec<String> = resolved.scripts.iter().map(|(_, address)| address.clone()).collect();
        let lock = match pin {
            Some(pin) => pin.lock.clone(),
            None => progress::report_to(Arc::clone(call.progress_sink()), self.generate_lock(url, &addresses)).await?,
        };
        let config_file = self.write_deno_config(&lock).map_err(|error| remote_error(url, &error.to_string()))?;

        let mut collected = self
            .collector
            .collect_remote(call, Some(&config_file), &addresses)
            .await
            .map_err(|error| FolderError::Unasked { reason: error.to_string() })?;

        // The collector identifies scripts by URL, so restore their paths in the package.
        for (script, (file, _)) in collected.iter_mut().zip(&resolved.scripts) {
            script.file.clone_from(file);
        }

        let explicit = resolved.scripts.iter().map(|(file, _)| file.clone()).collect();
        let builder = PackageBuilder {
            location: url,
            manifest: resolved.manifest,
            stem: &resolved.stem,
            locations: resolved.scripts.into_iter().collect(),
            config_file: Some(config_file.display().to_string()),
            explicit,
        };
        let package = builder.build(call, collected, &LoadOptions { is_stored: true, ..options.clone() })?;

        Ok((package, PackagePin { manifest: resolved.digest, lock }))
    }

    /// Generates a lock file for all imported modules.
    async fn generate_lock(&self, url: &str, addresses: &[String]) -> Result<String, FolderError> {
        let to_error = |reason: &str| remote_error(url, reason);
        let deno = self.deno.locate().await.map_err(|error| to_error(&error.to_string()))?;
        let dir = tempfile::tempdir().map_err(|error| to_error(&error.to_string()))?;
        let lock = dir.path().join("deno.lock");

        let scripts: Vec<_> = addresses.iter().cloned().map(Location::Remote).collect();
        let flags = ScriptImports::new(&ConfigurationFile::Off, None, &scripts)
            .flags()
            .map_err(|error| to_error(&error.to_string()))?;

        let mut command = tokio::process::Command::new(deno);
        command
            .args(["cache", "--quiet", "--no-config", "--frozen=false", "--lock"])
            .arg(&lock)
            .args(flags)
            .args(addresses);
        command.current_dir(dir.path()).stdin(Stdio::null()).kill_on_drop(true);
        // Deno's output is shown to users, so disable colours and do not let Deno inherit our `RUST_BACKTRACE`.
        command.env("NO_COLOR", "1").env("RUST_BACKTRACE", "0");
        share_trust(command.as_std_mut());

        let output = command.output().await.map_err(|error| to_error(&format!("failed to start Deno: {error}")))?;
        if !output.status.success() {
            return Err(to_error(String::from_utf8_lossy(&output.stderr).trim()));
        }

        // Deno writes no file if there is nothing to lock.
        Ok(std::fs::read_to_string(&lock).unwrap_or_else(|_| json!({ "version": "5" }).to_string()))
    }

    /// Writes a Deno configuration that enforces the lock file.
    fn write_deno_config(&self, lock: &str) -> std::io::Result<PathBuf> {
        let dir = self.cache.join("packages").join(sha256_hex(lock.as_bytes()));
        let config = json!({ "lock": { "path": "./deno.lock", "frozen": true } }).to_string();
        std::fs::create_dir_all(&dir)?;

        for (name, text) in [("deno.lock", lock), ("deno.json", &config)] {
            let path = dir.join(name);
            if std::fs::read_to_string(&path).is_ok_and(|existing| existing == text) {
                continue;
            }
            write_atomically(&path, text.as_bytes())?;
        }

        Ok(dir.join("deno.json"))
    }
}

/// Resolves a URL to a manifest and scripts.
async fn resolve_url(url: &str) -> Result<ResolvedPackage, FolderError> {
    let parsed = Url::parse(url).map_err(|error| remote_error(&redact_url(url), &error.to_string()))?;
    let path = parsed.path().trim_end_matches('/');
    let file_name = path.rsplit('/').next().unwrap_or(path).to_owned();

    if file_name != MANIFEST {
        // The URL is a single script, which names the package: `@acme/infra@1.2.0` becomes `infra`, and `bucket.ts`
        // becomes `bucket`.
        let stem = file_name.split(['@', '.']).next().unwrap_or_default().to_owned();
        let scripts = vec![(file_name, url.to_owned())];
        return Ok(ResolvedPackage { manifest: Manifest::default(), digest: None, stem, scripts });
    }

    let bytes = fetch_manifest(&parsed).await.map_err(|reason| remote_error(url, &reason))?;
    let digest = Some(sha256_hex(&bytes));
    let text = user_file::decode(&bytes).map_err(|error| remote_error(url, &error.to_string()))?;
    let manifest = Manifest::parse(url, &text)?;

    let scripts_error =
        |problem| FolderError::Manifest { place: url.to_owned(), member: Some("scripts".to_owned()), problem };
    let mut scripts = Vec::new();
    for name in manifest.scripts.as_deref().unwrap_or_default() {
        let relative = name.strip_prefix("./").unwrap_or(name);
        let is_inside =
            !relative.starts_with('/') && !relative.split('/').any(|part| part == "..") && !relative.contains("://");

        if is_inside
            && !is_glob(relative)
            && let Ok(script_url) = parsed.join(relative)
        {
            scripts.push((relative.to_owned(), script_url.to_string()));
        } else {
            return Err(scripts_error(format!(
                "invalid entry {name:?}: expected a file path inside the package; patterns are only supported in \
                 local packages"
            )));
        }
    }

    if scripts.is_empty() {
        let problem = "is required in a remote package, because scripts cannot be discovered over HTTP";
        return Err(scripts_error(problem.to_owned()));
    }

    // By default, the package is named after the directory that contains the manifest.
    let stem = path.rsplit('/').nth(1).unwrap_or_default().to_owned();
    Ok(ResolvedPackage { manifest, digest, stem, scripts })
}

async fn fetch_manifest(url: &Url) -> Result<Vec<u8>, String> {
    let document = Downloader::system()?
        .read(url, &OriginTokens::default(), MANIFEST_LIMITS)
        .await
        .map_err(|error| error.failure.to_string())?;
    Ok(document.body)
}

fn remote_error(url: &str, reason: &str) -> FolderError {
    FolderError::Elsewhere { url: url.to_owned(), reason: reason.to_owned() }
}

fn sha256_hex(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}
