//! Reports the progress of downloads that take longer than a second.
//!
//! Reports go to stderr, unless the task runs inside [`report_to`]. They never go to stdout, which belongs to a plugin's
//! handshake and to a command's result.

use std::io::{self, IsTerminal as _, Write as _};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use denobridge_core::call::ProgressSink;
use parking_lot::Mutex;
use reqwest::Url;

const FIRST_REPORT_DELAY: Duration = Duration::from_secs(1);
/// The interval between progress updates on a terminal, where each update overwrites the last.
const TERMINAL_INTERVAL: Duration = Duration::from_millis(200);
/// The interval between progress updates in a log, where each update may add a line.
const LOG_INTERVAL: Duration = Duration::from_secs(5);
/// The maximum width of a progress line. A longer line could wrap, which would prevent overwriting it.
const TERMINAL_WIDTH: usize = 79;
const MEBIBYTE: f64 = 1024.0 * 1024.0;

tokio::task_local! {
    static SINK: Arc<dyn ProgressSink>;
}

static ALWAYS_STDERR: AtomicBool = AtomicBool::new(false);

/// Runs `work`, and sends the progress of its downloads to `sink`. Tasks that `work` spawns are not affected.
pub async fn report_to<T>(sink: Arc<dyn ProgressSink>, work: impl Future<Output = T>) -> T {
    SINK.scope(sink, work).await
}

/// Sends all progress to stderr, even inside [`report_to`]. The CLI uses this, since it has no Terraform or Pulumi host
/// to report progress to.
pub fn always_use_stderr() {
    ALWAYS_STDERR.store(true, Ordering::Relaxed);
}

/// Runs `work`, and reports `status` for as long as it takes.
pub async fn waiting<T>(status: &str, work: impl Future<Output = T>) -> T {
    ProgressReporter::new().report_while(|| status.to_owned(), work).await
}

enum ProgressTarget {
    Sink(Arc<dyn ProgressSink>),
    Stderr,
    Terminal,
}

struct ProgressReporter {
    destination: ProgressTarget,
    has_reported: bool,
}

impl ProgressReporter {
    fn new() -> Self {
        let destination = match SINK.try_with(Arc::clone) {
            Ok(sink) if !ALWAYS_STDERR.load(Ordering::Relaxed) => ProgressTarget::Sink(sink),
            _ if io::stderr().is_terminal() => ProgressTarget::Terminal,
            _ => ProgressTarget::Stderr,
        };
        Self { destination, has_reported: false }
    }

    async fn report_while<T>(&mut self, status: impl Fn() -> String, work: impl Future<Output = T>) -> T {
        let is_terminal = matches!(self.destination, ProgressTarget::Terminal);
        let interval = if is_terminal { TERMINAL_INTERVAL } else { LOG_INTERVAL };

        let mut work = pin!(work);
        let mut delay = FIRST_REPORT_DELAY;
        loop {
            match tokio::time::timeout(delay, &mut work).await {
                Ok(output) => return output,
                Err(_) => self.report(&status()),
            }
            delay = interval;
        }
    }

    fn report(&mut self, message: &str) {
        self.has_reported = true;
        match &self.destination {
            ProgressTarget::Sink(sink) => sink.progress(message),
            ProgressTarget::Stderr => write_stderr(&format!("{message}\n")),
            ProgressTarget::Terminal => write_stderr(&format!("\r{message:TERMINAL_WIDTH$.TERMINAL_WIDTH$}\r")),
        }
    }
}

/// Clears the progress line from the terminal, even if the download failed or was cancelled.
impl Drop for ProgressReporter {
    fn drop(&mut self) {
        if self.has_reported && matches!(self.destination, ProgressTarget::Terminal) {
            self.report("");
        }
    }
}

fn write_stderr(text: &str) {
    // A closed stderr must not fail the download.
    let _ = io::stderr().write_all(text.as_bytes());
}

/// The progress of one file.
pub(crate) struct TransferProgress {
    name: String,
    state: Mutex<TransferState>,
}

#[derive(Clone, Copy, Default)]
struct TransferState {
    received: u64,
    expected: Option<u64>,
    retries: u32,
}

impl TransferProgress {
    pub(crate) fn from_url(url: &Url) -> Self {
        let name = url.path().rsplit('/').find(|name| !name.is_empty()).or(url.host_str());
        Self { name: name.unwrap_or_default().to_owned(), state: Mutex::default() }
    }

    pub(crate) fn set_position(&self, received: u64, expected: Option<u64>) {
        let mut state = self.state.lock();
        state.received = received;
        state.expected = expected;
    }

    pub(crate) fn record_retry(&self) {
        let mut state = self.state.lock();
        *state = TransferState { retries: state.retries + 1, ..TransferState::default() };
    }

    /// Runs `download`, which updates this transfer, and reports its progress.
    pub(crate) async fn track<T, E>(&self, download: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let mut reporter = ProgressReporter::new();
        let output = reporter.report_while(|| self.status_line(), download).await?;

        if reporter.has_reported {
            let size = format_mebibytes(self.state.lock().received);
            reporter.report(&format!("Downloaded {size} MiB: {}", self.name));
        }
        Ok(output)
    }

    /// Formats the progress message. The file name comes last, because a terminal may truncate the line.
    fn status_line(&self) -> String {
        let TransferState { received, expected, retries } = *self.state.lock();
        let total = expected.map(|total| format!(" of {}", format_mebibytes(total))).unwrap_or_default();
        let retry = if retries > 0 { format!(" (retry {retries})") } else { String::new() };

        format!("Downloading {}{total} MiB{retry}: {}", format_mebibytes(received), self.name)
    }
}

fn format_mebibytes(bytes: u64) -> String {
    format!("{:.1}", bytes as f64 / MEBIBYTE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_shows_progress_without_credentials() {
        let transfer =
            TransferProgress::from_url(&Url::parse("https://user:secret@host/files/a.zip?signature=secret").unwrap());
        transfer.set_position(3 << 19, Some(40 << 20));
        assert_eq!(transfer.status_line(), "Downloading 1.5 of 40.0 MiB: a.zip");
        transfer.record_retry();
        assert_eq!(transfer.status_line(), "Downloading 0.0 MiB (retry 1): a.zip");
    }
}
