//! Gives a package a copy of the script library, for editors, `deno check` and `deno test`.
//!
//! An existing mapping or an edited copy is never changed. If `deno.json` is above the package, the mapping goes under
//! `scopes`.

use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::imports::ScriptImports;
use denobridge_deno::imports::library_copy::take_edit_warning;
use denobridge_deno::library::PACKAGE_NAME;
use denobridge_process::files::without_dots;
use denobridge_process::shell;
use denobridge_script_package::folder::{self, MANIFEST};

use super::import_map::ImportMap;
use super::node_link;
use crate::cli::library_copy::{LibraryCopy, display};
use crate::cli::new::library::{config_module, find_modules};

/// The uses of the library in a package.
pub(super) struct LibraryUse {
    /// The package's folder.
    root: PathBuf,
    imports: ScriptImports,
}

impl LibraryUse {
    /// Returns `None` for a missing package, which loading the package reports.
    pub(super) fn scan(package: &Path) -> Option<Self> {
        let package = without_dots(&std::path::absolute(package).ok()?);
        let root = folder::root(&package);

        let is_script = package.metadata().ok()?.is_file() && !package.ends_with(MANIFEST);
        let modules = if is_script { vec![Location::File(package)] } else { find_modules(&root) };

        let imports = ScriptImports::new(&ConfigurationFile::Discovered, Some(&root), &modules);
        Some(Self { root, imports })
    }

    /// Updates or restores each copy that the scripts import, unless it is committed or edited. Returns the reports.
    pub(super) fn refresh(&self) -> Vec<Result<String, Hinted>> {
        let mut parents: Vec<&Path> = self.imports.library_copies().filter_map(Path::parent).collect();
        if node_link::exists(&self.root) && !parents.contains(&self.root.as_path()) {
            parents.push(&self.root);
        }

        parents.into_iter().filter_map(copy_in).map(|copy| self.refresh_copy(&copy)).collect()
    }

    fn refresh_copy(&self, copy: &LibraryCopy) -> Result<String, Hinted> {
        if let Some(warning) = take_edit_warning(&copy.dir) {
            return Err(warning);
        }

        let is_updated = copy.is_replaceable() && write(copy).map_err(|reason| self.warning(&reason))?;
        if !is_updated {
            return Ok(String::new());
        }
        Ok(format!("Wrote {}, the script library for editors.\n", display(&copy.dir)))
    }

    /// Creates a copy and points editors to it, if a script imports the library by a name that only denobridge resolves.
    pub(super) fn add(&self) -> Result<String, Hinted> {
        let Some(copy) = copy_in(&self.root) else { return Ok(String::new()) };
        if self.imports.library_imports().next().is_none() {
            return Ok(String::new());
        }

        let outcome = if node_link::is_needed(&self.imports, &self.root) { self.link(&copy) } else { self.map(&copy) };
        let Some(file) = outcome.map_err(|reason| self.warning(&reason))? else { return Ok(String::new()) };

        Ok(format!(
            "Mapped {PACKAGE_NAME} to {} in {}, for editors and `deno check`.\n",
            display(&copy.dir),
            display(&file)
        ))
    }

    /// Returns the path of the import map. Writes nothing if the copy cannot be mapped.
    fn map(&self, copy: &LibraryCopy) -> Result<Option<PathBuf>, String> {
        let mut map = ImportMap::open(&self.imports, &self.root)?;
        map.add_library(&self.imports)?;

        if copy.is_replaceable() {
            write(copy)?;
        } else if !copy.is_current() {
            return Err(format!("{} differs from the built-in library", display(&copy.dir)));
        }

        map.save()?;
        Ok(Some(map.path))
    }

    /// Returns the folder that received the link, unless the link existed.
    fn link(&self, copy: &LibraryCopy) -> Result<Option<PathBuf>, String> {
        if copy.is_replaceable() {
            write(copy)?;
        }

        node_link::write(&self.root).map_err(|error| format!("failed to link it into node_modules: {error}"))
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

/// Returns `None` for an invalid manifest, which loading the package reports.
fn copy_in(parent: &Path) -> Option<LibraryCopy> {
    let config = config_module(parent).ok()?;
    Some(LibraryCopy::new(parent, config))
}

fn write(copy: &LibraryCopy) -> Result<bool, String> {
    copy.write().map_err(|error| format!("failed to write {}: {error}", display(&copy.dir)))
}
