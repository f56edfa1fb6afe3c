//! Decodes a script's output streams into messages and log lines.

use super::shared::Shared;
use crate::error::{Begun, ScriptErrorKind};
use crate::frames::{Frame, Framer};
use crate::log::Levels;
use crate::message;
use crate::stderr::Lines;
use std::sync::Arc;

/// A decoder for JSON-RPC messages of at most `limit` bytes.
pub(super) fn messages(shared: Arc<Shared>, limit: usize) -> impl FnMut(&Shared, &[u8]) {
    let mut framer = Framer::new(limit).awaiting(move |value| shared.awaits(value));
    move |shared, bytes| {
        if !bytes.is_empty() {
            framer.push(bytes).into_iter().for_each(|frame| dispatch(frame, shared, limit));
            return shared.set_unfinished(unfinished(&framer));
        }
        // Report a response that EOF truncated as incomplete rather than malformed.
        let truncated = unfinished(&framer);
        let mut frames = framer.finish();
        frames.retain(|frame| truncated.is_none() || !matches!(frame, Frame::Broken { .. }));
        shared.set_unfinished(truncated);
        frames.into_iter().for_each(|frame| dispatch(frame, shared, limit));
    }
}

fn unfinished(framer: &Framer) -> Option<Box<Begun>> {
    framer.unfinished().map(|excerpt| Box::new(Begun { excerpt, object: framer.unfinished_object() }))
}

fn dispatch(frame: Frame, shared: &Shared, limit: usize) {
    match frame {
        Frame::Value(value) => message::messages(value).into_iter().for_each(|message| shared.message(message)),
        Frame::Stray(line) => shared.stray(&line),
        Frame::Broken { line, reason, head, object } => shared.broken(&line, reason, &head, object),
        Frame::TooLarge { object } => {
            shared.close(ScriptErrorKind::TooLarge { limit, object: object.map(Into::into) });
            shared.kill();
        }
    }
}

/// A decoder for log output.
pub(super) fn log_lines() -> impl FnMut(&Shared, &[u8]) {
    let (mut lines, mut levels) = (Lines::default(), Levels::default());
    move |shared, bytes| {
        for line in lines.push(bytes) {
            let (level, text) = levels.of(&line);
            shared.stderr_line(level, text);
        }
    }
}
