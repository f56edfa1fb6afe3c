//! The lifecycle of an integration: lazy startup, restarts, disabling after repeated failures, and shutdown.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::HintLine;
use denobridge_core::url::redact_urls;
use denobridge_process::rpc::Line;
use futures::future::{BoxFuture, FutureExt, Shared};
use parking_lot::Mutex;
use serde::Deserialize as _;
use serde_json::Value as Json;
use tokio::sync::Semaphore;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, timeout_at};

use super::child_log::ChildLog;
use super::failure::{Exit, Failure};
use super::incoming::{METHOD_NOT_FOUND, RpcError, excerpt};
use super::launcher::Launcher;
use super::limits::Limits;
use super::session::{Session, SessionError};
use super::subscription::{self, HookSet, Subscription};
use crate::Hook;
use crate::configuration::{FailMode, Integration};
use crate::protocol::{Action, HookResult, Initialize, ShutdownReason, Status};
use crate::redaction::KnownSecrets;

/// A client for one integration.
pub struct Client {
    setup: Arc<LaunchSettings>,
    /// The hooks that are both available and allowed by the configuration.
    allowed_hooks: HookSet,
    in_flight: Semaphore,
    lifecycle: Mutex<ClientLifecycle>,
}

/// The settings for starting a process.
struct LaunchSettings {
    integration: Arc<Integration>,
    launcher: Arc<dyn Launcher>,
    hello: Initialize,
    limits: Limits,
    log: Arc<ChildLog>,
}

struct ClientLifecycle {
    state: ClientState,
    /// The subscriptions of the most recent process.
    subscription: Option<Arc<Subscription>>,
    /// Subscribed hooks that are not implemented.
    dropped: HookSet,
    restarts: u32,
    /// The number of consecutive timeouts.
    timeouts: u32,
    warnings: Vec<String>,
    reported: BTreeSet<String>,
}

enum ClientState {
    /// Not started yet.
    Idle,
    Starting(StartupTask),
    Running(Arc<Session>),
    /// The integration receives no more hooks. A running process still receives `shutdown`.
    Disabled {
        because: Arc<Failure>,
        session: Option<Arc<Session>>,
    },
    ShutDown,
}

/// A startup task that callers share. It continues even if they stop waiting.
#[derive(Clone)]
struct StartupTask {
    outcome: Shared<BoxFuture<'static, Result<ReadyProcess, Failure>>>,
    task: AbortHandle,
}

#[derive(Clone)]
struct ReadyProcess {
    session: Arc<Session>,
    subscription: Arc<Subscription>,
}

impl Client {
    /// Creates a client without starting the process. `params` is sent with the `initialize` request.
    #[must_use]
    pub fn new(
        integration: Arc<Integration>,
        launcher: Arc<dyn Launcher>,
        params: Initialize,
        limits: Limits,
        log: Arc<dyn LogSink>,
    ) -> Arc<Self> {
        Self::with_secrets(integration, launcher, params, limits, log, KnownSecrets::default())
    }

    /// Like [`new`](Self::new), but redacts `known` from the integration's log and failures.
    pub(crate) fn with_secrets(
        integration: Arc<Integration>,
        launcher: Arc<dyn Launcher>,
        hello: Initialize,
        limits: Limits,
        log: Arc<dyn LogSink>,
        known: KnownSecrets,
    ) -> Arc<Self> {
        let lifecycle = ClientLifecycle {
            state: ClientState::Idle,
            subscription: None,
            dropped: HookSet::default(),
            restarts: 0,
            timeouts: 0,
            warnings: Vec::new(),
            reported: BTreeSet::new(),
        };

        Arc::new(Self {
            allowed_hooks: HookSet::available(&integration, &hello),
            in_flight: Semaphore::new(limits.in_flight),
            lifecycle: Mutex::new(lifecycle),
            setup: Arc::new(LaunchSettings {
                log: Arc::new(ChildLog::new(log, &integration.name, &limits, known)),
                integration,
                launcher,
                hello,
                limits,
            }),
        })
    }

