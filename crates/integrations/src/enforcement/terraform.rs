//! Checks the commands of Terraform and OpenTofu. With a hard integration, every apply uses a saved plan.

use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use denobridge_core::hinted::Hinted;
use denobridge_hosts::terraform_backend::{Backend, data_dir};
use denobridge_hosts::terraform_command::{CommandLine, Flag, FlagRole};
use denobridge_hosts::unknown_syntax::UnknownSyntax;
use serde_json::Value as Json;

use super::child::Termination;
use super::pipe::Pipe;
use super::runner::{CommandRunner, EarlyExit, Session};
use super::wrapper_flags::ensure_same_flags;
use super::{EXIT_HAS_CHANGES, RunError, approval, print_line, shim};
use crate::saved_plan::{CLI_CONFIG_VARIABLE, Invocation, mute_step_outputs};
use crate::startup_probe::StartupProbe;
use crate::supervisor::{CheckResult, CheckSubject};

/// The name of the plan file in a session's folder.
const PRIVATE_PLAN: &str = "tfplan";

const REMOTE_REASON: &str = "the backend may run it remotely, and did not return a plan file";

pub(super) async fn run(runner: &mut CommandRunner<'_>) -> Result<Termination, EarlyExit> {
    // A command that only prints help or the version has no plan to check.
    let Some(line) = CommandLine::parse(&runner.arguments(), shim::original_env_var) else {
        return runner.pass_through().await;
    };
    if runner.policy.enforces
        && let Some(syntax) = line.unknown_syntax().or_else(|| unknown_split_flag(&line))
    {
        return runner.reject_unknown(&syntax).await;
    }
    let has_plan = line.operand.as_ref().is_some_and(|file| !file.is_empty());

    match line.subcommand.clone().as_str() {
        // A plan file that the user already writes or applies is checked even if all integrations are soft.
        "plan" if writes_plan_file(&line) => write_plan(runner, line).await,
        "apply" | "destroy" if has_plan => apply_saved_plan(runner, line).await,
        // The remaining cases rewrite or reject the command, which only a hard integration justifies.
        "plan" | "apply" | "destroy" | "test" if !runner.policy.enforces => runner.skip_check().await,
        // Adding `-out` would make a remote backend queue a run that can be applied, instead of a speculative plan.
        "plan" if has_remote_backend(&line) => {
            runner.reject_unchecked("the backend may run it remotely, and it has no `-out` flag").await
        }
        "plan" => write_plan(runner, line).await,
        // With `--allow-unchecked`, this only warns and runs the original command.
        "apply" | "destroy" if runner.policy.allows_unchecked && has_remote_backend(&line) => {
            runner.reject_unchecked("the backend may run it remotely").await
        }
        // Split the command in two, so that integrations check the whole plan before the first change.
        "apply" | "destroy" => plan_and_apply(runner, line).await,
        "test" => runner.reject_unchecked("`test` applies plans that it does not save").await,
        _ => runner.pass_through().await,
    }
}

/// Returns the first unknown flag of an apply without a plan file. It could belong to either half of that command.
fn unknown_split_flag(line: &CommandLine) -> Option<UnknownSyntax> {
    // An operand that is no file may be the value of the unknown flag.
    let has_plan_file = line.operand.as_ref().is_some_and(|file| root_module(line).join(file).is_file());
    if has_plan_file || !matches!(line.subcommand.as_str(), "apply" | "destroy") {
        return None;
    }

    let flag = line.flags.iter().find(|flag| flag.role().is_none())?;
    Some(UnknownSyntax::DeploymentFlag(format!("-{}", flag.name)))
}

/// Returns `true` if `-out` names a regular or new file. A plan cannot be read back from `-out=/dev/null`.
fn writes_plan_file(line: &CommandLine) -> bool {
    let Some(file) = line.value("out").filter(|file| !file.is_empty()) else { return false };

    match root_module(line).join(file).metadata() {
        Ok(metadata) => metadata.is_file(),
        Err(_) => true,
    }
}

pub(super) fn root_module(line: &CommandLine) -> &Path {
    Path::new(line.chdir.as_deref().unwrap_or("."))
}

/// Returns `true` if `init` has configured a backend that can run operations on a server.
fn has_remote_backend(line: &CommandLine) -> bool {
    let data_dir = data_dir(root_module(line), shim::original_env_var);
    matches!(Backend::read(&data_dir), Backend::Cloud)
}

