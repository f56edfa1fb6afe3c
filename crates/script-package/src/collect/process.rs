//! Runs `collector.ts` in Deno and parses its reports.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_urls;
use denobridge_deno::certificates::share_trust;
use denobridge_deno::command::{ConfigurationFile, Location, Permissions, RunMode};
use denobridge_deno::dependencies::{DependencyGrants, DependencyQuery};
use denobridge_deno::error::{ProcessExit, RecentOutput};
use denobridge_deno::imports::{Project, ScriptImports};
use denobridge_deno::permission::{DEFAULT_IMPORT_HOSTS, HOME_VARIABLE};
use denobridge_deno::release::{PreparedRelease, ReleaseDir};
use denobridge_deno::sandbox::Sandbox;
use denobridge_deno::stderr::{LineDecoder, OutputTail};
use denobridge_process::children::{self, SpawnedProcess};
use serde::Deserialize;
use serde_json::Value as Json;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::ChildStdout;
use tokio::task::JoinHandle;

use super::failure::ScriptFailure;
use super::fingerprint::ModuleRoots;
use super::{CollectError, Collector, LIMIT_VARIABLE, Outcome};

const COLLECTOR_SOURCE: &str = include_str!("collector.ts");
/// The maximum schema size. Editors and code generators could not handle more.
const MAX_SCHEMA_BYTES: usize = 16 << 20;
/// Extra time for the collector's own timeout, which cannot fire while a script blocks the event loop.
const TIMEOUT_MARGIN: Duration = Duration::from_secs(1);
/// How long to wait for stderr and the exit status after Deno closes stdout.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct BatchEntry {
    pub(super) file: String,
    pub(super) address: String,
    pub(super) location: Location,
}

/// Scripts that can share one Deno process.
pub(super) struct Batch {
    /// Deno's working directory, where configuration discovery starts.
    pub(super) dir: PathBuf,
    pub(super) scripts: Vec<BatchEntry>,
    /// The hosts of remote scripts, from which imports are allowed.
    pub(super) import_from: Vec<String>,
}

