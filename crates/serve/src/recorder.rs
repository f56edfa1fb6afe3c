//! Appends the calls of this process to a recording file.

use std::fs::{File, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use denobridge_core::Provider;
use denobridge_core::provider::Layered;
use denobridge_core::recording::Recorder;
use denobridge_package_support::identity::{PluginIdentity, VERSION};
use denobridge_pulumi::REPLACEMENT_ORDER_ENV_VAR;
use denobridge_terraform::recording::Recording as RecordingLayer;
use serde_json::json;
use thiserror::Error;

/// The environment variable that enables recording and specifies the file.
pub(crate) const RECORD: &str = "DENOBRIDGE_RECORD";

/// The environment variable that limits the size of the recording, in bytes.
pub const MAX_BYTES: &str = "DENOBRIDGE_RECORD_MAX_BYTES";

/// The default size limit.
pub const DEFAULT_MAX_BYTES: u64 = 1 << 30;

/// An error while starting a recording.
#[derive(Debug, Error)]
pub enum RecordError {
    /// The file cannot be written.
    #[error("failed to open the {RECORD} file {}: {reason}", path.display())]
    File {
        /// The recording file.
        path: PathBuf,
        /// The underlying error.
        #[source]
        reason: io::Error,
    },
    /// The size limit is invalid.
    #[error("invalid {MAX_BYTES}: expected a positive integer, found {0:?}")]
    Limit(String),
}

/// Creates a recorder for `tool` and `plugin` if `RECORD` is set.
///
/// # Errors
/// Fails if the file is not writable or the size limit is invalid.
pub fn from_environment(tool: &str, plugin: Option<&PluginIdentity>) -> Result<Option<Arc<Recorder>>, RecordError> {
    let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty());
    let Some(path) = variable(RECORD) else { return Ok(None) };

    let max_bytes = match variable(MAX_BYTES) {
        None => DEFAULT_MAX_BYTES,
        Some(limit) => {
            let limit = limit.to_string_lossy().into_owned();
            limit.parse().ok().filter(|bytes| *bytes > 0).ok_or(RecordError::Limit(limit))?
        }
    };

    recorder(Path::new(&path), max_bytes, tool, plugin).map(Some)
}

/// Creates a recorder that appends to `path` until the file reaches `max_bytes`.
///
/// # Errors
/// The file cannot be written.
pub fn recorder(
    path: &Path,
    max_bytes: u64,
    tool: &str,
    plugin: Option<&PluginIdentity>,
) -> Result<Arc<Recorder>, RecordError> {
    let file = open_private(path).map_err(|reason| RecordError::File { path: path.to_owned(), reason })?;

    let path = path.to_owned();
    let has_failed = AtomicBool::new(false);
    // Several processes can append to the same file, so each labels its lines with a random ID.
    let process = format!("{:016x}", rand::random::<u64>());
    let recorder = Recorder::new(process, move |line| {
        // A recording error must not fail the operation, so only print a warning, and only once.
        if let Err(error) = append_line(&file, line, max_bytes)
            && !has_failed.swap(true, Ordering::Relaxed)
        {
            eprintln!("denobridge: the recording {} is incomplete: {error}", path.display());
        }
    });

    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
    let plugin = plugin.map(|PluginIdentity { name, version }| json!({"name": name, "version": version}));
    let fields = serde_json::Map::from_iter([
        ("denobridge".to_owned(), VERSION.into()),
        ("tool".to_owned(), tool.into()),
        ("at_unix".to_owned(), now.into()),
        ("plugin".to_owned(), json!(plugin)),
    ]);
    recorder.note("process", fields);

    // A replay must use the same replacement order to make the same provider calls.
    if let Ok(order) = std::env::var(REPLACEMENT_ORDER_ENV_VAR) {
        recorder.note("replacement-order", [("order".to_owned(), order.into())].into_iter().collect());
    }

    Ok(Arc::new(recorder))
}

/// Opens the file with owner-only permissions. Secrets are redacted, but other values may be private too.
fn open_private(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    // Windows cannot lock a file that is open only for appending.
    options.create(true).read(true).append(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}

/// Appends a whole line under a lock, because several processes share the file.
fn append_line(file: &File, line: &str, max_bytes: u64) -> io::Result<()> {
    file.lock()?;
    let result = file.metadata().and_then(|metadata| {
        if metadata.len().saturating_add(line.len() as u64) > max_bytes {
            return Err(io::Error::other(format!("the file would exceed the {MAX_BYTES} limit of {max_bytes} bytes")));
        }
        (&*file).write_all(line.as_bytes())
    });

    file.unlock()?;
    result
}

/// Wraps the provider in the recording layer, if there is a recorder.
#[must_use]
pub fn recorded(provider: Arc<dyn Provider>, recorder: Option<&Arc<Recorder>>) -> Arc<dyn Provider> {
    match recorder {
        Some(recorder) => Arc::new(Layered(RecordingLayer::new(provider, Arc::clone(recorder)))),
        None => provider,
    }
}
