//! The `denobridge run` server, which passes requests from provider processes to the engine.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use denobridge_core::Diagnostic;
use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::Hinted;
use parking_lot::Mutex;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::{mpsc, watch};
use tokio::task::{AbortHandle, JoinHandle, JoinSet};

use super::command;
use super::dispatch::dispatch_event;
use super::endpoint::{BoxedReader, BoxedWriter, Listener};
use super::json_output::{ReportedAddress, Stream};
use super::review::PlanReviewer;
use super::stages::{Peer, StageTracker};
use super::wire::{
    ClientMessage, HANDSHAKE_TIMEOUT, HEARTBEAT_INTERVAL, HookRequest, HookResponse, MAX_LINE_BYTES, PROTOCOL_VERSION,
    PolicySettings, ProviderHello, ServerMessage, StageRequest, encode_line, secret_batches,
};
use crate::engine::{CallContext, CheckOptions, Engine, EngineOptions, Outcome, Recheck};
use crate::hooks::denial_error;
use crate::process::{Framing, Segment};
use crate::protocol::{Action, ShutdownReason};
use crate::run_state::{CommandDir, infer_operation};
use crate::{Hook, HookTiming};

/// How long to wait for providers to disconnect after the command exits.
const DISCONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A callback that prints diagnostics from the end of a stage.
pub type ReportFn = Arc<dyn Fn(&Diagnostic) + Send + Sync>;

/// Terraform's parsed JSON output, and a callback that reads all pending output into it.
pub type OutputSource = (Arc<Stream>, Arc<dyn Fn() + Send + Sync>);

/// Options for a [`Supervisor`].
pub struct SupervisorOptions {
    /// The engine's options.
    pub engine: EngineOptions,
    /// The command's arguments.
    pub arguments: Vec<String>,
    /// An unguessable authentication token.
    pub token: String,
    /// Prints diagnostics that the host cannot receive.
    pub tell: ReportFn,
    /// Terraform's JSON output, if available.
    pub stream: Option<OutputSource>,
    /// The receivers of the integrations' responses.
    pub checks: CheckOptions,
}

/// The server that runs the integrations for a whole command.
pub struct Supervisor {
    shared: Arc<ServerState>,
    tasks: Vec<JoinHandle<()>>,
    report: ReportFn,
}

/// The other end of a connection.
enum Client {
    Provider(Peer),
    Command(CommandDir),
}

struct ServerState {
    engine: Arc<Engine>,
    operation: Arc<StageTracker>,
    reviews: PlanReviewer,
    settings: PolicySettings,
    token: String,
    stream: Option<OutputSource>,
    last_connection_id: AtomicU64,
    /// The outgoing queue of each provider process.
    connections: Mutex<BTreeMap<u64, LineSender>>,
    connection_count: watch::Sender<usize>,
    /// The addresses claimed by in-flight calls.
    assigned: Mutex<AssignedAddresses>,
}

type LineSender = mpsc::UnboundedSender<Vec<u8>>;

/// Addresses by connection, provider and the number of the request.
type AssignedAddresses = HashMap<(u64, Arc<str>, u64), ReportedAddress>;

