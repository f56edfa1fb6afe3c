//! The client that forwards a provider's hook calls to `denobridge run`.
//!
//! The server sends a heartbeat every second, even while integrations are busy. If the heartbeats stop or the connection
//! closes, all requests fail and hard integrations deny.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use denobridge_core::Diagnostics;
use denobridge_core::call::LogSink;
use denobridge_core::hinted::Hinted;
use denobridge_process::rpc::{CallTable, Outbox};
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::Value as Json;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::OnceCell;
use tokio::time::MissedTickBehavior;

use super::endpoint::{BoxedReader, Endpoint};
use super::wire::{
    ClientMessage, HEARTBEAT_INTERVAL, HookRequest, HookResponse, MAX_LINE_BYTES, PROTOCOL_VERSION, PolicySettings,
    ProviderHello, ServerMessage, StageRequest, encode_line, secret_batches,
};
use crate::configuration::Configuration;
use crate::engine::{HookCall, Outcome, Recipients, ScopedProvider};
use crate::process::{Framing, Segment};
use crate::protocol::{Counts, HostKind};
use crate::redaction::{KnownSecrets, View};
use crate::run_state::{CommandDir, HostProcess, is_test_command};

/// The environment variable that sets the `denobridge run` connection and heartbeat timeout, in seconds.
pub const PATIENCE: &str = "DENOBRIDGE_RUN_TIMEOUT";

/// A provider's client for `denobridge run`.
pub(crate) struct RemoteEngine {
    endpoint: Endpoint,
    configuration: Arc<Configuration>,
    known: KnownSecrets,
    /// The unique name of the host process, if known.
    process: Option<String>,
    kind: HostKind,
    /// Whether the host runs `terraform test`.
    is_test: bool,
    /// The connection and heartbeat timeout.
    timeout: Duration,
    /// The result of connecting on first use.
    connection: OnceCell<Result<Arc<Connection>, Hinted>>,
}

struct Connection {
    outbox: Outbox,
    /// The number of secrets sent to the server so far. The lock is held while a request is queued, so that the request
    /// cannot overtake the secrets needed to redact it.
    secrets_sent: Mutex<usize>,
    known: KnownSecrets,
    pending: Mutex<PendingRequests>,
    /// The log for messages that belong to no request.
    log: OnceLock<Arc<dyn LogSink>>,
}

type PendingRequests = CallTable<HookResponse, Hinted, Option<Arc<dyn LogSink>>>;

impl RemoteEngine {
    /// Creates a client that connects on first use and forwards new secrets from `known`.
    pub(crate) fn new(
        endpoint: Endpoint,
        configuration: Arc<Configuration>,
        known: KnownSecrets,
        host: &HostProcess,
        kind: HostKind,
        timeout: Duration,
    ) -> Self {
        let process = host.name();
        let is_test = is_test_command(&host.program().unwrap_or_default(), host.arguments());
        Self { endpoint, configuration, known, process, kind, is_test, timeout, connection: OnceCell::new() }
    }

