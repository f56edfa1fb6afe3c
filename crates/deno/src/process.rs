//! The lifecycle of one script process: startup, calls and shutdown.

mod activity;
#[cfg(unix)]
mod channel;
mod commands;
mod connection;
mod decode;
mod http_log;
mod http_server;
mod locking;
mod members;
mod tree;

use super::call_record::CallRecord;
use super::certificates::share_trust;
use super::dependencies::DependencyGrants;
use super::environment::InheritedEnv;
use super::error::{ProcessExit, ScriptErrorKind, format_error_data};
use super::http::Endpoint;
use super::lifecycle::Lifecycle;
use super::limits::{Limits, setting};
use super::log::{LogLevel, LogSink};
use super::message::INTERNAL_ERROR;
use super::message::response_secrets;
use super::permission::PermissionDenial;
use super::provider_config::Configuration;
use super::script_log::ScriptLog;
use connection::{CallGuard, Connection, PendingCall};
use denobridge_core::deadline::Deadline;
use denobridge_core::mask::Secrets;
use denobridge_process::children::Watcher;
use denobridge_process::rpc::{self, LaunchedProcess};
use serde_json::{Value, json};
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use std::{fmt, io};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

pub(crate) use activity::{ProcessActivity, ProcessPhase};

/// Receives `invokeProgress` messages in order, before the call returns. Must not block.
pub type ProgressSink = Arc<dyn Fn(String) + Send + Sync>;

/// Options for a single call.
#[derive(Clone, Default)]
pub struct CallOptions {
    /// Cancels the call and retires its process.
    pub cancel: CancellationToken,
    /// How long to wait for a response after cancellation. Without this delay, an interrupted `create` could leave an
    /// object whose ID is never stored. With [`Duration::MAX`], only the call's timeout ends the wait.
    pub grace: Duration,
    /// Overrides [`Limits::call`].
    pub time_limit: Option<Duration>,
    /// The deadline at which the caller cancels the operation. It is paused while the script waits for a lock.
    pub deadline: Deadline,
    /// Receives script output during the call, instead of [`PoolOptions::log`](super::PoolOptions::log).
    pub log: Option<Arc<dyn LogSink>>,
    /// Receives progress messages.
    pub progress: Option<ProgressSink>,
    /// The params that the user omitted. JSON-RPC scripts receive an empty object, and HTTP scripts receive null.
    pub left_out: Vec<&'static str>,
    /// Values to redact from logs and errors. Values under four bytes are ignored, because they would match too much.
    pub secrets: Secrets,
}

impl CallOptions {
    /// Completes once the call is cancelled and its grace period has elapsed.
    pub(crate) async fn wait_for_cancellation(&self, log: &ScriptLog, method: &str) {
        self.cancel.cancelled().await;
        if !self.grace.is_zero() {
            let grace = self.grace;
            let limit = if grace == Duration::MAX { String::new() } else { format!(" up to {grace:?}") };
            log.write(LogLevel::Info, &format!("cancelled; waiting{limit} for \"{method}\" to finish"));
            tokio::time::sleep(grace).await;
        }
    }
}

/// The method of a request, and the index of its script if the process is shared.
#[derive(Clone, Copy)]
pub(crate) struct Route<'m> {
    pub(crate) member: Option<usize>,
    pub(crate) method: &'m str,
}

impl fmt::Display for Route<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.member {
            Some(index) => write!(formatter, "{index}/{}", self.method),
            None => formatter.write_str(self.method),
        }
    }
}

/// A call that waits for its response.
struct RunningCall<'c> {
    method: &'c str,
    options: &'c CallOptions,
    default_limit: Option<Duration>,
    record: &'c CallRecord,
}

/// The command and settings for a new process.
pub(crate) struct LaunchSpec {
    pub(crate) program: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) working_dir: PathBuf,
    pub(crate) permissions: super::Permissions,
    pub(crate) dependency_grants: DependencyGrants,
    /// The environment variables to inherit.
    pub(crate) inherited: InheritedEnv,
    /// Additional variables, which override inherited ones.
    pub(crate) environment: Vec<(OsString, OsString)>,
    /// Sent to scripts that request the provider configuration.
    pub(crate) configuration: Arc<Configuration>,
    /// The activity tracker, which receives the process ID once the process is spawned.
    pub(crate) activity: Arc<ProcessActivity>,
}

