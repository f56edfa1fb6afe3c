//! Prints a script's requests, responses, logs, diagnostics and plans.

use std::collections::VecDeque;
use std::io::Write;

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::cty::Value;
use denobridge_core::diagnostics::{Diagnostic, Diagnostics, Severity};
use denobridge_core::planning::Action;
use denobridge_core::url::redact_urls;
use denobridge_framework::host::{Exchange, Observer, Plan, ResourceHost};
use denobridge_script_provider::generic::traffic;
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value as Json;

use super::redactor::Redactor;
use super::style::Style;
use super::{diff, display};

/// How many lines of the HTTP log are kept for a step that fails.
const MAX_KEPT_REQUESTS: usize = 20;

/// How much a [`Printer`] shows. Each level includes the previous one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verbosity {
    /// Results and diagnostics.
    Results,
    /// The script's logs, and the requests and responses of the methods that it defines.
    Methods,
    /// Every request and response, the HTTP log, and the start and end of each process.
    Script,
    /// Terraform protocol requests.
    Protocol,
}

/// Writes all output to a single stream, which preserves its order.
pub(crate) struct Printer {
    out: Mutex<Box<dyn Write + Send>>,
    style: Style,
    verbosity: Verbosity,
    redactor: Mutex<Redactor>,
    /// The methods that the script library answers itself.
    library_methods: Mutex<Vec<&'static str>>,
    /// The lines of a request that the script may not implement. They are printed with the next output.
    pending_call: Mutex<Vec<String>>,
    /// The latest lines of the HTTP log.
    requests: Mutex<VecDeque<String>>,
    /// An additional destination for requests and responses.
    record: Option<Mutex<Box<dyn Write + Send>>>,
}

impl Printer {
    pub(crate) fn new(out: Box<dyn Write + Send>, style: Style, verbosity: Verbosity) -> Self {
        Self {
            out: Mutex::new(out),
            style,
            verbosity,
            redactor: Mutex::default(),
            library_methods: Mutex::new(vec!["hashContents", "validate"]),
            pending_call: Mutex::default(),
            requests: Mutex::default(),
            record: None,
        }
    }

    /// Notes that the script does not define `method`, although the library answers it.
    pub(crate) fn add_library_method(&self, method: &'static str) {
        self.library_methods.lock().push(method);
    }

