//! Selects the readable package folders from the output of `deno info --json`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use reqwest::Url;
use serde_json::Value as Json;

use super::{Package, Resolution, real_path};
use crate::imports::{ModuleGraph, NpmPackage};

impl Resolution {
    /// Adds the packages whose code the scripts in `dir` import. Returns `false` if a module failed to load.
    pub(super) fn add_graph(&mut self, graph: &ModuleGraph, npm_cache: &Path, dir: Option<&Path>) -> bool {
        let mut is_complete = true;
        let mut folders = Vec::new();

        // The nodes are module URLs and package IDs.
        let mut seen = BTreeSet::new();
        let mut pending: Vec<&str> = graph.roots.iter().map(String::as_str).collect();
        while let Some(node) = pending.pop() {
            if !seen.insert(node) {
                continue;
            }
            pending.extend(graph.redirects.get(node).map(String::as_str));

            if let Some(package) = graph.npm_packages.get(node) {
                pending.extend(package.dependencies.iter().map(String::as_str));
                folders.extend(managed_folders(package, npm_cache, dir));
            }

            let Some(module) = graph.modules.iter().find(|module| module.specifier == node) else { continue };
            pending.extend(module.npm_package.as_deref().into_iter().chain(module.code_imports()));

            if let Some(file) = Url::parse(node).ok().filter(|url| url.scheme() == "file")
                && let Ok(file) = file.to_file_path()
            {
                folders.extend(file.ancestors().find(|dir| is_installed(dir)).map(Path::to_owned));
                self.watch_project(file.parent().unwrap_or(&file));
                self.watch(file);
            } else {
                is_complete &= module.error.is_none();
            }
        }

        self.add_packages(folders, real_path(npm_cache).as_deref());
        is_complete
    }

    /// Adds packages, and their dependencies in `node_modules`, which Deno does not list.
    fn add_packages(&mut self, mut pending: Vec<PathBuf>, npm_cache: Option<&Path>) {
        let mut seen = BTreeSet::new();
        while let Some(folder) = pending.pop() {
            // The parent changes when another version is installed.
            self.watch(folder.parent().unwrap_or(&folder).to_owned());

            // The real folder of a workspace package is in neither place.
            let Some(folder) = real_path(&folder) else { continue };
            let is_cached = npm_cache.is_some_and(|cache| folder.starts_with(cache));
            if !(is_cached || is_installed(&folder)) || !seen.insert(folder.clone()) {
                continue;
            }

            let Ok(manifest) = fs::read(folder.join("package.json")) else { continue };
            let manifest: Json = serde_json::from_slice(&manifest).unwrap_or_default();
            let lists = ["dependencies", "optionalDependencies", "peerDependencies"].map(|field| &manifest[field]);
            let names = lists.into_iter().filter_map(Json::as_object).flat_map(|list| list.keys());
            for name in names.filter(|name| !is_cached && !name.contains("..")) {
                let mut candidates = folder.ancestors().map(|dir| dir.join("node_modules").join(name));
                pending.extend(candidates.find(|dir| is_installed(dir) && dir.is_dir()));
            }

            match (self.find_outside_links(&folder, &folder), folder.to_str()) {
                (Ok(outside_links), Some(path)) => self.packages.push(Package { folder: path.into(), outside_links }),
                (Ok(_), None) => {}
                (Err(error), _) => {
                    self.withheld.insert(folder, format!("the search for links in its folder failed: {error}"));
                }
            }
        }
    }

    /// Lists the links under `dir` that do not resolve to a path in `package`, because a `read` grant follows them.
    fn find_outside_links(&mut self, dir: &Path, package: &Path) -> io::Result<Vec<PathBuf>> {
        // A new link changes its folder's modification time.
        self.watch(dir.to_owned());

        let mut links = Vec::new();
        for entry in fs::read_dir(dir)? {
            let entry = entry?;
            let kind = entry.file_type()?;
            if kind.is_dir() {
                links.extend(self.find_outside_links(&entry.path(), package)?);
            } else if kind.is_symlink() && !real_path(&entry.path()).is_some_and(|path| path.starts_with(package)) {
                links.push(entry.path());
            }
        }
        Ok(links)
    }
}

/// Returns the possible folders of a package that Deno installs. Only recent versions report the folder.
fn managed_folders(package: &NpmPackage, npm_cache: &Path, dir: Option<&Path>) -> Vec<PathBuf> {
    if let Some(path) = &package.local_path {
        return vec![path.into()];
    }
    let (Some(name), Some(version)) = (&package.name, &package.version) else {
        return Vec::new();
    };

    let registries = fs::read_dir(npm_cache).into_iter().flatten().flatten();
    let cached = registries.map(|registry| registry.path().join(name).join(version));
    let local = format!("node_modules/.deno/{}@{version}/node_modules/{name}", name.replace('/', "+"));
    let installed = dir.into_iter().flat_map(Path::ancestors).map(|dir| dir.join(&local));
    cached.chain(installed).filter(|folder| folder.is_dir()).collect()
}

/// Returns `true` for `node_modules/NAME` and `node_modules/@SCOPE/NAME`.
pub(super) fn is_installed(dir: &Path) -> bool {
    let names: Vec<_> = dir.iter().rev().take(3).map(|name| name.to_string_lossy()).collect();
    match names.as_slice() {
        [_, scope, parent] if scope.starts_with('@') => parent == "node_modules",
        [name, parent, ..] => parent == "node_modules" && !name.starts_with(['@', '.']),
        _ => false,
    }
}
