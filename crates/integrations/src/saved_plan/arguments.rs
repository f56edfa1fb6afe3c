//! Finds the plan file in the arguments of `terraform` or `tofu`.

use denobridge_hosts::terraform_command::CommandLine;

/// How a command uses a plan file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PlanUsage {
    /// `plan -out=FILE`
    Writes,
    /// `apply FILE`
    Applies,
}

/// The arguments that are needed to read a command's plan file.
#[derive(Clone)]
pub(super) struct PlanArgs {
    pub(super) usage: PlanUsage,
    pub(super) file: String,
    pub(super) chdir: Option<String>,
    /// The `-var` and `-var-file` flags.
    pub(super) variables: Vec<String>,
}

impl PlanArgs {
    /// Parses a command line, reading its environment through `variable`.
    ///
    /// Returns `None` if the command neither writes nor applies a plan file.
    pub(super) fn parse(arguments: &[String], variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let line = CommandLine::parse(arguments, variable)?;
        let (usage, file) = match line.subcommand.as_str() {
            "plan" => (PlanUsage::Writes, line.value("out")?),
            "apply" | "destroy" => (PlanUsage::Applies, line.operand.as_deref()?),
            _ => return None,
        };
        if file.is_empty() {
            return None;
        }

        Some(Self { usage, file: file.to_owned(), chdir: line.chdir.clone(), variables: line.variable_flags() })
    }
}
