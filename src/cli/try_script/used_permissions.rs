//! Reports the permissions that a script used.

use std::path::{MAIN_SEPARATOR, Path};

use denobridge_core::url::redact_urls;
use denobridge_deno::dev_tools::PermissionRecorder;
use denobridge_script_package::folder::Manifest;

use super::args::ScriptKind;
use super::schema::file_name;
use super::{ScriptTarget, TryContext};
use crate::cli::local::permission_list::{self, UsedPermissions};

/// Prints the permissions for a manifest, or for the generic provider if the script ran without a schema.
pub(super) fn print(run: &TryContext<'_>, recorder: &PermissionRecorder, target: &ScriptTarget, has_passed: bool) {
    if target.kind == ScriptKind::Function {
        run.printer.note("note: functions never receive permissions, so there are none to list");
        return;
    }

    let package_dir = |script: &str| permission_list::package_dir(script).filter(|_| target.is_typed);
    let Some(rules) = recorder.rules(package_dir).into_values().next() else {
        run.printer.note("note: the script did not run, so there are no permissions to list");
        return;
    };

    let list = if target.is_typed {
        let script = Path::new(&run.arguments.script);
        let root = package_dir(&run.arguments.script);
        let config = root.as_deref().and_then(|root| Manifest::of_folder(root).ok()?.config);
        let settings = permission_list::string_settings(config.as_ref(), &run.inputs.settings);

        let key = root.and_then(|root| manifest_key(script, &root));
        let key = key.unwrap_or_else(|| file_name(Path::new(&redact_urls(&run.arguments.script))));
        let entries = permission_list::to_entries(rules, &settings);
        permission_list::format_for_manifest(&UsedPermissions::from([(key, entries)]))
    } else {
        permission_list::format_for_resource(&permission_list::to_entries(rules, &[]))
    };

    permission_list::print(run.printer, recorder, &list, has_passed);
}

/// Returns the name of `script` in the manifest of the package at the canonical path `root`.
fn manifest_key(script: &Path, root: &Path) -> Option<String> {
    // Resolve only the directory, because the script may be a link to a file outside the package.
    let dir = std::path::absolute(script).ok()?.parent()?.canonicalize().ok()?;
    let relative = dir.strip_prefix(root).ok()?.join(script.file_name()?);

    Some(relative.to_string_lossy().replace(MAIN_SEPARATOR, "/"))
}
