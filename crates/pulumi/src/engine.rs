//! A non-blocking client for the engine's log service, which connects on first use.
//!
//! Every line is redacted before it is truncated and queued.
//!
//! One task drains a bounded queue. When the queue is full, lines are dropped and their count is reported later.
//! Blocking could deadlock, because the engine may be waiting for the call that is logging.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use denobridge_core::call::{LogLevel, LogSink, ProgressSink};
use denobridge_core::cty::Value;
use denobridge_core::mask::Secrets;
use denobridge_core::schema::Block;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tonic::transport::{Channel, Endpoint};

use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::engine_client::EngineClient;
use crate::proto::pulumirpc::{LogRequest, LogSeverity};
use crate::redactor::Redactor;

/// The maximum number of queued lines.
const QUEUE_CAPACITY: usize = 1280;

/// The part of the queue that only warnings and errors may use, so that a burst of other lines cannot displace them.
const RESERVED_CAPACITY: usize = 256;

/// The timeout for connecting and for sending one line. A line that times out is dropped.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);

/// Longer messages are truncated to this many bytes. The engine accepts 400 MiB, but terminals cannot display that.
const MAX_LOG_BYTES: usize = 64 << 10;

/// The engine's log. Cloning gives another handle to the same queue.
#[derive(Clone)]
pub(crate) struct EngineLog {
    inner: Arc<Inner>,
    redactor: Redactor,
}

struct Inner {
    address: Mutex<Option<String>>,
    queue: mpsc::Sender<LogMessage>,
    dropped: AtomicU64,
    /// Whether the engine's command line shows debug lines.
    shows_debug: AtomicBool,
    /// Warnings already reported, by URN and message.
    warned: Mutex<HashSet<(String, String)>>,
}

enum LogMessage {
    Line(LogRequest),
    Flush(oneshot::Sender<()>),
}

impl EngineLog {
    /// Creates a log that connects once it has an address and a message. Requires a Tokio runtime.
    #[must_use]
    pub(crate) fn new(address: Option<String>) -> Self {
        let (queue, items) = mpsc::channel(QUEUE_CAPACITY);
        let inner = Arc::new(Inner {
            address: Mutex::new(address),
            queue,
            dropped: AtomicU64::new(0),
            shows_debug: AtomicBool::new(false),
            warned: Mutex::default(),
        });

        tokio::spawn(LogWorker { inner: Arc::downgrade(&inner), connection: None }.run(items));
        Self { inner, redactor: Redactor::default() }
    }

    /// Returns a handle that also redacts the short secrets of one operation.
    pub(crate) fn for_operation(&self) -> Self {
        Self { inner: Arc::clone(&self.inner), redactor: self.redactor.for_operation() }
    }

    /// Records whether the engine shows debug lines.
    pub(crate) fn set_shows_debug(&self, shows_debug: bool) {
        self.inner.shows_debug.store(shows_debug, Ordering::Relaxed);
    }

    /// Sets the engine's address.
    pub(crate) fn set_address(&self, address: &str) {
        if !address.is_empty() {
            *self.inner.address.lock() = Some(address.to_owned());
        }
    }

    /// Returns the engine's address, if there is an engine.
    pub(crate) fn address(&self) -> Option<String> {
        self.inner.address.lock().clone().filter(|address| !address.is_empty())
    }

    /// Registers the secrets in these properties for redaction.
    pub(crate) fn learn(&self, properties: &PropertyMap) {
        self.redactor.add_properties(properties);
    }

    /// Registers the sensitive parts of a value for redaction.
    pub(crate) fn learn_value(&self, block: &Block, value: &Value) {
        self.redactor.add(&Secrets::of(block, value));
    }

    /// Registers the sensitive attributes of raw state for redaction.
    pub(crate) fn register_state_secrets(&self, block: &Block, stored: &serde_json::Value) {
        let mut secrets = Secrets::default();
        secrets.add_stored(block, stored);
        self.redactor.add(&secrets);
    }

    /// Redacts all known secrets from the text.
    #[must_use]
    pub(crate) fn masked(&self, text: &str) -> String {
        self.redactor.redact(text)
    }

    /// Logs a line for a resource, or for the whole stack if the URN is empty.
    pub(crate) fn line(&self, severity: LogSeverity, urn: &str, message: impl Into<String>) {
        self.send(severity, urn, message.into(), false);
    }

    /// Logs a warning once per resource. Providers repeat their warnings on each of a deployment's validations and
    /// plans.
    pub(crate) fn warn_once(&self, urn: &str, message: impl Into<String>) {
        self.log_once(LogSeverity::Warning, urn, message.into());
    }

    pub(crate) fn log_once(&self, severity: LogSeverity, urn: &str, message: String) {
        let is_new = self.inner.warned.lock().insert((urn.to_owned(), message.clone()));
        if is_new {
            self.line(severity, urn, message);
        }
    }

    /// Resets warning deduplication at the end of a deployment.
    pub(crate) fn forget_warnings(&self) {
        self.inner.warned.lock().clear();
    }

    /// Replaces the message in the resource's status column.
    pub(crate) fn status(&self, urn: &str, message: impl Into<String>) {
        self.send(LogSeverity::Info, urn, message.into(), true);
    }

