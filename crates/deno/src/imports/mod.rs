//! The Deno flags that a script needs to resolve its imports.
//!
//! Most scripts need none. There are two exceptions:
//! - A script imports the embedded [`library`] by name, or through a project's copy. Deno accepts only one import
//!   map, so it gets a copy of the project's map with the library added.
//! - A script inside a Node.js project imports an `npm:` package that the project has not installed. Deno would look only
//!   in `node_modules`, so a flag selects its global cache.

mod import_map;
pub mod library_copy;
mod local_modules;
mod lock_file;
mod module_graph;
mod node_modules;
mod profile;
mod project;
mod relocate;
mod scan;
mod specifiers;
#[cfg(test)]
mod tests;

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use reqwest::Url;
use sha2::{Digest as _, Sha256};

pub use self::import_map::relative_url;
use self::import_map::{ImportMap, absolute_specifier};
pub use self::local_modules::local_modules;
pub use self::lock_file::preserve_lock_files;
pub use self::module_graph::{Module, ModuleGraph, NpmPackage};
pub(crate) use self::profile::ImportProfile;
pub use self::project::Project;
pub use self::relocate::{ModuleRelocator, ResolvedImport};
pub use self::specifiers::{Specifier, specifiers};
use denobridge_core::hinted::Hinted;
use denobridge_process::files::write_if_changed;

use self::scan::ImportScan;
use super::command::{self, ConfigurationFile, Location, Permissions, RunMode};
use super::library::{self, EXPORTS, PACKAGE_NAME};

/// The version suffixes of the library's `jsr:` specifier that are always added to the import map. They let a module
/// import the library even if its imports cannot be scanned.
const SDK_VERSION_REQS: [&str; 70] = [
    "", "@*", "@0", "@^0", "@0.1", "@^0.1", "@~0.1", "@0.1.0", "@^0.1.0", "@~0.1.0", "@0.2", "@^0.2", "@~0.2",
    "@0.2.0", "@^0.2.0", "@~0.2.0", "@0.3", "@^0.3", "@~0.3", "@0.3.0", "@^0.3.0", "@~0.3.0", "@0.4", "@^0.4", "@~0.4",
    "@0.4.0", "@^0.4.0", "@~0.4.0", "@0.5", "@^0.5", "@~0.5", "@0.5.0", "@^0.5.0", "@~0.5.0", "@0.6", "@^0.6", "@~0.6",
    "@0.6.0", "@^0.6.0", "@~0.6.0", "@0.7", "@^0.7", "@~0.7", "@0.7.0", "@^0.7.0", "@~0.7.0", "@0.8", "@^0.8", "@~0.8",
    "@0.8.0", "@^0.8.0", "@~0.8.0", "@0.9", "@^0.9", "@~0.9", "@0.9.0", "@^0.9.0", "@~0.9.0", "@0.10", "@^0.10",
    "@~0.10", "@0.10.0", "@^0.10.0", "@~0.10.0", "@0.11", "@^0.11", "@~0.11", "@0.11.0", "@^0.11.0", "@~0.11.0",
];

/// Returns Deno's arguments for a script that runs in `dir`, with the flags that its imports need.
pub fn script_arguments(
    mode: RunMode,
    script: &Location,
    configuration: &ConfigurationFile,
    permissions: &Permissions,
    dir: &Path,
) -> io::Result<Vec<OsString>> {
    let configuration = configuration.in_mode(mode, script);

    let mut flags = permissions.flags(dir);
    let imports = ScriptImports::for_script(&configuration, script);
    flags.extend(imports.flags()?);

    Ok(command::arguments(mode, script, &configuration, flags))
}

/// The imports of scripts that share a Deno configuration.
pub struct ScriptImports {
    project: Project,
    scan: ImportScan,
}

impl ScriptImports {
    /// Scans the imports of `scripts`. Configuration discovery starts in `dir`, which is `None` for remote scripts.
    pub fn new(configuration: &ConfigurationFile, dir: Option<&Path>, scripts: &[Location]) -> Self {
        let project = Project::find(configuration, dir);
        Self { scan: ImportScan::new(&project, scripts), project }
    }

    /// Scans a script that is Deno's main module.
    pub fn for_script(configuration: &ConfigurationFile, script: &Location) -> Self {
        Self::new(configuration, script.file().and_then(Path::parent), std::slice::from_ref(script))
    }

    /// Returns the configuration that applies to the scripts.
    pub fn project(&self) -> &Project {
        &self.project
    }

    /// Returns `true` if a script imports an `npm:` package that Deno would fail to find in `node_modules`.
    pub fn needs_npm_cache(&self) -> bool {
        self.scan.needs_npm_cache(&self.project)
    }

    /// Returns `false` if the scripts certainly import no npm package.
    pub(crate) fn may_use_npm(&self) -> bool {
        !self.scan.npm.is_empty() || self.scan.uses_jsr || self.scan.is_incomplete
    }

