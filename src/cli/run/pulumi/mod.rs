//! Checks the engine's own preview before `pulumi up` and `pulumi destroy`.

mod args;
mod convert;
mod events;
mod update_plan;

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, IsTerminal as _};
use std::path::Path;

use denobridge_integrations::supervisor::{CheckSubject, PreviewStep};

use super::child::Termination;
use super::runner::{CommandRunner, EarlyExit, Session};
use super::{RunError, print_line, shim};
use args::{NON_PREVIEW_FLAGS, PulumiArgs};
use events::PlanFailure;

const PLAN_HINT: &str = "denobridge run: the update differed from the preview that integrations checked\n\
    hint: run the command again. If the program differs on each run, pass `--allow-unchecked`";

pub(super) async fn run(runner: &mut CommandRunner<'_>) -> Result<Termination, EarlyExit> {
    let line = PulumiArgs::parse(&runner.arguments());
    let is_set = |name: &str| {
        let value = line.value(name).map(str::to_owned).or_else(|| shim::original_env_var(&option_env_var(name)));
        value.is_some_and(|value| matches!(value.as_str(), "1" | "t" | "T" | "true" | "TRUE" | "True"))
    };
    if !runner.rules.enforces || line.value("help").is_some_and(|value| value == "true") {
        return runner.pass_through().await;
    }
    let operands: Vec<&str> = line.operands.iter().map(String::as_str).collect();
    match operands[..] {
        ["up" | "update" | "destroy" | "down" | "dn", ..] if is_set("remote") => {
            runner.reject_unchecked("it runs remotely").await
        }
        ["destroy" | "down" | "dn", ..] if is_set("preview-only") => runner.pass_through().await,
        ["up" | "update"] => run_up(runner, &line, is_set("json")).await,
        ["destroy" | "down" | "dn"] => {
            Ok(preview_and_update(runner, &line, runner.arguments, true, is_set("json")).await?.ended)
        }
        ["up" | "update" | "destroy" | "down" | "dn", operand, ..] => {
            runner.reject_unchecked(&format!("a preview does not accept the argument {operand:?}")).await
        }
        ["deployment", "run", ..] => runner.reject_unchecked("it runs remotely").await,
        [name @ ("watch" | "do" | "neo"), ..] => {
            runner.reject_unchecked(&format!("`pulumi {name}` has no preview")).await
        }
        _ if line.is_ambiguous => runner.reject_unchecked("put the subcommand before its flags").await,
        _ => runner.pass_through().await,
    }
}

fn option_env_var(flag: &str) -> String {
    format!("PULUMI_OPTION_{}", flag.to_uppercase().replace('-', "_"))
}

/// The result of one preview and its update.
struct UpdateResult {
    ended: Termination,
    has_lost_objects: bool,
}

/// Without an update plan, one update would also create the objects that its replacements remove. Here, a second one does.
async fn run_up(runner: &mut CommandRunner<'_>, line: &PulumiArgs, is_json: bool) -> Result<Termination, EarlyExit> {
    let first = preview_and_update(runner, line, runner.arguments, false, is_json).await?;
    // Without its `--target-replace`, the command would apply to more resources.
    if first.ended != Termination::Code(0) || !first.has_lost_objects || line.value("target-replace").is_some() {
        return Ok(first.ended);
    }
    print_line("denobridge run: a replacement removed other objects, so a second update creates them again");
    let words = line.without_replacements();
    let arguments: Vec<OsString> = words.iter().map(Into::into).collect();
    Ok(preview_and_update(runner, &PulumiArgs::parse(&words), &arguments, false, is_json).await?.ended)
}

