//! Opens the earlier version of `--from`, and compares its interface with the package's.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use denobridge_check::{Target, fold_name};
use denobridge_core::hinted::Hinted;
use denobridge_package_support::git::Revision;
use denobridge_script_package::folder::{self, LoadOptions, Manifest};
use denobridge_script_package::{ScriptPackage, api_changes};
use serde::Serialize;
use serde_json::Value as Json;

use super::CheckArgs;
use super::permission_hint::covers;
use super::target::{self, Selection};
use crate::cli::local::package::ProviderSettings;
use crate::cli::local::permissions::PermissionFlags;
use crate::cli::local::printer::Printer;

/// The location of an earlier version.
pub(super) struct EarlierVersion {
    root: PathBuf,
    /// Removes the files of a Git revision when it is dropped.
    _revision: Option<Revision>,
}

impl EarlierVersion {
    /// Finds `name`, which is a path or else a revision of the repository that has the package at `root`.
    pub(super) async fn locate(name: &str, root: &Path) -> Result<Self, Hinted> {
        if Path::new(name).exists() {
            return Ok(Self { root: name.into(), _revision: None });
        }

        let hint =
            "pass the earlier version's folder, or a tag, branch or commit. A shallow clone needs `git fetch --tags`";
        let revision = Revision::export(&folder::root(root), name).await.map_err(|reason| {
            Hinted::new(format!("--from {name} is neither a folder nor a Git revision: {reason}"))
                .or_hint(hint)
                .indented()
        })?;

        let mut earlier_root = revision.folder().to_owned();
        earlier_root.extend(root.file_name().filter(|_| root.is_file()));
        if !earlier_root.exists() {
            let message = format!("the revision {name} does not have {}", root.display());
            let hint = "if the package has moved, check out that revision with `git worktree add`, and pass its folder";
            return Err(Hinted::new(message).or_hint(hint).indented());
        }
        Ok(Self { root: earlier_root, _revision: Some(revision) })
    }

    /// Loads the earlier version, and selects the resources that `next` has taken over or removed.
    pub(super) async fn load(
        &self,
        next: &Selection,
        arguments: &CheckArgs,
        settings: &ProviderSettings,
        permissions: &PermissionFlags,
    ) -> Result<Selection, Hinted> {
        let in_context = |error| format!("failed to load the earlier version: {error}");

        // A package without a name is named after its folder, which may be a copy.
        let manifest = Manifest::of_folder(&folder::root(&self.root)).map_err(|error| in_context(error.to_string()))?;
        let name = manifest.name.is_none().then(|| next.package.name.clone());
        let options = LoadOptions { name, is_stored: true, ..LoadOptions::default() };
        let package = target::open(&self.root, options, settings, permissions).await.map_err(in_context)?;

        if package.name != next.package.name {
            let message = format!("the earlier version is named {}, not {}", package.name, next.package.name);
            let hint = "keep the package's `name`, because every resource type contains it";
            return Err(Hinted::new(message).or_hint(hint).indented());
        }

        let mut targets = target::resources(&package)?;
        let mut selected = Vec::new();
        for (index, target) in targets.iter_mut().enumerate() {
            let successor = target.successor(&next.targets);
            if let Some(successor) = successor.filter(|_| target.examples.is_empty()) {
                target.inherit_examples(successor);
            }

            let is_successor =
                |other: &Target| successor.is_some_and(|successor| successor.type_name == other.type_name);
            if !next.is_named || next.selected_targets().any(is_successor) {
                selected.push(index);
            }
        }

        let selection = Selection { root: self.root.clone(), package, targets, selected, is_named: next.is_named };
        selection.narrow(arguments, &next.targets)
    }
}

/// Returns `settings` without those that only the `other` version declares. Unknown settings stay, and are reported.
pub(super) fn settings_for(
    package: &ScriptPackage,
    other: &ScriptPackage,
    settings: &ProviderSettings,
) -> ProviderSettings {
    let schema = package.config.as_ref().unwrap_or(&Json::Null);
    let other_schema = other.config.as_ref().unwrap_or(&Json::Null);

    let mut settings = settings.clone();
    remove_foreign_settings(&mut settings.config, schema, other_schema);
    remove_foreign_settings(&mut settings.sensitive_config, schema, other_schema);
    settings
}

fn remove_foreign_settings(settings: &mut Json, schema: &Json, other_schema: &Json) {
    let Some(fields) = settings.as_object_mut() else { return };

    fields.retain(|name, value| match (find_setting(schema, name), find_setting(other_schema, name)) {
        (Some(schema), Some(other_schema)) => {
            remove_foreign_settings(value, schema, other_schema);
            true
        }
        (None, Some(_)) => false,
        (_, None) => true,
    });
}

/// Returns the schema of a setting, whose name may be in snake case.
fn find_setting<'s>(schema: &'s Json, name: &str) -> Option<&'s Json> {
    let mut declared = schema["properties"].as_object()?.iter();
    declared.find(|(declared, _)| fold_name(declared) == fold_name(name)).map(|(_, schema)| schema)
}

/// The changes that users of the earlier version will notice. They never fail the check.
#[derive(Serialize)]
pub(super) struct Changes {
    breaking: Vec<String>,
    added: Vec<String>,
    /// The requests that the earlier version's requests do not cover.
    permissions: BTreeSet<String>,
}

impl Changes {
    pub(super) async fn between(earlier: &ScriptPackage, next: &ScriptPackage) -> Result<Self, String> {
        let api = api_changes(earlier, next).await?;

        let all_requests: Vec<_> = earlier.scripts.iter().flat_map(|script| script.asks.clone()).collect();
        let mut permissions = BTreeSet::new();
        for script in &next.scripts {
            // A new script is compared with the whole package.
            let same_script = earlier.scripts.iter().find(|other| other.file == script.file);
            let known = same_script.map_or(&all_requests, |other| &other.asks);
            permissions.extend(script.asks.iter().filter(|request| !covers(known, request, &[])).cloned());
        }

        Ok(Self { breaking: api.breaking, added: api.new, permissions })
    }

    pub(super) fn print(&self, printer: &Printer) {
        let permissions = Vec::from_iter(self.permissions.iter().cloned());

        for (title, lines) in [
            ("Changes that can break programs:", &self.breaking),
            ("Additions:", &self.added),
            ("Newly requested permissions:", &permissions),
        ] {
            if !lines.is_empty() {
                printer.print_line(title);
                lines.iter().for_each(|line| printer.note(line));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn removes_only_the_other_versions_settings() {
        let schema = json!({ "properties": { "auth": { "properties": { "user": {} } } } });
        let other = json!({ "properties": { "auth": { "properties": { "otp": {} } }, "apiVersion": {} } });
        let mut settings = json!({ "auth": { "user": "a", "otp": "1" }, "api_version": 2, "typo": true });

        remove_foreign_settings(&mut settings, &schema, &other);
        assert_eq!(settings, json!({ "auth": { "user": "a" }, "typo": true }));
    }
}
