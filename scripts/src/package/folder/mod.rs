//! Loads a package directory: discovers its scripts, collects their schemas and reads `denobridge.json`. See
//! `docs/reference/packages.md` for the rules.

mod builder;
mod discovery;
mod error;
mod isolation;
mod lenient;
mod manifest;

use std::path::{Path, PathBuf};

use denobridge_core::Call;

pub use crate::generic::permission::check_permission;
pub(crate) use builder::PackageBuilder;
pub use error::FolderError;
#[doc(hidden)]
pub use isolation::{HostTool, ScriptIndex};
#[doc(hidden)]
pub use lenient::{SkippedFiles, open_lenient};
pub use manifest::{MANIFEST, Manifest, check_name, name_of};

pub(crate) use self::discovery::is_glob;
use self::discovery::{OnMissing, ScriptCandidate};
use super::ScriptPackage;
use super::collect::Collector;

// Released names.
#[doc(hidden)]
pub use self::{LoadOptions as Wishes, LoadedPackage as Opened};

/// The consumer's options for loading a package.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoadOptions {
    /// Overrides the package name.
    pub name: Option<String>,
    /// Permissions to request in addition to those in the manifest.
    pub allow: Vec<String>,
    /// Whether an SDK already exists. Skipped files are then only logged at debug level.
    pub is_known: bool,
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

/// Loads the package at `place`, which is a directory, a manifest or a single script.
///
/// # Errors
/// `place` does not contain a valid package.
pub async fn open(
    call: &Call,
    place: &Path,
    wishes: &LoadOptions,
    collector: &Collector,
) -> Result<LoadedPackage, FolderError> {
    place.metadata().map_err(|error| FolderError::Unreadable { path: place.to_owned(), reason: error.to_string() })?;
    let folder = PackageDir::discover(place, OnMissing::Fail)?;
    let collected = collector.collect(call, &folder.root, None, &folder.files()).await;
    let collected = collected.map_err(|error| FolderError::Unasked { reason: error.to_string() })?;
    folder.builder(&folder.root.display().to_string()).build(call, collected, wishes)
}

/// The root directory of the package at `place`.
#[must_use]
pub fn root(place: &Path) -> PathBuf {
    let folder = if place.is_dir() { Some(place) } else { place.parent() };
    let folder = folder.filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned())
}

impl PackageDir {
    fn files(&self) -> Vec<String> {
        self.candidates.iter().map(|candidate| candidate.file.clone()).collect()
    }

    fn builder<'a>(&'a self, place: &'a str) -> PackageBuilder<'a> {
        let location = |file: String| (file.clone(), self.root.join(file).display().to_string());
        let named = self.candidates.iter().filter(|candidate| candidate.is_named);
        PackageBuilder {
            place,
            manifest: self.manifest.clone(),
            stem: &self.stem,
            locations: self.files().into_iter().map(location).collect(),
            // Deno discovers it from the script's directory.
            config_file: None,
            named: named.map(|candidate| candidate.file.clone()).collect(),
        }
    }

    fn discover(place: &Path, missing: OnMissing) -> Result<Self, FolderError> {
        let place = match place.file_name() {
            Some(name) if name == MANIFEST => root(place),
            _ => place.to_owned(),
        };
        let unreadable =
            |error: std::io::Error| FolderError::Unreadable { path: place.clone(), reason: error.to_string() };
        let place = std::path::absolute(&place).map_err(unreadable)?;
        let stem = |stem: Option<&std::ffi::OsStr>| stem.unwrap_or_default().to_string_lossy().into_owned();
        if place.is_dir() {
            let manifest = Manifest::of_folder(&place)?;
            let candidates = discovery::find_candidates(&place, manifest.scripts.as_deref(), missing)?;
            // A path that ends in `..` has no file name until it is resolved.
            let resolved = place.canonicalize().unwrap_or_else(|_| place.clone());
            return Ok(Self { stem: stem(resolved.file_name()), root: place, manifest, candidates });
        }
        let file = place.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self {
            stem: stem(place.file_stem()),
            root: root(&place),
            manifest: Manifest::default(),
            candidates: vec![ScriptCandidate { file, is_named: true }],
        })
    }
}
