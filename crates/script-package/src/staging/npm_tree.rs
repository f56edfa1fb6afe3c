//! The npm packages with which the scripts run in the author's project.
//!
//! Packages are read from `node_modules` rather than from a lock file, so every package manager works alike.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use denobridge_deno::imports::ScriptImports;
use denobridge_process::user_file;
use serde_json::Value as Json;

use super::graph::{ModuleGraph, npm_roots};
use super::lock::{package_name, without_peers};

const NODE_MODULES: &str = "node_modules";

/// Identifies one copy of a package. Copies of the same version can have different dependencies.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    /// A real path.
    Installed(PathBuf),
    /// The index of a module graph, and the package's key in it.
    Cached(usize, String),
}

pub(super) struct TreePackage {
    /// `NAME@VERSION`.
    pub id: String,
    /// A registry's package with the same name as a linked folder or a Git dependency may be unrelated.
    pub is_from_registry: bool,
    /// The dependencies, by the name that the package imports.
    pub dependencies: BTreeMap<String, Origin>,
}

#[derive(Default)]
pub(super) struct NpmTree {
    /// The packages that modules import directly.
    pub roots: BTreeSet<Origin>,
    /// Contains every root and every dependency.
    pub packages: BTreeMap<Origin, TreePackage>,
    /// npm's record of each project's `node_modules`.
    records: BTreeMap<PathBuf, Json>,
}

impl NpmTree {
    pub(super) fn read(graphs: &[(ScriptImports, ModuleGraph)]) -> Self {
        let mut tree = Self::default();

        for (index, (imports, graph)) in graphs.iter().enumerate() {
            for import in graph.imports(imports.project()) {
                let root = import.installed_dir().and_then(|dir| tree.add_installed(&dir));
                tree.roots.extend(root);
            }
            for key in npm_roots(graph) {
                let root = tree.add_cached(index, graph, key);
                tree.roots.insert(root);
            }
        }
        tree
    }

    /// Returns the IDs of the packages that modules import from `node_modules`.
    pub(super) fn installed_roots(&self) -> Vec<&str> {
        let installed = self.roots.iter().filter(|root| matches!(root, Origin::Installed(_)));
        installed.map(|root| self.packages[root].id.as_str()).collect()
    }

    fn add_installed(&mut self, dir: &Path) -> Option<Origin> {
        // pnpm puts a package's dependencies beside its real folder.
        let dir = dir.canonicalize().ok()?;
        let origin = Origin::Installed(dir.clone());
        if self.packages.contains_key(&origin) {
            return Some(origin);
        }

        let manifest = read_json(&dir.join("package.json"))?;
        let version = manifest["version"].as_str().unwrap_or("0.0.0");
        let id = format!("{}@{}", manifest["name"].as_str()?, version.trim_start_matches('v'));
        let is_from_registry = self.is_from_registry(&dir);
        self.packages.insert(origin.clone(), TreePackage { id, is_from_registry, dependencies: BTreeMap::new() });

        for name in dependency_names(&manifest) {
            let mut candidates = dir.ancestors().map(|parent| parent.join(NODE_MODULES).join(name));
            if let Some(dependency) = candidates.find_map(|candidate| self.add_installed(&candidate)) {
                self.add_dependency(&origin, name, dependency);
            }
        }
        Some(origin)
    }

    fn add_cached(&mut self, index: usize, graph: &ModuleGraph, key: &str) -> Origin {
        let origin = Origin::Cached(index, key.to_owned());
        if self.packages.contains_key(&origin) {
            return origin;
        }

        let id = without_peers(key).to_owned();
        self.packages.insert(origin.clone(), TreePackage { id, is_from_registry: true, dependencies: BTreeMap::new() });

        // `deno info` omits aliases, so two dependencies on one package cannot be told apart.
        let dependencies = graph.npm_dependencies(key);
        for key in dependencies {
            let name = package_name(key);
            if dependencies.iter().filter(|other| package_name(other) == name).count() == 1 {
                let dependency = self.add_cached(index, graph, key);
                self.add_dependency(&origin, name, dependency);
            }
        }
        origin
    }

    fn add_dependency(&mut self, parent: &Origin, name: &str, dependency: Origin) {
        if let Some(package) = self.packages.get_mut(parent) {
            package.dependencies.insert(name.to_owned(), dependency);
        }
    }

    fn is_from_registry(&mut self, dir: &Path) -> bool {
        let outermost = dir.ancestors().filter(|parent| parent.ends_with(NODE_MODULES)).last();
        let Some(project) = outermost.and_then(Path::parent) else { return false };
        let path = super::to_slash_path(dir.strip_prefix(project).unwrap_or(dir));

        // npm records the source of each package, and pnpm puts it in the folder's name.
        let record = self
            .records
            .entry(project.to_owned())
            .or_insert_with(|| read_json(&project.join(NODE_MODULES).join(".package-lock.json")).unwrap_or_default());
        match record["packages"][&path]["resolved"].as_str() {
            Some(url) => url.starts_with("http"),
            None => !["@file+", "@git+", "@https+"].iter().any(|source| path.contains(source)),
        }
    }
}

/// Returns the dependencies in a `package.json`, except those that are part of the package's own archive.
fn dependency_names(manifest: &Json) -> impl Iterator<Item = &str> {
    let bundled = manifest.get("bundleDependencies").unwrap_or(&manifest["bundledDependencies"]);
    let is_bundled = move |name: &str| match bundled {
        Json::Array(names) => names.iter().any(|bundled| bundled == name),
        Json::Bool(true) => manifest["dependencies"].get(name).is_some(),
        _ => false,
    };

    ["dependencies", "optionalDependencies", "peerDependencies"]
        .into_iter()
        .filter_map(|field| manifest[field].as_object())
        .flat_map(|dependencies| dependencies.keys().map(String::as_str))
        .filter(move |name| !is_bundled(name))
}

fn read_json(path: &Path) -> Option<Json> {
    serde_json::from_str(&user_file::read_text(path).ok()?).ok()
}
