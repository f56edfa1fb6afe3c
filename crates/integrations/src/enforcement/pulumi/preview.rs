//! Runs and reads the preview that integrations check.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _};
use std::path::Path;
use std::process::Command;

use denobridge_hosts::pulumi_command::{CommandLine, option_env_var};
use denobridge_hosts::stored_objects::protection::PROTECT_MARK;
use serde_json::Value as Json;

use super::args::{NON_PREVIEW_FLAGS, preview_flags};
use super::path_flag;
use crate::enforcement::child::Termination;
use crate::enforcement::runner::{CommandRunner, EarlyExit, Session};
use crate::enforcement::{RunError, print_line};
use crate::protocol::Operation;
use crate::pulumi_preview::{Preview, PreviewStep, read_event_log};
use crate::saved_plan::mute_step_outputs;
use crate::supervisor::{CheckSubject, CheckedPreview};

const EVENT_LOG: &str = "events";
/// The directive that surrounds each message in the event log.
const COLOR_RESET: &str = "<{%reset%}>";

/// Runs the user's preview, and fails if integrations would deny its update.
pub(super) async fn run(runner: &mut CommandRunner<'_>, line: &CommandLine) -> Result<Termination, EarlyExit> {
    let mut session = runner.start_session().await?;
    let mut command = runner.original_command(Some(&session));

    // The Automation API passes its own event log, which can be a socket. Run a separate preview in that case.
    if line.option("event-log").is_some() {
        let private_preview = private_command(runner, &session, line);
        run_private(runner, &session, line, private_preview).await?;
    } else {
        log_events(&mut command, &session.dir.path().join(EVENT_LOG));
    }

    let termination = runner.run_step(command, None).await?;
    if termination != Termination::Code(0) {
        return Ok(termination);
    }

    let mut subject = match read(runner, &session, line).await? {
        Ok((_, subject)) => subject,
        Err(reason) => {
            // A preview that cannot be read fails the command, unless `--allow-unchecked` is set.
            runner.allow_unchecked(&reason)?;
            return Ok(termination);
        }
    };

    // `read` describes the steps as an update, but this command only previews them.
    subject.applies = false;
    if !line.is_destroy() {
        subject.operation = Operation::Plan;
    }

    runner.finish_plan(&mut session, &CheckSubject::Preview(subject), termination).await
}

pub(super) fn log_events(command: &mut Command, log: &Path) {
    // `PULUMI_DEBUG_COMMANDS` enables `--event-log`. The Automation API sets it for the same reason.
    command.arg(path_flag("event-log", log)).env("PULUMI_DEBUG_COMMANDS", "true");
}

/// Builds the command for an additional preview, with the flags of the user's command.
pub(super) fn private_command(runner: &CommandRunner<'_>, session: &Session, line: &CommandLine) -> Command {
    let mut command = runner.command(Some(session));
    if line.is_destroy() {
        command.args(["destroy", "--preview-only"]);
    } else {
        command.arg("preview");
    }
    command.args(preview_flags(line));
    log_events(&mut command, &session.dir.path().join(EVENT_LOG));

    mute_step_outputs(&mut command);
    command.env_remove("PULUMI_SKIP_CONFIRMATIONS");
    for name in NON_PREVIEW_FLAGS {
        command.env_remove(option_env_var(name));
    }

    command
}

/// Runs a [`private_command`]. Outside a terminal, its output is shown only if it fails.
pub(super) async fn run_private(
    runner: &mut CommandRunner<'_>,
    session: &Session,
    line: &CommandLine,
    mut command: Command,
) -> Result<(), EarlyExit> {
    let output = session.dir.path().join("output");
    let file = File::create(&output).map_err(RunError::Folder)?;

    // In a terminal, Pulumi may have to ask for a stack or a passphrase.
    let is_hidden = line.is_set("json") || !io::stdout().is_terminal();
    if is_hidden {
        let stderr = file.try_clone().map_err(RunError::Folder)?;
        command.stdout(file).stderr(stderr);
    }

    let termination = runner.run_step(command, None).await?;
    if termination == Termination::Code(0) {
        if is_hidden && line.is_set("skip-preview") {
            print_protect_warnings(&session.dir.path().join(EVENT_LOG));
        }
        return Ok(());
    }

    if let Ok(mut captured) = File::open(output) {
        let _ = io::copy(&mut captured, &mut io::stderr());
    }
    print_line("denobridge run: nothing was changed, because the preview failed");
    Err(EarlyExit::Terminated(termination))
}

/// Repeats the warnings about protected resources, which only a preview reports. Other messages may hold secrets.
fn print_protect_warnings(event_log: &Path) {
    let Ok(log) = File::open(event_log) else { return };

    for line in BufReader::new(log).lines().map_while(Result::ok).filter(|line| line.contains(PROTECT_MARK)) {
        let event: Json = serde_json::from_str(&line).unwrap_or_default();
        if let Some(message) = event["diagnosticEvent"]["message"].as_str() {
            print_line(&format!("warning: {}", message.replace(COLOR_RESET, "").trim()));
        }
    }
}

/// Reads the finished preview. The inner error explains why it cannot be checked.
pub(super) async fn read(
    runner: &mut CommandRunner<'_>,
    session: &Session,
    line: &CommandLine,
) -> Result<Result<(Preview, CheckedPreview), String>, EarlyExit> {
    let pulumi = runner.pulumi;
    let includes_plan = runner.policy.includes_plan;

    let reading = async {
        let log = File::open(session.dir.path().join(EVENT_LOG)).map_err(|error| error.to_string())?;
        let (preview, document) = read_event_log(BufReader::new(log))?;

        let steps = pulumi.convert(&preview.changes, &session.dir).await?;
        let mut subject = to_subject(line, &preview, steps);
        if includes_plan {
            subject.document = document;
        }
        Ok((preview, subject))
    };

    let result = runner.run_until_signal(reading).await?;
    Ok(result.map_err(|reason: String| format!("failed to read the preview: {reason}")))
}

/// Builds the subject of a check from the steps that the command is about to apply.
pub(super) fn to_subject(line: &CommandLine, preview: &Preview, steps: Vec<PreviewStep>) -> CheckedPreview {
    CheckedPreview {
        operation: if line.is_destroy() { Operation::Destroy } else { Operation::Apply },
        applies: true,
        directory: line.working_dir().into(),
        urn_prefix: preview.urn_prefix.clone(),
        steps,
        document: Json::Null,
        reanalyzed: BTreeSet::new(),
        deletion_orders: BTreeMap::new(),
    }
}
