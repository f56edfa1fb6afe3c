//! Redirects everything that Deno writes away from the release folder.
//!
//! Terraform rejects a provider whose files have changed, and the folder may be read-only. Deno therefore gets copies of
//! the lock file and the bundled dependencies, in the user's cache or else in a temporary folder.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::{env, fs, io};

use denobridge_core::hinted::Hinted;
use denobridge_process::files::{copy_atomically, write_if_changed};
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;

use super::{
    BUNDLED_CACHE_DIR, BundledRuntime, CONFIG_FILE, LOCK_FILE, NPM_REGISTRY_HOST, ReleaseDir, list_files, read_error,
};
use crate::command::{ConfigurationFile, Location};
use crate::imports::ScriptImports;
use crate::install::{CACHE_VARIABLE, is_writable};

/// Overrides the registry in the release's `.npmrc`.
const NPM_REGISTRY_ENV_VAR: &str = "NPM_CONFIG_REGISTRY";

/// The temporary directory that all scripts share if the user's cache is missing or not writable. The mutex also
/// prevents scripts from copying the same files concurrently.
static TEMPORARY_CACHE: Mutex<Weak<TempDir>> = Mutex::new(Weak::new());

/// The settings with which Deno runs the scripts of a release. Must outlive the Deno processes.
#[derive(Debug)]
pub struct PreparedRelease {
    /// The Deno configuration to use instead of the requested one.
    pub configuration: ConfigurationFile,
    /// The flags to use instead of [`ScriptImports::flags`].
    pub flags: Vec<OsString>,
    /// Additional environment variables.
    pub environment: Vec<(OsString, OsString)>,
    temporary: Option<Arc<TempDir>>,
}

impl ReleaseDir {
    /// Prepares to run `scripts` with the executable `deno`. `cache` is the user's cache folder.
    pub async fn prepare(
        self,
        deno: &Path,
        configuration: &ConfigurationFile,
        scripts: &[Location],
        cache: Option<PathBuf>,
    ) -> io::Result<PreparedRelease> {
        let deno = deno.to_owned();
        let configuration = configuration.clone();
        let scripts = scripts.to_vec();

        tokio::task::spawn_blocking(move || self.prepare_blocking(&deno, &configuration, &scripts, cache)).await?
    }

    fn prepare_blocking(
        &self,
        deno: &Path,
        configuration: &ConfigurationFile,
        scripts: &[Location],
        cache: Option<PathBuf>,
    ) -> io::Result<PreparedRelease> {
        let mut prepared = PreparedRelease {
            configuration: ConfigurationFile::File(self.root.join(CONFIG_FILE)),
            flags: vec!["--node-modules-dir=none".into(), "--vendor=false".into()],
            environment: Vec::new(),
            temporary: None,
        };

        let descriptor = self.read_descriptor()?;
        let lock_path = if descriptor.is_some() {
            // Deno verifies the locked dependencies, and may add those that a script imports by a computed name.
            prepared.flags.push("--frozen=false".into());
            Some(self.root.join(LOCK_FILE))
        } else {
            // A release without a descriptor was built by 0.1.0, and uses the package's own configuration and lock
            // file.
            prepared.configuration = self.fallback_config(configuration, scripts);
            let imports = ScriptImports::new(&prepared.configuration, None, scripts);
            prepared.flags.extend(imports.import_map_flags()?);
            imports.project().active_lock_file().filter(|path| path.starts_with(&self.root))
        };
        let Some(lock_path) = lock_path else {
            prepared.flags.push("--no-lock".into());
            return Ok(prepared);
        };

        // Deno writes to its lock file and cache, so give it copies outside the release.
        let lock = fs::read(&lock_path).map_err(|error| read_error(&lock_path, &error))?;
        let standalone = descriptor.and_then(|descriptor| descriptor.standalone);
        let key = cache_key(&lock, deno, standalone.as_ref());
        let (writable_dir, temp_dir) = self.ensure_writable_copy(cache, &key, &lock)?;
        prepared.temporary = temp_dir;

        let mut lock_flag = OsString::from("--lock=");
        lock_flag.push(writable_dir.join(LOCK_FILE));
        prepared.flags.push(lock_flag);

        if let Some(standalone) = standalone {
            prepared.flags.push("--cached-only".into());
            prepared.environment = offline_env(writable_dir, standalone);
        } else if !self.can_use_deno_cache(deno, &prepared) {
            prepared.environment.push(("DENO_DIR".into(), writable_dir.into()));
        }
        Ok(prepared)
    }

