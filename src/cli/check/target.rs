//! Opens the package, and selects the resources to check.

use std::path::{Path, PathBuf};

use denobridge_check::Target;
use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_script_package::folder::{self, LoadOptions, MANIFEST};
use denobridge_script_package::{Kind, PackageScript, ScriptPackage};

use super::CheckArgs;
use crate::cli::local::package::{ProviderSettings, find_package_root};
use crate::cli::local::permissions::PermissionFlags;

/// The resources of a package.
pub(super) struct Selection {
    /// The package's folder, or its only script.
    pub root: PathBuf,
    pub package: ScriptPackage,
    pub targets: Vec<Target>,
    /// The indexes of the targets to check. Unselected targets can still be created as parents of selected ones.
    pub selected: Vec<usize>,
    /// Whether the command line names the selected resources.
    pub is_named: bool,
}

pub(super) async fn load(
    arguments: &CheckArgs,
    settings: &ProviderSettings,
    permissions: &PermissionFlags,
) -> Result<Selection, Hinted> {
    let path = &arguments.package;
    let canonical_path =
        path.canonicalize().map_err(|error| format!("failed to open the package {}: {error}", path.display()))?;

    // A single script is checked as part of the package that contains it.
    let is_script = path.is_file() && !path.ends_with(MANIFEST);
    let root = if is_script && let Some(root) = find_package_root(path) { root } else { path.clone() };

    let mut package = open(&root, LoadOptions::default(), settings, permissions).await?;
    denobridge_script_provider::package::check_declarations(&package)?;

    // The run finds out which permissions to request, so the manifest must not restrict it.
    if arguments.list_permissions {
        for script in package.scripts.iter_mut().filter(|script| script.description.kind == Kind::Resource) {
            script.asks = vec!["all".to_owned()];
        }
    }

    let is_requested =
        |script: &PackageScript| Path::new(&script.location).canonicalize().is_ok_and(|file| file == canonical_path);

    // Unselected resources are targets too, because a selected resource may need them as parents.
    let targets = resources(&package)?;
    let selected = (0..targets.len()).filter(|&index| !is_script || is_requested(&targets[index].script)).collect();

    if is_script && !package.scripts.iter().any(is_requested) {
        let message = format!("{} is not a script of the package {}", path.display(), package.name);
        let hint = format!("declare a schema in the script, and check `scripts` in {MANIFEST}");
        return Err(Hinted::new(message).or_hint(hint).indented());
    }

    Ok(Selection { root, package, targets, selected, is_named: is_script })
}

/// Loads the package at `root`.
pub(super) async fn open(
    root: &Path,
    options: LoadOptions,
    settings: &ProviderSettings,
    permissions: &PermissionFlags,
) -> Result<ScriptPackage, String> {
    // Without a manifest, only the command line can request permissions.
    let has_manifest = folder::root(root).join(MANIFEST).is_file();
    let allow = if has_manifest { Vec::new() } else { permissions.allow.clone() };

    let options = LoadOptions { allow, ..options };
    let loaded = folder::open(&Call::new(), root, &options, &settings.collector()?).await;
    Ok(loaded.map_err(|error| error.to_string())?.package)
}

pub(super) fn resources(package: &ScriptPackage) -> Result<Vec<Target>, String> {
    let scripts = package.scripts.iter().filter(|script| script.description.kind == Kind::Resource);
    scripts.map(|script| Target::new(package, script).map_err(|error| error.to_string())).collect()
}

impl Selection {
    /// Applies `--resource` and `--props`. A resource also has the names of its successor in `later`.
    pub(super) fn narrow(mut self, arguments: &CheckArgs, later: &[Target]) -> Result<Self, Hinted> {
        let names = &arguments.resource;
        let has_name = |target: &Target, name: &str| {
            target.matches_name(name) || target.successor(later).is_some_and(|successor| successor.matches_name(name))
        };

        let available: Vec<_> = self.selected_targets().map(|target| target.type_name.as_str()).collect();
        let hint = format!("pass --resource with one of: {}", available.join(", "));

        for name in names {
            if !self.selected_targets().any(|target| has_name(target, name)) {
                let subject = if arguments.from.is_some() { "the earlier version" } else { "the package" };
                return Err(Hinted::new(format!("{subject} has no resource {name:?}")).or_hint(hint).indented());
            }
        }
        if !names.is_empty() {
            self.selected.retain(|&index| names.iter().any(|name| has_name(&self.targets[index], name)));
            self.is_named = true;
        }

        // `--props` replaces the examples of one resource, so the selection must be unambiguous.
        let examples = arguments.examples()?;
        if !examples.is_empty() {
            let [index] = self.selected[..] else {
                return Err(Hinted::new("--props requires exactly one resource to be selected")
                    .or_hint(hint)
                    .indented());
            };
            self.targets[index].examples = examples;
        }
        Ok(self)
    }

    pub(super) fn selected_targets(&self) -> impl Iterator<Item = &Target> {
        self.selected.iter().map(|&index| &self.targets[index])
    }
}