impl Supervisor {
    /// Starts listening in the run directory.
    ///
    /// # Errors
    /// Returns an error if the socket cannot be created.
    pub async fn start(options: SupervisorOptions) -> io::Result<Self> {
        let SupervisorOptions { engine, arguments, token, tell: reporter, stream, checks } = options;
        let listener = Listener::bind(&engine.run, &token).await?;

        let configuration = engine.configuration.clone();
        let engine = Engine::for_checks(engine, checks);
        let output = stream.as_ref().map(|(stream, _)| Arc::clone(stream));
        let operation = Arc::new(StageTracker::new(
            Arc::clone(&engine),
            infer_operation(None, &arguments),
            Arc::clone(&reporter),
            output.clone(),
        ));

        let shared = Arc::new(ServerState {
            reviews: PlanReviewer::new(Arc::clone(&engine), Arc::clone(&operation), Arc::clone(&reporter)),
            operation,
            engine,
            settings: PolicySettings::from(&configuration),
            token,
            stream,
            last_connection_id: AtomicU64::new(0),
            connections: Mutex::default(),
            connection_count: watch::Sender::new(0),
            assigned: Mutex::default(),
        });

        // Send general log messages through a provider, whose log the host displays. The weak reference avoids a cycle.
        let log: Arc<dyn LogSink> = Arc::new(LatestProviderLog(Arc::downgrade(&shared)));
        shared.engine.set_log(&log);

        let mut tasks = vec![tokio::spawn(accept_loop(Arc::clone(&shared), listener))];
        if let Some(stream) = output {
            // In Terraform's JSON output, the change summary marks the end of the plan stage.
            let shared = Arc::clone(&shared);
            tasks.push(tokio::spawn(async move {
                loop {
                    stream.wait_for_summary().await;
                    shared.operation.on_plan_summary().await;
                }
            }));
        }

        Ok(Self { shared, tasks, report: reporter })
    }

    /// Records that the command was refused or could not run, which explains why no provider connected.
    pub(crate) async fn mark_failed(&self) {
        self.shared.operation.mark_failed().await;
    }

    /// Handles a user interrupt.
    pub fn interrupt(&self) {
        self.shared.reviews.interrupt();
        self.shared.engine.interrupt();
    }

    /// Completes all stages, shuts down the integrations and closes the report after the command exits. Returns whether a
    /// hard integration rejected a stage.
    pub async fn finish(self) -> bool {
        let mut connection_count = self.shared.connection_count.subscribe();
        let _ = tokio::time::timeout(DISCONNECT_TIMEOUT, connection_count.wait_for(|count| *count == 0)).await;
        self.shared.drain_output().await;

        let is_rejected = self.shared.operation.finish().await;
        self.shared.engine.shutdown(ShutdownReason::Complete).await;

        if let Some(warning) = self.shared.engine.report_error() {
            (self.report)(warning);
        }

        for task in &self.tasks {
            task.abort();
        }
        is_rejected
    }
}

async fn accept_loop(shared: Arc<ServerState>, listener: Listener) {
    // Aborting this task closes every connection.
    let mut connections = JoinSet::new();

    loop {
        // Reap the tasks of closed connections.
        while connections.try_join_next().is_some() {}

        match listener.accept().await {
            Ok((reader, writer)) => {
                connections.spawn(serve_connection(Arc::clone(&shared), reader, writer));
            }
            // Retry later, since the likely cause is a temporary shortage of file descriptors.
            Err(_) => tokio::time::sleep(HEARTBEAT_INTERVAL).await,
        }
    }
}

