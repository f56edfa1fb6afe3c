//! Run reports, with one JSON line per event and per response.
//!
//! All provider processes append to `RUN.jsonl` in the configured directory. Each line is a single write, so lines never
//! interleave. `RUN.html` is a self-contained page generated from those lines.

mod fingerprint;
mod history;
mod html;
mod limits;
mod request;
mod rows;
#[cfg(test)]
mod tests;

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once, OnceLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use denobridge_core::Diagnostic;
use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::Hinted;
use denobridge_process::files::write_atomically;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::{Map, Value as Json};

use crate::Hook;
use crate::configuration::{DynamicMode, ValueMode};
use crate::protocol::{Run, Status};
use crate::redaction::View;
use crate::run_state::RunFolder;

pub(crate) use html::escape_html;
pub(crate) use limits::ValueLimits;
use request::request_id;
pub(crate) use request::{RequestKind, next_request_number};

/// The text of the page until a process exits and renders the report.
const UNFINISHED_REASON: &str = "The run is in progress, or a process ended before it could write this page.";

/// An integration's response and its effect.
#[derive(Debug)]
pub(crate) struct ResponseRecord<'a> {
    pub(crate) run: &'a Run,
    pub(crate) hook: Hook,
    /// The request number of the event.
    pub(crate) request: u64,
    /// The label of the resource or stage.
    pub(crate) subject: &'a str,
    pub(crate) integration: &'a str,
    /// The status of the response, or `None` if the call failed.
    pub(crate) status: Option<Status>,
    pub(crate) effect: &'static str,
    pub(crate) messages: &'a [String],
    pub(crate) metadata: Option<&'a Map<String, Json>>,
    pub(crate) duration: Duration,
}

/// This process's writer for the run report.
pub(crate) struct ReportWriter {
    run_id: Arc<str>,
    path: PathBuf,
    file: Mutex<Option<File>>,
    /// Guards [`Self::begin_page`], which must not run again for a line that arrives after [`Self::close`].
    page_start: Once,
    /// The first write error.
    error: OnceLock<Diagnostic>,
    has_warned: AtomicBool,
    log: Arc<dyn LogSink>,
}

impl ReportWriter {
    /// Prepares the report of `run` in `dir`. The first write creates the file.
    pub(crate) fn new(dir: &Path, run: &RunFolder, log: Arc<dyn LogSink>) -> Self {
        Self {
            run_id: Arc::clone(run.id()),
            path: dir.join(format!("{}.jsonl", run.id())),
            file: Mutex::default(),
            page_start: Once::new(),
            error: OnceLock::new(),
            has_warned: AtomicBool::new(false),
            log,
        }
    }

    pub(crate) fn append_event(&self, hook: Hook, request: u64, subject: &str, params: &impl Serialize) {
        #[derive(Serialize)]
        struct Line<'a, P> {
            kind: &'static str,
            time: f64,
            hook: Hook,
            request: String,
            subject: &'a str,
            params: &'a P,
        }