async fn preview_and_update(
    runner: &mut CommandRunner<'_>,
    line: &PulumiArgs,
    arguments: &[OsString],
    destroys: bool,
    is_json: bool,
) -> Result<UpdateResult, EarlyExit> {
    let only = |ended| UpdateResult { ended, has_lost_objects: false };
    let mut session = runner.start_session().await?;
    // The engine then fails any step that the preview lacks. A destroy follows from the state alone.
    let has_plan = line.value("plan").is_some() || shim::original_env_var(&option_env_var("plan")).is_some();
    let plan = (!destroys && !has_plan && !runner.rules.allows_unchecked).then(|| session.dir.path().join("plan"));
    let log = session.dir.path().join("events");

    let mut preview = runner.command(Some(&session));
    preview.args(if destroys { &["destroy", "--preview-only"][..] } else { &["preview"] });
    preview
        .args(line.preview_flags())
        .arg(path_flag("event-log", &log))
        .args(plan.iter().map(|it| path_flag("save-plan", it)));
    // This enables `--event-log`, as for the Automation API.
    preview.env("PULUMI_DEBUG_COMMANDS", "true").env_remove("PULUMI_SKIP_CONFIRMATIONS");
    NON_PREVIEW_FLAGS.iter().for_each(|name| _ = preview.env_remove(option_env_var(name)));
    // In a terminal, Pulumi may have to ask for a stack or a passphrase.
    let output = (is_json || !io::stdout().is_terminal()).then(|| session.dir.path().join("output"));
    if let Some(output) = &output {
        let file = File::create(output).map_err(RunError::Folder)?;
        preview.stderr(file.try_clone().map_err(RunError::Folder)?).stdout(file);
    }
    let ended = runner.run_step(preview, None).await?;
    if ended != Termination::Code(0) {
        let _ = output.map(|output| io::copy(&mut File::open(output)?, &mut io::stderr()));
        print_line("denobridge run: nothing was changed, because the preview failed");
        return Ok(only(ended));
    }

    let steps = match runner.run_until_signal(read_preview_steps(&session, &log)).await? {
        Ok(steps) => steps,
        Err(reason) => {
            return runner.reject_unchecked(&format!("failed to read the preview: {reason}")).await.map(only);
        }
    };
    if let Some(plan) = &plan {
        update_plan::allow_repairs(plan, &steps).map_err(RunError::Folder)?;
    }
    runner.enforce_plan(&mut session, &CheckSubject::Preview { destroys, steps }).await?;
    let mut command = runner.command(Some(&session));
    command.args(arguments);
    let Some(plan) = plan else { return Ok(only(runner.run_final_step(command, None).await?)) };
    command.arg(path_flag("plan", &plan));
    let log = match line.value("event-log") {
        Some(own) => Path::new(line.value("cwd").unwrap_or(".")).join(own),
        None => {
            let log = session.dir.path().join("update-events");
            command.arg(path_flag("event-log", &log)).env("PULUMI_DEBUG_COMMANDS", "true");
            log
        }
    };
    let mut ended = runner.run_final_step(command, None).await?;
    let failure = File::open(&log).ok().filter(|_| matches!(ended, Termination::Code(1..)));
    match failure.and_then(|log| events::classify_failure(io::BufReader::new(log))) {
        Some(PlanFailure::UnneededSteps) => {
            print_line(
                "denobridge run: the update is complete. The errors above only name previewed steps that it did not need",
            );
            ended = Termination::Code(0);
        }
        Some(PlanFailure::Violation) => print_line(PLAN_HINT),
        None => {}
    }
    Ok(UpdateResult {
        ended,
        has_lost_objects: File::open(log).is_ok_and(|log| events::has_lost_objects(io::BufReader::new(log))),
    })
}

async fn read_preview_steps(session: &Session, log: &Path) -> Result<Vec<PreviewStep>, String> {
    let changes = events::read_changes(io::BufReader::new(File::open(log).map_err(|error| error.to_string())?))?;
    convert::to_preview_steps(changes, &session.dir).await
}

fn path_flag(name: &str, path: &Path) -> OsString {
    let mut flag = OsString::from(format!("--{name}="));
    flag.push(path);
    flag
}
