//! `denobridge run -- terraform apply`: runs a command with one set of integrations shared by all its providers. The command
//! inherits stdio, so prompts and output work as usual.

mod child;
mod discovery;
mod pipe;
mod pulumi;
mod runner;
mod shim;
mod terraform;

use std::ffi::OsString;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_core::{Diagnostic, Severity};
use denobridge_integrations::configuration::{ConfigurationErrors, ConfigurationFile, FailMode};
use denobridge_integrations::run_state::{HostProcess, RunFolder};
use denobridge_integrations::supervisor::{Supervisor, SupervisorOptions};
use rand::Rng as _;
use thiserror::Error;

use crate::integrations::engine_options;
use child::{SignalListener, Termination};
use discovery::DiscoveryError;
use pipe::Pipe;
use runner::{CommandRunner, RunPolicy, Tool};
pub(super) use shim::Shim;

/// The exit code for a setup error, as in `env` and `timeout`. It is distinct from a plan's exit codes.
pub(super) const EXIT_SETUP_FAILED: u8 = 125;

/// The exit code of shells when a program cannot be run.
const EXIT_CANNOT_EXECUTE: u8 = 126;

/// The exit code of shells when there is no such program.
const EXIT_NOT_FOUND: u8 = 127;

/// The exit code of a successful `plan -detailed-exitcode` that has changes.
const EXIT_HAS_CHANGES: u8 = 2;

/// Arguments of `denobridge run`.
#[derive(Debug, Args)]
pub(super) struct RunArgs {
    /// The integration configuration file. Defaults to DENOBRIDGE_INTEGRATIONS or the nearest discovered file.
    #[arg(long, value_name = "FILE")]
    integrations: Option<PathBuf>,
    /// Run the command even if hard integrations cannot check its whole plan first.
    #[arg(long)]
    allow_unchecked: bool,
    /// The command to run, after `--`: terraform, tofu, pulumi, or a script that calls them.
    #[arg(required = true, last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

/// Why the command was not started.
#[derive(Debug, Error)]
enum RunError {
    #[error(transparent)]
    Search(#[from] DiscoveryError),
    #[error("{0}")]
    Configuration(#[from] ConfigurationErrors),
    #[error("failed to set up the run directory: {0}\nhint: set TMPDIR to a writable directory with free space")]
    Folder(std::io::Error),
    #[error("failed to capture the command's output: {0}")]
    Pipe(std::io::Error),
    #[error(
        "refusing to run the command, because integrations with fail_mode \"hard\" cannot check its plan: {0}\n\
         hint: to run it without that check, pass `--allow-unchecked` to `denobridge run`"
    )]
    Unchecked(String),
    #[error("failed to get a decision from the integrations: {0}")]
    Decision(std::io::Error),
    #[error("failed to run {}: {reason}", program.to_string_lossy())]
    Program { program: OsString, reason: std::io::Error },
}

/// Runs the command and returns its exit code. Returns 128 plus the signal number if it was killed, 1 if it succeeded but a
/// hard integration rejected the result, and 125 if it was not started.
pub(super) async fn run(arguments: RunArgs) -> ExitCode {
    exit_code(run_command(arguments).await)
}

/// Runs a command that a script has started through a shim.
pub(super) async fn run_shim(shim: Shim, arguments: Vec<OsString>) -> ExitCode {
    exit_code(shim.run(&arguments).await.map(Termination::code))
}

fn exit_code(outcome: Result<u8, RunError>) -> ExitCode {
    match outcome {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            print_line(&format!("error: {error}"));
            ExitCode::from(match error {
                RunError::Program { reason, .. } if reason.kind() == ErrorKind::NotFound => EXIT_NOT_FOUND,
                RunError::Program { .. } => EXIT_CANNOT_EXECUTE,
                _ => EXIT_SETUP_FAILED,
            })
        }
    }
}

async fn run_command(arguments: RunArgs) -> Result<u8, RunError> {
    let RunArgs { integrations, allow_unchecked, command } = arguments;
    let words: Vec<String> = command.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let file = discovery::find_config(integrations.as_deref(), &words)?;
    let configuration = ConfigurationFile::read(&file)?;
    let dir = RunFolder::begin(&HostProcess::this_process()).map_err(RunError::Folder)?;
    let enforces =
        configuration.configuration.integrations.iter().any(|integration| integration.fail_mode == FailMode::Hard);
    let rules = RunPolicy { file, enforces, allows_unchecked: allow_unchecked };
    let code = run_in_dir(&dir, configuration, &rules, &command, &words).await;
    dir.remove();
    code
}

async fn run_in_dir(
    dir: &RunFolder,
    ConfigurationFile { configuration, report, .. }: ConfigurationFile,
    rules: &RunPolicy,
    command: &[OsString],
    words: &[String],
) -> Result<u8, RunError> {
    let Some((program, arguments)) = command.split_first() else { return Ok(EXIT_SETUP_FAILED) };
    let pipe = if discovery::emits_json_events(words) { Pipe::new().map_err(RunError::Pipe)? } else { None };
    let options = SupervisorOptions {
        engine: engine_options(configuration, dir.clone()),
        arguments: words.get(1..).unwrap_or_default().to_vec(),
        token: format!("{:032x}", rand::rng().random::<u128>()),
        tell: Arc::new(print_diagnostic),
        stream: pipe.as_ref().map(Pipe::source),
    };
    let wrapper = Supervisor::start_with_report(options, report).await.map_err(RunError::Folder)?;
    let ended = async {
        // Installed before any child starts, so that a signal never leaves one behind.
        let signals = SignalListener::new().map_err(|reason| RunError::Program { program: program.clone(), reason })?;
        let (program, pipe, interrupt) = (Path::new(program), pipe.as_ref(), &|| wrapper.interrupt());
        let runner = CommandRunner { rules, run: dir, program, arguments, pipe, signals, interrupt };
        match Tool::detect(program) {
            Some(tool) => runner.run_tool(tool).await,
            None => runner.run_script().await,
        }
    };
    let ended = ended.await;
    let is_refused = wrapper.finish().await;
    Ok(final_exit_code(ended?, is_refused))
}

fn final_exit_code(termination: Termination, is_refused: bool) -> u8 {
    let Termination::Code(code) = termination else { return termination.code() };
    if is_refused && (code == 0 || code == EXIT_HAS_CHANGES) {
        print_line(&format!(
            "denobridge run: exiting with code 1 instead of {code} because an integration with fail_mode \"hard\" rejected the run \
             (see above)"
        ));
        return 1;
    }
    code
}

/// Prints a diagnostic from the end of a stage.
fn print_diagnostic(diagnostics: &Diagnostic) {
    let word = if diagnostics.severity == Severity::Error { "error" } else { "warning" };
    let detail: String = diagnostics.detail.lines().map(|line| format!("\n  {line}")).collect();
    print_line(&format!("{word}: {}{detail}", diagnostics.summary));
}

/// Writes a line to stderr. A write error must not affect policy enforcement.
fn print_line(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn denial_overrides_only_successful_exit() {
        for (termination, refused, expected) in [
            (Termination::Code(0), false, 0),
            (Termination::Code(0), true, 1),
            (Termination::Code(2), false, 2),
            (Termination::Code(2), true, 1),
            (Termination::Code(3), true, 3),
            (Termination::Signal(15), true, 143),
        ] {
            assert_eq!(final_exit_code(termination, refused), expected, "{termination:?} {refused}");
        }
    }
}
