//! Determines which scripts can resolve their imports in the same process.

use std::path::PathBuf;

use super::scan::ImportScan;
use super::{Project, library_copy};
use crate::command::Location;
use crate::library;

/// The module that makes scripts expect a process of their own.
const COMPAT_MODULE: &str = "compat.ts";

/// The parts of a script's import resolution that apply to its whole process.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ImportProfile {
    /// The directory of the library that the script runs with.
    pub library: PathBuf,
    project: Option<PathBuf>,
    needs_npm_cache: bool,
}

impl ImportProfile {
    /// Returns `None` unless the script uses exactly one copy of the library, without its compatibility module.
    pub(crate) fn of_script(project: &Project, script: &Location) -> Option<Self> {
        let scan = ImportScan::new(project, std::slice::from_ref(script));
        if scan.library_files.contains(COMPAT_MODULE) {
            return None;
        }

        let mut libraries: Vec<_> = scan.copies.iter().filter(|dir| !library_copy::is_replaced(dir)).cloned().collect();
        if !scan.library.is_empty() || !scan.redirected.is_empty() {
            libraries.push(library::extracted_dir().ok()?);
        }

        let [library] = libraries.try_into().ok()?;
        Some(Self { library, project: project.folder.clone(), needs_npm_cache: scan.needs_npm_cache(project) })
    }
}