/// Copies the variable files that can be read only once, such as `<(sops -d FILE)`, because several commands read them.
/// Returns whether it changed a flag.
async fn copy_piped_var_files(
    runner: &mut CommandRunner<'_>,
    session: &Session,
    line: &mut CommandLine,
) -> Result<bool, EarlyExit> {
    let root = root_module(line).to_owned();
    let mut has_changed = false;

    for (index, flag) in line.flags.iter_mut().enumerate().filter(|(_, flag)| flag.name == "var-file") {
        let source = root.join(flag.value.as_deref().unwrap_or_default());
        let is_pipe = source.metadata().is_ok_and(|file| !file.is_file() && !file.is_dir());
        if !is_pipe {
            continue;
        }

        // Keep the file name, because its extension selects the syntax.
        let file_name = source.file_name().unwrap_or_default();
        let copy = session.dir.path().join(format!("{index}-{}", file_name.display()));
        flag.value = Some(copy.display().to_string());

        // Reading a pipe can block indefinitely, so copy on a separate thread that a signal can abandon.
        let (sender, receiver) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || {
            let result = std::fs::read(source).and_then(|contents| std::fs::write(copy, contents));
            sender.send(result)
        });

        let result = runner.run_until_signal(receiver).await?.unwrap_or_else(|error| Err(io::Error::other(error)));
        if let Err(error) = result {
            return Err(fail_with(&format!("failed to copy a variable file: {error}")));
        }
        has_changed = true;
    }

    Ok(has_changed)
}

/// Builds the user's command that writes or applies a plan file, with piped variable files replaced by copies.
async fn plan_file_command(
    runner: &mut CommandRunner<'_>,
    session: &Session,
    mut line: CommandLine,
) -> Result<Command, EarlyExit> {
    if !copy_piped_var_files(runner, session, &mut line).await? {
        return Ok(runner.original_command(Some(session)));
    }

    let mut command = build_subcommand(runner, session, &line, &line.subcommand, |_| true);
    command.args(line.operand);
    Ok(command)
}

/// Like [`plan_file_command`], but the command applies `copy` in place of the user's plan file.
async fn plan_copy_command(
    runner: &mut CommandRunner<'_>,
    session: &Session,
    mut line: CommandLine,
    copy: &Path,
) -> Result<Command, EarlyExit> {
    let has_new_flags = copy_piped_var_files(runner, session, &mut line).await?;
    let position = runner.arguments().iter().rposition(|word| Some(word) == line.operand.as_ref());

    // Keep the rest of the command as it was typed, because a shim may read or extend `TF_CLI_ARGS`.
    if let Some(position) = position
        && !has_new_flags
    {
        let mut arguments = runner.arguments.to_vec();
        arguments[position] = copy.into();

        let mut command = runner.command(Some(session));
        command.args(arguments);
        return Ok(command);
    }

    // A flag has changed, or the plan file comes from a `TF_CLI_ARGS` variable.
    let mut command = build_subcommand(runner, session, &line, &line.subcommand, |_| true);
    command.arg(copy);
    Ok(command)
}

/// Makes a `plan` command write to the session's folder. Returns the file.
fn save_privately(plan: &mut Command, session: &Session) -> PathBuf {
    let file = session.dir.path().join(PRIVATE_PLAN);
    // `TF_IN_AUTOMATION` suppresses Terraform's advice on how to apply the file.
    plan.arg("-out").arg(&file).env("TF_IN_AUTOMATION", "1");
    file
}

async fn write_plan(runner: &mut CommandRunner<'_>, line: CommandLine) -> Result<Termination, EarlyExit> {
    let mut session = runner.start_session().await?;
    let is_saved = writes_plan_file(&line);

    let mut command = plan_file_command(runner, &session, line).await?;
    if !is_saved {
        save_privately(&mut command, &session);
    }

    let subject = CheckSubject::PlanFile(Invocation::from(&command));
    let termination = runner.run_final_step(command, runner.pipe).await?;
    if !matches!(termination, Termination::Code(0 | EXIT_HAS_CHANGES)) {
        return Ok(termination);
    }

    runner.finish_plan(&mut session, &subject, termination).await
}