        self.write(&Line { kind: "event", time: unix_time(), hook, request: request_id(request), subject, params });
    }

    pub(crate) fn append_response(&self, response: &ResponseRecord<'_>) {
        #[derive(Serialize)]
        struct Line<'a> {
            kind: &'static str,
            time: f64,
            hook: Hook,
            request: String,
            run: &'a str,
            seq: u64,
            subject: &'a str,
            integration: &'a str,
            status: Option<Status>,
            effect: &'static str,
            messages: &'a [String],
            #[serde(skip_serializing_if = "Option::is_none")]
            metadata: Option<&'a Map<String, Json>>,
            duration_ms: f64,
        }

        let line = Line {
            kind: "answer",
            time: unix_time(),
            hook: response.hook,
            request: request_id(response.request),
            run: &response.run.id,
            seq: response.run.seq,
            subject: response.subject,
            integration: response.integration,
            status: response.status,
            effect: response.effect,
            messages: response.messages,
            metadata: response.metadata,
            // Round to whole microseconds.
            duration_ms: (response.duration.as_secs_f64() * 1e6).round() / 1e3,
        };
        self.write(&line);
    }

    /// Closes the file and renders the HTML page. The last process to exit renders the final version.
    pub(crate) fn close(&self) {
        let was_open = self.file.lock().take().is_some();
        if was_open && let Err(error) = self.write_page() {
            self.record_error(&self.page_path(), &error);

            // The page of a process that exited earlier would look complete, but lack the last events.
            if self.write_incomplete_page(&format!("denobridge failed to write this page: {error}.")).is_err() {
                let _ = fs::remove_file(self.page_path());
            }
        }

        // The host accepts no diagnostics at this point.
        if let Some(warning) = self.take_warning() {
            self.log.log(LogLevel::Warn, "report", &warning.summary, &[]);
        }
    }

    /// Returns the first write error, as a warning.
    pub(crate) fn error(&self) -> Option<&Diagnostic> {
        self.error.get()
    }

    /// Like [`error`](Self::error), but returns the warning only once.
    pub(crate) fn take_warning(&self) -> Option<Diagnostic> {
        let warning = self.error()?;
        if self.has_warned.swap(true, Ordering::Relaxed) {
            return None;
        }
        Some(warning.clone())
    }

    /// Replaces the page atomically.
    fn write_page(&self) -> io::Result<()> {
        let file = File::open(&self.path)?;
        let page = html::render(BufReader::new(file))?;
        write_atomically(&self.page_path(), page.as_bytes())
    }

    /// Marks the page as incomplete, in case this process is killed.
    ///
    /// This also detects an unwritable page while the host still accepts diagnostics.
    fn begin_page(&self) {
        if let Err(error) = self.write_incomplete_page(UNFINISHED_REASON) {
            self.record_error(&self.page_path(), &error);
        }
    }

    fn write_incomplete_page(&self, reason: &str) -> io::Result<()> {
        let page = html::render_incomplete(&self.run_id, reason);
        write_atomically(&self.page_path(), page.as_bytes())
    }

    fn page_path(&self) -> PathBuf {
        self.path.with_extension("html")
    }

    fn record_error(&self, path: &Path, error: &io::Error) {
        self.error.get_or_init(|| {
            let summary = format!("integrations: failed to write the report {}: {error}", path.display());
            Diagnostic::warning(
                summary,
                Hinted::new("The report for this run is incomplete.")
                    .or_hint("set `report` to a writable directory with free space")
                    .to_string(),
            )
        });
    }

    fn write(&self, line: &impl Serialize) {
        if let Err(error) = self.try_write(line) {
            self.record_error(&self.path, &error);
        }
    }

    fn try_write(&self, line: &impl Serialize) -> io::Result<()> {
        let mut bytes = serde_json::to_vec(line)?;
        bytes.push(b'\n');

        let mut guard = self.file.lock();
        let file = match &mut *guard {
            Some(file) => file,
            None => guard.insert(open_private(&self.path)?),
        };

        self.page_start.call_once(|| self.begin_page());
        file.write_all(&bytes)
    }
}

/// Returns the name of an event's subject in the report.
///
/// `label` can contain attribute values, so a restricted report derives the name from `params` instead.
pub(crate) fn event_subject(label: &str, view: &View<'_>, params: &impl Serialize) -> String {
    if view.values != ValueMode::None && view.attributes.is_none() && view.dynamic == DynamicMode::Walk {
        return label.to_owned();
    }

    let params = serde_json::to_value(params).unwrap_or_default();
    let resource = &params["resource"];
    if let Some(address) = resource["address"].as_str() {
        return address.to_owned();
    }

    // Stage events have no resource.
    let Some(type_name) = resource["type"].as_str() else { return label.to_owned() };
    match resource["id"].as_str() {
        Some(id) => format!("{type_name} {id}"),
        None => type_name.to_owned(),
    }
}

/// Opens the file with owner-only permissions, because it contains state.
fn open_private(path: &Path) -> io::Result<File> {
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir)?;
    }

    let mut options = OpenOptions::new();
    options.create(true).append(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}

/// Returns the seconds since the Unix epoch, rounded to milliseconds.
fn unix_time() -> f64 {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    (since_epoch.as_secs_f64() * 1e3).round() / 1e3
}
