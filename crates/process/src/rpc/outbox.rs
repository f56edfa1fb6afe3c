//! The write queue. It accepts only whole lines, so a cancelled call never leaves a partial message in the stream.
//!
//! While the queue is empty, senders write straight to the pipe to avoid a task switch.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, IoSlice, Write};
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncWrite, AsyncWriteExt, BufWriter};
use tokio::sync::Notify;

/// An outgoing message.
pub struct Line {
    /// The request ID, if the line can be withdrawn.
    id: Option<u64>,
    head: Vec<u8>,
    params: Option<Arc<str>>,
}

impl From<Vec<u8>> for Line {
    /// Wraps an encoded message that ends with a newline.
    fn from(head: Vec<u8>) -> Self {
        Self { id: None, head, params: None }
    }
}

impl Line {
    /// Creates a request that shares its JSON-encoded `params` instead of copying them. `method` must not need
    /// escaping.
    pub fn request(id: u64, method: &str, params: Arc<str>) -> Self {
        let head = format!(r#"{{"jsonrpc":"2.0","id":{id},"method":"{method}","params":"#).into_bytes();
        Self { id: Some(id), head, params: Some(params) }
    }

    /// Returns the length in bytes, including the newline.
    pub fn size(&self) -> usize {
        self.parts().iter().map(|part| part.len()).sum()
    }

    fn parts(&self) -> [&[u8]; 3] {
        match &self.params {
            Some(params) => [&self.head, params.as_bytes(), b"}\n"],
            None => [&self.head, b"", b""],
        }
    }
}

/// Lines waiting to be written.
#[derive(Default)]
pub struct Outbox {
    queue: Mutex<Queue>,
    changed: Notify,
}

#[derive(Default)]
struct Queue {
    /// Each line, with the number of bytes already written.
    lines: VecDeque<(Line, usize)>,
    /// Whether the writer task has unwritten data, which rules out direct writes.
    busy: bool,
    /// A second, non-blocking handle to the pipe.
    pipe: Option<File>,
    closed: bool,
}

impl Outbox {
    /// Enables direct writes. If the handle cannot be cloned, the writer task writes everything.
    #[cfg(unix)]
    pub(super) fn enable_direct_writes(&self, pipe: &impl std::os::fd::AsFd) {
        self.queue.lock().pipe = pipe.as_fd().try_clone_to_owned().ok().map(File::from);
    }

    /// Writes or queues a line. Returns `false` if the outbox is closed. Only [`write`](Self::write) reports IO errors.
    pub fn send(&self, line: impl Into<Line>) -> bool {
        let line = line.into();
        let mut queue = self.queue.lock();
        if queue.closed {
            return false;
        }

        // If nothing is queued, write directly to the non-blocking pipe. The writer task handles any remainder or
        // error.
        let written = match queue.pipe.as_ref() {
            Some(mut pipe) if !queue.busy => pipe.write_vectored(&line.parts().map(IoSlice::new)).unwrap_or(0),
            _ => 0,
        };

        if written < line.size() {
            queue.lines.push_back((line, written));
            queue.busy = true;
            self.changed.notify_one();
        }
        true
    }

    /// Removes a queued [request](Line::request), so that its memory is freed even if the peer has stopped reading.
    ///
    /// Returns `false` if the request is not queued or is already partly written.
    pub fn withdraw(&self, id: u64) -> bool {
        let lines = &mut self.queue.lock().lines;
        let Some(index) = lines.iter().position(|(line, written)| line.id == Some(id) && *written == 0) else {
            return false;
        };

        lines.remove(index);
        true
    }

    /// Closes the stream once the queued lines are written.
    pub fn close(&self) {
        let mut queue = self.queue.lock();
        queue.closed = true;
        queue.pipe = None;
        self.changed.notify_one();
    }

    /// Returns `true` if [`close`](Self::close) was called.
    pub fn is_closed(&self) -> bool {
        self.queue.lock().closed
    }

    /// Writes queued lines to `stream` until the outbox is closed or a write fails.
    pub async fn write(&self, stream: impl AsyncWrite + Unpin) -> io::Result<()> {
        let mut stream = BufWriter::new(stream);
        loop {
            let (next, closed) = {
                let mut queue = self.queue.lock();
                // Stay busy until the popped line is written, so that `send` cannot overtake it with a direct write.
                queue.busy = !queue.lines.is_empty();
                (queue.lines.pop_front(), queue.closed)
            };

            match next {
                Some((line, mut already_written)) => {
                    // Skip the bytes that `send` wrote directly to the pipe.
                    for part in line.parts() {
                        stream.write_all(part.get(already_written..).unwrap_or_default()).await?;
                        already_written = already_written.saturating_sub(part.len());
                    }
                    stream.flush().await?;
                }
                None if closed => return stream.shutdown().await,
                None => self.changed.notified().await,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn withdrawn_requests_are_not_sent() {
        let outbox = Outbox::default();
        outbox.send(Line::request(1, "a", "{}".into()));
        outbox.send(Line::request(2, "b", "[1]".into()));
        outbox.send(Line::request(3, "c", "{}".into()));
        assert!(outbox.withdraw(2) && !outbox.withdraw(9));
        outbox.close();
        assert!(!outbox.send(Line::request(4, "d", "{}".into())));
        let mut written = Vec::new();
        outbox.write(&mut written).await.unwrap();
        let expected = [
            r#"{"jsonrpc":"2.0","id":1,"method":"a","params":{}}"#,
            r#"{"jsonrpc":"2.0","id":3,"method":"c","params":{}}"#,
            "",
        ];
        assert_eq!(String::from_utf8(written).unwrap(), expected.join("\n"));
    }

    #[tokio::test]
    async fn blocked_writer_releases_withdrawn_requests() {
        let outbox = Outbox::default();
        let (input, _unread) = tokio::io::duplex(10);
        let params: Arc<str> = "x".repeat(128 << 10).into();
        let calls = async {
            for id in 0..1000 {
                outbox.send(Line::request(id, "a", Arc::clone(&params)));
                tokio::task::yield_now().await;
                outbox.withdraw(id);
            }
        };
        tokio::select! {
            biased;
            () = calls => {}
            _ = outbox.write(input) => panic!("the writer should block"),
        }
        // The writer holds one line.
        assert!(Arc::strong_count(&params) <= 2, "{}", Arc::strong_count(&params));
        assert!(outbox.queue.lock().lines.is_empty());
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn direct_and_queued_writes_stay_ordered() {
        use tokio::io::AsyncReadExt;
        let (sender, mut receiver) = tokio::net::unix::pipe::pipe().unwrap();
        let outbox = Outbox::default();
        outbox.enable_direct_writes(&sender);
        // More than a pipe holds: the first lines are written directly, one partially, and the rest are queued.
        let line = |id| Line::request(id, "a", "x".repeat(30_000).into());
        assert!((0..40).all(|id| outbox.send(line(id))));
        let (partial, written) = outbox.queue.lock().lines.front().map(|(line, written)| (line.id, *written)).unwrap();
        assert!(written > 0 && !outbox.withdraw(partial.unwrap()));
        let mut text = vec![0; 8192];
        receiver.read_exact(&mut text).await.unwrap();
        // The pipe has space again, but this line must not overtake the queue.
        outbox.send(line(40));
        outbox.close();
        tokio::try_join!(outbox.write(sender), receiver.read_to_end(&mut text)).unwrap();
        assert!(text == (0..=40).flat_map(|id| line(id).parts().concat()).collect::<Vec<_>>());
    }
}
