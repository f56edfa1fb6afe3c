//! Reports the permissions that a check used.

use denobridge_core::hinted::HintLine;
use denobridge_deno::dev_tools::PermissionRecorder;
use denobridge_script_package::{Kind, ScriptPackage};

use super::terminal::Terminal;
use crate::cli::local::permission_list::{self, UsedPermissions};

/// Prints and returns the permissions of each script that ran.
pub(super) fn report(
    terminal: &Terminal<'_>,
    recorder: &PermissionRecorder,
    package: &ScriptPackage,
    has_passed: bool,
) -> UsedPermissions {
    let printer = terminal.printer;
    let settings = permission_list::string_settings(package.config.as_ref(), &terminal.settings);
    let mut recorded = recorder.rules(permission_list::package_dir);

    let mut used = UsedPermissions::new();
    let mut unlisted = Vec::new();
    for script in &package.scripts {
        if let Some(rules) = recorded.remove(&script.location) {
            let entries = permission_list::to_entries(rules, &settings);
            used.insert(script.file.clone(), entries.iter().map(|entry| printer.redact(entry)).collect());
        } else if script.description.kind != Kind::Function {
            unlisted.push(script.file.as_str());
        }
    }

    permission_list::print(printer, recorder, &permission_list::format_for_manifest(&used), has_passed);
    if !unlisted.is_empty() {
        printer.blank_line();
        printer.note(&format!("note: these scripts did not run, so keep their requests: {}", unlisted.join(", ")));
        printer.note(
            &HintLine("list their permissions with `denobridge try SCRIPT --allow-all --list-permissions`").to_string(),
        );
    }
    used
}
