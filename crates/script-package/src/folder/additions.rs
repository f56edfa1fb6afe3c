//! Detects the changes of a package folder that leave every file of an earlier copy of the package intact.

use std::path::Path;

use denobridge_core::Call;
use denobridge_script_provider::package::Edition;
use denobridge_script_provider::package::ScriptPackage;

use super::{OnMissing, PackageDir};
use crate::collect::{Collector, CollectorOptions, Outcome};

/// Returns `true` if the package at `path` has another edition or process mode than `package`, or a script that is
/// missing from the folder `copy`, which holds the files of `package`.
pub async fn has_new_edition_or_script(call: &Call, path: &Path, package: &ScriptPackage, copy: &Path) -> bool {
    let Ok(dir) = PackageDir::discover(path, OnMissing::Skip) else { return false };
    let is_upgraded = dir.manifest.edition == Edition::Current && package.keeps_declared_names();
    if is_upgraded || !dir.manifest.process.is_stored_in(package) {
        return true;
    }

    let new_files: Vec<String> = dir.files().into_iter().filter(|file| !copy.join(file).is_file()).collect();
    if new_files.is_empty() {
        return false;
    }

    // A copy also lacks the helper modules that no script imports. Only loading a file shows whether it is a script.
    let Ok(options) = CollectorOptions::from_environment() else { return false };
    let limit = options.limit / super::lenient::FIRST_ATTEMPT_DIVISOR;
    let collector = Collector::new(CollectorOptions { limit, ..options });

    let collected = collector.collect(call, &dir.root, None, &new_files).await.unwrap_or_default();
    collected.iter().any(|script| matches!(script.outcome, Outcome::Described(_)))
}
