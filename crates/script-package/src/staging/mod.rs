//! Assembles a release's folder in a temporary location: modules, data files, Deno configuration and lock file.
//!
//! [`denobridge_deno::release`] describes the layout.

mod data;
pub mod graph;
pub mod lock;
mod npm_tree;
mod npm_versions;
mod verify;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::url::redact_urls;
use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::imports::{ModuleRelocator, Project, ScriptImports};
use denobridge_deno::library;
use denobridge_deno::release::{
    CONFIG_FILE, DESCRIPTOR_FILE, LOCK_FILE, ReleaseDescriptor, create_private_dir, list_files,
};
use denobridge_process::files::{without_dots, write_if_changed};
use reqwest::Url;
use tempfile::TempDir;
use thiserror::Error;
use tokio::process::Command;

use self::graph::{EntryPoint, ModuleGraph, capture_stdout, deno_command};
use self::lock::Lockfile;
use self::npm_tree::NpmTree;
use self::npm_versions::find_differences;
pub use self::verify::ensure_scripts_load;
use super::{Release, ScriptPackage};

/// The file that selects npm registries. The project's own may hold tokens, so it is used but never packaged.
pub const NPMRC: &str = ".npmrc";

/// An error assembling a release folder.
#[derive(Debug, Error)]
pub enum StagingError {
    #[error("failed to {task}: {reason}")]
    Failed {
        /// The step, as it follows "failed to".
        task: String,
        reason: String,
    },
    #[error("failed to load {module}, imported by {script}: {reason}")]
    MissingModule {
        script: String,
        module: String,
        /// The cause.
        reason: String,
    },
    #[error(
        "the scripts do not load from the release:\n{0}\n{hint}",
        hint = HintLine("a release includes only modules that are imported by a literal name, and npm packages from \
                         a registry")
    )]
    Verification(String),
}

/// Converts an error to [`StagingError::Failed`]. `task` follows "failed to".
pub fn failed_to<E: ToString>(task: impl Into<String>) -> impl FnOnce(E) -> StagingError {
    move |error| StagingError::Failed { task: task.into(), reason: error.to_string() }
}

/// A release folder that is deleted on drop.
pub struct StagingDir {
    /// The package, with locations relative to [`root`](Self::root).
    pub package: ScriptPackage,
    /// The release folder, `NAME.denobridge`.
    pub root: PathBuf,
    /// The Deno that resolves the dependencies.
    pub deno: PathBuf,
    /// Holds the release folder, and files that are only needed during the build.
    pub temporary: TempDir,
    /// The original paths of the local modules and the data files.
    sources: BTreeSet<PathBuf>,
    /// The modules that the scripts import from web servers.
    remote_modules: Vec<Url>,
    /// Describes each npm package that could not be locked at the project's version.
    npm_differences: Vec<String>,
}

impl StagingDir {
    /// Stages the package in `dir`.
    pub async fn create(package: &ScriptPackage, dir: &Path, deno: &Path) -> Result<Self, StagingError> {
        let dir = &without_dots(dir);
        let temporary = create_private_dir().map_err(failed_to("create a temporary folder"))?;
        let root = without_dots(&temporary.path().join(Release::folder_name(&package.name)));
        let mut staging = Self {
            package: package.clone(),
            root,
            deno: deno.to_owned(),
            temporary,
            sources: BTreeSet::new(),
            remote_modules: Vec::new(),
            npm_differences: Vec::new(),
        };

        // The sidecar file marks the folder as a release. Its content is not needed until the archives are written.
        write(&staging.temporary.path().join(Release::file_name(&package.name)), "")?;

        // Copy the local modules that the scripts import, keeping their relative layout.
        let project = Project::find(&ConfigurationFile::Discovered, Some(dir));
        let graphs = staging.source_graphs(dir).await?;
        let files: BTreeSet<PathBuf> = graphs.iter().flat_map(|(_, graph)| graph.local_files()).collect();
        let relocation = ModuleRelocator::new(&common_ancestor(dir, &files)?, &staging.root)
            .map_err(failed_to("package the scripts"))?;
        staging.copy_modules(&files, &relocation)?;

        let imports = graphs.iter().flat_map(|(imports, graph)| graph.imports(imports.project()));
        staging.write(CONFIG_FILE, format!("{:#}\n", relocation.generate_config(&project, imports)))?;
        staging.write_descriptor(&ReleaseDescriptor::default())?;

        let mut projects = vec![&project];
        projects.extend(graphs.iter().map(|(imports, _)| imports.project()));
        staging.lock_dependencies(&projects, &NpmTree::read(&graphs)).await?;

        // Record where the modules came from, for `ensure_no_credentials` and `ensure_sources_within`.
        staging.remote_modules = graphs
            .iter()
            .flat_map(|(_, graph)| graph.redirects.keys().chain(graph.modules.iter().map(|module| &module.specifier)))
            .filter_map(|specifier| Url::parse(specifier).ok())
            .filter(|url| matches!(url.scheme(), "http" | "https"))
            .collect();
        staging.sources = files;
        Ok(staging)
    }

