//! Loads a package directory: discovers its scripts, collects their schemas and reads `denobridge.json`. See
//! `docs/scripts/packages.md` for the rules.

mod additions;
mod builder;
mod data;
mod discovery;
mod isolation;
mod left_out;
mod lenient;
mod listing;
mod near_misses;

use std::path::{Path, PathBuf};

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_script_provider::package::Edition;
use denobridge_script_provider::package::manifest::{DataEntry, check_name, glob_matcher, is_glob};

pub use additions::has_new_edition_or_script;
pub(crate) use builder::PackageBuilder;
pub use data::data_files;
pub use denobridge_script_provider::package::manifest::{
    FolderError, MANIFEST, Manifest, PackageRoot, check_permission, manifest_schema, name_of,
};
pub use denobridge_script_provider::package::unavailable::SkippedFiles;
pub use discovery::is_discovered;
pub use isolation::{ScriptIndex, remove_invalid_scripts};
pub use left_out::left_out_notice;
pub use lenient::{open_lenient, open_unvalidated};

use self::discovery::{OnMissing, ScriptCandidate};
use super::ScriptPackage;
use super::collect::{Collector, encoding_warnings};

/// The module name in log lines.
const LOG_MODULE: &str = "package";

/// The consumer's options for loading a package.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoadOptions {
    /// Overrides the package name.
    pub name: Option<String>,
    /// Permissions to request in addition to those in the manifest.
    pub allow: Vec<String>,
    /// Whether an SDK already exists. Skipped files are then only logged at debug level.
    pub is_known: bool,
    /// Whether the user cannot edit the package, which then loads without any upgrade step.
    pub is_stored: bool,
}

/// A loaded package.
#[derive(Clone, Debug, PartialEq)]
pub struct LoadedPackage {
    /// The input for building a provider.
    pub package: ScriptPackage,
    /// The package's manifest.
    pub manifest: Manifest,
}

/// A script or directory whose schemas have not been collected yet.
struct PackageDir {
    root: PathBuf,
    manifest: Manifest,
    /// The fallback for the package name.
    stem: String,
    candidates: Vec<ScriptCandidate>,
}

/// Loads the package at `path`, which is a directory, a manifest or a single script.
///
/// # Errors
/// `path` does not contain a valid package.
pub async fn open(
    call: &Call,
    path: &Path,
    options: &LoadOptions,
    collector: &Collector,
) -> Result<LoadedPackage, FolderError> {
    path.metadata().map_err(|error| FolderError::Unreadable { path: path.to_owned(), reason: error.to_string() })?;

    let dir = PackageDir::discover(path, OnMissing::Fail)?;

    // Warn first, because a misnamed file may be the cause of the errors below.
    let mut warnings = encoding_warnings(&dir.root, &dir.files());
    if !is_single_script(path) {
        warnings.extend(near_misses::near_misses(&dir.root, dir.manifest.scripts.as_deref()));
    }
    for warning in warnings {
        call.log(LogLevel::Warn, LOG_MODULE, &warning);
    }

    let collected = collector
        .collect(call, &dir.root, None, &dir.files())
        .await
        .map_err(|error| FolderError::Unasked { reason: error.to_string() })?;

    let location = dir.root.display().to_string();
    dir.builder(&location).build(call, collected, options)
}

/// Returns the root directory of the package at `path`.
#[must_use]
pub fn root(path: &Path) -> PathBuf {
    let dir = if path.is_dir() { Some(path) } else { path.parent() };
    let dir = dir.filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
    std::path::absolute(dir).unwrap_or_else(|_| dir.to_owned())
}

/// Returns `true` if `path` holds neither a manifest nor a script. Git leaves such a folder if it has ignored files.
#[must_use]
pub fn is_absent(path: &Path) -> bool {
    if !path.is_dir() {
        return !path.exists();
    }

    let has_no_script = || discovery::find_candidates(path, None, OnMissing::Fail).is_ok_and(|found| found.is_empty());
    !path.join(MANIFEST).exists() && has_no_script()
}

/// Returns `true` if `path` is a script, which is a package without a manifest or other files.
fn is_single_script(path: &Path) -> bool {
    !path.is_dir() && !path.ends_with(MANIFEST)
}

impl PackageDir {
    fn files(&self) -> Vec<String> {
        self.candidates.iter().map(|candidate| candidate.file.clone()).collect()
    }

    fn builder<'a>(&'a self, location: &'a str) -> PackageBuilder<'a> {
        let locations = self
            .files()
            .into_iter()
            .map(|file| {
                let path = self.root.join(&file);
                (file, path.display().to_string())
            })
            .collect();
        let explicit = self
            .candidates
            .iter()
            .filter(|candidate| candidate.is_named)
            .map(|candidate| candidate.file.clone())
            .collect();

        PackageBuilder {
            location,
            manifest: self.manifest.clone(),
            stem: &self.stem,
            locations,
            // Deno discovers the configuration file from the script's directory.
            config_file: None,
            explicit,
        }
    }

    fn discover(path: &Path, missing: OnMissing) -> Result<Self, FolderError> {
        // The path of a manifest stands for its directory.
        let path = match path.file_name() {
            Some(name) if name == MANIFEST => root(path),
            _ => path.to_owned(),
        };
        let path = std::path::absolute(&path)
            .map_err(|error| FolderError::Unreadable { path: path.clone(), reason: error.to_string() })?;
        let to_string = |name: Option<&std::ffi::OsStr>| name.unwrap_or_default().to_string_lossy().into_owned();

        if path.is_dir() {
            let manifest = Manifest::of_folder(&path)?;
            let candidates = discovery::find_candidates(&path, manifest.scripts.as_deref(), missing)?;

            // A path that ends in `..` has no file name until it is resolved.
            let resolved = path.canonicalize().unwrap_or_else(|_| path.clone());
            let stem = to_string(resolved.file_name());
            return Ok(Self { stem, root: path, manifest, candidates });
        }

        // A single script is a package without a manifest.
        Ok(Self {
            stem: to_string(path.file_stem()),
            root: root(&path),
            manifest: Manifest { edition: Edition::SingleScript, ..Manifest::default() },
            candidates: vec![ScriptCandidate { file: to_string(path.file_name()), is_named: true }],
        })
    }
}
