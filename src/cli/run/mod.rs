//! `denobridge run -- terraform apply`: runs a command with one set of integrations shared by all its providers. The command
//! inherits stdio, so prompts and output work as usual.

mod child;
mod pipe;
mod search;

use std::ffi::OsString;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_core::{Diagnostic, Severity};
use denobridge_integrations::configuration::{ConfigurationErrors, ConfigurationFile, VARIABLE};
use denobridge_integrations::run::{HostProcess, RUN_VARIABLE, RunFolder};
use denobridge_integrations::wrapper::{Wrapper, WrapperOptions};
use rand::Rng as _;
use thiserror::Error;

use crate::integrations::engine_options;
use child::{Ended, Signals};
use pipe::Pipe;
use search::SearchError;

/// The exit code for a setup error, as in `env` and `timeout`. It is distinct from a plan's exit codes.
pub(super) const NOT_STARTED: u8 = 125;

/// The exit code of shells when a program cannot be run.
const NOT_RUN: u8 = 126;

/// The exit code of shells when there is no such program.
const NO_PROGRAM: u8 = 127;

/// The exit code of a successful `plan -detailed-exitcode` that has changes.
const HAS_CHANGES: u8 = 2;

/// Arguments of `denobridge run`.
#[derive(Debug, Args)]
pub struct Arguments {
    /// The integration configuration file. Defaults to DENOBRIDGE_INTEGRATIONS or the nearest discovered file.
    #[arg(long, value_name = "FILE")]
    integrations: Option<PathBuf>,
    /// The command to run, after `--`: terraform, tofu, pulumi, or a script that calls them.
    #[arg(required = true, last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

/// Why the command was not started.
#[derive(Debug, Error)]
enum RunError {
    #[error(transparent)]
    Search(#[from] SearchError),
    #[error("{0}")]
    Configuration(#[from] ConfigurationErrors),
    #[error("failed to set up the run directory: {0}")]
    Folder(std::io::Error),
    #[error("failed to capture the command's output: {0}")]
    Pipe(std::io::Error),
    #[error("failed to run {}: {reason}", program.to_string_lossy())]
    Program { program: OsString, reason: std::io::Error },
}

/// Runs the command and returns its exit code. Returns 128 plus the signal number if it was killed, 1 if it succeeded but a
/// hard integration rejected the result, and 125 if it was not started.
pub async fn run(arguments: Arguments) -> ExitCode {
    match wrapped(arguments).await {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            show(&format!("error: {error}"));
            ExitCode::from(match error {
                RunError::Program { reason, .. } if reason.kind() == ErrorKind::NotFound => NO_PROGRAM,
                RunError::Program { .. } => NOT_RUN,
                _ => NOT_STARTED,
            })
        }
    }
}

async fn wrapped(arguments: Arguments) -> Result<u8, RunError> {
    let Arguments { integrations, command } = arguments;
    let words: Vec<String> = command.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let file = search::find(integrations.as_deref(), &words)?;
    let configuration = ConfigurationFile::read(&file)?;
    let folder = RunFolder::begin(&HostProcess::this_process()).map_err(RunError::Folder)?;
    let code = in_folder(&folder, configuration, &file, &command, &words).await;
    folder.remove();
    code
}

async fn in_folder(
    folder: &RunFolder,
    ConfigurationFile { configuration, report, .. }: ConfigurationFile,
    file: &Path,
    command: &[OsString],
    words: &[String],
) -> Result<u8, RunError> {
    let Some((program, arguments)) = command.split_first() else { return Ok(NOT_STARTED) };
    let pipe = if search::writes_events(words) { Pipe::new().map_err(RunError::Pipe)? } else { None };
    let options = WrapperOptions {
        engine: engine_options(configuration, folder.clone()),
        arguments: words.get(1..).unwrap_or_default().to_vec(),
        token: format!("{:032x}", rand::rng().random::<u128>()),
        tell: Arc::new(tell),
        stream: pipe.as_ref().map(Pipe::source),
    };
    let wrapper = Wrapper::start_with_report(options, report).await.map_err(RunError::Folder)?;
    let mut started = std::process::Command::new(program);
    // Pass the file explicitly, so that providers do not depend on discovery.
    started.args(arguments).env(RUN_VARIABLE, folder.path()).env(VARIABLE, file);
    let ended = supervise(&wrapper, started, pipe).await;
    let is_refused = wrapper.finish().await;
    let Some(ended) = ended.map_err(|reason| RunError::Program { program: program.clone(), reason })? else {
        show("denobridge run: the saved plan was not applied (see above)");
        return Ok(1);
    };
    Ok(code(ended, is_refused))
}

/// Runs the command between the checks of its saved plan. Returns `None` if the plan was refused before the command started.
async fn supervise(
    wrapper: &Wrapper,
    command: std::process::Command,
    pipe: Option<Pipe>,
) -> std::io::Result<Option<Ended>> {
    let interrupt = || wrapper.interrupt();
    // Installed before any child starts, so that a signal never leaves one behind.
    let mut signals = Signals::new()?;
    let arguments: Vec<String> = command.get_args().map(|word| word.to_string_lossy().into_owned()).collect();
    match signals.during(wrapper.admit_command(Path::new(command.get_program()), &arguments), interrupt).await {
        Ok(true) => {}
        Ok(false) => return Ok(None),
        Err(interrupted) => return Ok(Some(interrupted)),
    }
    let ended = child::run(command, pipe, &mut signals, interrupt).await?;
    if matches!(ended, Ended::With(0 | HAS_CHANGES))
        && let Err(interrupted) = signals.during(wrapper.command_succeeded(), interrupt).await
    {
        return Ok(Some(interrupted));
    }
    Ok(Some(ended))
}

/// The final exit code.
fn code(ended: Ended, is_refused: bool) -> u8 {
    let Ended::With(code) = ended else { return ended.code() };
    if is_refused && (code == 0 || code == HAS_CHANGES) {
        show(&format!(
            "denobridge run: exiting with code 1 instead of {code} because an integration with fail_mode \"hard\" rejected the run \
             (see above)"
        ));
        return 1;
    }
    code
}

/// Prints a diagnostic from the end of a stage.
fn tell(said: &Diagnostic) {
    let word = if said.severity == Severity::Error { "error" } else { "warning" };
    let detail: String = said.detail.lines().map(|line| format!("\n  {line}")).collect();
    show(&format!("{word}: {}{detail}", said.summary));
}

/// Writes a line to stderr. A write error must not affect policy enforcement.
fn show(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_makes_a_success_a_failure_and_leaves_failures_as_they_are() {
        for (ended, refused, expected) in [
            (Ended::With(0), false, 0),
            (Ended::With(0), true, 1),
            (Ended::With(2), false, 2),
            (Ended::With(2), true, 1),
            (Ended::With(3), true, 3),
            (Ended::By(15), true, 143),
        ] {
            assert_eq!(code(ended, refused), expected, "{ended:?} {refused}");
        }
    }
}
