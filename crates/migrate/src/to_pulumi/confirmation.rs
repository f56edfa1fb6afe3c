//! Asks Terraform whether uncertain and frozen arguments describe the stored objects.

use std::collections::{HashMap, HashSet};

use super::null_arguments::plan_creation;
use super::plan::Resource;
use super::source::SourceWorkspace;
use crate::console::Console;
use crate::report::MigrationReport;
use crate::terraform::evaluation::{Form, Term};

const PENDING_WARNING: &str = "Terraform plans to change these arguments, but their frozen parts keep the old values. \
    Apply the changes first, or pass the variables of the last apply";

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
    let mut changed_attributes: Option<HashMap<String, Vec<String>>> = None;
    if source.options.write && source.options.verify && !resources.is_empty() {
        console.print_step(&format!("Running `{} plan` to confirm the arguments", source.workspace.flavor.program()));
        let blocks = resources.iter().map(|(resource, _)| resource.address.block_address()).collect();
        if let Ok(changes) = plan_creation(source, &HashSet::new(), &blocks).await {
            changed_attributes = Some(changes.into_iter().map(|change| (change.id, change.properties)).collect());
        }
    }

    for (resource, has_doubts) in resources {
        let changed = changed_attributes.as_ref().and_then(|changes| changes.get(&resource.address.to_string()));
        let has_clean_plan = changed_attributes.is_some() && changed.is_none();

        // The rehearsal cannot show a pending change to an argument that only Terraform can evaluate.
        for name in changed.into_iter().flatten().filter(|name| is_unevaluated(&resource.arguments, name)) {
            report
                .warn_for_resource(format!("{}.{name}", resource.address.block_address()), PENDING_WARNING.to_owned());
        }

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

fn is_unevaluated(arguments: &Term, name: &str) -> bool {
    arguments.attribute(name).contains(&|form| matches!(form, Form::Computed(None)))
}