/// The capabilities that a script declares in its `health` response.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ScriptCapabilities {
    /// Whether the script accepts concurrent calls.
    pub(crate) concurrent: bool,
    /// Whether calls must not overlap, even in different processes.
    pub(crate) exclusive: bool,
    /// Whether the script requests the provider configuration.
    pub(crate) configure: bool,
    /// Whether the script requests cancellation notifications.
    cancel: bool,
    pub(crate) lifecycle: Lifecycle,
}

impl ScriptCapabilities {
    fn from_response(response: &Value) -> Self {
        let is_enabled = |field| response.get(field) == Some(&Value::Bool(true));
        let exclusive = is_enabled("exclusive");

        Self {
            concurrent: is_enabled("concurrent") && !exclusive,
            exclusive,
            configure: is_enabled("configure"),
            cancel: is_enabled("cancel"),
            lifecycle: Lifecycle::from_json(response),
        }
    }
}

/// The transport used to call a script.
enum CallTransport {
    /// JSON-RPC over stdin and stdout.
    Stdio,
    /// HTTP on a loopback port.
    Http { endpoint: Endpoint, longest: usize },
}

/// A script process that passed its health check. Dropping it kills the process.
pub(crate) struct ScriptProcess {
    shared: Arc<Connection>,
    channel: CallTransport,
    /// Counts the process towards the process limit.
    pub(crate) activity: Arc<ProcessActivity>,
    /// The time from spawning to the `health` response.
    pub(crate) start_time: Duration,
    pub(crate) capabilities: ScriptCapabilities,
    members: members::Members,
    dependency_grants: DependencyGrants,
    /// The number of calls, excluding `health` and `shutdown`.
    calls: AtomicU32,
}

/// How long to wait for the stderr line that explains an "Internal error". The line may arrive after the response,
/// because stdout and stderr are not synchronized.
const UNCAUGHT_ERROR_TIMEOUT: Duration = Duration::from_millis(500);

impl ScriptProcess {
    fn new(
        launch: &LaunchSpec,
        shared: Arc<Connection>,
        channel: CallTransport,
        capabilities: ScriptCapabilities,
        start_time: Duration,
    ) -> Self {
        Self {
            shared,
            channel,
            activity: Arc::clone(&launch.activity),
            start_time,
            capabilities,
            members: members::Members::default(),
            dependency_grants: launch.dependency_grants.clone(),
            calls: AtomicU32::new(0),
        }
    }

    /// Starts Deno and waits for the `health` response.
    pub(crate) async fn start(
        launch: LaunchSpec,
        limits: &Limits,
        log: ScriptLog,
        watcher: Arc<Watcher>,
    ) -> Result<Self, ScriptErrorKind> {
        let started = Instant::now();
        let shared = spawn(&launch, limits, log, watcher, true).await?;

        // From here on, cancelling startup drops and kills the process.
        let mut process =
            Self::new(&launch, shared, CallTransport::Stdio, ScriptCapabilities::default(), Duration::ZERO);
        let capabilities = match process.wait_until_ready(&launch.configuration, limits.start).await {
            Ok(capabilities) => capabilities,
            Err(kind) => {
                process.shared.kill();
                process.shared.wait_for_exit().await;
                return Err(kind);
            }
        };

        process.capabilities = capabilities;
        process.shared.supports_cancel.store(capabilities.cancel, Ordering::SeqCst);
        process.start_time = started.elapsed();

        let message = format!("ready after {:?}", process.start_time);
        process.shared.log.log_lifecycle(LogLevel::Debug, &message);

        // Startup is over, so output between calls now goes to the provider's log.
        process.shared.log.reset_idle_log();
        Ok(process)
    }

    /// Waits until the script accepts calls, and returns its capabilities.
    async fn wait_until_ready(
        &self,
        configuration: &Configuration,
        limit: Duration,
    ) -> Result<ScriptCapabilities, ScriptErrorKind> {
        let capabilities = self.check_health(None, limit).await?;
        self.configure(None, capabilities, configuration, limit).await?;
        Ok(capabilities)
    }

