//! Generates the Deno configuration of a release, which runs without the project around the package.
//!
//! Deno resolves imports through import maps, workspaces, `package.json` files and `node_modules`. A release replaces
//! them all with a copy of the project's import map, corrected wherever Deno resolved an import differently.

use std::io;
use std::path::{Path, PathBuf};

use reqwest::Url;
use serde_json::{Map, Value as Json, json};

use super::import_map::{ImportMap, absolute_specifier};
use super::project::{Project, read_settings};
use super::{library_copy, node_modules};
use crate::{library, release};

/// An import, as Deno resolved it in the project.
pub struct ResolvedImport<'a> {
    /// The project in which Deno resolved the import.
    pub project: &'a Project,
    /// The URL of the importing module.
    pub module: &'a str,
    /// The specifier as written.
    pub specifier: &'a str,
    /// The URL of the imported module.
    pub target: &'a str,
    /// Whether the target is a file of a package in `node_modules`.
    pub is_installed: bool,
}

impl ResolvedImport<'_> {
    /// Returns the folder of the imported package, if it is in `node_modules`.
    pub fn installed_dir(&self) -> Option<PathBuf> {
        if !self.is_installed {
            return None;
        }

        let module = Url::parse(self.module).ok()?;
        node_modules::installed_dir(&module, &self.package_specifier(&module))
    }

    /// Returns the `npm:` specifier for an import from `node_modules`, with the installed version.
    fn pinned_specifier(&self) -> Option<String> {
        let module = Url::parse(self.module).ok()?;
        node_modules::pinned_specifier(&module, &self.package_specifier(&module))
    }

    /// Returns the import as `NAME[@VERSION][/SUBPATH]`.
    fn package_specifier(&self, module: &Url) -> String {
        let specifier = match &self.project.map {
            Ok(map) => map.resolve(self.specifier, module),
            Err(_) => self.specifier.to_owned(),
        };

        specifier.strip_prefix("npm:").unwrap_or(&specifier).trim_start_matches('/').to_owned()
    }
}

/// Maps local modules to their locations in a release.
pub struct ModuleRelocator {
    release: Url,
    /// The old and new URL of each folder.
    dirs: Vec<(String, String)>,
}

impl ModuleRelocator {
    /// Moves the modules in `sources` and the script library into `release`. Both paths must be absolute.
    pub fn new(sources: &Path, release: &Path) -> io::Result<Self> {
        let release = directory_url(release)?;

        let mut dirs = Vec::new();
        if let Ok(library_dir) = library::extracted_dir() {
            let library_url = directory_url(&library_dir)?;
            dirs.push((library_url.into(), format!("{release}{}/", library::VENDOR_DIR)));
        }

        let sources_url = directory_url(sources)?;
        dirs.push((sources_url.into(), format!("{release}{}/", release::SOURCE_DIR)));

        Ok(Self { release, dirs })
    }

    /// Returns the new path of a file, if it is in one of the moved folders.
    pub fn relocate_path(&self, path: &Path) -> Option<PathBuf> {
        let url = Url::from_file_path(path).ok()?;
        let relocated = self.relocate_url(url.as_str())?;
        Url::parse(&relocated).ok()?.to_file_path().ok()
    }

    /// Returns the new URL of a module, or `None` for a local file outside the moved folders.
    fn relocate_url(&self, url: &str) -> Option<String> {
        if !url.starts_with("file:") {
            return Some(url.to_owned());
        }

        // Deno and the `url` crate escape different characters, so compare the canonical forms.
        let parsed = Url::parse(url).ok()?;
        let path = parsed.to_file_path().ok()?;
        let mut canonical = Url::from_file_path(path).ok()?;
        if parsed.path().ends_with('/') {
            canonical.path_segments_mut().ok()?.pop_if_empty().push("");
        }
        canonical.set_query(parsed.query());
        canonical.set_fragment(parsed.fragment());

        self.dirs.iter().find_map(|(from, to)| {
            let relative = canonical.as_str().strip_prefix(from)?;
            Some(format!("{to}{relative}"))
        })
    }

    /// Generates a `deno.json` that resolves all `imports` as they were resolved in `project`.
    pub fn generate_config<'a>(&self, project: &Project, imports: impl Iterator<Item = ResolvedImport<'a>>) -> Json {
        // Point the project's import map at the release. Entries that are missing from the map are added below.
        let mut project_map = project.map.as_ref().cloned().unwrap_or_default();
        project_map.replace_targets(|target| {
            let module = library_copy::embedded_module(target)?;
            Some(format!("{}/{module}", library::PACKAGE_NAME))
        });

        let mut map = project_map.filter_map_urls(|url| self.relocate_url(url));
        map.replace_targets(|target| {
            let module = library::module_for_specifier(target)?;
            Some(format!("{}{}/{module}", self.release, library::VENDOR_DIR))
        });

        // Only drop an unused entry if it may hold credentials, because a script can import a computed specifier.
        let imports: Vec<_> = imports.collect();
        let mut map = map.filter_map_urls(|url| {
            if may_hold_credentials(url) && !imports.iter().any(|import| import.target.starts_with(url)) {
                return None;
            }
            Some(url.to_owned())
        });

        for import in imports {
            self.ensure_mapped(&mut map, &import);
        }

        // Use relative URLs, so that the release works in any directory.
        let relative_map = map.filter_map_urls(|url| match url.strip_prefix(self.release.as_str()) {
            Some(path) => Some(format!("./{path}")),
            None => Some(url.to_owned()),
        });
        let mut config = json!(relative_map);

        // Merge the compiler options, with those of the member overriding those of the workspace root.
        let root = read_settings(project.root_config.as_deref());
        let member = read_settings(project.config.as_deref());
        let mut compiler_options = Map::new();
        for settings in [&root, &member] {
            let Some(options) = settings["compilerOptions"].as_object() else { continue };
            for (name, value) in options {
                // `types` lists declaration files, which only the type checker reads.
                if name != "types" {
                    compiler_options.insert(name.clone(), value.clone());
                }
            }
        }

        if !compiler_options.is_empty() {
            config["compilerOptions"] = compiler_options.into();
        }
        for name in ["unstable", "minimumDependencyAge"] {
            if let Some(value) = root.get(name).or(member.get(name)) {
                config[name] = value.clone();
            }
        }

        // An empty workspace keeps Deno from searching the consumer's folders for another one.
        config["workspace"] = json!([]);
        config["nodeModulesDir"] = "none".into();
        config
    }

    /// Adds an entry for `import` unless `map` already resolves it to its target.
    fn ensure_mapped(&self, map: &mut ImportMap, import: &ResolvedImport<'_>) {
        let Some(module) = self.relocate_url(import.module) else { return };
        let Ok(module) = Url::parse(&module) else { return };

        let target = if import.is_installed { import.pinned_specifier() } else { self.relocate_url(import.target) };
        if let Some(target) = target
            && map.resolve(import.specifier, &module) != target
        {
            map.insert_scoped(&module, &absolute_specifier(import.specifier, &module), target);
        }
    }
}

fn directory_url(dir: &Path) -> io::Result<Url> {
    Url::from_directory_path(dir).map_err(|()| io::Error::other(format!("{} is not an absolute path", dir.display())))
}

/// Returns `true` if `url` is an HTTP(S) URL with a username, a password or a query.
fn may_hold_credentials(url: &str) -> bool {
    let Ok(url) = Url::parse(url) else { return false };
    if !matches!(url.scheme(), "http" | "https") {
        return false;
    }

    !url.username().is_empty() || url.password().is_some() || url.query().is_some()
}
