//! Assembles a release's folder in a temporary location: local modules, Deno configuration, lock file and licenses.
//!
//! [`denobridge_deno::release`] describes the layout.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::imports::{Imports, Project, Relocation};
use denobridge_deno::library;
use denobridge_deno::release::{BUNDLED_DENO, CONFIG, DESCRIPTOR, Descriptor, LOCK, create_private_folder, list_files};
use denobridge_process::files::{without_dots, write_if_changed};
use denobridge_release::{Content, Entry, writing};
use tempfile::TempDir;
use tokio::process::Command;

use super::graph::{Graph, command, entry_point, output};
use super::lock::Lock;
use super::{BuildError, failed_to, licenses};
use crate::script_package::{Release, ScriptPackage};

/// The file that selects npm registries. The project's own may hold tokens, so it is used but never packaged.
pub(super) const NPMRC: &str = ".npmrc";

/// A release folder that is deleted on drop.
pub(super) struct Staging {
    /// The package, with locations relative to [`root`](Self::root).
    pub package: ScriptPackage,
    /// The release folder, `NAME.denobridge`.
    pub root: PathBuf,
    /// The Deno that resolves the dependencies.
    pub deno: PathBuf,
    /// Holds the release folder, and files that are only needed during the build.
    pub temporary: TempDir,
}

impl Staging {
    /// Stages the package in `folder`.
    pub(super) async fn create(package: &ScriptPackage, folder: &Path, deno: &Path) -> Result<Self, BuildError> {
        let folder = &without_dots(folder);
        let temporary = create_private_folder().map_err(failed_to("create a temporary folder"))?;
        let root = without_dots(&temporary.path().join(Release::folder_name(&package.name)));
        let mut staging = Self { package: package.clone(), root, deno: deno.to_owned(), temporary };
        // The sidecar file marks the folder as a release. Its content is not needed until the archives are written.
        write(&staging.temporary.path().join(Release::file_name(&package.name)), "")?;

        let project = Project::find(&ConfigurationFile::Discovered, Some(folder));
        let graphs = staging.source_graphs(folder).await?;
        let files: BTreeSet<PathBuf> = graphs.iter().flat_map(|(_, graph)| graph.files()).collect();
        let relocation = Relocation::new(&common_folder(folder, &files)?, &staging.root);
        let relocation = relocation.map_err(failed_to("package the scripts"))?;
        staging.copy_modules(&files, &relocation)?;
        let imports = graphs.iter().flat_map(|(imports, graph)| graph.imports(imports.project()));
        staging.write(CONFIG, format!("{:#}\n", relocation.config(&project, imports)))?;
        staging.describe(&Descriptor::default())?;
        let projects = [&project].into_iter().chain(graphs.iter().map(|(imports, _)| imports.project()));
        staging.lock(&projects.collect::<Vec<_>>()).await?;
        licenses::add_own(&staging, folder)?;
        Ok(staging)
    }

    /// Resolves each script with the configuration that applies to it during development.
    async fn source_graphs(&self, folder: &Path) -> Result<Vec<(Imports, Graph)>, BuildError> {
        let mut groups: BTreeMap<_, Vec<PathBuf>> = BTreeMap::new();
        for script in &self.package.scripts {
            let path = without_dots(Path::new(&script.location));
            let imports = Imports::for_script(&ConfigurationFile::Discovered, &Location::File(path.clone()));
            let own_folder = imports.project().folder.clone().filter(|own| own.starts_with(folder));
            groups
                .entry((own_folder.unwrap_or_else(|| folder.to_owned()), imports.needs_npm_cache()))
                .or_default()
                .push(path);
        }
        let mut graphs = Vec::new();
        for ((folder, _), scripts) in groups {
            let locations: Vec<_> = scripts.iter().cloned().map(Location::File).collect();
            let imports = Imports::new(&ConfigurationFile::Discovered, Some(&folder), &locations);
            let mut info = command(&self.deno, "info", &folder);
            info.args(self.import_flag()).args(imports.flags().map_err(failed_to("resolve the scripts' imports"))?);
            graphs.push((imports, Graph::resolve(info, &scripts).await?));
        }
        Ok(graphs)
    }