    /// Returns the integration's configuration.
    #[must_use]
    pub fn integration(&self) -> &Arc<Integration> {
        &self.setup.integration
    }

    /// Redacts the short and guessed secrets of a request from the integration's later log lines and failures.
    pub(crate) fn add_secrets(&self, request: &KnownSecrets) {
        self.setup.log.known_secrets().import_scope(request);
    }

    /// Starts the integration unless it is running.
    ///
    /// # Errors
    /// Returns an error if the process cannot be spawned or does not complete `initialize`.
    pub async fn start(&self) -> Result<(), Failure> {
        self.session().await.map(drop)
    }

    /// Returns a failing result if this is a hard integration whose subscriptions cannot enforce its
    /// policy. The caller treats the result as the integration's response.
    ///
    /// Starts a hard integration to read its subscriptions. A failure to start is left for its first hook to report.
    pub async fn unenforceable(&self) -> Option<HookResult> {
        if self.setup.integration.fail_mode != FailMode::Hard {
            return None;
        }

        if self.lifecycle.lock().subscription.is_none() {
            let step = self.lifecycle.lock().next_step(&self.setup);
            if let StartupStep::Wait(startup) = step {
                let process = startup.outcome.clone().await.ok()?;
                self.lifecycle.lock().record_startup(&self.setup, &startup, Ok(process));
            }
        }

        let (cause, hint) = self.lifecycle.lock().subscription.as_ref()?.unusable_reason()?;
        let messages = vec![format!("the integration cannot be enforced: {cause}"), HintLine(hint).to_string()];
        Some(HookResult { status: Status::Fail, messages: Some(messages), ..HookResult::pass() })
    }

    /// Checks the filter against the `types` of some providers. Returns the unknown types in a hard integration's filter,
    /// and adds warnings for the other problems.
    pub(crate) fn check_filter(&self, types: &[Arc<str>]) -> Vec<String> {
        let mut lifecycle = self.lifecycle.lock();
        let Some(subscription) = lifecycle.subscription.clone() else { return Vec::new() };
        if subscription.usable_hooks().next().is_none() {
            return Vec::new();
        }

        let unknown_types = subscription.unknown_types(types);
        let is_hard = self.setup.integration.fail_mode == FailMode::Hard;
        let (errors, warnings) = if is_hard { (unknown_types, Vec::new()) } else { (Vec::new(), unknown_types) };

        for warning in warnings.into_iter().chain(subscription.excluded_hook_warnings()) {
            lifecycle.add_warning(warning);
        }
        errors
    }

    /// Returns the types in the integration's filter, or `None` if it has not declared any.
    pub(crate) fn filter_types(&self) -> Option<Vec<String>> {
        self.lifecycle.lock().subscription.as_ref()?.filter.types.clone()
    }

    /// Returns `true` if the integration has started and is called at this hook.
    pub(crate) fn subscribes(&self, hook: Hook) -> bool {
        self.lifecycle.lock().usable_hooks().any(|usable| usable == hook)
    }

    /// Returns `true` if the integration is called at this hook, or has not declared its hooks yet.
    pub(crate) fn may_subscribe(&self, hook: Hook) -> bool {
        let is_undeclared = self.lifecycle.lock().subscription.is_none();
        self.subscribes(hook) || (is_undeclared && self.allowed_hooks.contains(hook))
    }

    /// Whether the configuration, subscriptions and filter all match this event. Starts the integration if necessary.
    ///
    /// # Errors
    /// Returns an error if startup fails. The first caller receives the cause, and the others receive
    /// [`Failure::Disabled`].
    pub async fn wants(&self, hook: Hook, type_name: Option<&str>, action: Option<Action>) -> Result<bool, Failure> {
        if !self.allowed_hooks.contains(hook) {
            return Ok(false);
        }

        let cached = {
            let lifecycle = self.lifecycle.lock();
            if lifecycle.dropped.contains(hook) {
                return Ok(false);
            }
            lifecycle.subscription.clone()
        };
        if let Some(subscription) = cached {
            return Ok(subscription.matches(hook, type_name, action));
        }

        self.session().await?;
        let subscription = self.lifecycle.lock().subscription.clone();
        Ok(subscription.is_some_and(|subscription| subscription.matches(hook, type_name, action)))
    }

