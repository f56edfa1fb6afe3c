//! Serves the commands that a script starts with the library's `run`: logs their output, and stops them.

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::excerpt;
use serde_json::Value;
use tokio_util::task::TaskTracker;

use super::ProgressSink;
use super::connection::Connection;
use super::decode::loggable_text;
use crate::log::{LogLevel, LogSink};
use crate::message::{self, RpcError};
use crate::stderr::{self, LineDecoder};

/// The number of lines that an error shows from the start of each stream, and from its end.
const FIRST_LINES: usize = 10;
const LAST_LINES: usize = 20;
const OMISSION: &str = "… (the debug log has the other lines)";

/// The commands of a script that are being stopped.
pub(super) struct Commands {
    /// The ID of the script's process.
    script: u32,
    /// How long a command has to exit after SIGTERM.
    grace: Duration,
    stopping: TaskTracker,
}

/// Where the output of a call's commands goes.
#[derive(Clone, Default)]
pub(super) struct OutputTarget {
    pub(super) log: Option<Arc<dyn LogSink>>,
    /// Receives the lines that the user should see, instead of the log.
    pub(super) progress: Option<ProgressSink>,
}

impl Commands {
    pub(super) fn new(script: u32, grace: Duration) -> Self {
        let stopping = TaskTracker::new();

        // A closed tracker still accepts tasks, and its `wait` ends whenever it has none.
        stopping.close();
        Self { script, grace, stopping }
    }

    /// Waits until every command that is being stopped has exited or was killed.
    pub(super) async fn wait(&self) {
        self.stopping.wait().await;
    }
}

/// Handles the request `stopCommand`, and responds once the command's processes are gone.
pub(super) fn stop(connection: Arc<Connection>, id: Value, params: &Value) {
    let pid = params["pid"].as_u64().and_then(|pid| u32::try_from(pid).ok());
    let Some((pid, marker)) = pid.zip(params["marker"].as_str()).filter(|_| cfg!(unix)) else {
        let reason = "`stopCommand` requires Unix, a `pid` and a `marker`";
        connection.session.outbox.send(message::encode_error(&id, reason));
        return;
    };

    let Commands { script, grace, ref stopping } = connection.commands;
    let stopping = stopping.clone();
    let tree = super::tree::ProcessTree { script, root: pid, marker: marker.to_owned() };

    stopping.spawn(async move {
        tree.stop(grace).await;
        connection.session.outbox.send(message::encode_response(&id, None));
    });
}

/// Handles the notification `commandOutput`.
pub(super) fn log_output(connection: &Connection, params: &Value) {
    let call_id = params.get("requestId").and_then(message::parse_id);
    let target = call_id.and_then(|id| Some(connection.session.calls().get(id)?.output.clone())).unwrap_or_default();

    let is_shown = params["show"] == true;
    let level = if is_shown { LogLevel::Info } else { LogLevel::Debug };

    for line in decode_lines(connection, params["text"].as_str().unwrap_or_default()) {
        for piece in stderr::split_chunks(&connection.log.redact(&line)) {
            match &target.progress {
                Some(progress) if is_shown => progress(piece.to_owned()),
                _ => connection.log.write_to(target.log.as_ref(), level, piece),
            }
        }
    }
}

/// Removes a failed command's output from a redacted error, because integrations receive the rest of it. Returns the
/// excerpt.
pub(super) fn take_excerpt(error: &mut RpcError, connection: &Connection) -> Option<String> {
    let data = error.data.as_mut()?.as_object_mut()?;
    let output = data.remove("commandOutput")?;

    let quote = |stream: &str, heading: &str| {
        let mut lines = decode_lines(connection, output[stream].as_str()?);
        if lines.len() > FIRST_LINES + LAST_LINES {
            lines.splice(FIRST_LINES..lines.len() - LAST_LINES, [OMISSION.to_owned()]);
        }
        connection.quote(heading, &lines)
    };

    let streams = [quote("stdout", excerpt::COMMAND_STDOUT), quote("stderr", excerpt::COMMAND_STDERR)];
    streams.into_iter().flatten().reduce(|stdout, stderr| format!("{stdout}\n\n{stderr}"))
}

fn decode_lines(connection: &Connection, text: &str) -> Vec<String> {
    // A progress bar redraws its line after a carriage return.
    let text = format!("{}\n", text.replace('\r', "\n"));

    let lines = LineDecoder::default().decode(text.as_bytes());
    lines.iter().map(|line| loggable_text(connection, &line.text, line.is_truncated).into_owned()).collect()
}