    /// Lets Deno download, but not run, modules from any host if the package requests the `import` permission.
    fn import_flag(&self) -> Option<&'static str> {
        let mut requests = self.package.scripts.iter().flat_map(|script| &script.asks);
        requests.any(|request| matches!(request.split('=').next(), Some("import" | "all"))).then_some("--allow-import")
    }

    fn copy_modules(&mut self, files: &BTreeSet<PathBuf>, relocation: &Relocation) -> Result<(), BuildError> {
        let relocated = |file: &Path| relocation.file(file).ok_or_else(|| outside_package(file));
        for file in files {
            copy(file, &relocated(file)?)?;
        }
        for script in &mut self.package.scripts {
            let path = relocated(&without_dots(Path::new(&script.location)))?;
            script.location = to_slash_path(path.strip_prefix(&self.root).unwrap_or(&path));
        }
        self.package.config_file = Some(CONFIG.to_owned());
        Ok(())
    }

    /// Locks the dependencies, at the versions that `projects` have locked.
    async fn lock(&self, projects: &[&Project]) -> Result<(), BuildError> {
        let mut seen = BTreeSet::new();
        let files = projects.iter().filter_map(|project| project.active_lock_file());
        let locks = files.filter(|file| seen.insert(file.clone())).map(|file| read_lock(&file));
        if let Some(lock) = Lock::combine(locks.collect::<Result<_, _>>()?) {
            self.write(LOCK, lock.to_json())?;
        }
        if let Some(npmrc) = projects.iter().find_map(|project| project.npmrc()) {
            copy(&npmrc, &self.root.join(NPMRC))?;
        }
        let graph = Graph::resolve(self.command("info"), &self.scripts()).await?;
        let mut lock = self.read_lock()?;
        lock.prune(&graph);
        self.write(LOCK, lock.to_json())?;
        // In older versions, `deno info` does not add npm packages to the lock file.
        let entry_point = entry_point(&self.scripts())?;
        output(self.command("cache").arg(entry_point.path()))
            .await
            .map(drop)
            .map_err(failed_to("lock the dependencies"))
    }

    /// A Deno subcommand with the release's configuration. It may update the lock file.
    pub(super) fn command(&self, subcommand: &str) -> Command {
        let mut command = command(&self.deno, subcommand, &self.root);
        command.arg("--config").arg(self.root.join(CONFIG)).args(self.import_flag());
        command
    }

    /// Makes the lock file usable with any supported Deno and npm registry.
    pub(super) fn make_portable(&self) -> Result<(), BuildError> {
        let mut lock = self.read_lock()?;
        lock.make_portable();
        self.write(LOCK, lock.to_json())
    }

    /// Freezes the lock file, so that it also stays unchanged when a `--binary` of denobridge 0.1.0 runs the release.
    pub(super) fn freeze(&self) -> Result<(), BuildError> {
        let path = self.root.join(CONFIG);
        let config = fs::read(&path).and_then(|json| Ok(serde_json::from_slice(&json)?));
        let mut config: serde_json::Value = config.map_err(read_error(&path))?;
        config["lock"] = serde_json::json!({ "frozen": true });
        write(&path, format!("{config:#}\n"))
    }

    /// The staged scripts.
    pub(super) fn scripts(&self) -> Vec<PathBuf> {
        self.package.scripts.iter().map(|script| self.root.join(&script.location)).collect()
    }

    pub(super) fn read_lock(&self) -> Result<Lock, BuildError> {
        read_lock(&self.root.join(LOCK))
    }

    pub(super) fn describe(&self, descriptor: &Descriptor) -> Result<(), BuildError> {
        self.write(DESCRIPTOR, format!("{:#}\n", serde_json::json!(descriptor)))
    }

    /// Writes a file in the release folder.
    pub(super) fn write(&self, name: &str, content: impl AsRef<[u8]>) -> Result<(), BuildError> {
        write(&self.root.join(name), content)
    }

    /// The archive entries that all platforms share.
    pub(super) fn entries(&self) -> Result<Vec<Entry>, BuildError> {
        let runtime = Path::new(BUNDLED_DENO).parent().unwrap_or(Path::new(BUNDLED_DENO));
        let mut files = list(&self.root)?;
        files.retain(|file| !file.starts_with(runtime) && file != Path::new(NPMRC));
        Ok(files.iter().map(|file| self.entry(file, Content::File(self.root.join(file)), false)).collect())
    }

    /// The archive entry for a path in the release folder.
    pub(super) fn entry(&self, path: &Path, content: Content, is_program: bool) -> Entry {
        Entry {
            name: format!("{}/{}", Release::folder_name(&self.package.name), to_slash_path(path)),
            content,
            is_program,
        }
    }
}

/// The deepest folder that contains `folder` and all `files`, except those of the script library.
fn common_folder(folder: &Path, files: &BTreeSet<PathBuf>) -> Result<PathBuf, BuildError> {
    let library = library::cached_folder().ok();
    let files = files.iter().filter(|file| library.as_ref().is_none_or(|library| !file.starts_with(library)));
    let mut common = folder;
    for file in files {
        common = common.ancestors().find(|folder| file.starts_with(folder)).ok_or_else(|| outside_package(file))?;
    }
    Ok(common.to_owned())
}

fn outside_package(file: &Path) -> BuildError {
    failed_to(format!("package {}", file.display()))("the file shares no parent folder with the package")
}

fn read_lock(path: &Path) -> Result<Lock, BuildError> {
    Lock::read(path).map_err(read_error(path))
}

pub(super) fn read_error(path: &Path) -> impl FnOnce(std::io::Error) -> BuildError {
    failed_to(format!("read {}", path.display()))
}

/// The files in `folder` and its subfolders, as relative paths.
pub(super) fn list(folder: &Path) -> Result<Vec<PathBuf>, BuildError> {
    list_files(folder).map_err(read_error(folder))
}

/// Writes a file and creates its folder.
pub(super) fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<(), BuildError> {
    Ok(write_if_changed(path, content.as_ref()).map(drop).map_err(writing(path))?)
}

pub(super) fn copy(from: &Path, to: &Path) -> Result<(), BuildError> {
    write(to, fs::read(from).map_err(read_error(from))?)
}

/// A relative path with `/` separators.
pub(super) fn to_slash_path(path: &Path) -> String {
    path.iter().map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/")
}
