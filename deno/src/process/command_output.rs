//! Turns the output of a failed command, which the library sends in an error's `data`, into an excerpt.

use denobridge_core::excerpt;

use super::connection::Connection;
use crate::message::RpcError;
use crate::stderr::LineDecoder;

/// Removes the output from a redacted error, because integrations receive the rest of it. Returns the excerpt.
pub(super) fn take_excerpt(error: &mut RpcError, connection: &Connection) -> Option<String> {
    let data = error.data.as_mut()?.as_object_mut()?;
    let output = data.remove("commandOutput")?;

    let quote = |stream: &str, heading: &str| {
        // A progress bar redraws its line after a carriage return.
        let text = format!("{}\n", output[stream].as_str()?.replace('\r', "\n"));
        connection.quote_end(heading, &LineDecoder::default().push(text.as_bytes()))
    };

    let streams = [quote("stdout", excerpt::COMMAND_STDOUT), quote("stderr", excerpt::COMMAND_STDERR)];
    streams.into_iter().flatten().reduce(|stdout, stderr| format!("{stdout}\n\n{stderr}"))
}