/// A message from the collector.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
enum CollectorMessage {
    /// Loading of the script at this index has started.
    Begun(usize),
    /// The result for the script at this index.
    Told(usize, ScriptReport),
    Done,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
enum ScriptReport {
    Described(Json),
    Undescribed,
    NotAScript,
    Late,
    /// The script did not respond after a background failure that an earlier script may have caused.
    Disturbed,
    Failed(ScriptFailure),
}

impl Collector {
    /// Loads the scripts of a batch in order. If one terminates or blocks Deno, a new process loads the rest.
    pub(super) async fn run_batch(
        &self,
        call: &Call,
        program: &Path,
        graph: &ModuleRoots<'_>,
        batch: &Batch,
    ) -> Result<Vec<Outcome>, CollectError> {
        let mut outcomes = Vec::new();
        while let Some(rest) = batch.scripts.get(outcomes.len()..)
            && !rest.is_empty()
        {
            let mut deno = CollectorProcess::start(self, call, program, graph, batch, rest).await?;
            let result = tokio::select! {
                result = deno.read_outcomes(rest.len(), self.options.limit) => result,
                () = call.cancellation().cancelled() => return Err(CollectError::Cancelled),
            };

            let loaded = match result {
                Ok(loaded) => loaded,
                Err(failure) => failure
                    .into_outcomes(deno, batch, self.options.limit)
                    .await
                    .inspect_err(|_| warn_about_encoding(call, graph, batch))?,
            };
            outcomes.extend(loaded);
        }
        Ok(outcomes)
    }
}

fn warn_about_encoding(call: &Call, graph: &ModuleRoots<'_>, batch: &Batch) {
    if let Some(message) = Project::find(graph.configuration, Some(&batch.dir)).encoding_error() {
        call.log(LogLevel::Warn, "collect", &message.to_string());
    }
}

struct CollectorProcess {
    spawned: SpawnedProcess,
    reports: MessageReader<ChildStdout>,
    tail: Arc<OutputTail>,
    reader: JoinHandle<()>,
    grants: DependencyGrants,
    /// Keeps the release's temporary files alive while the process runs.
    _release: Option<PreparedRelease>,
}

/// Why a collector process stopped early.
enum StopReason {
    /// The process exited or closed stdout.
    Exited,
    /// The process timed out.
    TimedOut,
    /// A report exceeded the size limit.
    TooLarge,
    /// A report could not be parsed, usually because it is nested too deeply.
    Unparsable(serde_json::Error),
}

/// A collector process that stopped early, with its results so far.
struct BatchFailure {
    reason: StopReason,
    outcomes: Vec<Outcome>,
    /// Whether the process was loading a script when it stopped.
    in_script: bool,
}

impl CollectorProcess {
    async fn start(
        collector: &Collector,
        call: &Call,
        program: &Path,
        graph: &ModuleRoots<'_>,
        batch: &Batch,
        scripts: &[BatchEntry],
    ) -> Result<Self, CollectError> {
        let options = &collector.options;
        let not_started =
            |error: std::io::Error| CollectError::NotStarted { program: program.to_owned(), reason: error.to_string() };
        let locations: Vec<_> = scripts.iter().map(|script| script.location.clone()).collect();

        let mut command = Command::new(program);
        let release = if let Some(release) = ReleaseDir::containing(&batch.dir) {
            let prepared = release
                .prepare(program, graph.configuration, &locations, options.cache.clone())
                .await
                .map_err(not_started)?;
            command.args(deno_args(&prepared.configuration, &batch.import_from)).args(&prepared.flags);
            command.envs(prepared.environment.iter().cloned());
            Some(prepared)
        } else {
            let imports = ScriptImports::new(graph.configuration, Some(&batch.dir), &locations);
            command.args(deno_args(graph.configuration, &batch.import_from));
            command.args(imports.flags().map_err(not_started)?);
            None
        };

        let flags: Vec<_> = command.get_args().map(OsString::from).collect();
        let query = DependencyQuery {
            deno: program,
            scripts: &locations,
            configuration: release.as_ref().map_or(graph.configuration, |release| &release.configuration),
            flags: &flags,
            environment: release.as_ref().map_or(&[], |release| &release.environment),
        };
        let grants = tokio::select! {
            grants = query.grants(options.limit, |_| false) => grants,
            () = call.cancellation().cancelled() => return Err(CollectError::Cancelled),
        };

        // The collector replaces the home directory and revokes this grant before it loads a script.
        let mut allow = grants.entries.clone();
        allow.push(format!("env={HOME_VARIABLE}"));
        let permissions = Permissions { allow, ..Permissions::default() };
        let sandbox = Sandbox::new(program, RunMode::Run, &permissions, |_| None).await;
        command.args(sandbox.permissions.flags(&batch.dir));

        // Scripts cannot run commands here, so nothing needs the options for Node.js.
        command.env_remove("NODE_OPTIONS");

        // With `-`, Deno reads the entry module from stdin.
        command
            .arg("-")
            .current_dir(&batch.dir)
            .envs([("NO_COLOR", "1"), ("DENO_NO_UPDATE_CHECK", "1")])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        share_trust(&mut command);

        let message = format!("loading the schemas of {} scripts in {}", scripts.len(), batch.dir.display());
        call.log(LogLevel::Debug, "collect", &redact_urls(&message));
        let mut spawned = children::spawn(command, Arc::clone(&options.watcher)).await.map_err(not_started)?;

        // A random prefix distinguishes the collector's reports from anything that the scripts print.
        let mark = format!("{:032x} ", rand::random::<u128>());
        let source = render_entry_module(&mark, options.limit, scripts);
        if let Some(mut stdin) = spawned.child.stdin.take() {
            // Write from a separate task, since the write blocks until Deno reads. A write error is ignored: if Deno
            // exits early, its stderr explains why.
            tokio::spawn(async move { stdin.write_all(source.as_bytes()).await });
        }

        let tail = Arc::new(OutputTail::default());
        let reader = tokio::spawn(drain_stderr(spawned.child.stderr.take(), Arc::clone(&tail)));
        let reports = MessageReader { output: spawned.child.stdout.take(), mark, line: Vec::new(), rest: Vec::new() };
        Ok(Self { spawned, reports, tail, reader, grants, _release: release })
    }

