//! Follows the imports of local modules without starting Deno.
//!
//! `deno info` would be exact, but it would add a process to every start of a script.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use denobridge_process::files::without_dots;
use parking_lot::Mutex;
use reqwest::Url;
use rustc_hash::FxHashMap;

use super::import_map::ImportMap;
use super::library_copy;
use super::project::Project;
use super::specifiers::specifiers;
use crate::command::Location;
use crate::library;
use crate::stamp::{FileStamp, read_file_stamp};

type ModuleVersion = (PathBuf, FileStamp);

/// The specifiers of each module that has been read, because the scripts of a package share most of their modules.
static SPECIFIERS: LazyLock<Mutex<FxHashMap<ModuleVersion, Arc<[String]>>>> = LazyLock::new(Mutex::default);

/// An import in a local module.
pub(super) struct Import {
    pub module: Url,
    pub specifier: String,
}

/// The imports that do not resolve to local files.
#[derive(Default)]
pub(super) struct ImportScan {
    /// Imports of the library, each with the library file that it refers to.
    pub library: Vec<(Import, String)>,
    /// The copies of the library that the scripts import, including missing ones.
    pub copies: BTreeSet<PathBuf>,
    /// Imports of a copy that the embedded library replaces, each with the library file that it refers to.
    pub redirected: Vec<(Import, String)>,
    /// The library files that are imported, from any copy.
    pub library_files: BTreeSet<String>,
    /// Imports of npm packages. Each specifier is resolved through the import map and has no `npm:` prefix.
    pub npm: Vec<Import>,
    /// Imports of bare names that the import map does not resolve, such as packages in `node_modules` or workspace
    /// members.
    pub bare: Vec<Import>,
    /// Whether the scripts load modules that were not scanned and may import the library.
    pub is_incomplete: bool,
    /// Whether the scripts import a JSR package, which may depend on npm packages.
    pub uses_jsr: bool,
}

impl ImportScan {
    pub(super) fn new(project: &Project, scripts: &[Location]) -> Self {
        let empty = ImportMap::default();
        let map = project.map.as_ref().unwrap_or(&empty);
        let vendor_dir = format!("/{}/", library::VENDOR_DIR);

        let mut pending: Vec<Url> = scripts
            .iter()
            .filter_map(Location::file)
            .filter_map(|file| Url::from_file_path(without_dots(file)).ok())
            .collect();

        // Only local files can be scanned, so a remote script makes the scan incomplete.
        let mut scan = Self { is_incomplete: pending.len() < scripts.len(), ..Self::default() };
        let mut seen = BTreeSet::new();

        while let Some(module) = pending.pop() {
            // Skip a copy of the library, and visit each module once because imports can form cycles.
            if module.path().contains(&vendor_dir) || !seen.insert(module.clone()) {
                continue;
            }
            let Some(specifiers) = read_specifiers(&module) else {
                scan.is_incomplete = true;
                continue;
            };

            for specifier in specifiers.iter() {
                let target = map.resolve(specifier, &module);
                let import = Import { module: module.clone(), specifier: specifier.clone() };
                if let Some(local_module) = scan.record(import, &target) {
                    pending.push(local_module);
                }
            }
        }
        scan
    }

    /// Returns `true` if a script imports an `npm:` package that Deno would fail to find in `node_modules`.
    pub(super) fn needs_npm_cache(&self, project: &Project) -> bool {
        project.defaults_to_node_modules()
            && self.npm.iter().any(|import| !super::node_modules::is_installed(&import.module, &import.specifier))
    }

    /// Classifies an import. Returns its target if that is a local module.
    fn record(&mut self, import: Import, target: &str) -> Option<Url> {
        if let Some(file) = library::module_for_specifier(target) {
            self.library_files.insert(file.to_owned());
            self.library.push((import, file.to_owned()));
            return None;
        }

        if let Some((dir, file)) = library_copy::split(target) {
            if library_copy::is_replaced(&dir) {
                self.redirected.push((import, file.to_owned()));
            }
            self.library_files.insert(file.to_owned());
            self.copies.insert(dir);
            return None;
        }

        match target.split_once(':') {
            Some(("file", _)) => return Url::parse(target).ok(),
            Some(("npm", package)) => {
                self.npm.push(Import { specifier: package.trim_start_matches('/').to_owned(), ..import });
            }
            // Published packages cannot depend on the unpublished library.
            Some(("jsr", _)) => self.uses_jsr = true,
            Some(("node", _)) => {}
            // A remote module cannot be scanned, and may import the library.
            Some(_) => self.is_incomplete = true,
            // The same applies to a bare name, which only Deno can resolve.
            None => {
                self.is_incomplete = true;
                self.bare.push(import);
            }
        }
        None
    }
}

/// Returns the specifiers in a module, or `None` if it is not a readable file.
fn read_specifiers(module: &Url) -> Option<Arc<[String]>> {
    let path = module.to_file_path().ok()?;
    let stamp = read_file_stamp(&path).filter(|_| path.is_file())?;

    let version = (path, stamp);
    if let Some(specifiers) = SPECIFIERS.lock().get(&version) {
        return Some(Arc::clone(specifiers));
    }

    let specifiers: Arc<[String]> = find_specifiers(&read_without_comments(&version.0)?).map(str::to_owned).collect();
    SPECIFIERS.lock().insert(version, Arc::clone(&specifiers));
    Some(specifiers)
}

/// Reads a module's source without its comment lines, because documentation often contains example imports.
fn read_without_comments(path: &Path) -> Option<String> {
    // Deno also accepts UTF-16, and replaces invalid UTF-8.
    let bytes = std::fs::read(path).ok()?;
    let (source, ..) = encoding_rs::UTF_8.decode(&bytes);

    Some(source.split_inclusive(['\n', '\r']).filter(|line| !is_comment_line(line)).collect())
}

fn is_comment_line(line: &str) -> bool {
    let line = line.trim_start();
    if line.starts_with("//") || line.starts_with("* ") {
        return true;
    }

    // A block comment only counts if no code follows it.
    line.starts_with("/*") && line.split_once("*/").is_some_and(|(_, rest)| rest.trim().is_empty())
}

/// Returns the specifiers of the imports, and every string that names the script library, which a variable may hold.
fn find_specifiers(code: &str) -> impl Iterator<Item = &str> {
    let is_library = |text: &&str| !text.contains(['\n', '\r']) && library::module_for_specifier(text).is_some();
    let others = specifiers(code).map(|specifier| specifier.literal).filter(move |text| !is_library(text));

    code.split(['"', '\'', '`']).filter(is_library).chain(others)
}