    /// Calls a hook with `params`, which are already encoded as JSON so that several integrations can share them.
    ///
    /// The timeout does not include the time spent waiting for the concurrency limit.
    ///
    /// # Errors
    /// Returns an error if the integration returns no valid result. See [`Failure`].
    pub async fn call(&self, hook: Hook, params: &Arc<str>) -> Result<HookResult, Failure> {
        let method = hook.method();
        let max_bytes = self.setup.limits.line;

        // The request ID is not assigned yet, so measure the request with the longest possible one.
        let bytes = Line::request(u64::MAX, method, Arc::clone(params)).size();

        // The end of the plan stage is exempt, because its event can hold a whole plan.
        if bytes > max_bytes && hook != Hook::PlanStageComplete {
            return Err(Failure::TooLong { method, bytes, limit: max_bytes });
        }

        let Ok(_permit) = self.in_flight.acquire().await else { return Err(Failure::ShutDown) };
        let mut session = self.session().await?;

        let known = self.setup.log.known_secrets();
        let timeout = self.setup.integration.timeout;
        let deadline = Instant::now() + timeout;

        // If the process exits during the call, restart it and send the request again within the same deadline.
        loop {
            let reply = session.call(method, Arc::clone(params), deadline).await;
            self.track_timeouts(&reply);

            match reply {
                Ok(Ok(result)) => return parse_hook_response(method, &result, known),
                Ok(Err(error)) if error.code == METHOD_NOT_FOUND && self.drop_hook(hook) => {
                    return Ok(HookResult::pass());
                }
                Ok(Err(error)) => {
                    let blind_spots = error.blind_spots().into();
                    return Err(Failure::Error { method, error: error.describe(known).into(), blind_spots });
                }
                Err(SessionError::TimedOut) => return Err(Failure::Timeout { method, limit: timeout }),
                Err(SessionError::ProtocolViolation(description)) => {
                    return Err(Failure::Protocol { what: description });
                }
                Err(SessionError::Exited(exit)) => session = self.restart_session(method, exit, deadline).await?,
            }
        }
    }

    /// Takes the warnings about unknown or unimplemented hooks. Each is returned only once.
    #[must_use]
    pub fn take_remarks(&self) -> Vec<String> {
        std::mem::take(&mut self.lifecycle.lock().warnings)
    }

    /// Returns `true` if the client has left its initial idle state.
    #[must_use]
    pub fn is_started(&self) -> bool {
        !matches!(self.lifecycle.lock().state, ClientState::Idle)
    }

    /// Stops the process and its descendants with `shutdown`, then SIGTERM, then SIGKILL. Pending calls can complete in
    /// the meantime. The integration cannot be restarted.
    pub async fn shutdown(&self, reason: ShutdownReason) {
        let state = std::mem::replace(&mut self.lifecycle.lock().state, ClientState::ShutDown);
        match state {
            ClientState::Running(session) | ClientState::Disabled { session: Some(session), .. } => {
                session.shutdown(reason).await;
            }
            // Aborting the task drops and kills the process.
            ClientState::Starting(start) => start.task.abort(),
            _ => {}
        }
    }

    /// Returns a replacement for a process that exited during a call.
    async fn restart_session(
        &self,
        method: &'static str,
        exit: Arc<Exit>,
        deadline: Instant,
    ) -> Result<Arc<Session>, Failure> {
        match timeout_at(deadline, self.session()).await {
            Ok(Ok(session)) => Ok(session),
            Ok(Err(Failure::ShutDown)) => Err(Failure::ShutDown),
            // Report the original crash. The restart failure is in the log.
            Ok(Err(_)) | Err(_) => Err(Failure::Crashed { method, exit, restarts: self.lifecycle.lock().restarts }),
        }
    }

