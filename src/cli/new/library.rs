//! Writes a project's copy of the script library, and adds it to the import map.

use std::path::{Path, PathBuf};
use std::{fs, io};

use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::imports::library_copy::edit_warning;
use denobridge_deno::imports::{ScriptImports, relative_url};
use denobridge_deno::library::{self, EXPORTS, PACKAGE_NAME, VENDOR_DIR};
use denobridge_process::files::{without_dots, write_if_changed};
use denobridge_process::user_file;
use denobridge_script_package::folder::Manifest;
use denobridge_script_provider::package::config_type;
use jsonc_parser::ParseOptions;
use jsonc_parser::cst::{CstInputValue, CstRootNode};
use reqwest::Url;

use super::{NewError, write_error};
use crate::cli::format_warning;
use crate::cli::library_copy::LibraryCopy;

/// `denobridge new sdk`: brings the copy in `dir` and the import map up to date. An edited copy is kept.
/// Returns the report.
pub(super) fn update(dir: &Path) -> Result<String, NewError> {
    let copy = LibraryCopy::new(dir, config_module(dir)?);
    let mut report = write(&copy)?;
    report += &add_import_mapping(dir)?;

    if report.is_empty() {
        return Ok(format!("{} is up to date\n", copy.dir.display()));
    }
    Ok(report)
}

/// Copies the library to `dir` and returns the report. A committed or edited copy is kept.
pub(super) fn write_if_missing(dir: &Path) -> Result<String, NewError> {
    // An invalid manifest must not prevent adding a script; it only leaves the config untyped.
    let copy = LibraryCopy::new(dir, config_module(dir).unwrap_or_default());
    if copy.is_replaceable() { write(&copy) } else { Ok(edit_report(&copy)) }
}

fn edit_report(copy: &LibraryCopy) -> String {
    edit_warning(&copy.dir).as_ref().map(format_warning).unwrap_or_default()
}

pub(in crate::cli) fn config_module(dir: &Path) -> Result<Option<String>, NewError> {
    let manifest = Manifest::of_folder(dir)?;
    Ok(config_type::generate_module(&manifest)?)
}

fn write(copy: &LibraryCopy) -> Result<String, NewError> {
    let is_changed = copy.write().map_err(write_error(&copy.dir))?;
    if !is_changed {
        return Ok(edit_report(copy));
    }

    Ok(format!("wrote {} (the script library)\n", copy.dir.display()))
}

/// Maps the library's name to the copy, in the import map that applies to `dir`. Returns the report.
pub(super) fn add_import_mapping(dir: &Path) -> Result<String, NewError> {
    let dir = without_dots(&std::path::absolute(dir).map_err(write_error(dir))?);
    let imports = ScriptImports::new(&ConfigurationFile::Discovered, Some(&dir), &find_modules(&dir));
    let path = import_map_path(&imports, &dir)?;
    let invalid = |reason: String| NewError::ImportMap { path: path.clone(), reason };

    let before = match user_file::read_text(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => "{}\n".to_owned(),
        Err(error) => return Err(invalid(error.to_string())),
    };

    let library_dir = relative_path(&path, &dir.join(VENDOR_DIR))
        .ok_or_else(|| invalid("the file and the library are on different drives".to_owned()))?;

    let after = add_imports(&before, mapping_entries(&imports, &library_dir)).map_err(invalid)?;
    if after == before {
        return Ok(String::new());
    }

    // If the import map is a symlink, update its target instead of replacing the link.
    let real_path = path.canonicalize().unwrap_or(path.clone());
    write_if_changed(&real_path, after.as_bytes()).map_err(write_error(&path))?;
    Ok(format!("mapped {PACKAGE_NAME} in {}\n", path.display()))
}

/// Finds the Deno configuration that applies to a new script in `dir`.
pub(super) fn project_imports(dir: &Path) -> Result<ScriptImports, NewError> {
    let dir = without_dots(&std::path::absolute(dir).map_err(write_error(dir))?);
    Ok(ScriptImports::new(&ConfigurationFile::Discovered, Some(&dir), &[]))
}

/// Returns `true` if the project's import map has an entry for `specifier`.
pub(super) fn maps_specifier(imports: &ScriptImports, specifier: &str) -> bool {
    let Some(path) = imports.project().import_map_file() else { return false };
    let text = user_file::read_text(&path).unwrap_or_default();
    let Ok(root) = CstRootNode::parse(&text, &ParseOptions::default()) else { return false };

    let entries = root.object_value().and_then(|document| document.object_value("imports"));
    entries.is_some_and(|entries| entries.get(specifier).is_some())
}

/// Maps each export of the library, and any other specifier with which the scripts import it, to `library_dir`.
pub(in crate::cli) fn mapping_entries(imports: &ScriptImports, library_dir: &str) -> Vec<(String, String)> {
    let exported = EXPORTS.iter().map(|export| (format!("{PACKAGE_NAME}{}", export.subpath), export.file));
    let imported = imports.library_imports().map(|(specifier, file)| (specifier.to_owned(), file));

    exported.chain(imported).map(|(specifier, file)| (specifier, format!("{library_dir}/{file}"))).collect()
}

/// The existing import map, or the place for a new `deno.json`.
fn import_map_path(imports: &ScriptImports, dir: &Path) -> Result<PathBuf, NewError> {
    let project = imports.project();
    match (&project.config, &project.folder) {
        (Some(config), _) => project.import_map_file().ok_or_else(|| NewError::ImportMap {
            path: config.clone(),
            reason: "`importMap` is not a local file".to_owned(),
        }),
        // A deno.json below package.json would hide node_modules from the scripts.
        (None, Some(root)) if imports.uses_node_modules() => Ok(root.join("deno.json")),
        (None, _) => Ok(dir.join("deno.json")),
    }
}

/// The scripts and tests in a folder and its subfolders.
pub(in crate::cli) fn find_modules(dir: &Path) -> Vec<Location> {
    let Ok(entries) = fs::read_dir(dir) else { return Vec::new() };

    let mut modules = Vec::new();
    for entry in entries.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_ignored = name.starts_with('.') || name == "node_modules";

        if [".ts", ".mts", ".js", ".mjs"].iter().any(|extension| name.ends_with(extension)) {
            modules.push(Location::File(entry.path()));
        } else if !is_ignored && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            modules.extend(find_modules(&entry.path()));
        }
    }
    modules
}

pub(in crate::cli) fn relative_path(from: &Path, to: &Path) -> Option<String> {
    let from = Url::from_file_path(from).ok()?;
    let to = Url::from_file_path(to).ok()?;
    relative_url(&from, &to)
}

/// Adds entries to the `imports` of an import map, preserving comments and layout.
///
/// An existing entry is only replaced if it points to the script library in a registry.
fn add_imports(text: &str, entries: Vec<(String, String)>) -> Result<String, String> {
    let root = CstRootNode::parse(text, &ParseOptions::default()).map_err(|error| error.to_string())?;
    let document = root.object_value_or_create().ok_or("expected a JSON object")?;
    let imports = document.object_value_or_create("imports").ok_or("`imports` must be an object")?;

    for (specifier, target) in entries {
        let Some(entry) = imports.get(&specifier) else {
            imports.append(&specifier, CstInputValue::String(target));
            continue;
        };

        let old_target = entry.value().and_then(|value| value.as_string_lit()?.decoded_value().ok());
        if old_target.as_deref().and_then(library::module_for_specifier).is_some() {
            entry.set_value(CstInputValue::String(target));
        }
    }

    Ok(root.to_string())
}