    /// Reads `count` outcomes, or fewer if the next script needs a new process.
    async fn read_outcomes(&mut self, count: usize, limit: Duration) -> Result<Vec<Outcome>, BatchFailure> {
        let mut outcomes = Vec::new();
        let mut in_script = false;

        while outcomes.len() < count {
            // The collector enforces `limit` itself, but its timer cannot fire while a script blocks the event loop.
            let message = tokio::time::timeout(limit + TIMEOUT_MARGIN, self.reports.next())
                .await
                .unwrap_or(Err(StopReason::TimedOut));

            match message {
                // Track whether a script is loading, so that a failure can be attributed to that script.
                Ok(CollectorMessage::Begun(index)) => in_script = index == outcomes.len(),
                Ok(CollectorMessage::Told(_, ScriptReport::Disturbed)) if !outcomes.is_empty() => break,
                Ok(CollectorMessage::Told(index, report)) if index == outcomes.len() => {
                    in_script = false;
                    outcomes.push(report_to_outcome(report, limit, &self.grants));
                }
                // Treat an early end or an out-of-order report like an exit.
                Ok(CollectorMessage::Done | CollectorMessage::Told(..)) => {
                    return Err(BatchFailure { reason: StopReason::Exited, outcomes, in_script });
                }
                Err(reason) => return Err(BatchFailure { reason, outcomes, in_script }),
            }
        }
        Ok(outcomes)
    }