    pub(crate) fn redactor(&self) -> MutexGuard<'_, Redactor> {
        self.redactor.lock()
    }

    /// Redacts the secrets seen so far.
    pub(crate) fn redact(&self, text: &str) -> String {
        self.redactor().redact_text(text)
    }

    /// Formats a value, also redacting secrets that were copied into its unmarked parts.
    pub(crate) fn format_value(&self, value: &Value) -> String {
        self.shorten(&display::format_untruncated(value))
    }

    /// Redacts text before truncating it, because a truncated secret is no longer recognized.
    fn shorten(&self, text: &str) -> String {
        display::truncate(&self.redactor().redact_value(text))
    }

    /// Also writes requests and responses to `record`, in the format of `TF_LOG=JSON`.
    pub(crate) fn with_recording(self, record: Box<dyn Write + Send>) -> Self {
        Self { record: Some(Mutex::new(record)), ..self }
    }

    fn write_record(&self, message: &str, fields: &[(&str, &str)]) {
        let Some(record) = &self.record else { return };

        let mut line = serde_json::Map::new();
        line.insert("@module".to_owned(), traffic::MODULE.into());
        line.insert("@message".to_owned(), message.into());
        for &(name, value) in fields {
            line.insert(name.to_owned(), value.into());
        }

        // Ignore write errors, because stopping here could leave a partially created object behind.
        let _ = writeln!(record.lock(), "{}", Json::Object(line));
    }

    fn write_line(&self, text: &str) {
        let mut out = self.out.lock();
        // Ignore errors such as a closed pipe, because stopping here could leave a partially created object behind.
        for line in self.pending_call.lock().drain(..) {
            let _ = writeln!(out, "{line}");
        }
        let _ = writeln!(out, "{text}");
        let _ = out.flush();
    }

    /// Returns the lines of a request or response: the first after `prefix`, and the rest indented.
    fn format_block(&self, prefix: &str, text: &str) -> Vec<String> {
        let prefixes = std::iter::once(prefix).chain(std::iter::repeat("    "));
        prefixes.zip(text.lines()).map(|(prefix, line)| self.style.cyan(&format!("{prefix}{line}"))).collect()
    }

    /// Prints the heading of a step.
    pub(crate) fn heading(&self, title: &str) {
        self.write_line("");
        self.write_line(&self.style.bold(&format!("── {title}")));
    }

    pub(crate) fn print_line(&self, text: &str) {
        self.write_line(text);
    }

    pub(crate) fn note(&self, text: &str) {
        self.write_line(&format!("  {text}"));
    }

    pub(crate) fn success(&self, text: &str) {
        self.write_line(&self.style.green(&format!("✓ {text}")));
    }

    pub(crate) fn failure(&self, text: &str) {
        self.write_line(&self.style.red(&format!("✗ {}", redact_urls(text))));
    }

    pub(crate) fn blank_line(&self) {
        self.write_line("");
    }

    /// Prints the planned action on one machine-readable line, then each change.
    pub(crate) fn print_plan(&self, resource: &ResourceHost<'_>, plan: &Plan) {
        self.write_line(&format!("plan: {}", plan.action));
        if plan.action == Action::Replace && plan.requires_replace.is_empty() {
            self.note("the object is tainted by a failed create and must be replaced");
        }

        let before = match &plan.before {
            Some(before) => resource.marked(&before.value),
            None => Value::null(resource.schema().implied_type()),
        };
        let after = resource.marked(&plan.after);
        self.print_changes(&before, &after, &plan.requires_replace);
    }

    /// Prints the differences between two marked values.
    pub(crate) fn print_changes(&self, before: &Value, after: &Value, replacing: &[denobridge_core::cty::Path]) {
        for change in diff::attribute_changes(before, after) {
            let forces_replacement = replacing.iter().any(|path| change.path.steps().starts_with(path.steps()));
            let comment = if forces_replacement { "  # forces replacement" } else { "" };
            let values = change.render(|value| self.shorten(value));
            let path = self.redactor().format_path(&change.path);
            let text = format!("  {} {path} = {values}{comment}", change.sign);

            let styled = match change.sign {
                '+' => self.style.green(&text),
                '-' => self.style.red(&text),
                _ => self.style.yellow(&text),
            };
            self.write_line(&styled);
        }
    }

    /// Prints the values that were unknown in the plan.
    pub(crate) fn print_computed(&self, planned: &Value, actual: &Value) {
        for change in diff::attribute_changes(planned, actual) {
            if change.sign != '-' {
                let path = self.redactor().format_path(&change.path);
                self.write_line(&format!("    {path} = {}", self.shorten(&change.after)));
            }
        }
    }

    pub(crate) fn diagnostics(&self, diagnostics: &Diagnostics) {
        for diagnostic in diagnostics {
            self.diagnostic(diagnostic);
        }
    }

    pub(crate) fn diagnostic(&self, diagnostic: &Diagnostic) {
        let label = match diagnostic.severity {
            Severity::Error => self.style.red("error:"),
            Severity::Warning => self.style.yellow("warning:"),
        };
        let summary = self.redact(&diagnostic.summary);
        let location =
            if diagnostic.attribute.is_root() { String::new() } else { format!(" (at {})", diagnostic.attribute) };
        self.write_line(&format!("{label} {summary}{location}"));

        for line in self.redact(&diagnostic.detail).lines() {
            let indent = if line.is_empty() { "" } else { "  " };
            self.write_line(&format!("{indent}{line}"));
        }
    }

    /// Returns the lines of the HTTP log that were not printed, and forgets them.
    pub(crate) fn take_requests(&self) -> Vec<String> {
        self.requests.lock().drain(..).collect()
    }

    /// Prints a line of the HTTP log.
    pub(crate) fn print_request(&self, line: &str) {
        self.write_line(&self.style.dim(&format!("  │ {}", self.redact(line))));
    }

    fn log_request(&self, line: &str) {
        if self.verbosity >= Verbosity::Script {
            return self.print_request(line);
        }

        let mut requests = self.requests.lock();
        if requests.len() == MAX_KEPT_REQUESTS {
            requests.pop_front();
        }
        requests.push_back(line.to_owned());
    }

    fn log_traffic(&self, message: &str, fields: &[(&str, &str)]) {
        let mut redacted = Vec::new();
        for &(name, value) in fields {
            let value = match name {
                "script" | "method" | "milliseconds" => value.to_owned(),
                _ => self.redactor().redact(value),
            };
            redacted.push((name, value));
        }
        let fields: Vec<_> = redacted.iter().map(|(name, value)| (*name, value.as_str())).collect();

        self.write_record(message, &fields);
        if let Some(line) = traffic::TrafficLine::parse(message, &fields) {
            self.print_traffic(line);
        }
    }

    fn print_traffic(&self, message: traffic::TrafficLine<'_>) {
        let shows_all = self.verbosity >= Verbosity::Script;

        match message {
            traffic::TrafficLine::Call { method, .. } | traffic::TrafficLine::Response { method, .. }
                if !shows_all && self.library_methods.lock().contains(&method) => {}
            traffic::TrafficLine::Call { method, params } => {
                let lines = self.format_block(&format!("  → {method} "), &display::format_json(params));
                if !shows_all && traffic::OPTIONAL_METHODS.contains(&method) {
                    self.pending_call.lock().extend(lines);
                } else {
                    self.write_line(&lines.join("\n"));
                }
            }
            traffic::TrafficLine::Progress { told: progress, .. } => {
                self.write_line(&self.style.dim(&format!("  … {}", progress.trim_end())));
            }
            traffic::TrafficLine::Response { result, milliseconds, .. } => {
                let text = format!("{} {}", display::format_json(result), format_duration(milliseconds));
                self.write_line(&self.format_block("  ← ", &text).join("\n"));
            }
            traffic::TrafficLine::Unimplemented { .. } if !shows_all => self.pending_call.lock().clear(),
            traffic::TrafficLine::Unimplemented { method } => {
                self.write_line(&self.style.dim(&format!("  · {method} is not implemented (optional)")));
            }
            traffic::TrafficLine::Failure { method, error, milliseconds } => {
                let summary = error.lines().next().unwrap_or_default();
                let text = format!("  ✗ {method}: {summary} {}", format_duration(milliseconds));
                self.write_line(&self.style.red(&text));
            }
        }
    }
}