    /// Returns the running process, starting one if necessary.
    async fn session(&self) -> Result<Arc<Session>, Failure> {
        loop {
            let step = self.lifecycle.lock().next_step(&self.setup);
            let startup = match step {
                StartupStep::Ready(session) => return Ok(session),
                StartupStep::Failed(failure) => return Err(failure),
                StartupStep::Wait(startup) => startup,
            };

            let outcome = startup.outcome.clone().await;
            if let Some(failure) = self.lifecycle.lock().record_startup(&self.setup, &startup, outcome) {
                return Err(failure);
            }
        }
    }

    /// Counts consecutive timeouts. A soft integration is eventually disabled, because it would delay every step for no
    /// result. A hard integration is never disabled this way, because the run cannot proceed without it.
    fn track_timeouts(&self, reply: &Result<Result<Json, RpcError>, SessionError>) {
        let mut lifecycle = self.lifecycle.lock();
        match reply {
            Err(SessionError::TimedOut) => lifecycle.timeouts += 1,
            // A crash does not affect the count.
            Err(SessionError::Exited(_)) => return,
            _ => lifecycle.timeouts = 0,
        }

        let integration = &self.setup.integration;
        let max_timeouts = integration.give_up_after;
        if integration.fail_mode == FailMode::Soft && max_timeouts > 0 && lifecycle.timeouts >= max_timeouts {
            lifecycle.disable_without_stopping(Failure::Slow { calls: max_timeouts, limit: integration.timeout });
        }
    }

    /// Stops calling an unimplemented hook. Returns `false` for a hard integration, which must fail instead.
    fn drop_hook(&self, hook: Hook) -> bool {
        if self.setup.integration.fail_mode == FailMode::Hard {
            return false;
        }

        let mut lifecycle = self.lifecycle.lock();
        lifecycle.dropped.insert(hook);
        lifecycle.add_warning(subscription::unimplemented_hook_warning(hook));
        true
    }
}

/// The next step towards a running process.
enum StartupStep {
    Ready(Arc<Session>),
    Failed(Failure),
    Wait(StartupTask),
}

impl ClientLifecycle {
    fn usable_hooks(&self) -> impl Iterator<Item = Hook> {
        self.subscription
            .iter()
            .flat_map(|subscription| subscription.usable_hooks())
            .filter(|hook| !self.dropped.contains(*hook))
    }

    /// Returns the next step, starting a process if necessary.
    fn next_step(&mut self, setup: &Arc<LaunchSettings>) -> StartupStep {
        let start = match &self.state {
            ClientState::Running(session) if !session.has_exited() => return StartupStep::Ready(Arc::clone(session)),
            ClientState::Running(session) if self.restarts < setup.limits.restarts => {
                let previous_session = Arc::clone(session);
                self.restart(setup, Some(previous_session))
            }
            ClientState::Running(session) => {
                let failure = Failure::Gone { exit: session.exit_details(), restarts: self.restarts };
                return StartupStep::Failed(self.disable(failure));
            }
            ClientState::Starting(start) => return StartupStep::Wait(start.clone()),
            ClientState::Disabled { because, .. } => {
                return StartupStep::Failed(Failure::Disabled { because: Arc::clone(because) });
            }
            ClientState::ShutDown => return StartupStep::Failed(Failure::ShutDown),
            ClientState::Idle => StartupTask::new(setup, None, Duration::ZERO),
        };

        self.state = ClientState::Starting(start.clone());
        StartupStep::Wait(start)
    }