    /// Returns `true` if a script imports a package that is installed in `node_modules`.
    pub fn uses_node_modules(&self) -> bool {
        self.scan
            .npm
            .iter()
            .chain(&self.scan.bare)
            .any(|import| node_modules::is_installed(&import.module, &import.specifier))
    }

    /// Returns the specifiers that resolve to the embedded library, each with the library file that it refers to.
    pub fn library_imports(&self) -> impl Iterator<Item = (&str, &str)> {
        self.scan.library.iter().map(|(import, file)| (import.specifier.as_str(), file.as_str()))
    }

    /// Returns the folders of the library's copies that the scripts import, including missing ones.
    pub fn library_copies(&self) -> impl Iterator<Item = &Path> {
        self.scan.copies.iter().map(PathBuf::as_path)
    }

    /// Returns the flags for `deno run`, `serve`, `info` and `cache`.
    pub fn flags(&self) -> io::Result<Vec<OsString>> {
        let mut flags = self.import_map_flags()?;

        if self.needs_npm_cache() {
            flags.push("--node-modules-dir=none".into());
            if self.project.config.is_none() {
                // Leave no deno.lock in a project that does not use Deno.
                flags.push("--no-lock".into());
                return Ok(flags);
            }
        }

        flags.extend(lock_file::flag(&self.project));
        Ok(flags)
    }

    /// Returns the flags that resolve the embedded library.
    pub(crate) fn import_map_flags(&self) -> io::Result<Vec<OsString>> {
        let Some(path) = self.prepare_import_map()? else { return Ok(Vec::new()) };
        Ok(vec!["--import-map".into(), path.into()])
    }

    fn prepare_import_map(&self) -> io::Result<Option<PathBuf>> {
        let imports = &self.scan.library;
        let map = match &self.project.map {
            Ok(map) => map,
            Err(error) => {
                // The project's map could not be read, but may define the bare package name, so leave such imports to
                // Deno.
                if imports.iter().all(|(import, _)| import.specifier.starts_with(PACKAGE_NAME)) {
                    return Ok(None);
                }
                let message = format!("cannot add {PACKAGE_NAME} to the import map: {error}");
                return Err(io::Error::other(Hinted::new(message).or_hint("use a valid, local import map")));
            }
        };

        // After an incomplete scan, a module that was not scanned may still import the library.
        let uses_library = !imports.is_empty() || !self.scan.redirected.is_empty();
        if !uses_library && !self.scan.is_incomplete {
            return Ok(None);
        }

        match self.write_map(map.clone()) {
            Ok(path) => Ok(Some(path)),
            // A script that is not known to use the library must run without a writable cache.
            Err(_) if !uses_library => Ok(None),
            Err(error) => {
                let message = format!("cannot write {PACKAGE_NAME} to the cache: {error}");
                let hint = "set DENOBRIDGE_CACHE to a writable folder";
                Err(io::Error::other(Hinted::new(message).or_hint(hint)))
            }
        }
    }

    /// Adds the library to `map` and stores both in the cache.
    fn write_map(&self, mut map: ImportMap) -> io::Result<PathBuf> {
        let dir = library::extract()?;
        let base = Url::from_directory_path(&dir).map_err(|()| io::Error::other("invalid cache path"))?;
        let module_url = |module: &str| format!("{base}{module}");
        map.replace_targets(|target| library_copy::embedded_module(target).map(module_url));

        // Map the common spellings of the library's name, for modules that could not be scanned.
        let jsr_names = SDK_VERSION_REQS.iter().map(|version| format!("jsr:{PACKAGE_NAME}{version}"));
        for name in jsr_names.chain([PACKAGE_NAME.to_owned()]) {
            for export in EXPORTS {
                map.insert_default(format!("{name}{}", export.subpath), module_url(export.file));
            }
        }

        // Scope each known import to its module, to take precedence over the scopes that Deno adds for workspace
        // members.
        for (import, module) in self.scan.library.iter().chain(&self.scan.redirected) {
            let specifier = absolute_specifier(&import.specifier, &import.module);
            map.insert_scoped(&import.module, &specifier, module_url(module));
        }

        // Other modules in the process can import those copies by path too.
        let replaced = self.library_copies().filter(|dir| library_copy::is_replaced(dir));
        for copy in replaced.filter_map(|dir| Url::from_directory_path(dir).ok()) {
            map.insert_default(copy.into(), base.to_string());
        }

        // Name the file after its contents, since all projects share the cache.
        let json = serde_json::to_vec(&map)?;
        let digest = hex::encode(&Sha256::digest(&json)[..8]);
        let path = dir.join("import-maps").join(format!("{digest}.json"));
        write_if_changed(&path, &json)?;
        Ok(path)
    }
}