    fn send(&self, severity: LogSeverity, urn: &str, message: String, ephemeral: bool) {
        let mut message = self.masked(&message);
        if message.len() > MAX_LOG_BYTES {
            let end = (0..=MAX_LOG_BYTES).rev().find(|end| message.is_char_boundary(*end)).unwrap_or_default();
            let rest = message.len() - end;
            message.truncate(end);
            message.push_str(&format!("… ({rest} more bytes)"));
        }

        let request = LogRequest { severity: severity.into(), message, urn: urn.to_owned(), stream_id: 0, ephemeral };
        let is_urgent = matches!(severity, LogSeverity::Warning | LogSeverity::Error);
        let has_room = is_urgent || self.inner.queue.capacity() > RESERVED_CAPACITY;

        if !has_room || self.inner.queue.try_send(LogMessage::Line(request)).is_err() {
            self.inner.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Waits up to `limit` for queued lines to be sent.
    pub(crate) async fn flush(&self, limit: Duration) {
        let (sender, receiver) = oneshot::channel();
        let flushed = async {
            if self.inner.queue.send(LogMessage::Flush(sender)).await.is_ok() {
                let _ = receiver.await;
            }
        };

        // The task continues sending after a timeout.
        let _ = tokio::time::timeout(limit, flushed).await;
    }

    /// Returns a log and status line for calls about one resource.
    #[must_use]
    pub(crate) fn about(&self, urn: &str) -> Arc<ResourceLog> {
        let engine = Self { inner: Arc::clone(&self.inner), redactor: self.redactor.for_provider_log() };
        Arc::new(ResourceLog { engine, urn: urn.into() })
    }
}

struct LogWorker {
    inner: std::sync::Weak<Inner>,
    connection: Option<(String, EngineClient<Channel>)>,
}

impl LogWorker {
    async fn run(mut self, mut items: mpsc::Receiver<LogMessage>) {
        while let Some(item) = items.recv().await {
            match item {
                LogMessage::Line(request) => {
                    self.deliver(request).await;
                    self.report_dropped().await;
                }
                LogMessage::Flush(done) => {
                    // The caller may have timed out.
                    let _ = done.send(());
                }
            }
        }
    }

    async fn report_dropped(&mut self) {
        let Some(inner) = self.inner.upgrade() else { return };
        let dropped = inner.dropped.swap(0, Ordering::Relaxed);
        drop(inner);

        if dropped > 0 {
            self.deliver(LogRequest {
                severity: LogSeverity::Warning.into(),
                message: format!("dropped {dropped} log lines because the Pulumi engine's log queue was full"),
                ..LogRequest::default()
            })
            .await;
        }
    }

    /// Sends one line. Errors are ignored, because logging must never fail an operation.
    async fn deliver(&mut self, request: LogRequest) {
        let response = tokio::time::timeout(SEND_TIMEOUT, async {
            let client = self.client().await?;
            client.log(authorized(request, std::env::var("PULUMI_RPC_TOKEN").ok())).await.ok()
        })
        .await;

        // After an error or a timeout, reconnect for the next line.
        if !matches!(response, Ok(Some(_))) {
            self.connection = None;
        }
    }

    async fn client(&mut self) -> Option<&mut EngineClient<Channel>> {
        let inner = self.inner.upgrade()?;
        let address = inner.address.lock().clone()?;

        if self.connection.as_ref().is_none_or(|(connected, _)| *connected != address) {
            let endpoint = Endpoint::from_shared(format!("http://{address}")).ok()?;
            let channel = endpoint.connect().await.ok()?;
            self.connection = Some((address, EngineClient::new(channel)));
        }

        self.connection.as_mut().map(|(_, client)| client)
    }
}

/// Adds the engine's token, without which it rejects a call under `PULUMI_GRPC_AUTH=require`.
fn authorized<T>(message: T, token: Option<String>) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    if let Some(token) = token
        && let Ok(value) = format!("Bearer {token}").parse()
    {
        request.metadata_mut().insert("authorization", value);
    }
    request
}

/// The engine's log for one resource.
pub(crate) struct ResourceLog {
    engine: EngineLog,
    urn: Arc<str>,
}

impl LogSink for ResourceLog {
    /// The engine filters debug lines itself and does not report its log level.
    fn enabled(&self, level: LogLevel) -> bool {
        level >= LogLevel::Debug
    }

    fn shows_debug(&self) -> bool {
        self.engine.inner.shows_debug.load(Ordering::Relaxed)
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        let severity = match level {
            LogLevel::Trace | LogLevel::Debug => LogSeverity::Debug,
            LogLevel::Info => LogSeverity::Info,
            // An error line would mark the resource as failed even if the call succeeds. Failures use the gRPC status.
            LogLevel::Warn | LogLevel::Error => LogSeverity::Warning,
        };

        let mut line = format!("[{module}] {message}");
        for (name, value) in fields {
            line.push_str(&format!(" {name}={value}"));
        }
        self.engine.line(severity, &self.urn, line);
    }
}

impl ProgressSink for ResourceLog {
    fn progress(&self, message: &str) {
        self.engine.status(&self.urn, message);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // The test never yields, so the queue is not drained.
    #[test]
    fn sends_the_token_of_the_engine() {
        assert_eq!(authorized((), Some("a-b".into())).metadata().get("authorization").unwrap(), "Bearer a-b");
        assert!(authorized((), None).metadata().is_empty());
    }

    #[tokio::test]
    async fn burst_leaves_room_for_warnings() {
        let log = EngineLog::new(None);
        let dropped_after = |severity, count| {
            (0..count).for_each(|_| log.send(severity, "", "line".to_owned(), false));
            log.inner.dropped.swap(0, Ordering::Relaxed)
        };

        assert!(dropped_after(LogSeverity::Info, 2 * QUEUE_CAPACITY) > 0);
        assert_eq!(dropped_after(LogSeverity::Warning, 100), 0);
        assert_eq!(dropped_after(LogSeverity::Error, 100), 0);
    }
}