    /// Fails if the scripts import a local file that is neither in the folder `boundary` nor in the script library.
    pub(crate) fn ensure_sources_within(&self, boundary: &Path) -> Result<(), StagingError> {
        let allowed: Vec<_> = std::iter::once(boundary.to_owned())
            .chain(library::extracted_dir().ok())
            .filter_map(|dir| dir.canonicalize().ok())
            .collect();

        for file in &self.sources {
            let target = file.canonicalize().map_err(read_error(file))?;
            if !allowed.iter().any(|dir| target.starts_with(dir)) {
                return Err(failed_to(format!("package {}", target.display()))("the file is outside the repository"));
            }
        }
        Ok(())
    }

    /// Fails if the scripts import a URL with credentials, which the lock file and the import map would contain.
    pub(crate) fn ensure_no_credentials(&self) -> Result<(), StagingError> {
        let Some(url) = self.remote_modules.iter().find(|url| has_credentials(url)) else { return Ok(()) };

        let message = format!(
            "they import {} with credentials, which the SDK and the stack's state would store unencrypted",
            redact_urls(url.as_str())
        );
        let hint = "remove the credentials from the URL, and pass them in DENO_AUTH_TOKENS";
        Err(failed_to("embed the scripts")(Hinted::new(message).or_hint(hint)))
    }

    /// Resolves each script with the configuration that applies to it during development.
    async fn source_graphs(&self, dir: &Path) -> Result<Vec<(ScriptImports, ModuleGraph)>, StagingError> {
        // Group the scripts that resolve their imports in the same way, so that each group needs one `deno info`.
        let mut groups: BTreeMap<_, Vec<PathBuf>> = BTreeMap::new();
        for script in &self.package.scripts {
            let path = without_dots(Path::new(&script.location));
            let imports = ScriptImports::for_script(&ConfigurationFile::Discovered, &Location::File(path.clone()));
            let project_dir = match &imports.project().folder {
                Some(folder) if folder.starts_with(dir) => folder.clone(),
                _ => dir.to_owned(),
            };
            groups.entry((project_dir, imports.needs_npm_cache())).or_default().push(path);
        }

        let mut graphs = Vec::new();
        for ((dir, _), scripts) in groups {
            let locations: Vec<_> = scripts.iter().cloned().map(Location::File).collect();
            let imports = ScriptImports::new(&ConfigurationFile::Discovered, Some(&dir), &locations);
            let mut info = deno_command(&self.deno, "info", &dir);

            // Pass the configuration explicitly if `dir` is under a symlink. Deno would discover it by its real path,
            // and the release would then contain modules under both the real and the linked path.
            if let Some(config) = &imports.project().config
                && dir.ancestors().any(Path::is_symlink)
            {
                info.arg("--config").arg(config);
            }

            info.args(self.import_flag()).args(imports.flags().map_err(failed_to("resolve the scripts' imports"))?);
            graphs.push((imports, graph::resolve(info, &scripts).await?));
        }
        Ok(graphs)
    }

