//! Finds the folders of the npm packages that scripts import, which the scripts may read without a grant.
//!
//! This needs `deno info` and a search for links, so the result is cached until a file or folder behind it changes.

mod data_imports;
mod grants;
mod graph;
#[cfg(test)]
#[cfg(unix)]
mod tests;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use denobridge_core::url::redact_urls;
use denobridge_process::files::write_if_changed;
use futures::TryFutureExt as _;
use reqwest::Url;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tokio::time::timeout;

pub use self::grants::DependencyGrants;
use crate::certificates::share_trust;
use crate::command::{ConfigurationFile, Location};
use crate::imports::{ModuleGraph, ScriptImports};
use crate::install::cache_folder;
use crate::release::deno_dir;

/// The timeout for a `deno info` that needs no network.
const OFFLINE_TIMEOUT: Duration = Duration::from_secs(10);

/// The settings of a Deno process that decide which packages it loads.
#[derive(Debug)]
pub struct DependencyQuery<'q> {
    /// The Deno executable.
    pub deno: &'q Path,
    /// The scripts that the process runs.
    pub scripts: &'q [Location],
    /// The Deno configuration of the scripts.
    pub configuration: &'q ConfigurationFile,
    /// The process's flags. Only those that affect imports are used.
    pub flags: &'q [OsString],
    /// The process's additional environment variables.
    pub environment: &'q [(OsString, OsString)],
}

/// The imported packages, and the modification time of each path that they depend on.
#[derive(Default, Serialize, Deserialize)]
struct Resolution {
    packages: Vec<Package>,
    /// The folder of each package that could not be checked, and the reason.
    withheld: BTreeMap<PathBuf, String>,
    /// Why packages may be missing.
    failure: Option<String>,
    /// The limit that `deno info` exceeded. A longer one may suffice for a slow download.
    exceeded_limit: Option<Duration>,
    inputs: BTreeMap<PathBuf, Option<SystemTime>>,
}

#[derive(Serialize, Deserialize)]
struct Package {
    folder: String,
    outside_links: Vec<PathBuf>,
}