/// Serves one provider process until it disconnects.
async fn serve_connection(shared: Arc<ServerState>, mut reader: BoxedReader, mut writer: BoxedWriter) {
    let mut framing = Framing::new(MAX_LINE_BYTES);
    let handshake = tokio::time::timeout(HANDSHAKE_TIMEOUT, shared.accept_handshake(&mut framing, &mut reader)).await;
    let peer = match handshake {
        Ok(Ok(Client::Provider(peer))) => peer,
        // A process that runs a checked command connects to the same listener, but uses its own protocol.
        Ok(Ok(Client::Command(dir))) => {
            return command::serve(&shared.reviews, dir, framing, reader, writer).await;
        }
        Ok(Err(reason)) => {
            let _ = writer.write_all(&encode_line(&ServerMessage::Refused(reason.to_string()))).await;
            let _ = writer.shutdown().await;
            return;
        }
        // The handshake timed out.
        Err(_) => return,
    };

    let (lines, queued_lines) = mpsc::unbounded_channel();
    let _ = lines.send(encode_line(&ServerMessage::Welcome));
    shared.connections.lock().insert(peer.connection, lines.clone());
    shared.connection_count.send_modify(|count| *count += 1);

    let mut writer_task = JoinSet::new();
    writer_task.spawn(write_loop(writer, queued_lines));

    // Instance hooks are cancelled when the provider disconnects.
    let mut instance_tasks = JoinSet::new();
    let mut abort_handles = HashMap::<u64, AbortHandle>::new();
    // Run-wide hooks always complete, so that a disconnection cannot discard a denial.
    let mut stage_tasks = JoinSet::new();
    let mut secrets_sent = 0;

    while let Ok(Segment::Line(text)) = framing.next(&mut reader).await {
        let Ok(message) = serde_json::from_slice::<ClientMessage>(text) else { break };

        // Reap the tasks of finished requests.
        while instance_tasks.try_join_next().is_some() || stage_tasks.try_join_next().is_some() {}

        let shared = Arc::clone(&shared);
        let peer = peer.clone();
        let request_log = |id| -> Arc<dyn LogSink> { Arc::new(RequestLog { lines: lines.clone(), id: Some(id) }) };

        match message {
            // A second handshake violates the protocol.
            ClientMessage::Hello(_) | ClientMessage::Command(_) => break,
            ClientMessage::Secrets(secrets) => shared.engine.known_secrets().import_shared(secrets),
            ClientMessage::SyncSecrets { id } => {
                for secrets in secret_batches(shared.engine.known_secrets(), &mut secrets_sent) {
                    let _ = lines.send(encode_line(&ServerMessage::Secrets(secrets)));
                }
                send_response(&lines, id, Ok(Outcome::default()));
            }
            ClientMessage::Types { id, types } => {
                let diagnostics = shared.engine.check_filters(types).await;
                send_response(&lines, id, Ok(shared.observe(Outcome { diagnostics, denied: false })));
            }
            ClientMessage::Interrupt => shared.engine.interrupt(),
            ClientMessage::Cancel { id } => {
                if let Some(task) = abort_handles.remove(&id) {
                    task.abort();
                }
            }
            ClientMessage::Ask(request) => {
                let id = request.id;
                let log = request_log(id);
                let guard = ResponseGuard::new(lines.clone(), id);
                let task =
                    instance_tasks.spawn(async move { guard.respond(shared.call_hook(&peer, *request, &log).await) });

                abort_handles.retain(|_, task| !task.is_finished());
                abort_handles.insert(id, task);
            }
            ClientMessage::Stage(stage) => {
                let log = request_log(stage.id);
                let guard = ResponseGuard::new(lines.clone(), stage.id);
                stage_tasks.spawn(async move { guard.respond(Ok(shared.handle_stage(&peer, *stage, &log).await)) });
            }
            // The provider is about to apply its first change, so the plan stage must complete now.
            ClientMessage::Changes { id } => {
                let guard = ResponseGuard::new(lines.clone(), id);
                stage_tasks.spawn(async move { guard.respond(Ok(shared.complete_plan_stage(&peer).await)) });
            }
        }
    }

    instance_tasks.shutdown().await;
    while stage_tasks.join_next().await.is_some() {}

    shared.connections.lock().remove(&peer.connection);
    shared.assigned.lock().retain(|(connection, ..), _| *connection != peer.connection);
    drop(lines);

    shared.operation.on_disconnect(&peer).await;
    shared.connection_count.send_modify(|count| *count -= 1);
    writer_task.shutdown().await;
}

/// A guard that sends a response even if the task panics.
struct ResponseGuard {
    lines: LineSender,
    id: u64,
    is_sent: bool,
}

impl ResponseGuard {
    fn new(lines: LineSender, id: u64) -> Self {
        Self { lines, id, is_sent: false }
    }

    fn respond(mut self, outcome: Result<Outcome, String>) {
        self.is_sent = true;
        send_response(&self.lines, self.id, outcome);
    }
}

impl Drop for ResponseGuard {
    fn drop(&mut self) {
        // A cancelled request needs no response.
        if !self.is_sent && std::thread::panicking() {
            send_response(
                &self.lines,
                self.id,
                Err("`denobridge run` panicked while handling the request; this is a bug in denobridge".to_owned()),
            );
        }
    }
}

