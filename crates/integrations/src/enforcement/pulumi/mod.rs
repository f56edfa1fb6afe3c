//! Checks Pulumi commands against the engine's preview.

mod analyzer;
mod args;
mod deletion_order;
mod preview;
mod support;
mod update;
mod update_plan;

use std::ffi::OsString;
use std::path::Path;

use denobridge_hosts::pulumi_command::CommandLine;

use super::child::Termination;
use super::runner::{CommandRunner, EarlyExit};
use super::shim::original_env_var;

pub use analyzer::run_as_policy_pack;
pub use support::{AnalyzedResource, AnalyzerRequest, PulumiSupport};

pub(super) async fn run(runner: &mut CommandRunner<'_>) -> Result<Termination, EarlyExit> {
    let line = CommandLine::parse(&runner.arguments(), original_env_var);

    if runner.policy.enforces
        && let Some(syntax) = line.unknown_syntax()
    {
        return runner.reject_unknown(&syntax).await;
    }
    if line.value("help") == Some("true") {
        return runner.pass_through().await;
    }

    // Only a hard integration can block a command, so no preview needs to be checked without one.
    if !runner.policy.enforces {
        return runner.skip_check().await;
    }

    // Commands that deploy changes need a local preview to check. The alternative names are Pulumi's aliases.
    let operands: Vec<&str> = line.operands.iter().map(String::as_str).collect();
    match operands[..] {
        ["preview" | "pre" | "up" | "update" | "destroy" | "down" | "dn", ..] if line.is_set("remote") => {
            runner.reject_unchecked("it runs remotely").await
        }
        ["preview" | "pre"] => preview::run(runner, &line).await,
        ["destroy" | "down" | "dn"] if line.is_set("preview-only") => preview::run(runner, &line).await,
        ["up" | "update" | "destroy" | "down" | "dn"] => update::run(runner, &line).await,
        ["preview" | "pre" | "up" | "update" | "destroy" | "down" | "dn", operand, ..] => {
            runner.reject_unchecked(&format!("a preview does not accept the argument {operand:?}")).await
        }
        ["deployment", "run", ..] => runner.reject_unchecked("it runs remotely").await,
        [name @ ("watch" | "do" | "neo"), ..] => {
            runner.reject_unchecked(&format!("`pulumi {name}` has no preview")).await
        }
        // The first operand may be the value of a subcommand's flag, so the real subcommand could still be `up`.
        _ if line.is_ambiguous => runner.reject_unchecked("put the subcommand before its flags").await,
        _ => runner.pass_through().await,
    }
}

fn path_flag(name: &str, path: &Path) -> OsString {
    let mut flag = OsString::from(format!("--{name}="));
    flag.push(path);
    flag
}