    /// Calls an instance hook. An error means that no integration was called.
    pub(crate) async fn call_hook<P: Serialize>(
        &self,
        call: &HookCall<'_>,
        report_view: Option<View<'_>>,
        params: impl Fn(&View<'_>) -> P,
    ) -> Result<Outcome, Hinted> {
        let EventPayloads { messages, views, report } = self.build_payloads(call, report_view, params);

        // Skip the round trip if neither an integration nor the report receives the event.
        if views.is_empty() && report.is_none() {
            return Ok(Outcome::default());
        }

        let build_message = |id| {
            ClientMessage::Ask(Box::new(HookRequest {
                id,
                hook: call.hook,
                run: call.run.clone(),
                host: call.host.clone(),
                provider: scoped_provider(call).address.into(),
                number: call.number,
                type_name: call.type_name.map(Into::into),
                resource_id: call.id.map(str::to_owned),
                action: call.action,
                label: call.label.as_str().to_owned(),
                secrets: call.secrets.map(KnownSecrets::export_scope).unwrap_or_default(),
                repeated: call.repeated,
                is_provisional: call.context.recheck.is_some(),
                unset: call.context.unset.cloned().unwrap_or_default(),
                messages,
                views,
                report,
            }))
        };

        self.request(call.log, build_message).await?.into_outcome()
    }

    /// Builds one payload per distinct view and assigns the recipients.
    fn build_payloads<P: Serialize>(
        &self,
        call: &HookCall<'_>,
        report_view: Option<View<'_>>,
        params: impl Fn(&View<'_>) -> P,
    ) -> EventPayloads {
        let mut messages = Vec::new();
        let mut distinct_views = Vec::new();
        let mut payload_index = |view| {
            if let Some(index) = distinct_views.iter().position(|other| *other == view) {
                return index;
            }

            messages.push(serde_json::to_value(params(&view)).unwrap_or_default());
            distinct_views.push(view);
            distinct_views.len() - 1
        };

        let mut views = Vec::new();
        for integration in &self.configuration.integrations {
            if call.is_allowed_for(integration) {
                let index = payload_index(View::from(&**integration));
                views.push((Arc::clone(&integration.name), index));
            }
        }

        let report = report_view.map(payload_index);
        EventPayloads { messages, views, report }
    }

    /// Reports the start or end of a provider's stage.
    pub(crate) async fn report_stage(&self, call: &HookCall<'_>, counts: Option<Counts>) -> Result<Outcome, Hinted> {
        let build_message = |id| {
            ClientMessage::Stage(Box::new(StageRequest {
                id,
                hook: call.hook,
                run: call.run.clone(),
                host: call.host.clone(),
                provider: scoped_provider(call).address.into(),
                sample_types: scoped_provider(call).types.to_vec(),
                counts,
                is_test: self.is_test,
                unit: call.context.unit.cloned().unwrap_or_default(),
            }))
        };

        self.request(call.log, build_message).await?.into_outcome()
    }

    /// Sends this process's new secrets and receives those of the others.
    ///
    /// A provider does this before it responds to the host, so a secret is registered before the host can pass it on.
    pub(crate) async fn sync_secrets(&self) {
        // A connection failure is permanent: no event can be sent after it, and the next hook reports it.
        let _ = self.request(None, |id| ClientMessage::SyncSecrets { id }).await;
    }

    /// Waits until integrations have checked the whole plan.
    pub(crate) async fn await_plan_check(&self) -> Result<Outcome, Hinted> {
        self.request(None, |id| ClientMessage::Changes { id }).await?.into_outcome()
    }

    /// Returns the warnings about filters that match none of `types`.
    pub(crate) async fn check_filters(&self, types: Vec<Arc<str>>) -> Diagnostics {
        if !self.endpoint.checks_filters {
            return Diagnostics::new();
        }

        let response = self.request(None, |id| ClientMessage::Types { id, types }).await;
        match response.and_then(HookResponse::into_outcome) {
            Ok(outcome) => outcome.diagnostics,
            // The next hook reports a connection failure.
            Err(_) => Diagnostics::new(),
        }
    }

    /// Forwards an interrupt. Pulumi's stop requests are ignored, because it sends one after every deployment.
    pub(crate) fn interrupt(&self) {
        if self.kind == HostKind::Terraform
            && let Some(Ok(connection)) = self.connection.get()
        {
            connection.send(&ClientMessage::Interrupt);
        }
    }

    pub(crate) async fn close(&self) {
        if let Some(Ok(connection)) = self.connection.get() {
            connection.outbox.close();
        }
    }

    async fn request(
        &self,
        log: Option<&Arc<dyn LogSink>>,
        message: impl FnOnce(u64) -> ClientMessage,
    ) -> Result<HookResponse, Hinted> {
        // Connect on first use. A failure is cached, so later requests fail without another attempt.
        let connection =
            self.connection.get_or_init(|| self.connect_with_timeout()).await.as_ref().map_err(Hinted::clone)?;
        if let Some(log) = log {
            // The first log also receives the messages that belong to no request.
            let _ = connection.log.set(Arc::clone(log));
        }

        // The guard cancels the request if this future is dropped before the response arrives.
        let (id, response) = connection.pending.lock().insert(log.cloned())?;
        let _cancel_guard = CancelGuard { connection, id };

        let line = encode_line(&message(id));
        if line.len() > MAX_LINE_BYTES {
            return Err(Hinted::new(format!(
                "the request to `denobridge run` is {} bytes, which exceeds the limit of {MAX_LINE_BYTES}",
                line.len()
            )));
        }

        // Send any new secrets first, so that the server can redact them while it handles the request.
        {
            let mut cursor = connection.secrets_sent.lock();
            for secrets in secret_batches(&self.known, &mut cursor) {
                connection.send(&ClientMessage::Secrets(secrets));
            }
            connection.outbox.send(line);
        }

        response.await.map_err(|_| Hinted::new("no response from `denobridge run`"))?
    }

    async fn connect_with_timeout(&self) -> Result<Arc<Connection>, Hinted> {
        let result = match tokio::time::timeout(self.timeout, self.connect()).await {
            Ok(result) => result,
            Err(_) => Err(timeout_error(format!("timed out after {}s", self.timeout.as_secs()))),
        };
        result.map_err(|error| error.context("failed to connect to `denobridge run`"))
    }

    async fn connect(&self) -> Result<Arc<Connection>, Hinted> {
        let (mut reader, mut writer) = self.endpoint.connect().await.map_err(|error| error.to_string())?;

        // The server refuses a provider whose protocol version, token or policy settings differ from its own.
        let hello = ProviderHello {
            form: PROTOCOL_VERSION,
            token: self.endpoint.token.clone(),
            process: self.process.clone(),
            terms: PolicySettings::from(&*self.configuration),
            command: Some(CommandDir::from_env().map(|dir| dir.name()).unwrap_or_default()),
        };
        writer.write_all(&encode_line(&ClientMessage::Hello(hello))).await.map_err(|error| error.to_string())?;

        let mut framing = Framing::new(MAX_LINE_BYTES);
        loop {
            let segment = framing.next(&mut reader).await.map_err(|error| error.to_string())?;
            let Segment::Line(line) = segment else { return Err(Hinted::new("connection closed")) };

            match serde_json::from_slice(line).map_err(|error| error.to_string())? {
                ServerMessage::Welcome => break,
                // A refusal is plain text, because every version of denobridge must be able to read it.
                ServerMessage::Refused(reason) => return Err(Hinted::from_rendered(&reason)),
                _ => {}
            }
        }

        let connection = Arc::new(Connection {
            outbox: Outbox::default(),
            secrets_sent: Mutex::default(),
            known: self.known.clone(),
            pending: Mutex::new(CallTable::new(1)),
            log: OnceLock::new(),
        });

        let writer_connection = Arc::clone(&connection);
        tokio::spawn(async move { writer_connection.outbox.write(writer).await });
        tokio::spawn(read_loop(Arc::clone(&connection), reader, framing, self.timeout));
        Ok(connection)
    }
}

fn timeout_error(message: String) -> Hinted {
    Hinted::new(message).or_hint(format!("set {PATIENCE} to a larger number of seconds"))
}

fn scoped_provider<'a>(call: &HookCall<'a>) -> ScopedProvider<'a> {
    match call.recipients {
        Recipients::ForProvider(provider) => provider,
        Recipients::Named(_) => ScopedProvider { address: "", types: &[] },
    }
}

