//! Asks Terraform whether uncertain arguments describe the stored objects.

use std::collections::HashSet;

use super::null_arguments::plan_creation;
use super::plan::Resource;
use super::source::SourceWorkspace;
use crate::console::Console;
use crate::report::MigrationReport;

/// Runs a Terraform plan to confirm the uncertain arguments of `resources`. Each resource comes with whether a stored
/// value is known to differ from its argument.
///
/// A stored value can differ from an uncertain argument because the provider normalized it, or because the last apply
/// had other variables. Only in the first case does Terraform plan no change.
pub(super) async fn confirm_arguments(
    resources: Vec<(&mut Resource, bool)>,
    source: &SourceWorkspace<'_>,
    report: &mut MigrationReport,
    console: &mut Console,
) {
    // If the plan is skipped or fails, nothing is confirmed and every difference gets the warning below.
    let mut changed_addresses: Option<HashSet<String>> = None;
    if source.options.write && source.options.verify && !resources.is_empty() {
        console.print_step(&format!("Running `{} plan` to confirm the arguments", source.workspace.flavor.program()));
        let blocks = resources.iter().map(|(resource, _)| resource.address.block_address()).collect();
        if let Ok(changes) = plan_creation(source, &HashSet::new(), &blocks).await {
            changed_addresses = Some(changes.into_iter().map(|change| change.id).collect());
        }
    }

    for (resource, has_doubts) in resources {
        let has_clean_plan =
            changed_addresses.as_ref().is_some_and(|addresses| !addresses.contains(&resource.address.to_string()));

        // A clean plan proves nothing if `ignore_changes` could be hiding a difference.
        resource.is_confirmed = has_clean_plan && resource.ignore_changes.is_empty();
        resource.has_clean_plan = has_clean_plan && !source.has_remote_variables();

        if has_doubts && !has_clean_plan {
            let warning = "these resources keep stored values that differ from their arguments. If you apply with \
                           other variables, pass --var-file or set TF_VAR_NAME";
            report.warn_for_resource(resource.address.block_address(), warning.to_owned());
        }
    }
}