    /// Terminates the process if necessary, and returns its exit status and output.
    async fn terminate(mut self) -> (ProcessExit, RecentOutput) {
        let status = match tokio::time::timeout(EXIT_TIMEOUT, self.spawned.child.wait()).await {
            Ok(Ok(status)) => ProcessExit::from(status),
            Ok(Err(_)) | Err(_) => ProcessExit { code: None, signal: None },
        };

        self.spawned.group.kill();

        // Give the reader time to drain the rest of stderr.
        let _ = tokio::time::timeout(EXIT_TIMEOUT, &mut self.reader).await;
        (status, RecentOutput { stderr: self.tail.all(), stdout: Vec::new() })
    }
}

impl Drop for CollectorProcess {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

impl BatchFailure {
    /// Attributes the failure to the current script if it was the first. Fails if no script had started.
    async fn into_outcomes(
        self,
        deno: CollectorProcess,
        batch: &Batch,
        limit: Duration,
    ) -> Result<Vec<Outcome>, CollectError> {
        let Self { reason, mut outcomes, in_script } = self;
        if !matches!(reason, StopReason::Exited) {
            deno.spawned.group.kill();
        }
        let (exit, output) = deno.terminate().await;

        // Deno stopped before the first script, so no script is at fault.
        if !in_script && outcomes.is_empty() {
            let place = batch.dir.display().to_string();
            let output = Box::new(output);
            return Err(match reason {
                StopReason::TimedOut => CollectError::Late { place, limit, output },
                _ => CollectError::Ended { place, exit, output },
            });
        }

        // Background work of an earlier script may have stopped Deno. The caller loads the remaining scripts in a new
        // process.
        if !outcomes.is_empty() {
            return Ok(outcomes);
        }

        let message = match reason {
            StopReason::Exited => {
                format!("Deno terminated with {exit} while loading the schema{}", output.format_streams())
            }
            StopReason::TimedOut => {
                format!("{}; the script is blocking the event loop{}", timeout_message(limit), output.format_streams())
            }
            StopReason::TooLarge => format!("the `schema` response exceeds the limit of {MAX_SCHEMA_BYTES} bytes"),
            StopReason::Unparsable(error) => Hinted::new(format!("failed to parse the `schema` response: {error}"))
                .or_hint("if the schema is deeply nested, use at most 60 levels of objects, or 40 of lists of objects")
                .to_string(),
        };
        outcomes.push(Outcome::Failed(message));
        Ok(outcomes)
    }
}

fn deno_args(configuration: &ConfigurationFile, import_from: &[String]) -> Vec<OsString> {
    let mut arguments: Vec<OsString> = ["run", "-q", "--no-prompt"].map(Into::into).into();
    arguments.extend(configuration.arguments());

    if !import_from.is_empty() {
        let hosts: Vec<&str> = DEFAULT_IMPORT_HOSTS.into_iter().chain(import_from.iter().map(String::as_str)).collect();
        arguments.push(format!("--allow-import={}", hosts.join(",")).into());
    }
    arguments
}

/// Returns the collector's source, followed by the call that loads `scripts`.
fn render_entry_module(mark: &str, limit: Duration, scripts: &[BatchEntry]) -> String {
    let quoted = |text: &str| Json::from(text).to_string();
    let scripts: String = scripts
        .iter()
        .map(|script| {
            let address = quoted(&script.address);
            format!("  {{ address: {address}, load: () => import({address}) }},\n")
        })
        .collect();

    format!("{COLLECTOR_SOURCE}\nawait collectAll({}, {}, [\n{scripts}]);\n", quoted(mark), limit.as_millis())
}

/// Drains stderr so that the pipe cannot fill, and keeps the last lines for errors.
async fn drain_stderr(stderr: Option<impl AsyncRead + Unpin>, tail: Arc<OutputTail>) {
    let Some(mut stderr) = stderr else { return };

    let mut lines = LineDecoder::default();
    let mut chunk = vec![0; 16 << 10];
    while let Ok(count @ 1..) = stderr.read(&mut chunk).await {
        for line in lines.push(&chunk[..count]) {
            tail.push(line);
        }
    }

    if let Some(line) = lines.finish() {
        tail.push(line);
    }
}

/// Extracts reports from stdout, which scripts may also write to.
struct MessageReader<R> {
    output: Option<R>,
    /// The prefix of a report line.
    mark: String,
    line: Vec<u8>,
    rest: Vec<u8>,
}

impl<R: AsyncRead + Unpin> MessageReader<R> {
    async fn next(&mut self) -> Result<CollectorMessage, StopReason> {
        loop {
            // Look for a report among the complete lines, skipping any other output.
            while let Some(end) = self.rest.iter().position(|byte| *byte == b'\n') {
                self.line.extend(self.rest.drain(..=end));
                let line = std::mem::take(&mut self.line);
                if let Some(json) = line.strip_prefix(self.mark.as_bytes()) {
                    return serde_json::from_slice(json).map_err(StopReason::Unparsable);
                }
            }

            // The remaining bytes are an incomplete line.
            self.line.append(&mut self.rest);
            if self.line.len() > MAX_SCHEMA_BYTES {
                return Err(StopReason::TooLarge);
            }

            // Read more output. A read error counts as the end of the stream.
            let Some(output) = &mut self.output else { return Err(StopReason::Exited) };
            let count = output.read_buf(&mut self.rest).await.unwrap_or(0);
            if count == 0 {
                return Err(StopReason::Exited);
            }
        }
    }
}

fn report_to_outcome(reported: ScriptReport, limit: Duration, grants: &DependencyGrants) -> Outcome {
    match reported {
        ScriptReport::Described(response) => match serde_json::from_value(response) {
            Ok(description) => Outcome::Described(Box::new(description)),
            Err(error) => Outcome::Failed(format!("invalid `schema` response: {error}")),
        },
        ScriptReport::Undescribed => Outcome::Undescribed,
        ScriptReport::NotAScript => Outcome::NotAScript,
        ScriptReport::Late | ScriptReport::Disturbed => {
            let hint = "check that the script finishes loading and responds to `health` and `schema`";
            Outcome::Failed(Hinted::new(timeout_message(limit)).or_hint(hint).to_string())
        }
        ScriptReport::Failed(failure) => Outcome::Failed(failure.to_message(grants)),
    }
}

fn timeout_message(limit: Duration) -> String {
    format!("timed out after {limit:?} waiting for the schema (timeout set by {LIMIT_VARIABLE}, in seconds)")
}