/// An event's payloads, one per view.
struct EventPayloads {
    messages: Vec<Json>,
    /// The payload index for each integration.
    views: Vec<(Arc<str>, usize)>,
    /// The payload index for the report.
    report: Option<usize>,
}

/// Cancels a pending request when dropped.
struct CancelGuard<'c> {
    connection: &'c Connection,
    id: u64,
}

impl Drop for CancelGuard<'_> {
    fn drop(&mut self) {
        if self.connection.pending.lock().remove(self.id) {
            self.connection.send(&ClientMessage::Cancel { id: self.id });
        }
    }
}

impl Connection {
    fn send(&self, message: &ClientMessage) {
        // Sending needs no error handling, because `read_loop` fails all pending requests if the connection is lost.
        self.outbox.send(encode_line(message));
    }

    fn close(&self, reason: Hinted) {
        self.pending.lock().close(reason.context("lost the connection to `denobridge run`"));
    }

    fn handle_message(&self, message: ServerMessage) {
        match message {
            ServerMessage::Answer(response) => {
                self.pending.lock().complete(response.id, Ok(response));
            }
            ServerMessage::Log { id, level, module, message } => {
                let request_log = id.and_then(|id| self.pending.lock().get(id)?.clone());
                if let Some(log) = request_log.as_ref().or_else(|| self.log.get()) {
                    log.log(level.into(), &module, &message, &[]);
                }
            }
            ServerMessage::Secrets(secrets) => self.known.import_shared(secrets),
            ServerMessage::Welcome | ServerMessage::Refused(_) | ServerMessage::Beat => {}
        }
    }
}

async fn read_loop(connection: Arc<Connection>, mut reader: BoxedReader, mut framing: Framing, timeout: Duration) {
    let mut heartbeat = tokio::time::interval(HEARTBEAT_INTERVAL);
    heartbeat.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut missed = 0;

    let reason = loop {
        let segment = tokio::select! {
            segment = framing.next(&mut reader) => segment,
            _ = heartbeat.tick() => {
                // Count ticks instead of elapsed time, because the user may have suspended both processes.
                missed += 1;
                if missed > timeout.as_secs().max(1) {
                    break timeout_error(format!("no heartbeat received for {}s", timeout.as_secs()));
                }
                continue;
            }
        };
        missed = 0;

        match segment {
            Ok(Segment::Line(line)) => match serde_json::from_slice(line) {
                Ok(message) => connection.handle_message(message),
                Err(error) => break Hinted::new(format!("invalid message: {error}")),
            },
            Ok(Segment::Cut(_)) => break Hinted::new(format!("a message exceeds the limit of {MAX_LINE_BYTES} bytes")),
            Ok(Segment::End) => break Hinted::new("connection closed"),
            Err(error) => break Hinted::new(format!("read failed: {error}")),
        }
    };

    connection.close(reason);
}
