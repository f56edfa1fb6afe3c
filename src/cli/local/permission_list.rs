//! `--list-permissions`: prints the permissions that a run used, in the format of the manifest.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_core::hcl;
use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_deno::dev_tools::PermissionRecorder;
use denobridge_deno::permission::PermissionRule;
use denobridge_script_provider::package::net_placeholders;
use serde_json::{Value as Json, json};

use super::package::{ProviderSettings, find_package_root};
use super::permissions::PermissionFlags;
use super::printer::Printer;

/// The kinds whose targets are short names, which share one entry.
const JOINED_KINDS: [&str; 2] = ["env", "sys"];

/// The entries that each script needs, by file name.
pub(crate) type UsedPermissions = BTreeMap<String, Vec<String>>;

/// Creates the recorder for a run with these command-line arguments.
pub(crate) fn new_recorder(allow: &[String]) -> Arc<PermissionRecorder> {
    // The command reports invalid permissions when it parses its own arguments.
    let permissions = PermissionFlags::parse(true, allow, &[]).unwrap_or_default();
    let allows_unrestricted_run = permissions.allow.iter().any(|entry| entry == "run");

    Arc::new(PermissionRecorder::new(allows_unrestricted_run))
}

/// Fails if the selected Deno cannot report the permissions that a script uses.
pub(crate) async fn ensure_supported(settings: &ProviderSettings) -> Result<(), Hinted> {
    let deno = settings.deno().locate().await.map_err(|error| Hinted::from(error).indented())?;
    PermissionRecorder::ensure_supported(&deno).await
}

/// Returns the canonical directory of the package that a local script belongs to.
pub(crate) fn package_dir(script: &str) -> Option<PathBuf> {
    let script = Path::new(script);
    if !script.is_file() {
        return None;
    }

    find_package_root(script).or_else(|| std::path::absolute(script).ok()?.parent()?.canonicalize().ok())
}

/// Formats rules as entries. A host that one of the string `settings` names becomes a placeholder, such as `net={url}`.
pub(crate) fn to_entries(rules: Vec<PermissionRule>, settings: &[(String, String)]) -> Vec<String> {
    let mut entries: Vec<String> = Vec::new();

    for rule in rules {
        let rule = net_placeholders::to_placeholder(&rule, settings).unwrap_or(rule);
        let entry = rule.to_string();

        if let Some(target) = &rule.target
            && JOINED_KINDS.contains(&rule.kind.as_str())
            && let Some(last) = entries.last_mut().filter(|last| last.starts_with(&format!("{}=", rule.kind)))
        {
            last.push(',');
            last.push_str(target);
        } else if !entries.contains(&entry) {
            entries.push(entry);
        }
    }
    entries
}

/// Returns the name and value of each string setting in a package's `config` schema.
pub(crate) fn string_settings(schema: Option<&Json>, settings: &ProviderSettings) -> Vec<(String, String)> {
    let Some(properties) = schema.and_then(|schema| schema["properties"].as_object()) else { return Vec::new() };
    let config = settings.merged_config().unwrap_or_default();

    let mut values = Vec::new();
    for (name, property) in properties.iter().filter(|(_, property)| property["type"] == "string") {
        let configured = config[name].as_str().map(str::to_owned);
        let variable = property["x-env"].as_str().and_then(|variable| std::env::var(variable).ok());
        let variable = variable.filter(|value| !value.is_empty());
        let default = property["default"].as_str().map(str::to_owned);

        if let Some(value) = configured.or(variable).or(default) {
            values.push((name.clone(), value));
        }
    }
    values
}

/// Formats the `permissions` field of a manifest.
pub(crate) fn format_for_manifest(used: &UsedPermissions) -> String {
    let lines: Vec<_> = used
        .iter()
        .map(|(file, entries)| {
            let entries: Vec<_> = entries.iter().map(|entry| json!(entry).to_string()).collect();
            format!("  {}: [{}]", json!(file), entries.join(", "))
        })
        .collect();

    format!("Request them in denobridge.json:\n\n\"permissions\": {{\n{}\n}}", lines.join(",\n"))
}

/// Formats the `permissions` attribute of the generic provider's resources.
pub(crate) fn format_for_resource(entries: &[String]) -> String {
    let entries: Vec<_> = entries.iter().map(|entry| hcl::quote(entry)).collect();
    format!("Grant them where you use the script:\n\npermissions = {{ allow = [{}] }}", entries.join(", "))
}

/// Prints a formatted list, and the reasons why it may be incomplete.
pub(crate) fn print(printer: &Printer, recorder: &PermissionRecorder, list: &str, has_passed: bool) {
    printer.heading("permissions that this run used");
    printer.print_line(&printer.redact(list));

    let rules: Vec<_> = recorder.rules(package_dir).into_values().flatten().collect();
    let file_rules = rules.iter().filter(|rule| matches!(rule.kind.as_str(), "read" | "write"));
    let paths: Vec<_> = file_rules.filter_map(|rule| rule.target.as_deref().map(Path::new)).collect();
    if !paths.is_empty() {
        printer.blank_line();
        printer.note("note: other props may need other paths; relative paths start where Terraform or Pulumi runs");
    }
    if paths.iter().any(|path| path.is_absolute()) {
        printer.note("note: absolute paths may differ on other machines; a request without a path covers them all");
    }

    if !has_passed {
        printer.blank_line();
        printer.failure("the run failed, so the list may be incomplete");
    }
    if recorder.has_refused_run() {
        printer.note("a script needs the unrestricted `run` permission, as for `Deno.kill`");
        printer.note(&HintLine("add --allow run to this command").to_string());
    }
}
