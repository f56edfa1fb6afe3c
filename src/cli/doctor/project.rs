//! Reports the executables that the project in the working folder runs.

use denobridge_scripts::generic::PROVIDER_NAME;

use super::{CheckStatus, Finding};
use crate::cli::hosts::{Build, HostError, Machine, Outcome, Selection, Tool, pulumi, pulumi_project, terraform};

const SUBJECT: &str = "  project";

/// One finding for each plugin that denobridge can serve. There are none outside a project.
pub(super) fn check(machine: &Machine, tool: Tool) -> Vec<Finding> {
    let findings = if tool == Tool::Pulumi { pulumi_findings(machine) } else { terraform_findings(machine, tool) };
    match findings {
        Ok(findings) => findings,
        // The plugin check reports an invalid CLI configuration.
        Err(HostError::Configuration(_)) => Vec::new(),
        Err(error) => vec![Finding::failure(SUBJECT, &error)],
    }
}

fn terraform_findings(machine: &Machine, tool: Tool) -> Result<Vec<Finding>, HostError> {
    let switch = format!("To run this denobridge, run `denobridge switch {}`.", tool.argument());
    let init = format!("Run `{} init`, then check again.", tool.command());
    let selections = terraform::Project::open(machine, tool)?.selections()?;
    let findings = selections.iter().map(|selection| match selection.outcome {
        Outcome::NotInstalled => finding(selection, CheckStatus::Absent, &init),
        Outcome::ChecksumMismatch => finding(selection, CheckStatus::Failed, &switch),
        _ => finding(selection, CheckStatus::Limited, &switch),
    });
    Ok(findings.collect())
}

fn pulumi_findings(machine: &Machine) -> Result<Vec<Finding>, HostError> {
    let Some(project) = pulumi_project::Project::find(machine)? else { return Ok(Vec::new()) };
    let findings = project.requirements(machine).into_iter().map(|(name, version)| {
        let selection = pulumi::select(machine, Some(&project), name, version.as_ref())?;
        let (verdict, advice) = match (name == PROVIDER_NAME, &selection.outcome) {
            (true, Outcome::NotInstalled) => (CheckStatus::Failed, "Run `denobridge install pulumi` in this folder."),
            (true, _) => (CheckStatus::Limited, "Run `denobridge install pulumi`."),
            (false, Outcome::NotInstalled) => {
                (CheckStatus::Limited, "Pulumi will download the Go bridge, unless you run `denobridge switch pulumi`.")
            }
            (false, _) => (CheckStatus::Limited, "To run this denobridge, run `denobridge switch pulumi`."),
        };
        Ok(finding(&selection, verdict, advice))
    });
    let conflict = project.check_package_names().err().map(|error| Ok(Finding::failure(SUBJECT, &error)));
    findings.chain(conflict).collect()
}

/// `verdict` and `advice` apply unless the project runs this build.
fn finding(selection: &Selection, verdict: CheckStatus, advice: &str) -> Finding {
    if matches!(selection.outcome, Outcome::Runs(Build::Current, _)) {
        return Finding::new(CheckStatus::Passed, SUBJECT, selection.to_string());
    }
    let removal = selection
        .overridden_by
        .as_ref()
        .map(|setting| format!("To run the installed plugin, remove this one from {setting}."));
    Finding::new(verdict, SUBJECT, selection.to_string()).with_advice(removal.unwrap_or_else(|| advice.to_owned()))
}
