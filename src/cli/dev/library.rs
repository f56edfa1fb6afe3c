//! Gives a package a copy of the script library, for editors, `deno check` and `deno test`.
//!
//! Scripts also run with that copy. It therefore follows denobridge's built-in library, unless the user has edited it or
//! has created it with `denobridge new`.

use std::fs;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::imports::ScriptImports;
use denobridge_deno::library::{PACKAGE_NAME, VENDOR_DIR};
use denobridge_process::files::{relative, without_dots, write_if_changed};
use denobridge_process::shell;
use denobridge_registry::Checksum;

use super::import_map::ImportMap;
use crate::cli::new::library::{config_module, find_modules, library_files};
use crate::script_package::folder::{self, MANIFEST};

/// The file in a copy that lists each file as `denobridge dev` wrote it.
const CHECKSUMS_FILE: &str = ".checksums";

/// Updates an unmodified copy from an earlier run, or restores a missing one that the import map refers to.
pub(super) fn refresh(package: &Path) -> Result<String, Hinted> {
    let Some(copy) = LibraryCopy::of(package) else { return Ok(String::new()) };

    let is_replaceable = if copy.dir.exists() {
        copy.is_unmodified()
    } else {
        ImportMap::open(&copy.scan(), &copy.root).is_ok_and(|map| map.refers_to_copy())
    };
    if !is_replaceable || copy.is_up_to_date() {
        return Ok(String::new());
    }

    copy.write().map_err(|reason| copy.warning(&reason))?;
    Ok(format!("Updated the script library in {}.\n", display(&copy.dir)))
}

/// Creates and maps a copy, if a script imports the library by a name that only denobridge resolves.
pub(super) fn add(package: &Path) -> Result<String, Hinted> {
    let Some(copy) = LibraryCopy::of(package) else { return Ok(String::new()) };

    let imports = copy.scan();
    if imports.library_imports().next().is_none() {
        return Ok(String::new());
    }

    let map = copy.write_and_map(&imports).map_err(|reason| copy.warning(&reason))?;
    Ok(format!("Mapped {PACKAGE_NAME} to {} in {}, for editors and `deno check`.\n", display(&copy.dir), display(&map)))
}

/// A package's copy of the library, which may not exist yet.
struct LibraryCopy {
    /// The package's folder.
    root: PathBuf,
    /// The package's only script, if the package is not a folder.
    script: Option<PathBuf>,
    dir: PathBuf,
    /// The paths and contents of an up-to-date copy.
    files: Vec<(PathBuf, Vec<u8>)>,
}

impl LibraryCopy {
    /// Returns `None` for a missing package or an invalid manifest, which loading the package reports.
    fn of(package: &Path) -> Option<Self> {
        let package = without_dots(&std::path::absolute(package).ok()?);
        let is_script = package.metadata().ok()?.is_file() && !package.ends_with(MANIFEST);

        let root = folder::root(&package);
        let config = config_module(&root).ok()?;
        let files = library_files(&root, config);
        Some(Self { dir: root.join(VENDOR_DIR), script: is_script.then_some(package), root, files })
    }

    fn scan(&self) -> ScriptImports {
        let modules = match &self.script {
            Some(script) => vec![Location::File(script.clone())],
            None => find_modules(&self.root),
        };
        ScriptImports::new(&ConfigurationFile::Discovered, Some(&self.root), &modules)
    }

    fn is_up_to_date(&self) -> bool {
        self.files.iter().all(|(path, source)| file_checksum(path) == Some(checksum(source)))
    }

    fn is_unmodified(&self) -> bool {
        let Ok(listing) = fs::read_to_string(self.dir.join(CHECKSUMS_FILE)) else { return false };

        let is_intact = |line: &str| {
            let Some((expected, name)) = line.split_once("  ") else { return false };
            file_checksum(&self.dir.join(name)).is_some_and(|actual| actual.to_string() == expected)
        };
        !listing.is_empty() && listing.lines().all(is_intact)
    }

    /// Returns the path of the import map. Writes nothing if the copy cannot be mapped.
    fn write_and_map(&self, imports: &ScriptImports) -> Result<PathBuf, String> {
        let mut map = ImportMap::open(imports, &self.root)?;
        map.add_library(imports)?;

        if !self.dir.exists() {
            self.write()?;
        } else if !self.is_up_to_date() {
            // Mapping this copy would change the code that the scripts run.
            return Err(format!("{} is outdated or modified", display(&self.dir)));
        }

        map.save()?;
        Ok(map.path)
    }

    fn write(&self) -> Result<(), String> {
        let write = |path: &Path, content: &[u8]| {
            write_if_changed(path, content).map_err(|error| format!("failed to write {}: {error}", display(path)))
        };

        let mut listing = Vec::new();
        for (path, source) in &self.files {
            write(path, source)?;
            listing.push(format!("{}  {}\n", checksum(source), relative(path, &self.dir).unwrap_or_default()));
        }

        write(&self.dir.join(CHECKSUMS_FILE), listing.concat().as_bytes())?;
        Ok(())
    }

    fn warning(&self, reason: &str) -> Hinted {
        Hinted::new(format!("editors and `deno check` cannot find the current script library: {reason}")).or_hint(
            format!(
                "run `denobridge new sdk --dir {}` to write and map the library anyway, or pass --no-library",
                shell::quote(&display(&self.root))
            ),
        )
    }
}

/// Ignores carriage returns, which Git can add on checkout.
fn checksum(content: &[u8]) -> Checksum {
    let normalized: Vec<u8> = content.iter().copied().filter(|byte| *byte != b'\r').collect();
    Checksum::of(&normalized)
}

fn file_checksum(path: &Path) -> Option<Checksum> {
    fs::read(path).ok().map(|content| checksum(&content))
}

/// An absolute path, relative to the working folder if it is inside that folder.
fn display(path: &Path) -> String {
    let working_dir = std::env::current_dir().ok().filter(|dir| path.starts_with(dir));
    working_dir.and_then(|dir| relative(path, &dir)).unwrap_or_else(|| path.display().to_string())
}
