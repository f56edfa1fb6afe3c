//! Lists the files of a Terraform or OpenTofu module, and the modules that `init` has installed.

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use serde_json::Value as Json;

use crate::tool::Tool;

/// The list of installed modules, relative to the data directory.
pub const MANIFEST: &str = "modules/modules.json";

/// The name of a file that Terraform or OpenTofu loads.
#[derive(Clone, Copy, Debug)]
pub struct FileName<'a> {
    stem: &'a str,
    is_tofu: bool,
    pub is_json: bool,
}

impl<'a> FileName<'a> {
    /// Returns `None` for a hidden file, or one with another extension.
    pub fn parse(name: &'a str) -> Option<Self> {
        let native = name.strip_suffix(".json").unwrap_or(name);
        let (stem, extension) = native.rsplit_once('.')?;

        let is_loaded = !name.starts_with('.') && ["tf", "tofu"].contains(&extension);
        is_loaded.then_some(Self { stem, is_tofu: extension == "tofu", is_json: native != name })
    }
}

/// A configuration file of a module.
#[derive(Debug)]
pub struct ModuleFile {
    pub path: PathBuf,
    pub is_json: bool,
    /// Whether the file's blocks are merged into those of the other files.
    pub is_override: bool,
}

/// Returns the files that `tool` loads from `dir`, in the order in which it merges them.
///
/// Without a tool, returns the files of both.
pub fn files(dir: &Path, tool: Option<Tool>) -> Vec<ModuleFile> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let names: BTreeSet<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();

    let mut files = Vec::new();
    for name in &names {
        let Some(FileName { stem, is_tofu, is_json }) = FileName::parse(name) else { continue };

        // Terraform ignores `a.tofu`, and OpenTofu loads it in place of `a.tf`.
        let is_loaded = match tool {
            Some(Tool::OpenTofu) => {
                is_tofu || !names.contains(&format!("{stem}.tofu{}", if is_json { ".json" } else { "" }))
            }
            Some(_) => !is_tofu,
            None => true,
        };

        let path = dir.join(name);
        if is_loaded && path.is_file() {
            files.push(ModuleFile { path, is_json, is_override: stem == "override" || stem.ends_with("_override") });
        }
    }

    files.sort_by_key(|file| file.is_override);
    files
}

/// Returns the folder of each module that `init` has installed for `root`. `module.a.module.b` has the key `a.b`.
pub fn installed(root: &Path, data_dir: &Path) -> HashMap<String, PathBuf> {
    // The manifest does not exist before `init`, so treat an unreadable one as empty.
    let manifest = std::fs::read(data_dir.join(MANIFEST)).unwrap_or_default();
    let manifest: Json = serde_json::from_slice(&manifest).unwrap_or_default();

    let modules = manifest["Modules"].as_array().into_iter().flatten();
    modules
        .filter_map(|module| Some((module["Key"].as_str()?.to_owned(), root.join(module["Dir"].as_str()?))))
        .collect()
}
