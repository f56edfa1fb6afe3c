//! Locks npm packages at the versions of the author's project, and reports the differences that remain.
//!
//! Deno resolves a release's dependencies again, without the project's `node_modules` and `overrides`.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_deno::release::{CONFIG_FILE, LOCK_FILE};
use serde_json::json;

use super::graph::{EntryPoint, ModuleGraph, capture_stdout, deno_command, npm_roots};
use super::lock::{Lockfile, package_name, without_peers};
use super::npm_tree::{NpmTree, Origin};
use super::{NPMRC, StagingDir, StagingError, copy_file, failed_to, write};

impl StagingDir {
    /// Warns about each npm package that differs between the release and the project.
    pub fn report_npm_differences(&self, call: &Call) {
        if self.npm_differences.is_empty() {
            return;
        }

        let message = format!(
            "the packaged npm dependencies differ from the project's:\n  {}",
            self.npm_differences.join("\n  ")
        );
        let hint = "install these packages from a registry and run `npm dedupe`, or test the packaged scripts";
        call.log(LogLevel::Warn, "package", &Hinted::new(message).or_hint(hint).to_string());
    }

    /// Adds exact versions to the lock file. The author already runs them, so Deno's minimum age does not apply.
    pub(super) async fn lock_npm_packages(&self, ids: &[&str]) -> Result<(), StagingError> {
        const TASK: &str = "lock the project's npm packages";

        if ids.is_empty() {
            return Ok(());
        }

        let scratch = tempfile::tempdir_in(&self.temporary).map_err(failed_to(TASK))?;
        let config = json!({ "workspace": [], "nodeModulesDir": "none", "minimumDependencyAge": 0 });
        write(&scratch.path().join(CONFIG_FILE), config.to_string())?;
        if self.root.join(NPMRC).is_file() {
            copy_file(&self.root.join(NPMRC), &scratch.path().join(NPMRC))?;
        }

        let entry_point = EntryPoint::importing(ids.iter().map(|id| format!("npm:{id}")))?;
        let mut command = deno_command(&self.deno, "cache", scratch.path());
        command.args(["--config", CONFIG_FILE, "--lock"]).arg(self.root.join(LOCK_FILE)).arg(entry_point.specifier());
        capture_stdout(&mut command).await.map(drop).map_err(failed_to(TASK))
    }

    /// Gives each locked package the dependencies that it has in `tree`.
    pub(super) async fn pin_npm_packages(&self, tree: &NpmTree) -> Result<(), StagingError> {
        let mut lock = self.read_lock()?;
        let published: Vec<_> = tree.packages.iter().filter(|(_, package)| package.is_from_registry).collect();

        // Deno supplies the checksums, and the optional dependencies for other platforms.
        let ids = published.iter().map(|(_, package)| package.id.as_str());
        let missing: Vec<&str> = ids.filter(|id| lock.find_npm_key(id).is_none()).collect();
        if self.lock_npm_packages(&missing).await.is_err() {
            for id in missing {
                // A version that the registry lacks is reported as a difference.
                let _ = self.lock_npm_packages(&[id]).await;
            }
        }
        lock.add_npm_packages(self.read_lock()?);

        // The lock file has one entry for each version, so the first copy decides.
        let mut pinned = BTreeMap::new();
        for (origin, package) in published {
            let Some(key) = lock.find_npm_key(&package.id) else { continue };
            let locked = lock.npm_dependencies(key);

            let mut dependencies = BTreeMap::new();
            for (name, dependency) in &package.dependencies {
                let dependency = &tree.packages[dependency];
                if dependency.is_from_registry && lock.find_npm_key(&dependency.id).is_some() {
                    dependencies.insert(imported_name(origin, name, &locked).to_owned(), dependency.id.clone());
                }
            }
            pinned.entry(package.id.as_str()).or_insert(dependencies);
        }

        for (id, dependencies) in pinned {
            lock.pin_npm_dependencies(id, dependencies);
        }
        self.write(LOCK_FILE, lock.to_json())
    }
}

/// Describes each package of `tree` for which a release with `graph` and `lock` runs another one.
pub(super) fn find_differences(tree: &NpmTree, graph: &ModuleGraph, lock: &Lockfile) -> Vec<String> {
    let roots = npm_roots(graph);

    // Each entry holds the importer, the project's package, and the key of the release's package.
    let mut pending = Vec::new();
    for origin in &tree.roots {
        let id = &tree.packages[origin].id;
        let same_version = roots.iter().find(|key| without_peers(key) == id);
        let same_name = roots.iter().find(|key| package_name(key) == package_name(id));
        let key = same_version.or(same_name).copied();

        // The project's graph can include `compilerOptions.types`, which a release does not need.
        if key.is_some() || matches!(origin, Origin::Installed(_)) {
            pending.push(("a script", origin, key));
        }
    }

    let mut visited = BTreeSet::new();
    let mut differences = BTreeSet::new();
    while let Some((importer, origin, key)) = pending.pop() {
        let package = &tree.packages[origin];
        let Some(key) = key else {
            differences.insert(format!("{importer} does not get {}", package.id));
            continue;
        };

        let locked_id = without_peers(key);
        if locked_id != package.id || !package.is_from_registry {
            let note = if package.is_from_registry { "" } else { ", which is not from a registry" };
            differences.insert(format!("{importer} gets {locked_id} instead of {}{note}", package.id));
        } else if visited.insert((origin, key)) {
            let locked = lock.npm_dependencies(key);
            for (name, dependency) in &package.dependencies {
                pending.push((&package.id, dependency, locked.get(imported_name(origin, name, &locked)).copied()));
            }
        }
    }
    differences.into_iter().collect()
}

/// Returns the name under which `parent` imports a dependency. This restores the aliases that `deno info` omits.
fn imported_name<'a>(parent: &Origin, name: &'a str, locked: &BTreeMap<&'a str, &str>) -> &'a str {
    match parent {
        Origin::Installed(_) => name,
        Origin::Cached(..) => locked.iter().find(|(_, key)| package_name(key) == name).map_or(name, |(alias, _)| alias),
    }
}