    /// Sends the provider configuration if the script requested it.
    async fn configure(
        &self,
        member: Option<usize>,
        capabilities: ScriptCapabilities,
        configuration: &Configuration,
        limit: Duration,
    ) -> Result<(), ScriptErrorKind> {
        if !capabilities.configure {
            return Ok(());
        }

        self.call_for_startup(Route { member, method: "configure" }, &configuration.params, limit)
            .await
            .map_err(|reason| ScriptErrorKind::NotConfigured { reason: Box::new(reason) })?;
        Ok(())
    }

    async fn check_health(
        &self,
        member: Option<usize>,
        limit: Duration,
    ) -> Result<ScriptCapabilities, ScriptErrorKind> {
        let result =
            self.call_for_startup(Route { member, method: "health" }, &self.shared.health_params(), limit).await;
        let response = result.map_err(|kind| match kind {
            ScriptErrorKind::Ended { exit, output, .. } => ScriptErrorKind::EndedAtStart { exit, output },
            ScriptErrorKind::CallTimeout { limit, output, .. } => ScriptErrorKind::StartTimeout { limit, output },
            other => other,
        })?;

        if response.get("ok") != Some(&Value::Bool(true)) {
            return Err(ScriptErrorKind::NotHealthy { answer: self.shared.excerpt(&response.to_string()) });
        }

        Ok(ScriptCapabilities::from_response(&response))
    }

    async fn call_for_startup(
        &self,
        route: Route<'_>,
        params: &Value,
        limit: Duration,
    ) -> Result<Value, ScriptErrorKind> {
        self.call(route, params, &CallOptions::default(), Some(limit), &CallRecord::default()).await
    }

    /// Calls a method, and fills in `record`. `default_limit` applies if `options` has no timeout.
    ///
    /// A cancelled, timed-out or dropped call retires the process. A non-concurrent process is also killed, because
    /// nothing else would stop it.
    pub(crate) async fn call(
        &self,
        route: Route<'_>,
        params: &Value,
        options: &CallOptions,
        default_limit: Option<Duration>,
        record: &CallRecord,
    ) -> Result<Value, ScriptErrorKind> {
        // The call's short secrets are only redacted for as long as this value is held.
        let short_secrets = self.shared.log.begin_call(&options.secrets);

        // Mark the position in stderr, so that an earlier exception is not attributed to this call.
        let stderr_mark = self.shared.stderr.mark();
        let call_mark = self.shared.mark_call();

        let method = route.method;
        let running = RunningCall { method, options, default_limit, record };
        let (lock_sender, lock_requests) = mpsc::unbounded_channel();
        let outcome = match &self.channel {
            CallTransport::Stdio => {
                let reported_id = record.reported_id.clone();

                // Terraform shows the progress of an action, but no provider's log.
                let progress = options.progress.clone();
                let output = commands::OutputTarget {
                    log: options.log.clone(),
                    progress: progress.clone().filter(|_| method == "invoke"),
                };
                let denied_commands = record.denied_commands.for_method(method);
                self.shared.denied_commands.copy_to(denied_commands.as_ref());

                let pending = PendingCall { progress, reported_id, output, locks: Some(lock_sender), denied_commands };
                let mut call = self.shared.send(&route.to_string(), params, pending)?;
                self.wait_for_response(Some(call.id), call.response(), lock_requests, running).await
            }
            CallTransport::Http { endpoint, longest } => {
                // An HTTP call has no JSON-RPC request ID, and cannot request locks.
                let response = self.call_http(endpoint, *longest, method, params, options);
                self.wait_for_response(None, response, lock_requests, running).await
            }
        };
        self.shared.denied_commands.copy_to(record.process_denials.for_method(method).as_ref());

        match outcome {
            Ok(value) => {
                // Redact the response's sensitive values from all later output of this process.
                self.shared.log.add_secrets(&response_secrets(&value).long());
                if value.get("diagnostics").is_some() {
                    record.set_stderr_excerpt(self.shared.stderr_excerpt(&call_mark));
                }
                Ok(value)
            }
            Err(ScriptErrorKind::Refused { error, uncaught }) => {
                let mut error = Box::new(self.shared.log.redact_error(*error, &short_secrets));
                let command_excerpt = commands::take_excerpt(&mut error, &self.shared);
                let kind = self.classify_error(ScriptErrorKind::Refused { error, uncaught }, stderr_mark).await;

                // An uncaught exception is already quoted from stderr.
                if matches!(kind, ScriptErrorKind::Refused { uncaught: None, .. }) {
                    record.set_stderr_excerpt(command_excerpt.or_else(|| self.shared.stderr_excerpt(&call_mark)));
                }
                Err(kind)
            }
            // The output may explain why the user had to interrupt the call.
            Err(kind @ ScriptErrorKind::Cancelled { .. }) => {
                record.set_stderr_excerpt(self.shared.stderr_excerpt(&call_mark));
                Err(kind)
            }
            Err(kind) => Err(self.classify_error(kind, stderr_mark).await),
        }
    }