async fn apply_saved_plan(runner: &mut CommandRunner<'_>, line: CommandLine) -> Result<Termination, EarlyExit> {
    let mut session = runner.start_session().await?;

    // Another job can replace the file at any time, so check and apply one private copy.
    let original = line.operand.clone().filter(|_| runner.policy.enforces);
    let command = if original.is_some() {
        let copy = session.dir.path().join(PRIVATE_PLAN);
        plan_copy_command(runner, &session, line, &copy).await?
    } else {
        plan_file_command(runner, &session, line).await?
    };

    let subject = CheckSubject::PlanFile(Invocation::from(&command).with_original_plan(original));
    let decision = runner.enforce_plan(&mut session, &subject).await?;

    run_apply(runner, &session, command, &decision, runner.pipe).await
}

/// Runs an apply with the wrappers that the check of its plan relies on.
async fn run_apply(
    runner: &mut CommandRunner<'_>,
    session: &Session,
    mut apply: Command,
    decision: &CheckResult,
    pipe: Option<&Pipe>,
) -> Result<Termination, EarlyExit> {
    let Some(wrappers) = &decision.wrappers else { return Ok(runner.run_final_step(apply, pipe).await?) };
    apply.env(CLI_CONFIG_VARIABLE, &wrappers.cli_config);

    let providers = Vec::from_iter(wrappers.providers.iter().map(|provider| &**provider)).join(", ");
    print_line(&format!(
        "note: denobridge wraps {providers} to check unknown values, so you can ignore the warning about development overrides"
    ));
    let termination = runner.run_final_step(apply, pipe).await?;

    // A wrapper registers when it starts. No log shows whether a shim reattaches a provider instead.
    let participants = session.dir.participants();
    let bypassed = wrappers.providers.iter().find(|provider| !participants.iter().any(|other| **other == ***provider));
    match bypassed {
        Some(provider) if termination == Termination::Code(0) => {
            let message = format!(
                "the plan was applied without the wrapper of {provider}, so its unknown values were not checked"
            );
            let hint = "review those resources, and remove TF_REATTACH_PROVIDERS from your shim";
            Err(fail_with(&Hinted::new(message).or_hint(hint).to_string()))
        }
        _ => Ok(termination),
    }
}

async fn plan_and_apply(runner: &mut CommandRunner<'_>, mut line: CommandLine) -> Result<Termination, EarlyExit> {
    let mut session = runner.start_session().await?;
    let (original_probe, plan_probe) = build_flag_probes(runner, &line);
    copy_piped_var_files(runner, &session, &mut line).await?;

    // Terraform never sees the original command line, so reject the flags that it would have rejected.
    let line = &line;
    if let Some(flag) = line.flags.iter().find(|flag| flag.role() == Some(FlagRole::PlanOnly)) {
        return Err(fail_with(&format!("`{}` has no flag -{}", line.subcommand, flag.name)));
    }

    let is_approved = line.is_set("auto-approve");
    let is_json = line.is_set("json");
    if is_json && !is_approved {
        return Err(fail_with("-json requires -auto-approve or a plan file"));
    }

    // Save the plan to a private file.
    let is_destroy = line.subcommand == "destroy";
    let mut plan = build_subcommand(runner, &session, line, "plan", is_plan_flag);
    if is_destroy {
        plan.arg("-destroy");
    }
    mute_step_outputs(&mut plan);
    let file = save_privately(&mut plan, &session);

    match runner.run_step(plan, runner.pipe).await? {
        Termination::Code(0) => {}
        _ if has_remote_backend(line) => return Err(RunError::Unchecked(REMOTE_REASON.to_owned()).into()),
        failure => return Ok(failure),
    }

    // Have the integrations check the plan. The variables are included, since reading the plan may require them.
    let apply_with_variables = build_apply(runner, &session, line, &file, true);
    let subject = CheckSubject::PlanFile(Invocation::from(&apply_with_variables));
    let decision = runner.enforce_plan(&mut session, &subject).await?;

    // A wrapper may have side effects on an apply, so it receives none, even with `-help`, until the plan is accepted.
    let comparison = runner.run_until_signal(ensure_same_flags(original_probe, plan_probe)).await?;
    let comparison = comparison.map_err(|error| fail_with(&error.to_string()))?;
    if let Some(warning) = comparison.to_warning(&line.subcommand)
        && runner.run.claim_warning("wrapper-flags")
    {
        print_line(&format!("warning: {warning}"));
    }

    // Terraform does not prompt before it applies a saved plan, so ask for approval here.
    let has_changes = decision.has_changes || (decision.has_drift && line.is_set("refresh-only"));
    if has_changes && !is_approved {
        approval::confirm(runner, line).await?;
    }

    // Rewrite the output to match that of the user's command. Output to a terminal is left alone, because Terraform
    // would format it differently for a pipe.
    let edits_text = is_destroy && runner.pipe.is_none() && !io::stdout().is_terminal();
    let text_pipe = if edits_text { Pipe::new().map_err(RunError::Pipe)? } else { None };
    let pipe = runner.pipe.or(text_pipe.as_ref());
    if let Some(pipe) = pipe {
        pipe.set_line_filter(Box::new(move |line| rewrite_apply_line(line, is_json, is_destroy)));
    }

    let apply = build_apply(runner, &session, line, &file, decision.needs_variables);
    run_apply(runner, &session, apply, &decision, pipe).await
}

