//! `denobridge run -- terraform apply`: runs a command with one set of integrations shared by all its providers. The command
//! inherits stdio, so prompts and output work as usual.

mod approval;
mod child;
mod ci_wrapper;
mod command_records;
mod discovery;
mod pipe;
mod pulumi;
mod runner;
mod shim;
mod terraform;
mod verdict;
mod wrapper_flags;

use std::ffi::OsString;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::{Diagnostic, Severity};
use thiserror::Error;

use crate::ci_commands;
use crate::configuration::{Configuration, ConfigurationErrors, FailMode, Inclusion, private_copy};
use crate::engine::{CheckOptions, EngineOptions, StageNotes};
use crate::review::{Observer, Review};
use crate::run_state::{HostProcess, RunFolder};
use crate::supervisor::{ReportFn, Supervisor, SupervisorOptions};
use child::{SignalListener, Termination};
use command_records::CommandRecords;
use discovery::DiscoveryError;
use pipe::Pipe;
use runner::{CommandRunner, RunPolicy, detect_tool};

#[cfg(unix)]
pub use child::is_signal_ignored;
pub(crate) use ci_wrapper::CiWrapper;
pub(crate) use discovery::{find_config, override_warning};
pub use pulumi::{AnalyzedResource, AnalyzerRequest, PulumiSupport, run_as_policy_pack};
pub use shim::Shim;

/// The exit code for a setup error, as in `env` and `timeout`. It is distinct from a plan's exit codes.
pub const EXIT_SETUP_FAILED: u8 = 125;

/// The exit code of shells when a program cannot be run.
const EXIT_CANNOT_EXECUTE: u8 = 126;

/// The exit code of shells when there is no such program.
const EXIT_NOT_FOUND: u8 = 127;

/// The exit code of a successful `plan -detailed-exitcode` that has changes.
const EXIT_HAS_CHANGES: u8 = 2;

/// Supplies the launcher and the limits for the integrations.
pub type EngineFactory = fn(Configuration, RunFolder) -> EngineOptions;

/// The flags of `denobridge run`.
pub struct RunOptions {
    /// The configuration file, if it is explicitly specified.
    pub integrations: Option<PathBuf>,
    /// Whether `--allow-unchecked` is set.
    pub allow_unchecked: bool,
    /// Whether `--no-update-plan` is set.
    pub no_update_plan: bool,
    /// Whether `--decide-at-apply` is set.
    pub decide_at_apply: bool,
    pub command: Vec<OsString>,
}

/// Why the command was not started or not checked.
#[derive(Debug, Error)]
enum RunError {
    #[error(transparent)]
    Search(#[from] DiscoveryError),
    #[error("{0}")]
    Configuration(#[from] ConfigurationErrors),
    #[error(
        "failed to set up the run directory: {0}\n{hint}",
        hint = HintLine("set TMPDIR to a writable directory with free space")
    )]
    Folder(std::io::Error),
    #[error("failed to capture the command's output: {0}")]
    Pipe(std::io::Error),
    #[error(
        "refusing to run the command, because integrations with fail_mode \"hard\" cannot check its plan: {0}\n{hint}",
        hint = HintLine("check a plan with `denobridge integrations review`. To run the command without a check, \
                         pass `--allow-unchecked` to `denobridge run`")
    )]
    Unchecked(String),
    #[error(
        "refusing to run the command, because integrations with fail_mode \"hard\" could miss its changes: {}\n\
         {}. To run the command without a check, pass `--allow-unchecked` to `denobridge run`",
        .0.message,
        HintLine(.0.hint.as_deref().unwrap_or_default())
    )]
    NotUnderstood(Hinted),
    #[error(
        "integrations did not check the command, because {0}\n{hint}",
        hint = HintLine(
            "put `denobridge run` directly before the tool, as in `mise exec -- denobridge run -- terraform apply`, \
             or check its plan with `denobridge integrations review`. To accept an unchecked run, \
             pass `--allow-unchecked`"
        )
    )]
    Bypassed(&'static str),
    #[error("failed to get a decision from the integrations: {0}")]
    Decision(std::io::Error),
    #[error("failed to run {}: {reason}", program.to_string_lossy())]
    Program { program: OsString, reason: std::io::Error },
}

/// Runs the command and returns its exit code. Returns 128 plus the signal number if it was killed, 1 if it succeeded but a
/// hard integration rejected the result, and 125 if it was not started.
pub async fn run(options: RunOptions, engine_options: EngineFactory, pulumi: &dyn PulumiSupport) -> ExitCode {
    exit_code(run_command(&options, engine_options, pulumi, None, StageNotes::new(print_line)).await)
}

/// Like [`run`], but also returns the run's findings and verdict.
///
/// Set `prints_review` if the review will follow the command's output. Stage messages then appear only in the review.
pub async fn run_and_review(
    options: RunOptions,
    engine_options: EngineFactory,
    pulumi: &dyn PulumiSupport,
    prints_review: bool,
) -> (ExitCode, Review) {
    let observer = Arc::new(Observer::default());
    let notes = StageNotes::new(if prints_review { |_| {} } else { print_line });

    let outcome = run_command(&options, engine_options, pulumi, Some(&observer), notes).await;
    if let Err(error) = &outcome {
        observer.add_error(&error.to_string());
    }

    (exit_code(outcome), observer.finish())
}