    /// Waits for the response, cancellation or the timeout.
    async fn wait_for_response(
        &self,
        id: Option<u64>,
        response: impl Future<Output = Result<Value, ScriptErrorKind>>,
        requests: mpsc::UnboundedReceiver<locking::LockRequest>,
        running: RunningCall<'_>,
    ) -> Result<Value, ScriptErrorKind> {
        let RunningCall { method, options, default_limit, record } = running;

        // The guard retires the process unless the call is marked as done below.
        let mut call = CallGuard { shared: &self.shared, id, exclusive: !self.capabilities.concurrent, done: false };

        let cancelled = async {
            options.cancel.cancelled().await;
            call.notify_cancelled();

            tokio::select! {
                () = options.wait_for_cancellation(&self.shared.log, method) => options.grace,
                grace = record.wait_for_grace_with_id(&options.deadline) => grace,
            }
        };

        // Serve the script's `lock` requests in the meantime. This future only completes when the call times out.
        let limit = options.time_limit.or(default_limit);
        let timeout = locking::serve_lock_requests(&self.shared, requests, options, limit);

        let error = tokio::select! {
            biased;
            result = response => {
                call.done = true;
                return result;
            }
            grace = cancelled => ScriptErrorKind::Cancelled { grace },
            limit = timeout => {
                let is_custom_timeout = Some(limit) != default_limit;
                self.shared.timeout_error(limit, is_custom_timeout, options.cancel.is_cancelled())
            }
        };

        // The process may be killed next, so let its commands clean up. Storing a reported ID comes first.
        if record.reported_id.as_ref().is_none_or(|id| id.get().is_none()) {
            call.stop_commands().await;
        }
        Err(error)
    }

    /// Refines an error by detecting permission errors and the uncaught exception behind an "Internal error".
    async fn classify_error(&self, kind: ScriptErrorKind, mark: u64) -> ScriptErrorKind {
        match kind {
            ScriptErrorKind::Refused { error, .. } => {
                // For an uncaught exception, the script library returns a generic error and logs the cause to stderr.
                let mut uncaught = None;
                if error.code == INTERNAL_ERROR && error.message == "Internal error" {
                    let line = self.shared.stderr.find_since(mark, parse_uncaught_error);
                    uncaught = tokio::time::timeout(UNCAUGHT_ERROR_TIMEOUT, line).await.ok();
                } else if error.code == 500 && error.message == "Internal Server Error" {
                    // `deno serve` and HTTP frameworks do the same, but without a prefix that marks the exception.
                    let parse_denial = |line: &str| PermissionDenial::find(line).map(|_| line.to_owned());
                    let line = self.shared.stderr.find_since(mark, parse_denial);
                    uncaught = tokio::time::timeout(UNCAUGHT_ERROR_TIMEOUT, line).await.ok();
                }

                // Look for Deno's permission error in the uncaught exception, or else in the error's message and data.
                let error_text = match &error.data {
                    Some(data) => format!("{}{}", error.message, format_error_data(data)),
                    None => error.message.clone(),
                };
                let Some(denied) = PermissionDenial::find(uncaught.as_deref().unwrap_or(&error_text)) else {
                    return ScriptErrorKind::Refused { error, uncaught };
                };

                let message = uncaught.unwrap_or(error.message);
                self.denial_error(denied, message, error.object)
            }
            ScriptErrorKind::Ended { ref output, .. } => {
                // Check whether an uncaught permission error terminated the process.
                let denial = output.stderr.iter().rev().find_map(|line| {
                    let message = line.strip_prefix("error: Uncaught ")?;
                    let message = message.strip_prefix("(in promise) ").unwrap_or(message);
                    Some((PermissionDenial::find(message)?, message.to_owned()))
                });
                let Some((denied, message)) = denial else { return kind };

                let object = kind.object().map(Into::into);
                self.denial_error(denied, message, object)
            }
            other => other,
        }
    }

