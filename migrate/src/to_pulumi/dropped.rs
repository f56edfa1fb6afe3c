//! Lists the checks of a Terraform configuration that a generated program does not repeat.

use crate::report::MigrationReport;
use crate::terraform::configuration::Configuration;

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
