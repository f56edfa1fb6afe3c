//! Derives the lock file of a release from those of the project.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use denobridge_process::user_file;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use super::graph::{ModuleGraph, npm_roots};

/// The lock file format that every supported Deno reads.
const PORTABLE_VERSION: &str = "4";

/// A `deno.lock` in format 4 or 5. Fields of other formats are preserved.
#[derive(Serialize, Deserialize)]
pub struct Lockfile {
    version: String,
    /// Resolved versions, by requirement such as `npm:zod@4`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    specifiers: BTreeMap<String, String>,
    /// JSR packages, by `NAME@VERSION`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub jsr: BTreeMap<String, LockedPackage>,
    /// npm packages, by `NAME@VERSION` and the versions of their peers.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    npm: BTreeMap<String, LockedPackage>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    redirects: BTreeMap<String, String>,
    /// Checksums, by URL.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub remote: BTreeMap<String, String>,
    #[serde(flatten)]
    other: Map<String, Json>,
}

/// A package in a lock file.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LockedPackage {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    dependencies: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    optional_dependencies: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    optional_peers: Vec<String>,
    #[serde(flatten)]
    other: Map<String, Json>,
}

impl Lockfile {
    /// Reads a lock file. Deno writes none if there is nothing to lock, so a missing file counts as empty.
    pub fn read(path: &Path) -> io::Result<Self> {
        let text = match user_file::read_text(path) {
            Ok(text) if !text.trim().is_empty() => text,
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => format!(r#"{{"version": "{PORTABLE_VERSION}"}}"#),
        };
        let mut lock: Self = serde_json::from_str(&text)?;

        // If only one version of a package is locked, Deno refers to it by name alone. Add the version, because merging
        // lock files could make the name ambiguous.
        let ids_by_name: BTreeMap<String, String> =
            lock.npm.keys().map(|id| (package_name(id).to_owned(), id.clone())).collect();
        for package in lock.npm.values_mut() {
            let lists = [&mut package.dependencies, &mut package.optional_dependencies, &mut package.optional_peers];
            for dependency in lists.into_iter().flatten() {
                if let Some(id) = ids_by_name.get(dependency) {
                    dependency.clone_from(id);
                }
            }
        }

        Ok(lock)
    }

    /// Returns the text of the lock file.
    pub fn to_json(&self) -> String {
        // Serializing strings and string maps cannot fail.
        serde_json::to_string_pretty(self).unwrap_or_default() + "\n"
    }

    /// Combines the lock files of a package's projects. Earlier ones take precedence.
    pub(crate) fn merge(locks: Vec<Self>) -> Option<Self> {
        let mut combined = locks.into_iter().reduce(|mut earlier, mut later| {
            if earlier.version != later.version {
                earlier.make_portable();
                later.make_portable();
            }

            // `append` overwrites duplicate keys, so the earlier file's entries win.
            later.specifiers.append(&mut earlier.specifiers);
            later.jsr.append(&mut earlier.jsr);
            later.npm.append(&mut earlier.npm);
            later.redirects.append(&mut earlier.redirects);
            later.remote.append(&mut earlier.remote);
            later
        })?;

        // Drop `workspace`, or Deno would unlock the dependencies that the project declares but the release does not.
        combined.other.shift_remove("workspace");
        Some(combined)
    }

    /// Removes the entries that `graph` does not need. Deno downloads every locked npm package, even an unused test tool.
    pub(crate) fn prune(&mut self, graph: &ModuleGraph) {
        // Collect the npm packages that the modules depend on, directly or transitively.
        let mut pending: Vec<&str> = npm_roots(graph).into_iter().collect();
        let mut used = BTreeSet::new();
        while let Some(id) = pending.pop() {
            if used.insert(id.to_owned()) {
                pending.extend(self.npm_dependencies(id).into_values());
            }
        }

        // Remove the unused packages, and the specifiers that resolved to them.
        self.npm.retain(|id, _| used.contains(id));
        self.jsr.retain(|id, _| graph.packages.values().any(|used| used == id));
        self.specifiers.retain(|specifier, version| {
            let (registry, requirement) = specifier.split_once(':').unwrap_or_default();
            let packages = if registry == "npm" { &self.npm } else { &self.jsr };
            packages.contains_key(&format!("{}@{version}", package_name(requirement)))
        });

        // JSR packages list their dependencies by specifier, with or without a version. Drop those that were removed.
        let is_locked = |dependency: &String| {
            self.specifiers
                .keys()
                .filter_map(|specifier| specifier.strip_prefix(dependency.as_str()))
                .any(|suffix| suffix.is_empty() || suffix.starts_with('@'))
        };
        for package in self.jsr.values_mut() {
            package.dependencies.retain(is_locked);
        }

        self.redirects.retain(|url, _| graph.redirects.contains_key(url));
        self.remote.retain(|url, _| graph.modules.iter().any(|module| module.specifier == *url));
    }

    /// Adds the npm packages that only `other` has.
    ///
    /// Unlike [`merge`](Self::merge), this keeps `workspace`. Deno resolves all versions again if that field changes.
    pub(super) fn add_npm_packages(&mut self, other: Self) {
        for (key, package) in other.npm {
            self.npm.entry(key).or_insert(package);
        }
    }

    /// Returns the key of an npm package, given as `NAME@VERSION`.
    pub(super) fn find_npm_key(&self, id: &str) -> Option<&str> {
        self.npm.keys().map(String::as_str).find(|key| without_peers(key) == id)
    }

    /// Returns the keys of an npm package's dependencies, by the name that it imports.
    pub(super) fn npm_dependencies(&self, key: &str) -> BTreeMap<&str, &str> {
        let Some(package) = self.npm.get(key) else { return BTreeMap::new() };
        package.dependencies.iter().chain(&package.optional_dependencies).map(|entry| split_alias(entry)).collect()
    }

    /// Replaces or adds dependencies of the npm package `id`, which becomes its key. Each dependency must be pinned too.
    pub(super) fn pin_npm_dependencies(&mut self, id: &str, dependencies: BTreeMap<String, String>) {
        let Some(key) = self.find_npm_key(id) else { return };
        let mut package = self.npm[key].clone();
        package.optional_peers.clear();

        for (name, target) in dependencies {
            let pinned = if package_name(&target) == name { target } else { format!("{name}@npm:{target}") };

            let mut entries = package.dependencies.iter_mut().chain(&mut package.optional_dependencies);
            match entries.find(|entry| split_alias(entry).0 == name) {
                Some(entry) => *entry = pinned,
                None => package.dependencies.push(pinned),
            }
        }
        self.npm.insert(id.to_owned(), package);

        // The former key may name peers that the package no longer uses.
        for (specifier, version) in &mut self.specifiers {
            if let Some(requirement) = specifier.strip_prefix("npm:")
                && let Some((plain_version, _)) = version.split_once('_')
                && format!("{}@{plain_version}", package_name(requirement)) == id
            {
                *version = plain_version.to_owned();
            }
        }
    }

    /// Removes the URLs of the builder's npm registry, which Deno rejects on a machine that uses another one.
    pub fn remove_tarball_urls(&mut self) {
        for package in self.npm.values_mut() {
            package.other.shift_remove("tarball");
        }
    }

    /// Converts format 5, which needs Deno 2.3, to format 4. Deno reads the removed metadata from the consumer's registry.
    pub(crate) fn make_portable(&mut self) {
        if self.includes_npm_metadata() {
            PORTABLE_VERSION.clone_into(&mut self.version);
            for package in self.npm.values_mut() {
                package.dependencies.append(&mut package.optional_dependencies);
                package.optional_peers.clear();
                package.other.retain(|field, _| field == "integrity");
            }
        }
    }

    /// Returns `true` if Deno can load the npm packages without the registry's metadata.
    pub fn includes_npm_metadata(&self) -> bool {
        self.version == "5"
    }
}

/// Returns the package name in `NAME@VERSION`.
pub fn package_name(id: &str) -> &str {
    // A leading `@` starts a scope, not the version.
    match id.match_indices('@').find(|(index, _)| *index > 0) {
        Some((index, _)) => &id[..index],
        None => id,
    }
}

/// Returns the `NAME@VERSION` in a key such as `plugin@1.0.0_host@2.0.0`.
pub(super) fn without_peers(key: &str) -> &str {
    let name_len = package_name(key).len();
    key[name_len..].find('_').map_or(key, |index| &key[..name_len + index])
}

/// Splits a dependency, which is `KEY` or `ALIAS@npm:KEY`, into its imported name and its key.
fn split_alias(dependency: &str) -> (&str, &str) {
    dependency.split_once("@npm:").unwrap_or((package_name(dependency), dependency))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn lock(content: &Json) -> Lockfile {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, content.to_string()).unwrap();
        Lockfile::read(file.path()).unwrap()
    }