    /// Lets Deno download, but not run, modules from any host if the package requests the `import` permission.
    fn import_flag(&self) -> Option<&'static str> {
        let requests_import = self
            .package
            .scripts
            .iter()
            .flat_map(|script| &script.asks)
            .any(|request| matches!(request.split('=').next(), Some("import" | "all")));
        requests_import.then_some("--allow-import")
    }

    fn copy_modules(&mut self, files: &BTreeSet<PathBuf>, relocation: &ModuleRelocator) -> Result<(), StagingError> {
        let relocated = |file: &Path| relocation.relocate_path(file).ok_or_else(|| outside_package_error(file));
        for file in files {
            copy_file(file, &relocated(file)?)?;
        }

        for script in &mut self.package.scripts {
            let path = relocated(&without_dots(Path::new(&script.location)))?;
            script.location = to_slash_path(path.strip_prefix(&self.root).unwrap_or(&path));
        }

        self.package.config_file = Some(CONFIG_FILE.to_owned());
        Ok(())
    }

    /// Locks the dependencies, at the versions that `projects` have locked or installed.
    async fn lock_dependencies(&mut self, projects: &[&Project], tree: &NpmTree) -> Result<(), StagingError> {
        // Start from the projects' existing lock files. Several projects can share one.
        let mut seen = BTreeSet::new();
        let mut locks = Vec::new();
        for project in projects {
            if let Some(file) = project.active_lock_file()
                && seen.insert(file.clone())
            {
                locks.push(read_lock(&file)?);
            }
        }

        if let Some(lock) = Lockfile::merge(locks) {
            self.write(LOCK_FILE, lock.to_json())?;
        }
        if let Some(npmrc) = projects.iter().find_map(|project| project.npmrc()) {
            copy_file(&npmrc, &self.root.join(NPMRC))?;
        }

        self.lock_npm_packages(&tree.installed_roots()).await?;
        let mut graph = self.lock_imports().await?;
        if !find_differences(tree, &graph, &self.read_lock()?).is_empty() {
            self.pin_npm_packages(tree).await?;
            graph = self.lock_imports().await?;
        }

        self.npm_differences = find_differences(tree, &graph, &self.read_lock()?);
        Ok(())
    }

    /// Updates the lock file to hold exactly the dependencies of the staged scripts.
    async fn lock_imports(&self) -> Result<ModuleGraph, StagingError> {
        let graph = graph::resolve(self.deno_command("info"), &self.script_paths()).await?;
        let mut lock = self.read_lock()?;
        lock.prune(&graph);
        self.write(LOCK_FILE, lock.to_json())?;

        // Also run `deno cache`, because `deno info` does not lock npm packages in older versions of Deno.
        let entry_point = EntryPoint::write(&self.script_paths())?;
        capture_stdout(self.deno_command("cache").arg(entry_point.specifier()))
            .await
            .map_err(failed_to("lock the dependencies"))?;

        Ok(graph)
    }

    /// Returns a Deno subcommand with the release's configuration. It may update the lock file.
    pub fn deno_command(&self, subcommand: &str) -> Command {
        let mut command = deno_command(&self.deno, subcommand, &self.root);
        command.arg("--config").arg(self.root.join(CONFIG_FILE)).args(self.import_flag());
        command
    }

    /// Makes the lock file usable with any supported Deno and npm registry.
    pub fn make_lockfile_portable(&self) -> Result<(), StagingError> {
        let mut lock = self.read_lock()?;
        lock.make_portable();
        self.write(LOCK_FILE, lock.to_json())
    }

    /// Marks the lock file as frozen in the release's Deno configuration.
    ///
    /// This keeps the lock file unchanged even if the release is built with a denobridge 0.1.0 executable (`--binary`).
    pub fn freeze_lockfile(&self) -> Result<(), StagingError> {
        let path = self.root.join(CONFIG_FILE);
        let json = fs::read(&path).map_err(read_error(&path))?;
        let mut config: serde_json::Value =
            serde_json::from_slice(&json).map_err(std::io::Error::from).map_err(read_error(&path))?;

        config["lock"] = serde_json::json!({ "frozen": true });
        write(&path, format!("{config:#}\n"))
    }

    /// Returns the staged scripts.
    pub fn script_paths(&self) -> Vec<PathBuf> {
        self.package.scripts.iter().map(|script| self.root.join(&script.location)).collect()
    }

    /// Reads the release's lock file.
    pub fn read_lock(&self) -> Result<Lockfile, StagingError> {
        read_lock(&self.root.join(LOCK_FILE))
    }

    /// Writes the release's descriptor.
    pub fn write_descriptor(&self, descriptor: &ReleaseDescriptor) -> Result<(), StagingError> {
        self.write(DESCRIPTOR_FILE, format!("{:#}\n", serde_json::json!(descriptor)))
    }

    /// Writes a file in the release folder.
    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) -> Result<(), StagingError> {
        write(&self.root.join(name), content)
    }
}

/// Returns `true` if `url` has a user name, a password, or a query parameter that is named like a credential.
///
/// Other query parameters are common in module URLs, and do not count.
fn has_credentials(url: &Url) -> bool {
    const PARAMETER_WORDS: [&str; 6] = ["auth", "key", "password", "secret", "sig", "token"];

    let is_credential = |name: &str| PARAMETER_WORDS.iter().any(|word| name.to_lowercase().contains(word));
    !url.username().is_empty() || url.password().is_some() || url.query_pairs().any(|(name, _)| is_credential(&name))
}

/// Returns the deepest folder that contains `dir` and all `files`, except those of the script library.
fn common_ancestor(dir: &Path, files: &BTreeSet<PathBuf>) -> Result<PathBuf, StagingError> {
    let library = library::extracted_dir().ok();
    let files = files.iter().filter(|file| library.as_ref().is_none_or(|library| !file.starts_with(library)));

    let mut common = dir;
    for file in files {
        common = common.ancestors().find(|dir| file.starts_with(dir)).ok_or_else(|| outside_package_error(file))?;
    }
    Ok(common.to_owned())
}

fn outside_package_error(file: &Path) -> StagingError {
    failed_to(format!("package {}", file.display()))("the file shares no parent folder with the package")
}

fn read_lock(path: &Path) -> Result<Lockfile, StagingError> {
    Lockfile::read(path).map_err(read_error(path))
}

/// Returns a function that converts an error from reading `path`.
pub fn read_error(path: &Path) -> impl FnOnce(std::io::Error) -> StagingError {
    failed_to(format!("read {}", path.display()))
}

/// Returns the files in `dir` and its subfolders, as relative paths.
pub fn list_relative_files(dir: &Path) -> Result<Vec<PathBuf>, StagingError> {
    list_files(dir).map_err(read_error(dir))
}

/// Writes a file and creates its folder.
pub fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<(), StagingError> {
    write_if_changed(path, content.as_ref()).map(drop).map_err(failed_to(format!("write {}", path.display())))
}

/// Copies a file into the release.
pub fn copy_file(from: &Path, to: &Path) -> Result<(), StagingError> {
    write(to, fs::read(from).map_err(read_error(from))?)
}

/// Returns a relative path with `/` separators.
pub fn to_slash_path(path: &Path) -> String {
    path.iter().map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/")
}