    fn denial_error(&self, denied: PermissionDenial, mut message: String, object: Option<Box<str>>) -> ScriptErrorKind {
        if let Some(explanation) = self.dependency_grants.explain(&denied) {
            message = format!("{message}.\n\n{explanation}");
        }
        ScriptErrorKind::PermissionDenied { denied: Box::new(denied), message, object }
    }

    /// Counts a call and returns whether the process can serve it.
    ///
    /// Scripts written for one-process-per-call hosts may exit after their first call. A call that raced with that exit
    /// would have an unknown outcome, so another health check precedes the second call.
    pub(crate) async fn admit_call(&self, limit: Duration) -> bool {
        let is_second_call = self.calls.fetch_add(1, Ordering::Relaxed) == 1;
        let uses_stdio = matches!(self.channel, CallTransport::Stdio);
        if !is_second_call || !uses_stdio || self.capabilities.concurrent {
            return true;
        }

        let route = Route { member: None, method: "health" };
        let health = self.call_for_startup(route, &self.shared.health_params(), limit).await;
        if let Err(kind) = &health {
            self.shared.log.write(LogLevel::Debug, &format!("health check failed after the first call: {kind:?}"));
        }

        self.is_usable()
    }

    /// Routes output to `caller`. Returns a handle for [`release_caller`](Self::release_caller).
    pub(crate) fn attach_caller(&self, caller: Option<&Arc<dyn LogSink>>) -> u64 {
        self.shared.log.attach_caller(caller)
    }

    /// Marks a call as finished.
    pub(crate) fn release_caller(&self, number: u64) {
        self.shared.log.release_caller(number, !self.capabilities.concurrent);
    }

    /// Returns `true` if the process accepts another call.
    pub(crate) fn is_usable(&self) -> bool {
        self.shared.is_usable()
    }

    /// Sends `shutdown` and waits until the process is reaped, killing it after `grace`.
    ///
    /// A script may respond, exit, or do both in either order. Closing stdin is the last request to exit.
    pub(crate) async fn stop(&self, grace: Duration) {
        self.shared.log.reset_idle_log();

        // The HTTP contract has no shutdown request.
        if matches!(self.channel, CallTransport::Http { .. }) {
            self.shared.kill();
            self.shared.wait_for_exit().await;
            self.shared.log.log_lifecycle(LogLevel::Debug, "exited");
            return;
        }

        self.shared.commands.wait().await;

        // Let `sleep` compute the deadline, because `Instant::now() + grace` panics on overflow.
        let deadline = tokio::time::sleep(grace).deadline();

        self.shared.stopping.store(true, Ordering::SeqCst);
        let mut call = self.shared.send("shutdown", &json!({}), PendingCall::default());
        if let Ok(call) = &mut call {
            // Any response, even an error, shows that the script received the request.
            let _ = tokio::time::timeout(grace / 2, call.response()).await;
        } else {
            self.shared.kill();
        }

        let warning = format!("did not exit within {grace:?} of \"shutdown\" (`{}`); killing it", setting::STOP);
        self.shared.session.shut_down(deadline, None, |_| self.shared.log.warn(&warning)).await;

        match self.shared.wait_for_exit().await {
            ProcessExit { code: Some(0), .. } => self.shared.log.log_lifecycle(LogLevel::Debug, "exited"),
            exit => self.shared.log.log_lifecycle(LogLevel::Debug, &format!("terminated with {exit}")),
        }
    }
}

/// Returns `true` if a script's `configure` responded with an error, as opposed to timing out or crashing.
pub(crate) fn threw_in_configure(error: &ScriptErrorKind) -> bool {
    let ScriptErrorKind::NotConfigured { reason } = error else { return false };
    let is_response = matches!(**reason, ScriptErrorKind::Refused { .. } | ScriptErrorKind::PermissionDenied { .. });

    is_response && !reason.is_unanswered()
}