fn send_response(lines: &LineSender, id: u64, outcome: Result<Outcome, String>) {
    let response = match outcome {
        Ok(outcome) => HookResponse::from_outcome(id, outcome),
        Err(error) => HookResponse { id, fault: Some(error), ..HookResponse::default() },
    };

    // Ignore send errors, since the client may have disconnected.
    let _ = lines.send(encode_line(&ServerMessage::Answer(response)));
}

async fn write_loop(mut writer: BoxedWriter, mut lines: mpsc::UnboundedReceiver<Vec<u8>>) {
    let mut heartbeat = tokio::time::interval(HEARTBEAT_INTERVAL);
    let heartbeat_line = encode_line(&ServerMessage::Beat);

    loop {
        let result = tokio::select! {
            next = lines.recv() => match next {
                Some(line) => writer.write_all(&line).await,
                None => break,
            },
            _ = heartbeat.tick() => writer.write_all(&heartbeat_line).await,
        };
        if result.is_err() {
            return;
        }
    }

    let _ = writer.shutdown().await;
}

impl ServerState {
    /// Validates the handshake and identifies the client.
    async fn accept_handshake(&self, framing: &mut Framing, reader: &mut BoxedReader) -> Result<Client, Hinted> {
        const VERSION_HINT: &str = "use the same denobridge version for the command and its providers";

        let Ok(Segment::Line(text)) = framing.next(reader).await else {
            return Err(Hinted::new("no handshake received"));
        };
        let ProviderHello { form: version, token, process, terms, command } = match serde_json::from_slice(text) {
            Ok(ClientMessage::Hello(hello)) => hello,
            Ok(ClientMessage::Command(hello)) if hello.token == self.token => {
                return Ok(Client::Command(CommandDir::new(hello.folder.into())));
            }
            _ => return Err(Hinted::new("invalid handshake").or_hint(VERSION_HINT)),
        };

        if version != PROTOCOL_VERSION {
            let message = format!(
                "expected connection protocol version {PROTOCOL_VERSION}, but the provider uses version {version}"
            );
            return Err(Hinted::new(message).or_hint(VERSION_HINT));
        }
        if token != self.token {
            return Err(Hinted::new("invalid authentication token"));
        }
        if terms != self.settings {
            return Err(Hinted::new("the provider loaded a different integration configuration")
                .or_hint("do not change the configuration file during a run"));
        }

        // Group providers by the checked command that they belong to, or else by their host process.
        let connection = self.last_connection_id.fetch_add(1, Ordering::Relaxed) + 1;
        let host = self.reviews.resolve_host(command).unwrap_or_else(|| process.unwrap_or_default().into());
        Ok(Client::Provider(Peer { connection, host }))
    }

    /// Completes the plan stage before a provider's first change, and returns any denial of the apply.
    async fn complete_plan_stage(&self, peer: &Peer) -> Outcome {
        self.drain_output().await;
        self.operation.on_before_changes(peer).await;

        // Return the denial directly, since the provider cannot read it from the run directory if saving it failed.
        match self.engine.run_dir().apply_denied() {
            Some(verdict) => Outcome { diagnostics: denial_error(&verdict).into(), denied: true },
            None => Outcome::default(),
        }
    }

    /// Handles the start or end of a provider's stage.
    async fn handle_stage(&self, peer: &Peer, stage: StageRequest, log: &Arc<dyn LogSink>) -> Outcome {
        // The review has already completed the plan stage of a command that is applying, so do not start it again.
        if stage.hook == Hook::PlanStageStart && self.reviews.is_applying(&peer.host) {
            return Outcome::default();
        }
        self.observe(self.operation.handle_stage(peer, stage, log).await)
    }