    #[test]
    fn prunes_and_converts_to_oldest_format() {
        let package = lock(&json!({
            "version": "5",
            "specifiers": { "npm:@a/api@1": "1.0.0", "npm:test@1": "1.0.0", "jsr:@a/b@1": "1.0.0", "jsr:@a/c@1": "1.0.0" },
            "jsr": { "@a/b@1.0.0": { "dependencies": ["npm:@a/api", "npm:test"] }, "@a/c@1.0.0": {} },
            "npm": {
                "@a/api@1.0.0": {
                    "integrity": "x",
                    "dependencies": ["dep", "alias@npm:real@1.0.0"],
                    "optionalDependencies": ["native"],
                    "tarball": "https://mirror.example/api.tgz",
                },
                "dep@1.0.0": {}, "native@1.0.0": { "os": ["linux"] }, "real@1.0.0": {}, "test@1.0.0": {},
            },
            "remote": { "https://example.com/unused.ts": "y" },
            "workspace": { "dependencies": ["npm:test@1"] },
        }));
        let subfolder =
            lock(&json!({ "version": "5", "specifiers": { "npm:dep@2": "2.0.0" }, "npm": { "dep@2.0.0": {} } }));
        let modules = ["@a/api@1.0.0", "dep@2.0.0"].map(|id| json!({ "specifier": "", "npmPackage": id }));
        let graph = json!({ "modules": modules, "packages": { "@a/b@1": "@a/b@1.0.0" } });
        let mut release = Lockfile::merge(vec![package, subfolder]).unwrap();
        release.prune(&serde_json::from_value(graph).unwrap());
        release.make_portable();
        let expected = json!({
            "version": "4",
            "specifiers": { "jsr:@a/b@1": "1.0.0", "npm:@a/api@1": "1.0.0", "npm:dep@2": "2.0.0" },
            "jsr": { "@a/b@1.0.0": { "dependencies": ["npm:@a/api"] } },
            "npm": {
                "@a/api@1.0.0": { "integrity": "x", "dependencies": ["dep@1.0.0", "alias@npm:real@1.0.0", "native@1.0.0"] },
                "dep@1.0.0": {}, "dep@2.0.0": {}, "native@1.0.0": {}, "real@1.0.0": {},
            },
        });
        assert_eq!(json!(release), expected);
    }
}