    /// Returns the Deno configuration for a release without a descriptor. A discovered file is only used if it is
    /// inside the release, so that scripts never pick up the configuration of the user's project.
    fn fallback_config(&self, requested: &ConfigurationFile, scripts: &[Location]) -> ConfigurationFile {
        if *requested != ConfigurationFile::Discovered {
            return requested.clone();
        }

        if let Some(Location::File(script)) = scripts.first()
            && let Some(dir) = script.parent()
            && let Some(config) = ConfigurationFile::search(dir)
            && config.starts_with(&self.root)
        {
            return ConfigurationFile::File(config);
        }

        ConfigurationFile::Off
    }

    fn ensure_writable_copy(
        &self,
        cache: Option<PathBuf>,
        name: &str,
        lock: &[u8],
    ) -> io::Result<(PathBuf, Option<Arc<TempDir>>)> {
        // Hold the lock throughout, so that scripts do not copy the same files concurrently.
        let mut shared_temp_dir = TEMPORARY_CACHE.lock();

        // Prefer the user's cache. If it is not writable, fall back to a temporary directory.
        if let Some(cache) = cache {
            let copy = cache.join("releases").join(name);

            // A complete copy of a standalone release needs no further writes.
            let is_usable = self.bundled_deno().is_some() || is_writable(&copy);
            if is_usable && self.copy_to(&copy, lock).is_ok() {
                return Ok((copy, None));
            }
        }

        let copy_error = |error: io::Error| {
            let message = format!(
                "failed to copy the dependencies in {} to the cache or a temporary folder: {error}",
                self.root.display()
            );
            io::Error::other(Hinted::new(message).or_hint(format!("set {CACHE_VARIABLE} to a writable folder")))
        };

        // All scripts share one directory. The static reference is weak, so the last user deletes the directory.
        let temporary = match shared_temp_dir.upgrade() {
            Some(dir) => dir,
            None => Arc::new(super::create_private_dir().map_err(copy_error)?),
        };
        *shared_temp_dir = Arc::downgrade(&temporary);

        let copy = temporary.path().join(name);
        self.copy_to(&copy, lock).map_err(copy_error)?;
        Ok((copy, Some(temporary)))
    }

    /// Copies the missing files, each atomically, so that concurrent providers and a partly deleted cache are harmless.
    fn copy_to(&self, copy: &Path, lock: &[u8]) -> io::Result<()> {
        // Restore the lock file every time. Deno records this machine's npm registry URLs in it, and rejects those URLs
        // if the registry later changes.
        write_if_changed(&copy.join(LOCK_FILE), lock)?;

        let size = |path: &Path| path.metadata().ok().map(|metadata| metadata.len());
        let bundled = self.root.join(BUNDLED_CACHE_DIR);
        for file in list_files(&bundled)? {
            let from = bundled.join(&file);
            let to = copy.join(&file);
            if size(&from) != size(&to) {
                fs::create_dir_all(to.parent().unwrap_or(copy))?;
                copy_atomically(&from, &to)?;
            }
        }
        Ok(())
    }
}

/// Returns a content-based name for the writable copy, so that all installations of a release share one copy.
fn cache_key(lock: &[u8], deno: &Path, standalone: Option<&BundledRuntime>) -> String {
    // The lock file format depends on the Deno version. The executable's size tells versions apart without running it.
    let deno_size = deno.metadata().map_or(0, |metadata| metadata.len());
    let runtime = standalone.map(|standalone| (&standalone.deno_version, &standalone.jsr_url));
    let context = format!("{} {} {deno_size} {runtime:?}", env::consts::OS, env::consts::ARCH);

    let digest = Sha256::new().chain_update(context).chain_update(lock).finalize();
    hex::encode(&digest[..16])
}

/// Returns the environment variables that point Deno to the bundled dependencies, overriding the machine's registries.
fn offline_env(copy: PathBuf, standalone: BundledRuntime) -> Vec<(OsString, OsString)> {
    let mut environment = vec![
        ("DENO_DIR".into(), copy.into()),
        ("JSR_URL".into(), standalone.jsr_url.into()),
        ("DENO_NO_UPDATE_CHECK".into(), "1".into()),
    ];

    if env::var_os(NPM_REGISTRY_ENV_VAR).is_some() {
        environment.push((NPM_REGISTRY_ENV_VAR.into(), format!("https://{NPM_REGISTRY_HOST}/").into()));
    }
    environment
}
