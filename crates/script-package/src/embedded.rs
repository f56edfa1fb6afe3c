//! Scripts that are embedded in an SDK's parameter. A plugin does not know where an SDK is installed, so it cannot
//! locate the scripts of a component or a library by path.
//!
//! The parameter holds a [release](super::release) without the executable. Only imported modules and data files are
//! included, and dependencies are locked.

use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::path::{Component, Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_deno::library;
use denobridge_deno::release::{SOURCE_DIR, list_files};
use denobridge_process::files::{without_dots, write_if_changed};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::folder::{self, LoadedPackage, MANIFEST, Manifest, PackageRoot};
use super::staging::{self, NPMRC, StagingDir, StagingError, failed_to, to_slash_path};
use super::{CollectorOptions, Release};

/// The subfolder of the cache for unpacked scripts.
const CACHE_DIR: &str = "packages";

const MAX_UNPACKED_BYTES: u64 = 256 << 20;

/// The space to allow in an archive for the header, the long name and the padding of one file.
const ENTRY_OVERHEAD_BYTES: u64 = 2048;

/// The content of files, by their relative path.
type Files = BTreeMap<PathBuf, Vec<u8>>;

/// The reason why embedded scripts could not be unpacked.
pub(super) enum UnpackError {
    /// The cache is not writable.
    Cache(io::Error),
    /// The SDK's content is invalid.
    Archive(io::Error),
}

impl UnpackError {
    fn archive(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self::Archive(io::Error::other(error))
    }
}

/// A packed release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct EmbeddedScripts {
    /// A gzipped tar archive, in Base64.
    archive: String,
    /// The folders in which to restore the script library.
    ///
    /// The archive omits the library, which is far larger than most packages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    libraries: Vec<String>,
}

impl EmbeddedScripts {
    /// Packs the package that was loaded from `path`. With a `boundary`, all local files must be inside that folder.
    pub(super) async fn pack(
        call: &Call,
        loaded: &LoadedPackage,
        path: &Path,
        boundary: Option<&Path>,
        options: CollectorOptions,
    ) -> Result<Self, StagingError> {
        let deno = options.deno.locate().await.map_err(failed_to("find Deno"))?;
        let mut staging = StagingDir::create(&loaded.package, &folder::root(path), &deno).await?;
        staging.report_npm_differences(call);
        staging.add_data_files(call, path)?;
        if let Some(boundary) = boundary {
            staging.ensure_sources_within(boundary)?;
        }

        staging.ensure_no_credentials()?;
        staging.make_lockfile_portable()?;
        staging.freeze_lockfile()?;
        staging::ensure_scripts_load(&staging, options).await?;

        let release = Release::new(String::new(), loaded.manifest.clone(), staging.package.clone());
        Self::from_release(&release, staging.temporary.path()).map_err(failed_to("pack the scripts"))
    }

    /// Packs a staged release. `parent` is the directory that contains the release folder.
    fn from_release(release: &Release, parent: &Path) -> io::Result<Self> {
        let name = &release.package.name;
        let folder = PathBuf::from(Release::folder_name(name));

        // Leave out `.npmrc`, which may contain registry tokens.
        let mut files = Files::from([(Release::file_name(name).into(), serde_json::to_vec(release)?)]);
        for file in list_files(&parent.join(&folder))?.into_iter().filter(|file| file != Path::new(NPMRC)) {
            let path = folder.join(file);
            files.insert(path.clone(), std::fs::read(parent.join(path))?);
        }

        // Leave out unmodified copies of the script library, which `unpack` restores.
        let libraries = library_copies(&files);
        files.retain(|path, _| !libraries.iter().any(|library| path.starts_with(library)));
        ensure_within_limit(files.values().map(Vec::len))?;

        Ok(Self {
            archive: BASE64_STANDARD.encode(write_archive(&files)?),
            libraries: libraries.iter().map(|library| to_slash_path(library)).collect(),
        })
    }

    /// Appends a digest of the scripts to `version` as build metadata.
    ///
    /// Pulumi starts one default provider for each name and version, so two packages that share both would run the
    /// scripts of the first.
    pub(super) fn distinguish_version(&self, version: &str) -> String {
        let digest = hex::encode(&Sha256::digest(&self.archive)[..4]);
        let separator = if version.contains('+') { '.' } else { '+' };

        format!("{version}{separator}sha{digest}")
    }

    /// Writes the scripts of the package `name` to the cache, or repairs them there, and loads the package.
    pub(super) fn unpack(&self, name: &str, cache: &Path) -> Result<LoadedPackage, UnpackError> {
        // The folder holds both the archive and this build's script library, so its name depends on both.
        let digest = Sha256::new().chain_update(&self.archive).chain_update(&*library::DIGEST).finalize();
        let dir = cache.join(CACHE_DIR).join(hex::encode(digest));

        let archive = BASE64_STANDARD.decode(&self.archive).map_err(UnpackError::archive)?;
        let mut files = read_archive(&archive).map_err(UnpackError::Archive)?;

        // The archive omits the script library to stay small, so restore it from this executable.
        for folder in &self.libraries {
            for (path, source) in library::files() {
                files.insert(Path::new(folder).join(path), source.into());
            }
        }

        for (path, content) in &files {
            if !path.components().all(|part| matches!(part, Component::Normal(_))) {
                return Err(UnpackError::archive(format!("the path {} is outside the package", path.display())));
            }
            write_if_changed(&dir.join(path), content).map_err(UnpackError::Cache)?;
        }

        let release = Release::from_dir(&dir, name)
            .map_err(UnpackError::archive)?
            .ok_or_else(|| UnpackError::archive("the SDK contains another package"))?;
        Ok(LoadedPackage { package: release.package, manifest: release.manifest })
    }
}

