//! Runs a single Terraform, OpenTofu or Pulumi command and has the integrations check its plan.

use std::cell::Cell;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use denobridge_core::hinted::Hinted;
use denobridge_hosts::tool::Tool;
use denobridge_hosts::unknown_syntax::UnknownSyntax;
use serde::{Deserialize, Serialize};

use super::child::{self, SignalListener, Termination};
use super::command_records::{CommandRecord, CommandRecords};
use super::pipe::Pipe;
use super::{CiWrapper, PulumiSupport, RunError, print_line, pulumi, shim, terraform};
use crate::configuration::{VARIABLE, private_copy};
use crate::run_state::{COMMAND_ENV_VAR, CommandDir, RUN_VARIABLE, RunFolder, has_bypass};
use crate::supervisor::{CheckResult, CheckSubject, CheckedCommand};

/// The enforcement settings that apply to every command in a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct RunPolicy {
    /// The integration configuration file.
    pub(super) file: PathBuf,
    /// Whether commands record how they end, for `--format`.
    pub(super) keeps_records: bool,
    /// Whether any integration has `fail_mode = "hard"`.
    pub(super) enforces: bool,
    /// Whether `--allow-unchecked` is set.
    pub(super) allows_unchecked: bool,
    /// Whether `pulumi up` may be constrained with an update plan.
    pub(super) allows_update_plan: bool,
    /// Whether any integration includes the plan document.
    pub(super) includes_plan: bool,
    /// Whether any integration includes provider settings.
    pub(super) includes_provider_settings: bool,
}

/// Recognizes a program by its name, or by the name of the file that it links to.
pub(super) fn detect_tool(program: &Path) -> Option<Tool> {
    Tool::from_program(program).or_else(|| {
        let target = which::which(program).ok()?.canonicalize().ok()?;
        Tool::from_program(&target)
    })
}

/// Why a command ends before its last step.
pub(super) enum EarlyExit {
    /// An earlier step failed or was interrupted. The reason has already been printed.
    Terminated(Termination),
    Failed(RunError),
}

impl From<RunError> for EarlyExit {
    fn from(error: RunError) -> Self {
        Self::Failed(error)
    }
}

/// Executes a single command within a run.
pub(super) struct CommandRunner<'a> {
    pub(super) policy: &'a RunPolicy,
    pub(super) pulumi: &'a dyn PulumiSupport,
    pub(super) run: &'a RunFolder,
    pub(super) program: &'a Path,
    pub(super) arguments: &'a [OsString],
    /// The CI wrapper that started this process in place of `program`, if any.
    pub(super) wrapper: Option<&'a CiWrapper>,
    /// Captures the standard output of a command with `-json`.
    pub(super) pipe: Option<&'a Pipe>,
    pub(super) signals: SignalListener,
    /// Called for each signal.
    pub(super) interrupt: &'a dyn Fn(),
}

/// A command that is registered with the run.
pub(super) struct Session {
    pub(super) connection: CheckedCommand,
    pub(super) dir: CommandDir,
}