/// Builds the probes for the user's command and for the plan that replaces it.
fn build_flag_probes(runner: &CommandRunner<'_>, line: &CommandLine) -> (StartupProbe, StartupProbe) {
    let original = StartupProbe::new(runner.command(None), &runner.arguments(), &line.subcommand);

    let mut program = runner.command(None);
    remove_flag_env_vars(&mut program, "plan");
    let plan = StartupProbe::new(program, &subcommand_arguments(line, "plan", is_plan_flag), "plan");

    (original, plan)
}

fn is_plan_flag(flag: &Flag) -> bool {
    flag.role() != Some(FlagRole::ApplyOnly)
}

/// Builds the command that applies `plan_file`.
fn build_apply(
    runner: &CommandRunner<'_>,
    session: &Session,
    line: &CommandLine,
    plan_file: &Path,
    with_variables: bool,
) -> Command {
    let mut command = build_subcommand(runner, session, line, "apply", |flag| {
        matches!(flag.role(), Some(FlagRole::ApplyOnly | FlagRole::Shared)) || (with_variables && flag.is_variable())
    });

    command.arg(plan_file);
    command
}

/// Builds `subcommand` with those of the user's flags for which `is_kept` returns `true`.
fn build_subcommand(
    runner: &CommandRunner<'_>,
    session: &Session,
    line: &CommandLine,
    subcommand: &str,
    is_kept: impl Fn(&Flag) -> bool,
) -> Command {
    let mut command = runner.command(Some(session));
    command.args(subcommand_arguments(line, subcommand, is_kept));
    remove_flag_env_vars(&mut command, subcommand);
    command
}

fn subcommand_arguments(line: &CommandLine, subcommand: &str, is_kept: impl Fn(&Flag) -> bool) -> Vec<String> {
    let mut arguments = Vec::new();
    if let Some(dir) = &line.chdir {
        arguments.push(format!("-chdir={dir}"));
    }

    arguments.push(subcommand.to_owned());
    arguments.extend(line.flags.iter().filter(|flag| is_kept(flag)).map(Flag::to_argument));
    arguments
}

/// Removes the variables that add flags to `subcommand`. A [`CommandLine`] already includes those of the user's command.
fn remove_flag_env_vars(command: &mut Command, subcommand: &str) {
    command.env_remove("TF_CLI_ARGS").env_remove(format!("TF_CLI_ARGS_{subcommand}"));
}

/// Edits a line from the apply of the private plan, to match the output of a command without a plan file.
fn rewrite_apply_line(line: &str, is_json: bool, is_destroy: bool) -> Option<String> {
    const APPLY_SUMMARY_PREFIX: &str = "Apply complete! Resources: 0 added, 0 changed, ";

    let event: Json = if is_json { serde_json::from_str(line).unwrap_or_default() } else { Json::Null };
    match event["type"].as_str() {
        // The plan step has already printed these events.
        Some("version" | "planned_change" | "planned_action_invocation" | "resource_drift") => None,
        Some("change_summary") if event["changes"]["operation"] == "plan" => None,
        // Applying a destroy plan is reported as an apply, but the user ran `destroy`.
        Some("outputs") if is_destroy => None,
        None | Some("change_summary") if is_destroy && line.contains(APPLY_SUMMARY_PREFIX) => Some(
            line.replace(APPLY_SUMMARY_PREFIX, "Destroy complete! Resources: ")
                .replace(r#""operation":"apply""#, r#""operation":"destroy""#),
        ),
        _ => Some(line.to_owned()),
    }
}

/// Prints an error and returns an early exit with code 1, which Terraform uses for errors.
pub(super) fn fail_with(message: &str) -> EarlyExit {
    print_line(&format!("error: {message}"));
    EarlyExit::Terminated(Termination::Code(1))
}
