//! The module graph of scripts, as `deno info` reports it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use reqwest::Url;
use serde::Deserialize;

use super::{Project, ResolvedImport};

/// The relevant fields of `deno info --json`.
#[derive(Deserialize)]
pub struct ModuleGraph {
    #[serde(default)]
    pub roots: Vec<String>,
    #[serde(default)]
    pub modules: Vec<Module>,
    #[serde(default)]
    pub redirects: BTreeMap<String, String>,
    /// The `NAME@VERSION` of JSR packages, by requirement.
    #[serde(default)]
    pub packages: BTreeMap<String, String>,
    /// The npm packages that Deno manages, by their key in the lock file.
    #[serde(default, rename = "npmPackages")]
    pub npm_packages: BTreeMap<String, NpmPackage>,
}

/// An npm package that Deno installs itself.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NpmPackage {
    pub(crate) name: Option<String>,
    pub(crate) version: Option<String>,
    /// The package's folder, which only recent versions of Deno report.
    pub(crate) local_path: Option<PathBuf>,
    #[serde(default)]
    pub(crate) dependencies: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Module {
    /// `external` for a file in `node_modules`, and for a file that is imported as text or bytes.
    #[serde(default)]
    kind: String,
    pub specifier: String,
    /// The package's key in the lock file.
    pub npm_package: Option<String>,
    pub error: Option<String>,
    #[serde(default)]
    dependencies: Vec<Dependency>,
}

/// A code or type-only import.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Dependency {
    specifier: String,
    npm_package: Option<String>,
    /// The import's `type` attribute, such as `json`.
    assertion_type: Option<String>,
    code: Option<ResolvedSpecifier>,
    r#type: Option<ResolvedSpecifier>,
}

#[derive(Deserialize)]
struct ResolvedSpecifier {
    /// Missing if the import cannot be resolved.
    specifier: Option<String>,
}

impl Module {
    /// Returns the URLs and npm package keys whose code the module imports.
    pub(crate) fn code_imports(&self) -> impl Iterator<Item = &str> {
        let imports =
            self.dependencies.iter().filter_map(|import| Some([&import.code.as_ref()?.specifier, &import.npm_package]));
        imports.flatten().filter_map(Option::as_deref)
    }

    /// Returns the URLs that the module imports as JSON, text, bytes or WebAssembly.
    pub(crate) fn data_imports(&self) -> impl Iterator<Item = &str> {
        self.dependencies.iter().filter_map(|import| {
            let url = import.code.as_ref()?.specifier.as_deref()?;
            let extension = Path::new(url).extension().unwrap_or_default();
            (import.assertion_type.is_some() || extension == "json" || extension == "wasm").then_some(url)
        })
    }

    fn is_in_node_modules(&self) -> bool {
        self.kind == "external" && self.specifier.contains("/node_modules/")
    }
}

impl Dependency {
    /// Returns the imported code, followed by the imported types.
    fn targets(&self) -> impl Iterator<Item = &str> {
        [&self.code, &self.r#type].into_iter().flatten().filter_map(|resolved| resolved.specifier.as_deref())
    }
}

impl ModuleGraph {
    /// Returns the local modules, except those of packages in `node_modules`.
    pub fn local_files(&self) -> impl Iterator<Item = PathBuf> {
        self.modules
            .iter()
            .filter(|module| !module.is_in_node_modules())
            .filter_map(|module| Url::parse(&module.specifier).ok())
            .filter(|url| url.scheme() == "file")
            .filter_map(|url| url.to_file_path().ok())
    }

    /// Returns the keys of an npm package's dependencies.
    pub fn npm_dependencies(&self, key: &str) -> &[String] {
        self.npm_packages.get(key).map_or(&[], |package| &package.dependencies)
    }

    /// Returns every import that Deno resolved with the configuration of `project`.
    pub fn imports<'a>(&'a self, project: &'a Project) -> Vec<ResolvedImport<'a>> {
        let installed: BTreeSet<&str> = self
            .modules
            .iter()
            .filter(|module| module.is_in_node_modules())
            .map(|module| module.specifier.as_str())
            .collect();

        let mut imports = Vec::new();
        for module in &self.modules {
            for dependency in &module.dependencies {
                let Some(target) = dependency.targets().next() else { continue };
                imports.push(ResolvedImport {
                    project,
                    module: &module.specifier,
                    specifier: &dependency.specifier,
                    target,
                    is_installed: installed.contains(target),
                });
            }
        }

        imports
    }

    /// Returns `true` if `script` imports `module`, directly or transitively.
    pub fn depends_on(&self, script: &Path, module: &str) -> bool {
        let Ok(script) = Url::from_file_path(script) else { return false };
        let modules: HashMap<&str, &Module> =
            self.modules.iter().map(|module| (module.specifier.as_str(), module)).collect();

        let mut seen = BTreeSet::new();
        let mut pending = vec![script.as_str()];
        while let Some(specifier) = pending.pop() {
            if specifier == module {
                return true;
            }

            if let Some(importer) = modules.get(specifier)
                && seen.insert(specifier)
            {
                pending.extend(importer.dependencies.iter().flat_map(Dependency::targets));
            }
        }

        false
    }
}
