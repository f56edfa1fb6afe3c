//! Lists the behavior, checks and resources of a Terraform configuration that a generated program lacks.

use super::plan::MigrationPlan;
use super::source::SourceWorkspace;
use crate::address::Target;
use crate::report::MigrationReport;
use crate::terraform::configuration::Configuration;

/// Reports the behavior that the moving resources lose.
pub(super) fn report_losses(plan: &MigrationPlan, configuration: &Configuration, report: &mut MigrationReport) {
    for resource in plan.new_resources() {
        let block = resource.address.block_address();
        if configuration.resource_body(&resource.address).is_some_and(|body| body.get("provisioner").is_some()) {
            report.add_loss("provisioners, which Pulumi does not run", &block);
        }
        for setting in &resource.lifecycle.unsupported {
            report.add_loss(format!("`{setting}`"), &block);
        }

        let package = &plan.packages.all[plan.providers[resource.provider].package];
        if resource.address.type_name == "time_rotating" && !package.refreshes_before_update() {
            report.add_loss("rotation, until you add the package again with --refresh-before-update", &block);
        }
    }
}

pub(super) fn report_unapplied(source: &SourceWorkspace<'_>, report: &mut MigrationReport) {
    let targets: Vec<_> = source.options.targets.iter().filter_map(|text| Target::parse(text)).collect();
    for address in &source.evaluation.unapplied {
        if targets.is_empty() || targets.iter().any(|target| target.matches(address)) {
            report.add_dropped("`resource` blocks without an object in the state", address);
        }
    }
}

pub(super) fn report_dropped_checks(configuration: &Configuration, report: &mut MigrationReport) {
    for module in configuration.module_paths() {
        for (name, block) in configuration.blocks(module) {
            if name.starts_with("var.") && block.has_argument("validation") {
                report.add_dropped("`validation` of variables", format!("{module}{name}"));
            }
            if name.starts_with("output.") && block.has_argument("precondition") {
                report.add_dropped("`precondition` of outputs", format!("{module}{name}"));
            }
        }

        for name in configuration.checks(module) {
            report.add_dropped("`check` blocks", format!("{module}check.{name}"));
        }
    }
}