/// Returns `true` if the package at `path` is a modified copy of an unpacked package.
///
/// A folder that contains none of the package's scripts does not count as a copy.
pub(super) async fn differs_from_folder(call: &Call, loaded: &LoadedPackage, path: &Path) -> bool {
    let LoadedPackage { package, manifest } = loaded;

    let dir = without_dots(&folder::root(path));
    let Some(script) = package.scripts.iter().find(|script| dir.join(&script.file).is_file()) else { return false };

    // A single script has no manifest, even if its folder has one.
    let has_manifest = path.is_dir() || path.ends_with(MANIFEST);
    if has_manifest && Manifest::of_folder(&dir).ok().as_ref() != Some(manifest) {
        return true;
    }

    let unpacked = PackageRoot::of_script(&script.location, &script.file);
    let unpacked = unpacked.path();

    // A new data file, such as a migration, changes no file that the SDK already has.
    if folder::data_files(path).unwrap_or_default().iter().any(|file| !unpacked.join(file).is_file()) {
        return true;
    }

    has_edited_file(&package.name, unpacked, &dir)
        || folder::has_new_edition_or_script(call, path, package, unpacked).await
}

/// Returns `true` if a file of the package `name` differs between its `unpacked` folder and its original in `dir`.
fn has_edited_file(name: &str, unpacked: &Path, dir: &Path) -> bool {
    // The scripts may import modules from outside `dir`, which have the same relative paths in both copies. Walk up
    // both trees together until the root of the unpacked sources.
    let source_root = Path::new(&Release::folder_name(name)).join(SOURCE_DIR);
    let Some((unpacked_root, local_root)) =
        unpacked.ancestors().zip(dir.ancestors()).find(|(unpacked, _)| unpacked.ends_with(&source_root))
    else {
        return false;
    };

    list_files(unpacked_root)
        .unwrap_or_default()
        .into_iter()
        .filter(|file| !file.ancestors().any(|folder| folder.ends_with(library::VENDOR_DIR)))
        .any(|file| std::fs::read(unpacked_root.join(&file)).ok() != std::fs::read(local_root.join(&file)).ok())
}

/// Returns the folders that hold an unmodified copy of the script library, or of a part of it.
fn library_copies(files: &Files) -> Vec<PathBuf> {
    let library: BTreeMap<_, _> = library::files().into_iter().collect();
    let is_entry_point = |path: &&PathBuf| library::EXPORTS.iter().any(|export| path.ends_with(export.file));

    let is_copy = |dir: &&Path| {
        let mut modules = files.iter().filter_map(|(path, content)| Some((path.strip_prefix(dir).ok()?, content)));
        // Ignore the config module. Each project generates its own, and it only declares a type.
        modules.all(|(path, content)| {
            path == Path::new(library::CONFIG_MODULE) || library.get(path) == Some(&&content[..])
        })
    };

    let mut dirs: Vec<_> = files.keys().filter(is_entry_point).filter_map(|path| path.parent()).collect();
    dirs.sort();
    dirs.dedup();
    dirs.into_iter().filter(is_copy).map(Path::to_owned).collect()
}

/// Fails if files of these sizes could not be unpacked again.
fn ensure_within_limit(sizes: impl Iterator<Item = usize>) -> io::Result<()> {
    let total: u64 = sizes.map(|size| size as u64 + ENTRY_OVERHEAD_BYTES).sum();
    if total <= MAX_UNPACKED_BYTES {
        return Ok(());
    }

    let message = format!("the scripts and data files exceed the limit of {} MiB for an SDK", MAX_UNPACKED_BYTES >> 20);
    let hint = "list fewer files under `data`, or publish a plugin with `denobridge build --pulumi`";
    Err(io::Error::other(Hinted::new(message).or_hint(hint)))
}

/// Writes a reproducible `.tar.gz` archive, so that regenerating an SDK does not change the provider in a stack.
fn write_archive(files: &Files) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::best()));

    for (path, content) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, to_slash_path(path), content.as_slice())?;
    }
    archive.into_inner()?.finish()
}

fn read_archive(bytes: &[u8]) -> io::Result<Files> {
    let mut files = Files::new();

    for entry in tar::Archive::new(GzDecoder::new(bytes).take(MAX_UNPACKED_BYTES)).entries()? {
        let mut entry = entry?;
        let mut content = Vec::new();
        entry.read_to_end(&mut content)?;
        files.insert(entry.path()?.into_owned(), content);
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn omits_only_unmodified_libraries() {
        let copy = |dir: &'static str| {
            library::files().into_iter().map(move |(path, source)| (Path::new(dir).join(path), source.into()))
        };
        let mut files: Files = copy("plain").chain(copy("typed")).chain(copy("patched")).collect();
        files.insert(Path::new("typed").join(library::CONFIG_MODULE), b"export type Config = {};".into());
        files.insert("patched/mod.ts".into(), b"export {};".into());

        assert_eq!(library_copies(&files), [Path::new("plain"), Path::new("typed")]);
    }

    #[test]
    fn rejects_files_beyond_the_limit() {
        assert!(ensure_within_limit([128 << 20, 127 << 20].into_iter()).is_ok());
        assert!(ensure_within_limit([128 << 20, 128 << 20].into_iter()).is_err());
    }

    #[test]
    fn rejects_paths_outside_the_cache() {
        let cache = tempfile::tempdir().unwrap();
        let archive = BASE64_STANDARD.encode(write_archive(&Files::new()).unwrap());
        let scripts = EmbeddedScripts { archive, libraries: vec!["../../escaped".to_owned()] };

        assert!(scripts.unpack("demo", cache.path()).is_err());
        assert!(!cache.path().join("escaped").exists());
    }
}
