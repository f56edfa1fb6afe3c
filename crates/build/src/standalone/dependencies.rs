//! Downloads a release's dependencies into an empty Deno cache, and removes everything specific to the build machine.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_archive::{Content, Entry, Target, writing};
use denobridge_core::hinted::Hinted;
use denobridge_deno::release::{BUNDLED_CACHE_DIR, NPM_REGISTRY_HOST};
use denobridge_process::user_file;
use denobridge_script_package::staging::graph::{EntryPoint, capture_stdout};
use denobridge_script_package::staging::{StagingDir, list_relative_files, read_error, write};
use serde_json::{Value as Json, json};

use crate::entries::archive_entry;
use crate::error::{BuildError, failed_to};

/// Precedes the response metadata that Deno appends to a cached module.
const METADATA_PREFIX: &[u8] = b"\n// denoCacheMetadata=";

/// The response headers that affect how a module loads. Others contain dates, and possibly cookies.
const RETAINED_HEADERS: [&str; 3] = ["content-type", "location", "x-typescript-types"];

/// The registry's metadata of an npm package, next to the folders of its versions.
const NPM_METADATA: &str = "registry.json";

/// A Deno cache with only the dependencies of the release.
pub(super) struct DependencyCache {
    dir: PathBuf,
    pub packages: Vec<NpmPackage>,
}

/// A bundled npm package.
pub(crate) struct NpmPackage {
    /// The package's folder in the cache.
    pub dir: PathBuf,
    /// The content of `package.json`.
    pub manifest: Json,
}

impl DependencyCache {
    /// Downloads the dependencies for `target`, or for the local platform, into `dir`.
    pub(super) async fn download(
        staging: &StagingDir,
        target: Option<&Target>,
        dir: &Path,
    ) -> Result<Self, BuildError> {
        let download = tempfile::tempdir_in(&staging.temporary).map_err(failed_to("create a temporary folder"))?;
        populate_cache(staging, target, download.path()).await?;

        let remote = download.path().join("remote");
        for file in list_relative_files(&remote)? {
            let module = fs::read(remote.join(&file)).map_err(read_error(&file))?;
            write(&dir.join("remote").join(file), strip_build_metadata(&module).unwrap_or(module))?;
        }

        let mut dependencies = Self { dir: dir.to_owned(), packages: Vec::new() };
        let with_metadata = !staging.read_lock()?.includes_npm_metadata();
        dependencies.add_npm_packages(&download.path().join("npm"), with_metadata)?;
        Ok(dependencies)
    }

    /// Moves the packages of all registries to the folder of the default registry.
    fn add_npm_packages(&mut self, npm: &Path, with_metadata: bool) -> Result<(), BuildError> {
        let mut manifests = list_relative_files(npm)?;
        manifests.retain(|file| file.ends_with("package.json"));

        // Keep only the outermost folders, because a package may contain nested `package.json` files.
        let mut package_dirs: Vec<&Path> = manifests.iter().filter_map(|file| file.parent()).collect();
        package_dirs.sort();
        package_dirs.dedup_by(|nested, outer| nested.starts_with(outer));

        for package_dir in package_dirs {
            let from = npm.join(package_dir);
            let manifest = user_file::read_text(from.join("package.json")).map_err(read_error(&from))?;
            let manifest: Json = serde_json::from_str(&manifest).unwrap_or_default();

            let dir = default_registry_path(package_dir);
            let to = self.dir.join(&dir);
            fs::create_dir_all(to.parent().unwrap_or(&to)).map_err(writing(&to))?;
            fs::rename(&from, &to).map_err(writing(&to))?;

            self.packages.push(NpmPackage { dir, manifest });
        }

        if with_metadata {
            self.add_npm_metadata(npm)?;
        }
        Ok(())
    }

    /// Adds the registry's metadata, which Deno reads for every package in a lock file of format 4.
    fn add_npm_metadata(&self, npm: &Path) -> Result<(), BuildError> {
        for file in list_relative_files(npm)?.iter().filter(|file| file.ends_with(NPM_METADATA)) {
            let mut metadata: Json = fs::read(npm.join(file))
                .and_then(|json| Ok(serde_json::from_slice(&json)?))
                .map_err(read_error(file))?;
            let name = metadata["name"].as_str().unwrap_or_default().to_owned();

            let versions = metadata.get_mut("versions").and_then(Json::as_object_mut);
            for (version, release) in versions.into_iter().flatten() {
                // Deno rejects the URLs of another registry, even if it does not download them.
                if let Some(url) = release.pointer_mut("/dist/tarball") {
                    let base = name.rsplit('/').next().unwrap_or(&name);
                    *url = format!("https://{NPM_REGISTRY_HOST}/{name}/-/{base}-{version}.tgz").into();
                }
            }

            write(&self.dir.join(default_registry_path(file)), metadata.to_string())?;
        }

        Ok(())
    }

