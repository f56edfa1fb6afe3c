//! Reports the executables and libraries that the project in the working folder runs.

use denobridge_deno::imports::library_copy::edit_warning;
use denobridge_deno::library::VENDOR_DIR;
use denobridge_package_support::identity::{LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_script_package::DevPackage;
use denobridge_script_package::folder::is_absent;
use denobridge_script_provider::generic::PROVIDER_NAME;

use super::{CheckResult, CheckStatus};
use crate::cli::dev::checkout::Checkout;
use crate::cli::hosts::lock_file::LockFile;
use crate::cli::hosts::{
    BinaryKind, HostError, PluginStatus, ResolvedPlugin, SystemEnv, Tool, file_name, pulumi, pulumi_project,
    required_plugins, sorted_entries, terraform,
};

const LABEL: &str = "  project";

/// Returns a result for each plugin that denobridge can serve, or nothing outside a project.
pub(super) fn check(system: &SystemEnv, tool: Tool) -> Vec<CheckResult> {
    let findings = if tool == Tool::Pulumi { check_pulumi(system) } else { check_terraform(system, tool) };
    match findings {
        Ok(findings) => findings,
        // The plugin check already reports an invalid CLI configuration, so do not repeat the error.
        Err(HostError::Configuration(_)) => Vec::new(),
        Err(error) => vec![CheckResult::from_error(LABEL, &error)],
    }
}

/// Reports the scripts that each package from `denobridge dev` runs in this root module, once `init` has installed it.
pub(super) fn check_dev_packages(system: &SystemEnv) -> Vec<CheckResult> {
    let providers = terraform::data_dir(system).join("providers");

    let mut findings = Vec::new();
    for dir in sorted_entries(&providers.join(LOCAL_REGISTRY_HOST).join(LOCAL_NAMESPACE)) {
        let name = file_name(&dir);

        // The check of the project reports an invalid lock file.
        for locked in LockFile::read(&system.working_dir, name).map(|file| file.providers).unwrap_or_default() {
            let (verdict, found) =
                match DevPackage::resolve(&terraform::package_dir(&providers, &locked), name, &system.working_dir) {
                    Ok(None) => continue,
                    Ok(Some(package)) if !is_absent(&package.source) => {
                        (CheckStatus::Passed, format!("runs {}", package.source.display()))
                    }
                    Ok(Some(package)) => (
                        CheckStatus::Failed,
                        format!("{} was moved or deleted; run `denobridge dev PATH`", package.source.display()),
                    ),
                    Err(error) => (CheckStatus::Failed, error.to_string()),
                };
            findings.push(CheckResult::new(verdict, "Package", format!("{name}: {found}")));
        }
    }
    findings
}

/// Returns a result for each edited copy of the script library in the checkout.
pub(super) fn check_library_copies(checkout: &Checkout) -> Vec<CheckResult> {
    checkout
        .dirs
        .iter()
        .filter(|dir| dir.ends_with(VENDOR_DIR))
        .filter_map(|dir| edit_warning(dir))
        .map(|warning| CheckResult {
            hint: warning.hint,
            ..CheckResult::new(CheckStatus::Limited, "Script library", warning.message)
        })
        .collect()
}

fn check_terraform(system: &SystemEnv, tool: Tool) -> Result<Vec<CheckResult>, HostError> {
    let switch_hint = format!("To run this denobridge, run `denobridge switch {}`.", tool.cli_name());
    let init_hint = format!("Run `{} init`, then check again.", tool.executable_name());

    let selections = terraform::Project::open(system, tool)?.resolve_providers()?;
    let findings = selections.iter().map(|selection| match selection.outcome {
        PluginStatus::NotInstalled => check_selection(selection, CheckStatus::Absent, &init_hint),
        PluginStatus::ChecksumMismatch => check_selection(selection, CheckStatus::Failed, &switch_hint),
        _ => check_selection(selection, CheckStatus::Limited, &switch_hint),
    });
    Ok(findings.collect())
}

fn check_pulumi(system: &SystemEnv) -> Result<Vec<CheckResult>, HostError> {
    let Some(project) = pulumi_project::Project::find(system)? else { return Ok(Vec::new()) };
    let requirements = required_plugins(&project.file, system);
    let needs_advice = !requirements.is_empty() && project.needs_plain_results_advice(system);

    let mut findings = Vec::new();
    for (name, version) in requirements {
        let selection = pulumi::resolve_plugin(system, Some(&project.file), name, version.as_ref())?;

        // Choose the verdict and the hint to use if the plugin does not resolve to this build.
        let (verdict, hint) = match (name, &selection.outcome) {
            (PROVIDER_NAME, PluginStatus::NotInstalled) => {
                (CheckStatus::Failed, "Run `denobridge install pulumi` in this folder.")
            }
            (PROVIDER_NAME, _) => (CheckStatus::Limited, "Run `denobridge install pulumi`."),
            // Any other name is a plugin of the Go bridge, which denobridge can replace.
            (_, PluginStatus::NotInstalled) => {
                (CheckStatus::Limited, "Pulumi will download the Go bridge, unless you run `denobridge switch pulumi`.")
            }
            _ => (CheckStatus::Limited, "To run this denobridge, run `denobridge switch pulumi`."),
        };
        findings.push(check_selection(&selection, verdict, hint));
    }

    if let Err(error) = project.check_package_names() {
        findings.push(CheckResult::from_error(LABEL, &error));
    }

    if needs_advice {
        let finding = CheckResult::new(CheckStatus::Limited, LABEL, "a Go program");
        findings.push(finding.with_hint(pulumi_project::PLAIN_RESULTS_ADVICE));
    }
    Ok(findings)
}

/// Passes if the project runs this build of denobridge. Otherwise, reports `verdict` with a hint.
fn check_selection(selection: &ResolvedPlugin, verdict: CheckStatus, hint: &str) -> CheckResult {
    if matches!(selection.outcome, PluginStatus::Runs(BinaryKind::Current, _)) {
        return CheckResult::new(CheckStatus::Passed, LABEL, selection.to_string());
    }

    let hint = match &selection.overridden_by {
        Some(setting) => format!("To run the installed plugin, remove this one from {setting}."),
        None => hint.to_owned(),
    };
    CheckResult::new(verdict, LABEL, selection.to_string()).with_hint(hint)
}