    /// Records the startup result. Only the first caller receives a permanent failure.
    fn record_startup(
        &mut self,
        setup: &Arc<LaunchSettings>,
        start: &StartupTask,
        outcome: Result<ReadyProcess, Failure>,
    ) -> Option<Failure> {
        // Callers share the startup task, so another caller may already have recorded this outcome.
        let ClientState::Starting(current) = &self.state else { return None };
        if !current.outcome.ptr_eq(&start.outcome) {
            return None;
        }

        match outcome {
            Ok(process) => {
                if setup.integration.fail_mode == FailMode::Soft
                    && let Some(warning) = subscription::unknown_hooks_warning(&process.subscription.unknown)
                {
                    self.add_warning(warning);
                }

                self.subscription = Some(process.subscription);
                self.state = ClientState::Running(process.session);
                None
            }
            Err(failure) => {
                setup.log.log_lifecycle(LogLevel::Warn, &failure.to_string());

                // Retry a failed restart, but not a failed first start.
                let can_retry = self.restarts > 0 && self.restarts < setup.limits.restarts;
                if can_retry {
                    self.state = ClientState::Starting(self.restart(setup, None));
                    return None;
                }
                Some(self.disable(failure))
            }
        }
    }

    fn restart(&mut self, setup: &Arc<LaunchSettings>, previous_session: Option<Arc<Session>>) -> StartupTask {
        self.restarts += 1;
        StartupTask::new(setup, previous_session, setup.limits.restart_delay(self.restarts))
    }

    fn disable(&mut self, failure: Failure) -> Failure {
        self.state = ClientState::Disabled { because: Arc::new(failure.clone()), session: None };
        failure
    }

    /// Disables the integration but leaves its process running.
    fn disable_without_stopping(&mut self, failure: Failure) {
        if let ClientState::Running(session) = &self.state {
            let session = Some(Arc::clone(session));
            self.state = ClientState::Disabled { because: Arc::new(failure), session };
        }
    }

    fn add_warning(&mut self, warning: String) {
        if self.reported.insert(warning.clone()) {
            self.warnings.push(warning);
        }
    }
}

impl StartupTask {
    /// Starts a process once the previous one has exited and `delay` has elapsed.
    fn new(setup: &Arc<LaunchSettings>, previous_session: Option<Arc<Session>>, delay: Duration) -> Self {
        let setup = Arc::clone(setup);
        let task = tokio::spawn(async move {
            if let Some(session) = previous_session {
                session.wait().await;
            }
            sleep(delay).await;
            setup.start().await
        });

        let handle = task.abort_handle();
        let outcome = async move {
            match task.await {
                Ok(outcome) => outcome,
                Err(_) => Err(Failure::NotStarted { reason: "startup was cancelled".into() }),
            }
        };

        Self { outcome: outcome.boxed().shared(), task: handle }
    }
}

impl LaunchSettings {
    /// Starts a process and initializes it.
    async fn start(&self) -> Result<ReadyProcess, Failure> {
        let not_started =
            |error: std::io::Error| Failure::NotStarted { reason: redact_urls(&error.to_string()).into() };
        let params = serde_json::to_string(&self.hello).map_err(|error| not_started(error.into()))?;

        self.log.reset();
        let process = self.launcher.launch(Arc::clone(&self.integration)).await.map_err(not_started)?;
        let session = Session::new(process, Arc::clone(&self.log), &self.limits);

        let limit = self.limits.start_of(&self.integration);
        let result = session.call("initialize", params.into(), Instant::now() + limit).await;
        let response = result.map_err(|error| match error {
            SessionError::TimedOut => Failure::SilentStart { limit, last_lines: self.log.recent_stderr() },
            SessionError::Exited(exit) => Failure::Refused { reason: format!("the process {exit}").into() },
            SessionError::ProtocolViolation(description) => Failure::Protocol { what: description },
        })?;

        let available_hooks = HookSet::available(&self.integration, &self.hello);
        let subscription = Subscription::from_response(response, available_hooks, self.log.known_secrets())?;
        Ok(ReadyProcess { session: Arc::new(session), subscription: Arc::new(subscription) })
    }
}

fn parse_hook_response(method: &str, response: &Json, known: &KnownSecrets) -> Result<HookResult, Failure> {
    HookResult::deserialize(response).map_err(|error| {
        let reason = excerpt(error.to_string().as_bytes(), known);
        Failure::Protocol { what: format!("invalid response to `{method}`: {reason}").into() }
    })
}