    async fn call_hook(&self, peer: &Peer, request: HookRequest, log: &Arc<dyn LogSink>) -> Result<Outcome, String> {
        let Some(mut request) = self.reviews.intercept(&peer.host, request) else { return Ok(Outcome::default()) };

        let diagnostics = self.reviews.check_reordered_deletion(&peer.host, &request).await;
        if diagnostics.has_errors() {
            return Ok(self.observe(Outcome { diagnostics, denied: true }));
        }

        let secrets = self.engine.known_secrets().with_scope(std::mem::take(&mut request.secrets));
        let plan_match = self.reviews.apply_plan_marks(peer, &mut request, &secrets);
        let address = self.resolve_address(peer, &request).await.or(plan_match.address);

        let planned_change = self.reviews.planned_change(&peer.host, &request, address.as_ref());
        let mut context = CallContext { settings: plan_match.settings.as_deref(), ..CallContext::default() };
        if address.is_none() {
            context.candidates = &plan_match.candidates;
        }
        if let Some((plan, change)) = &planned_change {
            context.unit = Some(&plan.unit);
            context.change = Some(change);

            // `pulumi up` makes a preview of its own after the checked one.
            context.recheck = request.is_provisional.then_some(Recheck::Provider);
        }

        let address = address.as_ref();
        let mut outcome =
            dispatch_event(&self.engine, &self.operation, request, &secrets, address, Some(log), context).await?;
        outcome.diagnostics.extend(diagnostics);
        Ok(self.observe(outcome))
    }

    /// Adds the diagnostics that a provider will return to the review of the run.
    fn observe(&self, outcome: Outcome) -> Outcome {
        if let Some(observer) = self.engine.observer() {
            for diagnostic in outcome.diagnostics.iter() {
                observer.add_diagnostic(diagnostic);
            }
        }
        outcome
    }

    /// Looks up the resource's address in Terraform's JSON output.
    async fn resolve_address(&self, peer: &Peer, request: &HookRequest) -> Option<ReportedAddress> {
        let (stream, _) = self.stream.as_ref()?;

        // A post hook reuses the address that was assigned to its pre hook.
        let key = (peer.connection, Arc::clone(&request.provider), request.number);
        let is_post_hook = request.hook.moment() == HookTiming::After;
        if is_post_hook && let Some(assigned) = self.assigned.lock().remove(&key) {
            return Some(assigned);
        }

        self.drain_output().await;

        // Match by action only for reads and applies, which Terraform announces before it calls the provider. A plan
        // that is repeated during the apply could otherwise claim the operation of another resource.
        let action = match request.hook {
            Hook::PreReadDataSource | Hook::PostReadDataSource => Some("read"),
            Hook::PreApply | Hook::PostApply => request.action.map(Action::protocol_name),
            _ => None,
        };

        let reported = stream.find_address(request.type_name.as_deref()?, request.resource_id.as_deref(), action)?;
        if !is_post_hook {
            self.assigned.lock().insert(key, reported.clone());
        }
        Some(reported)
    }

    /// Reads Terraform's pending output. Blocks while the consumer of this process's stdout is slow.
    async fn drain_output(&self) {
        if let Some((_, read)) = &self.stream {
            let read = Arc::clone(read);
            let _ = tokio::task::spawn_blocking(move || read()).await;
        }
    }
}

/// Forwards a request's log messages to its provider process.
struct RequestLog {
    lines: LineSender,
    id: Option<u64>,
}

impl LogSink for RequestLog {
    fn enabled(&self, _: LogLevel) -> bool {
        true
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        let fields: String = fields.iter().map(|(name, value)| format!(" {name}={value}")).collect();
        let entry = ServerMessage::Log {
            id: self.id,
            level: level.into(),
            module: module.to_owned(),
            message: format!("{message}{fields}"),
        };
        let _ = self.lines.send(encode_line(&entry));
    }
}

/// Sends general log messages to the newest provider process, whose log the host displays.
struct LatestProviderLog(std::sync::Weak<ServerState>);

impl LogSink for LatestProviderLog {
    fn enabled(&self, _: LogLevel) -> bool {
        true
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        let Some(shared) = self.0.upgrade() else { return };
        let newest = shared.connections.lock().last_key_value().map(|(_, lines)| lines.clone());
        if let Some(lines) = newest {
            RequestLog { lines, id: None }.log(level, module, message, fields);
        }
    }
}