/// Runs a command that a script has started through a shim.
pub async fn run_shim(shim: Shim, arguments: &[OsString], pulumi: &dyn PulumiSupport) -> ExitCode {
    exit_code(shim.run(arguments, pulumi).await.map(Termination::code))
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

async fn run_command(
    options: &RunOptions,
    engine_options: EngineFactory,
    pulumi: &dyn PulumiSupport,
    observer: Option<&Arc<Observer>>,
    notes: StageNotes,
) -> Result<u8, RunError> {
    let Some((program, arguments)) = options.command.split_first() else { return Ok(EXIT_SETUP_FAILED) };
    let words: Vec<String> = options.command.iter().map(|word| word.to_string_lossy().into_owned()).collect();

    let file = find_config(options.integrations.as_deref(), &words)?;
    let mut configuration = Configuration::read(&file)?;
    if let Some(observer) = observer {
        observer.set_configuration(&file);
    }

    let report_warning = diagnostic_reporter(observer.cloned());
    if let Some(warning) = override_warning(options.integrations.as_deref()) {
        report_warning(&warning);
    }
    if let Some(summary) = configuration.empty_warning.take() {
        let hint = HintLine("declare an integration, or pass another file with `--integrations`");
        report_warning(&Diagnostic::warning(summary, hint.to_string()));
    }

    let policy = RunPolicy {
        file,
        keeps_records: observer.is_some(),
        enforces: configuration.integrations.iter().any(|integration| integration.fail_mode == FailMode::Hard),
        allows_unchecked: options.allow_unchecked,
        allows_update_plan: !options.allow_unchecked && !options.no_update_plan,
        includes_plan: configuration.includes(Inclusion::Plan),
        includes_provider_settings: configuration.includes(Inclusion::ProviderSettings),
    };

    let pipe = if discovery::emits_json_events(&words) { Pipe::new().map_err(RunError::Pipe)? } else { None };
    // Listen for signals before any child starts, so that a signal never orphans a child.
    let signals = SignalListener::new().map_err(|reason| RunError::Program { program: program.clone(), reason })?;

    // The supervisor runs the integrations for all providers of the command, which find it through the run folder.
    let dir = RunFolder::begin(&HostProcess::this_process()).map_err(RunError::Folder)?;
    private_copy::write(&configuration, &policy.file, dir.path())
        .inspect_err(|_| dir.remove())
        .map_err(RunError::Folder)?;

    let supervisor_options = SupervisorOptions {
        engine: engine_options(configuration, dir.clone()),
        arguments: words[1..].to_vec(),
        token: format!("{:032x}", rand::random::<u128>()),
        tell: diagnostic_reporter(observer.cloned()),
        stream: pipe.as_ref().map(Pipe::source),
        checks: CheckOptions {
            observer: observer.cloned(),
            notes: Some(Arc::new(notes)),
            findings: None,
            decides_at_apply: options.decide_at_apply,
        },
    };
    let supervisor =
        Supervisor::start(supervisor_options).await.inspect_err(|_| dir.remove()).map_err(RunError::Folder)?;

    let runner = CommandRunner {
        policy: &policy,
        pulumi,
        run: &dir,
        program: Path::new(program),
        arguments,
        wrapper: None,
        pipe: pipe.as_ref(),
        signals,
        interrupt: &|| supervisor.interrupt(),
    };

    // Check a known tool directly. For any other program, shims on `PATH` check the tools that it starts.
    let termination = match detect_tool(runner.program) {
        Some(tool) => runner.run_tool(tool).await,
        None => runner.run_script().await,
    };
    if termination.is_err() {
        supervisor.mark_failed().await;
    }

    // Clean up before propagating an error. A denial fails the run even if the command itself succeeded.
    let is_refused = supervisor.finish().await;
    let code = termination.map(|termination| final_exit_code(termination, is_refused));

    if let Some(observer) = observer {
        match CommandRecords::of(&dir).read() {
            Ok(records) => verdict::add_command_errors(observer, &records, code.as_ref().ok().copied()),
            Err(error) => observer.add_error(&format!("failed to read the results of the commands: {error}")),
        }
    }

    dir.remove();
    code
}

/// Returns `true` if a version such as `v3.274.1` is at least `minimum`, given as `[major, minor]`.
pub(crate) fn is_at_least(version: &str, minimum: [u32; 2]) -> bool {
    let numbers = version.trim_start_matches('v').split('.').map_while(|number| number.parse::<u32>().ok());
    numbers.ge(minimum)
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

/// Returns a callback that prints a diagnostic, and adds it to the review of the run.
fn diagnostic_reporter(observer: Option<Arc<Observer>>) -> ReportFn {
    Arc::new(move |diagnostic| {
        print_diagnostic(diagnostic);
        if let Some(observer) = &observer {
            observer.add_diagnostic(diagnostic);
        }
    })
}

/// Prints a diagnostic from the end of a stage.
fn print_diagnostic(diagnostic: &Diagnostic) {
    let level = if diagnostic.severity == Severity::Error { "error" } else { "warning" };
    let detail: String = diagnostic.detail.lines().map(|line| format!("\n  {line}")).collect();
    print_line(&format!("{level}: {}{detail}", diagnostic.summary));
}

/// Writes a line to stderr. A write error must not affect policy enforcement.
fn print_line(line: &str) {
    let _ = writeln!(std::io::stderr(), "{}", ci_commands::escape(line));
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