fn format_duration(milliseconds: &str) -> String {
    format!("({milliseconds} ms)")
}

impl LogSink for Printer {
    fn enabled(&self, _: LogLevel) -> bool {
        true
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        if module == traffic::HTTP_MODULE {
            return self.log_request(message);
        }
        if self.verbosity == Verbosity::Results {
            return;
        }
        if module == traffic::MODULE {
            return self.log_traffic(message, fields);
        }
        if level == LogLevel::Trace && self.verbosity < Verbosity::Protocol {
            return;
        }
        if fields.contains(&traffic::PROCESS_EVENT) && self.verbosity < Verbosity::Script {
            return;
        }

        let text = format!("  │ {}", self.redact(message));
        let styled = if level >= LogLevel::Warn { self.style.yellow(&text) } else { self.style.dim(&text) };
        self.write_line(&styled);
    }
}

impl Observer for Printer {
    fn asking(&self, exchange: &Exchange) {
        for (_, value) in &exchange.sent {
            self.redactor().record_secrets(value);
        }

        if self.verbosity < Verbosity::Protocol {
            return;
        }

        self.write_line(&self.style.dim(&format!("  » {}", exchange.procedure)));
        for (name, value) in &exchange.sent {
            self.write_line(&self.style.dim(&format!("      {name}: {}", self.format_value(value))));
        }
    }

    fn answered(&self, exchange: &Exchange) {
        for (_, value) in &exchange.received {
            self.redactor().record_secrets(value);
        }

        if self.verbosity < Verbosity::Protocol {
            return;
        }

        let duration = format_duration(&exchange.duration.as_millis().to_string());
        self.write_line(&self.style.dim(&format!("  « {} {duration}", exchange.procedure)));
        for (name, value) in &exchange.received {
            self.write_line(&self.style.dim(&format!("      {name}: {}", self.format_value(value))));
        }
    }
}