    /// Returns `true` if another platform may need other packages. npm selects native code through optional
    /// dependencies.
    pub(super) fn may_depend_on_platform(&self) -> bool {
        self.packages
            .iter()
            .filter_map(|package| package.manifest["optionalDependencies"].as_object())
            .any(|dependencies| !dependencies.is_empty())
    }

    /// Returns the `.npmrc` that makes Deno find the packages, whichever registries the consumer's own `.npmrc`
    /// selects.
    pub(super) fn npmrc(&self) -> String {
        let scopes: BTreeSet<String> = self
            .packages
            .iter()
            .filter_map(|package| package.manifest["name"].as_str()?.split_once('/'))
            .map(|(scope, _)| format!("{scope}:"))
            .collect();

        let mut lines = vec![format!("registry=https://{NPM_REGISTRY_HOST}/\n")];
        for scope in scopes {
            lines.push(format!("{scope}registry=https://{NPM_REGISTRY_HOST}/\n"));
        }

        // Deno 2.0 rejects a scope that uses the default registry unless that registry has some setting.
        lines.push(format!("//{NPM_REGISTRY_HOST}/:email=none\n"));
        lines.concat()
    }

    pub(super) fn archive_entries(&self, staging: &StagingDir) -> Result<Vec<Entry>, BuildError> {
        let mut entries = Vec::new();
        for file in list_relative_files(&self.dir)? {
            let source = self.dir.join(&file);
            let destination = Path::new(BUNDLED_CACHE_DIR).join(file);
            let is_program = is_executable(&source);
            entries.push(archive_entry(staging, &destination, Content::File(source), is_program));
        }

        Ok(entries)
    }
}

async fn populate_cache(staging: &StagingDir, target: Option<&Target>, cache: &Path) -> Result<(), BuildError> {
    let entry_point = EntryPoint::write(&staging.script_paths())?;

    let Some(target) = target else {
        let mut command = staging.deno_command("cache");
        command.env("DENO_DIR", cache).arg(entry_point.specifier());
        capture_stdout(&mut command).await.map_err(failed_to("download the dependencies"))?;
        return Ok(());
    };

    // npm uses the platform names of Node.js.
    let system = if target.system == "windows" { "win32" } else { &target.system };
    let architecture = if target.architecture == "amd64" { "x64" } else { &target.architecture };

    let mut command = staging.deno_command("install");
    command
        .env("DENO_DIR", cache)
        .args(["--os", system, "--arch", architecture, "--entrypoint"])
        .arg(entry_point.specifier());

    let Err(mut reason) = capture_stdout(&mut command).await else { return Ok(()) };

    // Older versions of Deno reject the `--os` flag.
    if reason.contains("'--os'") {
        reason = Hinted::new("this Deno cannot install npm packages for another platform")
            .or_hint("upgrade Deno")
            .to_string();
    }
    Err(failed_to(format!("download the dependencies for {}", target.platform_name()))(reason))
}

/// Maps `REGISTRY/[@SCOPE/]NAME/ENTRY` to the default registry's folder. `REGISTRY` may have several components.
fn default_registry_path(path: &Path) -> PathBuf {
    let parts: Vec<_> = path.iter().collect();
    let name: PathBuf = match parts.as_slice() {
        [.., scope, name, entry] if scope.to_string_lossy().starts_with('@') => Path::new(scope).join(name).join(entry),
        [.., name, entry] => Path::new(name).join(entry),
        parts => parts.iter().collect(),
    };

    Path::new("npm").join(NPM_REGISTRY_HOST).join(name)
}

/// Returns a cached module with only the metadata that Deno needs, so that builds are reproducible.
fn strip_build_metadata(module: &[u8]) -> Option<Vec<u8>> {
    let last_newline = module.iter().rposition(|byte| *byte == b'\n')?;
    let (source, trailer) = module.split_at(last_newline);
    let metadata: Json = serde_json::from_slice(trailer.strip_prefix(METADATA_PREFIX)?).ok()?;

    let headers: Json =
        RETAINED_HEADERS.into_iter().filter_map(|name| Some((name, metadata["headers"].get(name)?.clone()))).collect();
    let retained = json!({ "headers": headers, "url": metadata["url"] }).to_string();

    Some([source, METADATA_PREFIX, retained.as_bytes()].concat())
}

#[cfg(unix)]
fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;

    const OWNER_EXECUTE: u32 = 0o100;
    path.metadata().is_ok_and(|metadata| metadata.permissions().mode() & OWNER_EXECUTE != 0)
}

/// Returns `true` for every file. Windows has no executable bit, and a package may run any file on another platform.
#[cfg(not(unix))]
fn is_executable(_: &Path) -> bool {
    true
}
