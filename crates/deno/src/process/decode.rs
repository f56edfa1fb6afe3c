//! Decodes a script's output streams into messages and log lines.

use super::connection::Connection;
use crate::error::{PartialResponse, ScriptErrorKind};
use crate::frames::{Frame, FrameDecoder};
use crate::log::{LevelParser, LogLevel};
use crate::message;
use crate::stderr::LineDecoder;
use std::borrow::Cow;
use std::sync::Arc;

/// Returns a decoder for JSON-RPC messages of at most `limit` bytes.
pub(super) fn message_decoder(shared: Arc<Connection>, limit: usize) -> impl FnMut(&Connection, &[u8]) {
    let mut decoder = FrameDecoder::new(limit).with_response_predicate(move |value| shared.is_pending_response(value));

    move |shared, bytes| {
        if !bytes.is_empty() {
            for frame in decoder.push(bytes) {
                dispatch_frame(frame, shared, limit);
            }
            // Store any unfinished response, so that a timeout or exit error can quote it.
            shared.set_partial_response(partial_response(&decoder));
            return;
        }

        // An empty slice means EOF. Report a response that was cut off as incomplete rather than malformed.
        let truncated = partial_response(&decoder);
        let mut frames = decoder.finish();
        if truncated.is_some() {
            frames.retain(|frame| !matches!(frame, Frame::Malformed { .. }));
        }
        shared.set_partial_response(truncated);

        for frame in frames {
            dispatch_frame(frame, shared, limit);
        }
    }
}

fn partial_response(decoder: &FrameDecoder) -> Option<Box<PartialResponse>> {
    let excerpt = decoder.partial_excerpt()?;
    let object = decoder.partial_object_id();
    Some(Box::new(PartialResponse { excerpt, object }))
}

fn dispatch_frame(frame: Frame, shared: &Connection, limit: usize) {
    match frame {
        Frame::Value(value) => {
            for message in message::parse_messages(value) {
                shared.handle_message(message);
            }
        }
        Frame::Stray(line) => shared.handle_stray_line(&line),
        Frame::Malformed { line, reason, head, object } => {
            shared.handle_malformed_message(&line, reason, &head, object)
        }
        Frame::TooLarge { object } => {
            shared.close(ScriptErrorKind::TooLarge { limit, object: object.map(Into::into) });
            shared.kill();
        }
    }
}

pub(super) fn log_decoder() -> impl FnMut(&Connection, &[u8]) {
    let mut lines = LineDecoder::default();
    let mut levels = LevelParser::default();

    move |shared, bytes| {
        for line in lines.decode(bytes) {
            let (level, text) = levels.parse_line(&line.text);
            let text = loggable_text(shared, text, line.is_truncated);

            // Scripts often pass a command's stdout to `console.log`, so errors do not quote that either.
            shared.handle_log_line(level, &text, !levels.is_informational());
        }
    }
}

/// Returns a decoder for the stdout of a script that may run commands. Errors never quote this output, because a command
/// may print a new secret.
pub(super) fn command_output_decoder() -> impl FnMut(&Connection, &[u8]) {
    let mut lines = LineDecoder::default();

    move |shared, bytes| {
        for line in lines.decode(bytes) {
            let text = loggable_text(shared, &line.text, line.is_truncated);
            let is_quotable = false;
            shared.handle_log_line(LogLevel::Debug, &text, is_quotable);
        }
    }
}

/// Keeps only the start of a truncated line, because its end can hold a part of a secret that is too short to recognize.
pub(super) fn loggable_text<'t>(shared: &Connection, text: &'t str, is_truncated: bool) -> Cow<'t, str> {
    if is_truncated { shared.excerpt(text).into() } else { text.into() }
}