impl CommandRunner<'_> {
    pub(super) async fn run_tool(mut self, tool: Tool) -> Result<Termination, RunError> {
        if self.wrapper.is_none()
            && let Some(wrapper) = CiWrapper::detect(self.program)
        {
            return self.run_wrapper(wrapper).await;
        }

        let result = match tool {
            Tool::Terraform | Tool::OpenTofu => terraform::run(&mut self).await,
            Tool::Pulumi => pulumi::run(&mut self).await,
        };

        match result {
            Ok(termination) | Err(EarlyExit::Terminated(termination)) => {
                self.record_exit(tool, termination.code());
                Ok(termination)
            }
            Err(EarlyExit::Failed(error)) => {
                self.record(&CommandRecord::Unchecked(error.to_string()))?;
                Err(error)
            }
        }
    }

    /// Records the exit code of a checked command. Other commands, such as `workspace select`, may fail harmlessly.
    fn record_exit(&self, tool: Tool, code: u8) {
        if !CommandRecords::of(self.run).has_started() {
            return;
        }

        let has_changes = tool != Tool::Pulumi && code == super::EXIT_HAS_CHANGES;
        let record = if code == 0 || has_changes {
            CommandRecord::Succeeded { code }
        } else {
            CommandRecord::Failed(format!("{} exited with code {code}", tool.executable_name()))
        };

        // If this write fails, the command stays recorded as unfinished.
        let _ = self.record(&record);
    }

    fn record(&self, record: &CommandRecord) -> Result<(), RunError> {
        if !self.policy.keeps_records {
            return Ok(());
        }
        CommandRecords::of(self.run).save(record).map_err(RunError::Folder)
    }

    /// Runs a program that is not a known tool, such as a script. Shims check the commands that it starts.
    pub(super) async fn run_script(mut self) -> Result<Termination, RunError> {
        if self.policy.enforces && self.policy.allows_unchecked {
            let message = "with `--allow-unchecked`, a script can start a tool without denobridge noticing";
            self.record(&CommandRecord::Unchecked(message.to_owned()))?;
        }

        let mut command = self.original_command(None);
        command.env(VARIABLE, &self.policy.file);
        let shims = shim::install(&mut command, self.run, self.policy).map_err(RunError::Folder)?;
        let termination = self.run_final_step(command, self.pipe).await?;

        if has_bypass(self.run) {
            return self.report_bypass(termination, "it started a tool without using PATH");
        }
        if !shim::was_used(&shims) {
            return self.report_bypass(termination, "it did not start terraform, tofu or pulumi through PATH");
        }
        Ok(termination)
    }

    /// Runs the user's command through a CI wrapper, which starts a shim in place of the real executable.
    async fn run_wrapper(mut self, wrapper: CiWrapper) -> Result<Termination, RunError> {
        let mut command = self.original_command(None);
        command.env(VARIABLE, &self.policy.file);
        let shims = shim::install_behind(wrapper, &mut command, self.run, self.policy).map_err(RunError::Folder)?;
        let termination = self.run_final_step(command, self.pipe).await?;

        if !shim::was_used(&shims) {
            return self.report_bypass(termination, "its wrapper started another executable");
        }
        Ok(termination)
    }

    fn report_bypass(&self, termination: Termination, reason: &'static str) -> Result<Termination, RunError> {
        self.record(&CommandRecord::Unchecked(RunError::Bypassed(reason).to_string()))?;

        let Termination::Code(code) = termination else { return Ok(termination) };
        if !self.policy.enforces {
            return Ok(termination);
        }

        if self.policy.allows_unchecked {
            print_line(&format!("warning: integrations did not check the command, because {reason}"));
        } else if code == 0 || code == super::EXIT_HAS_CHANGES {
            return Err(RunError::Bypassed(reason));
        } else {
            // The command already failed, so preserve its exit code.
            print_line(&format!("error: {}", RunError::Bypassed(reason)));
        }
        Ok(termination)
    }

    pub(super) fn arguments(&self) -> Vec<String> {
        self.arguments.iter().map(|word| word.to_string_lossy().into_owned()).collect()
    }

    /// Builds a command for the program, with the run's environment and no arguments.
    pub(super) fn command(&self, session: Option<&Session>) -> Command {
        let mut command = Command::new(shim::resolve_program(self.program));
        shim::uninstall(&mut command);
        if let Some(wrapper) = self.wrapper {
            command.env(&wrapper.variable, &wrapper.dir);
        }

        // Pass the file explicitly, so that providers do not depend on discovery.
        command.env(RUN_VARIABLE, self.run.path()).env(VARIABLE, private_copy::path(self.run.path()));
        if let Some(session) = session {
            command.env(COMMAND_ENV_VAR, session.dir.path());
        }

        command
    }

    /// Returns the command as the user typed it.
    pub(super) fn original_command(&self, session: Option<&Session>) -> Command {
        let mut command = self.command(session);
        command.args(self.arguments);
        command
    }

    /// Runs the command without a plan check. Used when the command applies nothing.
    pub(super) async fn pass_through(&mut self) -> Result<Termination, EarlyExit> {
        Ok(self.run_final_step(self.original_command(None), self.pipe).await?)
    }

    /// Runs a command that may plan or apply without checking its plan, because no integration can deny it.
    pub(super) async fn skip_check(&mut self) -> Result<Termination, EarlyExit> {
        let message =
            "no verdict on the whole plan: all integrations are soft, so only participating providers send events";
        let hint = "save the plan with Terraform's `-out`, use `denobridge integrations review`, \
                    or set `fail_mode = \"hard\"`";
        self.record(&CommandRecord::Unchecked(Hinted::new(message).or_hint(hint).to_string()))?;

        self.pass_through().await
    }

    /// Refuses a command that cannot be checked. With `--allow-unchecked`, warns and runs it instead.
    pub(super) async fn reject_unchecked(&mut self, reason: &str) -> Result<Termination, EarlyExit> {
        self.allow_unchecked(reason)?;
        self.pass_through().await
    }

    /// Like [`Self::reject_unchecked`], for a command line that denobridge does not understand.
    pub(super) async fn reject_unknown(&mut self, syntax: &UnknownSyntax) -> Result<Termination, EarlyExit> {
        let explanation = syntax.explain();
        if !self.policy.allows_unchecked {
            return Err(RunError::NotUnderstood(explanation).into());
        }
        self.reject_unchecked(&explanation.message).await
    }

    /// Warns that the command cannot be checked, or fails without `--allow-unchecked`.
    pub(super) fn allow_unchecked(&self, reason: &str) -> Result<(), RunError> {
        if !self.policy.allows_unchecked {
            return Err(RunError::Unchecked(reason.to_owned()));
        }

        print_line(&format!("warning: integrations cannot check the plan of this command: {reason}"));
        self.record(&CommandRecord::Unchecked(format!("integrations did not check a command: {reason}")))
    }

    pub(super) async fn start_session(&self) -> Result<Session, RunError> {
        self.record(&CommandRecord::Unfinished)?;

        let dir = CommandDir::create(self.run).map_err(RunError::Folder)?;
        let connection = CheckedCommand::begin(self.run, &dir).await.map_err(RunError::Decision)?;
        Ok(Session { connection, dir })
    }

    /// Runs the last child process of the command and returns its exit status, even if a signal interrupted it.
    pub(super) async fn run_final_step(
        &mut self,
        command: Command,
        pipe: Option<&Pipe>,
    ) -> Result<Termination, RunError> {
        child::run(command, pipe, &mut self.signals, self.interrupt).await.map_err(|reason| self.spawn_error(reason))
    }

    /// Runs an intermediate step. Exits early if a signal arrives, even if the step succeeds.
    pub(super) async fn run_step(&mut self, command: Command, pipe: Option<&Pipe>) -> Result<Termination, EarlyExit> {
        let is_interrupted = Cell::new(false);
        let interrupt = || {
            is_interrupted.set(true);
            (self.interrupt)();
        };

        let termination =
            child::run(command, pipe, &mut self.signals, interrupt).await.map_err(|reason| self.spawn_error(reason))?;
        if is_interrupted.get() && matches!(termination, Termination::Code(_)) {
            return Err(EarlyExit::Terminated(Termination::Code(1)));
        }

        Ok(termination)
    }

    /// Awaits `work`, unless a signal arrives first.
    pub(super) async fn run_until_signal<T>(&mut self, work: impl Future<Output = T>) -> Result<T, EarlyExit> {
        self.signals.run_until_signal(work).await.map_err(|termination| {
            (self.interrupt)();
            EarlyExit::Terminated(termination)
        })
    }

    pub(super) async fn check_plan(
        &mut self,
        session: &mut Session,
        subject: &CheckSubject,
    ) -> Result<CheckResult, EarlyExit> {
        let check = session.connection.check(subject);
        let decision = self.signals.run_interruptible(check, self.interrupt).await.map_err(EarlyExit::Terminated)?;
        Ok(decision.map_err(RunError::Decision)?)
    }

    /// Checks the plan of a command that applies nothing, and returns the command's final exit status.
    pub(super) async fn finish_plan(
        &mut self,
        session: &mut Session,
        subject: &CheckSubject,
        termination: Termination,
    ) -> Result<Termination, EarlyExit> {
        let decision = self.check_plan(session, subject).await?;
        if decision.is_accepted && decision.waits_for_apply {
            print_line("note: some checks need unknown values, so apply this plan through `denobridge run`");
        }
        Ok(Termination::Code(super::final_exit_code(termination, !decision.is_accepted)))
    }

    /// Checks a plan that is about to be applied, and stops unless it is accepted.
    pub(super) async fn enforce_plan(
        &mut self,
        session: &mut Session,
        subject: &CheckSubject,
    ) -> Result<CheckResult, EarlyExit> {
        let decision = self.check_plan(session, subject).await?;
        if !decision.is_accepted {
            print_line("denobridge run: the plan was not applied (see above)");
            return Err(EarlyExit::Terminated(Termination::Code(1)));
        }
        Ok(decision)
    }

    fn spawn_error(&self, reason: io::Error) -> RunError {
        RunError::Program { program: self.program.into(), reason }
    }
}

impl Drop for Session {
    /// Removes the session's directory, because a saved plan holds secrets in plaintext.
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(self.dir.path());
    }
}