impl DependencyQuery<'_> {
    /// Returns the grants for the imported packages. `is_denied` tests a file against the `deny` list.
    ///
    /// If Deno fails or exceeds `limit`, only the packages in the lock file are granted.
    pub async fn grants(&self, limit: Duration, is_denied: impl Fn(&Path) -> bool) -> DependencyGrants {
        DependencyGrants::new(self.resolve(limit).await.unwrap_or_default(), is_denied)
    }

    async fn resolve(&self, limit: Duration) -> Option<Resolution> {
        let variable = self.environment.iter().rfind(|(name, _)| name == "DENO_DIR");
        let npm_cache = variable.map(|(_, dir)| PathBuf::from(dir)).or_else(deno_dir)?.join("npm");

        // The cache of a standalone release holds only plain copies of the release's own dependencies.
        if self.flag("--cached-only").is_some() {
            let folder = real_path(&npm_cache)?.to_str()?.to_owned();
            let packages = vec![Package { folder, outside_links: Vec::new() }];
            return Some(Resolution { packages, ..Resolution::default() });
        }

        // The cache has a folder for each registry.
        let registry = std::env::var_os("NPM_CONFIG_REGISTRY");
        let flags = (self.import_flags(), self.flag("--lock="), self.flag("--no-lock"));
        let settings = (self.deno, self.scripts, self.configuration, self.environment, flags);
        let identity = (env!("CARGO_PKG_VERSION"), settings, &npm_cache, registry);
        let key = hex::encode(Sha256::digest(format!("{identity:?}")));
        let entry = cache_folder().map(|dir| dir.join("dependencies").join(format!("{key}.json")));
        let cached = entry.as_ref().and_then(|entry| serde_json::from_slice::<Resolution>(&fs::read(entry).ok()?).ok());
        if let Some(cached) = cached
            && cached.exceeded_limit.is_none_or(|exceeded| limit <= exceeded)
            && cached.inputs.iter().all(|(path, time)| modified(path) == *time)
        {
            return Some(cached);
        }

        let dir = self.scripts.first()?.file().and_then(Path::parent);
        let imports = ScriptImports::new(self.configuration, dir, self.scripts);
        if !imports.may_use_npm() {
            return None;
        }

        let project = imports.project();
        let mut resolution = Resolution::default();
        for dir in project.folder.as_deref().into_iter().chain(dir) {
            resolution.watch_project(dir);
        }

        // A release's lock file is a copy that is often rewritten, and its path already identifies the content.
        for file in [project.config.clone(), project.import_map_file(), project.lock_file()].into_iter().flatten() {
            resolution.watch(file);
        }
        let lock = self.flag("--lock=").map(PathBuf::from).or_else(|| project.active_lock_file());
        let lock = lock.filter(|_| self.flag("--no-lock").is_none());

        // Unlike `deno run`, `deno info` resolves the imports of types, which a frozen lock file may lack. Older
        // versions of Deno reject the flag.
        let info = |flags| self.module_graph(dir, lock.as_deref(), flags);
        let online = info(&["--frozen=false"]).or_else(|_| info(&[]));

        let is_cacheable = match timeout(limit, online).await {
            Ok(Ok(graph)) => resolution.add_graph(&graph, &npm_cache, dir),
            Ok(Err(error)) => {
                resolution.failure = Some(redact_urls(&format!("`deno info` failed: {error}")));
                false
            }
            // Cache this result until the next download, so that the next start does not wait for the registry again.
            Err(_) => {
                resolution.watch_downloads(&npm_cache, true);
                resolution.exceeded_limit = Some(limit);
                resolution.failure = Some(format!(
                    "`deno info` timed out after {limit:?}. Check that the registry is reachable, then run \
                     `denobridge cache clean`"
                ));
                true
            }
        };

        if resolution.failure.is_some()
            && let Ok(Ok(graph)) = timeout(OFFLINE_TIMEOUT, info(&["--no-npm", "--no-remote"])).await
        {
            resolution.add_graph(&graph, &npm_cache, dir);
        }

        if is_cacheable && let Some(entry) = entry {
            // Without a writable cache, the next start resolves the packages again.
            let _ = write_if_changed(&entry, &serde_json::to_vec(&resolution).unwrap_or_default());
        }
        Some(resolution)
    }

    /// Returns the rest of the flag that starts with `prefix`.
    fn flag(&self, prefix: &str) -> Option<&str> {
        self.flags.iter().find_map(|flag| flag.to_str()?.strip_prefix(prefix))
    }

    /// Returns the flags for `deno info` that resolve imports as the process does.
    fn import_flags(&self) -> Vec<OsString> {
        let mut flags = Vec::new();
        for prefix in ["--node-modules-dir", "--vendor", "--allow-import", "--deny-import"] {
            flags.extend(self.flag(prefix).map(|rest| format!("{prefix}{rest}").into()));
        }
        flags.extend(self.flag("--allow-all").map(|_| "--allow-import".into()));
        flags.extend(self.flags.iter().skip_while(|flag| *flag != "--import-map").take(2).cloned());
        flags
    }

    async fn module_graph(&self, dir: Option<&Path>, lock: Option<&Path>, flags: &[&str]) -> io::Result<ModuleGraph> {
        let scratch = tempfile::tempdir()?;
        let configuration = match (self.configuration, dir) {
            (ConfigurationFile::Discovered, None) => &ConfigurationFile::Off,
            (configuration, _) => configuration,
        };

        let mut command = Command::new(self.deno);
        command.args(["info", "--quiet", "--json"]).args(configuration.arguments());
        command.args(self.import_flags()).args(flags);

        // `deno info` also locks the imports of types, so it gets a copy of the lock file.
        let lock_copy = scratch.path().join("deno.lock");
        if let Some(lock) = lock {
            fs::write(&lock_copy, fs::read(lock)?)?;
        }
        command.arg(format!("--lock={}", lock_copy.display()));

        // `deno info` takes a single module, so several scripts need one that imports them all.
        let urls = self.scripts.iter().filter_map(|script| match script {
            Location::File(path) => Url::from_file_path(path).ok().map(String::from),
            Location::Remote(url) => Some(url.clone()),
        });
        let urls: Vec<String> = urls.collect();
        if let [url] = urls.as_slice() {
            command.arg(url);
        } else {
            let source = urls.iter().map(|url| format!("import {url:?};")).collect::<Vec<_>>().concat();
            let encoded = percent_encoding::utf8_percent_encode(&source, percent_encoding::NON_ALPHANUMERIC);
            command.arg(format!("data:text/javascript,{encoded}"));
        }

        command.current_dir(dir.unwrap_or(scratch.path())).stdin(Stdio::null());
        command.envs(self.environment.iter().cloned()).envs([("DENO_NO_UPDATE_CHECK", "1"), ("NO_COLOR", "1")]);
        share_trust(&mut command);

        let output = tokio::process::Command::from(command).kill_on_drop(true).output().await?;
        serde_json::from_slice(&output.stdout).map_err(|_| {
            let stderr = String::from_utf8_lossy(&output.stderr);
            let message = stderr.lines().find_map(|line| line.strip_prefix("error: "));
            io::Error::other(message.unwrap_or("it printed no module graph").trim_end_matches('.'))
        })
    }
}

impl Resolution {
    /// Watches the files that decide how imports resolve in `dir`, including those that do not exist yet.
    fn watch_project(&mut self, dir: &Path) {
        for ancestor in dir.ancestors() {
            for name in ["deno.json", "deno.jsonc", "package.json", ".npmrc", "node_modules"] {
                self.watch(ancestor.join(name));
            }
        }
    }

    /// Watches the folders of registries, scopes and packages in Deno's npm cache.
    fn watch_downloads(&mut self, dir: &Path, holds_registries: bool) {
        self.watch(dir.to_owned());

        for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
            if holds_registries || entry.file_name().to_string_lossy().starts_with('@') {
                self.watch_downloads(&entry.path(), false);
            } else {
                self.watch(entry.path());
            }
        }
    }

    fn watch(&mut self, path: PathBuf) {
        self.inputs.entry(path).or_insert_with_key(|path| modified(path));
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().ok()?.modified().ok()
}

/// Resolves links. Deno's paths on Windows have no `\\?\` prefix.
fn real_path(path: &Path) -> Option<PathBuf> {
    Url::from_file_path(path.canonicalize().ok()?).ok()?.to_file_path().ok()
}

/// Returns `true` if `path` is in Deno's cache or in a release's copy of it, whose locations depend on the machine.
pub(crate) fn is_in_deno_cache(path: &Path) -> bool {
    let caches = [deno_dir(), cache_folder().map(|dir| dir.join("releases"))];
    caches.iter().flatten().any(|dir| path.starts_with(dir) || real_path(dir).is_some_and(|dir| path.starts_with(dir)))
}