impl Drop for ScriptProcess {
    fn drop(&mut self) {
        self.shared.kill();
    }
}

/// Spawns Deno and starts reading its output. Without JSON-RPC, stdout is treated as log output.
async fn spawn(
    launch: &LaunchSpec,
    limits: &Limits,
    log: ScriptLog,
    watcher: Arc<Watcher>,
    uses_json_rpc: bool,
) -> Result<Arc<Connection>, ScriptErrorKind> {
    log.add_secrets(&launch.configuration.secrets);
    let command_line = launch.arguments.join(&OsString::from(" "));
    let message = format!("starting {} {}", launch.program.display(), command_line.display());
    log.log_lifecycle(LogLevel::Debug, &message);

    let mut command = Command::new(&launch.program);
    command
        .args(&launch.arguments)
        .current_dir(&launch.working_dir)
        .stdin(if uses_json_rpc { Stdio::piped() } else { Stdio::null() })
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());

    // The order matters: configured variables override inherited ones, and denials apply to both.
    launch.inherited.apply(&mut command);
    command.envs(launch.environment.iter().map(|(name, value)| (name, value)));
    launch.permissions.remove_denied_env(&mut command).await;
    share_trust(&mut command);

    let not_started =
        |error: io::Error| ScriptErrorKind::NotStarted { program: launch.program.clone(), reason: error.to_string() };
    let may_run_commands = may_run_commands(&launch.permissions);

    #[cfg(unix)]
    let channel = (uses_json_rpc && may_run_commands).then(|| channel::Channel::offer(&mut command));
    #[cfg(unix)]
    let channel = channel.transpose().map_err(not_started)?;

    let spawned = denobridge_process::children::spawn_without_terminal(command, watcher).await.map_err(not_started)?;
    launch.activity.set_pid(spawned.child.id().unwrap_or_default());
    if let Some(error) = &spawned.unwatched {
        log.warn(&format!("failed to start the process watcher; subprocesses may outlive the provider: {error}"));
    }

    let commands = commands::Commands::new(spawned.child.id().unwrap_or_default(), limits.stop);
    let connection = Connection::new(log, commands, may_run_commands);
    let process = LaunchedProcess { child: spawned.child, group: Box::new(spawned.group) };
    let messages = || decode::message_decoder(Arc::clone(&connection), limits.message_bytes);

    #[cfg(unix)]
    if let Some(channel) = channel {
        let mut process = process;
        let responses = channel.connect(&mut process.child, &connection);
        rpc::attach_reader(Arc::clone(&connection), process, responses, messages(), decode::log_decoder());
        return Ok(connection);
    }

    if uses_json_rpc {
        rpc::attach(Arc::clone(&connection), process, messages(), decode::log_decoder());
    } else if may_run_commands {
        rpc::attach(Arc::clone(&connection), process, decode::command_output_decoder(), decode::log_decoder());
    } else {
        rpc::attach(Arc::clone(&connection), process, decode::log_decoder(), decode::log_decoder());
    }
    Ok(connection)
}

/// Returns `true` if a script can start a subprocess, directly or through a native library.
fn may_run_commands(permissions: &super::Permissions) -> bool {
    ["run", "ffi"].into_iter().any(|kind| {
        let is_granted = permissions.allow.iter().any(|entry| {
            let granted = entry.split('=').next();
            granted == Some(kind) || granted == Some("all")
        });
        let is_denied = permissions.deny.iter().any(|entry| entry == kind || entry == "all");
        (permissions.all || is_granted) && !is_denied
    })
}

/// Sleeps for `limit` and returns it. Never completes for `None`.
pub(crate) async fn wait_for_timeout(limit: Option<Duration>) -> Duration {
    match limit {
        Some(limit) => {
            tokio::time::sleep(limit).await;
            limit
        }
        None => std::future::pending().await,
    }
}

/// Extracts the exception from an `uncaught error: ...` line, which the script library writes to stderr instead of
/// including the exception in the response.
fn parse_uncaught_error(line: &str) -> Option<String> {
    line.strip_prefix("uncaught error").map(|rest| rest.trim_start_matches([':', ' ']).to_owned())
}
