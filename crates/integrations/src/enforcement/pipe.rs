//! Forwards a command's output and parses its JSON events.
//!
//! Terraform prints a start event before it calls a provider, so a hook can drain the pipe to find that event. This requires
//! non-blocking reads and works only on Unix. Elsewhere, the command inherits stdout.

use std::io;
use std::process::Command;
use std::sync::Arc;

use crate::supervisor::OutputSource;
#[cfg(unix)]
use crate::supervisor::Stream;

#[cfg(unix)]
pub(super) use unix::Pipe;

/// A callback that returns the text to forward in place of an output line.
pub(super) type LineFilter = Box<dyn Fn(&str) -> Option<String> + Send>;

#[cfg(unix)]
mod unix {
    use std::io::{ErrorKind, PipeReader, PipeWriter, Read as _, Write as _};

    use parking_lot::Mutex;
    use rustix::event::{PollFd, PollFlags, poll};
    use rustix::fs::{OFlags, fcntl_getfl, fcntl_setfl};

    use super::*;

    /// The size of the read buffer.
    const CHUNK_SIZE: usize = 64 << 10;

    /// Longer lines are forwarded but not parsed.
    const MAX_LINE_BYTES: usize = 16 << 20;

    /// The output of a command.
    pub(in super::super) struct Pipe {
        reader: Arc<PipeReader>,
        writer: PipeWriter,
        stream: Arc<Stream>,
        state: Arc<Mutex<PipeState>>,
    }

    #[derive(Default)]
    struct PipeState {
        /// The current incomplete line.
        line: Vec<u8>,
        /// Whether the current line exceeds `MAX_LINE_BYTES`.
        is_too_long: bool,
        /// Whether writing to stdout failed. Further output is then discarded, but the command keeps running, since
        /// it may be applying changes.
        write_failed: bool,
        /// Whether the pipe is closed.
        is_closed: bool,
        filter: Option<LineFilter>,
    }

    impl Pipe {
        pub(in super::super) fn new() -> io::Result<Option<Self>> {
            let (reader, writer) = io::pipe()?;
            fcntl_setfl(&reader, fcntl_getfl(&reader)? | OFlags::NONBLOCK)?;

            let pipe = Self { reader: Arc::new(reader), writer, stream: Arc::default(), state: Arc::default() };
            pipe.spawn_forwarder()?;
            Ok(Some(pipe))
        }

        /// Returns the parsed output, and a callback that drains the pipe.
        pub(in super::super) fn source(&self) -> OutputSource {
            let reader = Arc::clone(&self.reader);
            let stream = Arc::clone(&self.stream);
            let state = Arc::clone(&self.state);
            let drain = move || read_available(&reader, &stream, &state);

            (Arc::clone(&self.stream), Arc::new(drain))
        }

        /// Connects the command's stdout to the pipe.
        pub(in super::super) fn attach(&self, command: &mut Command) -> io::Result<()> {
            command.stdout(self.writer.try_clone()?);
            Ok(())
        }

        /// Forwards the output of a command that has exited.
        pub(in super::super) async fn drain(&self) {
            let (_, read) = self.source();
            let _ = tokio::task::spawn_blocking(move || read()).await;
        }

        /// Passes all further lines through `filter`.
        pub(in super::super) fn set_line_filter(&self, filter: LineFilter) {
            self.state.lock().filter = Some(filter);
        }

        /// Spawns a thread that forwards output until EOF.
        fn spawn_forwarder(&self) -> io::Result<()> {
            let reader = Arc::clone(&self.reader);
            let state = Arc::clone(&self.state);
            let (_, drain) = self.source();

            std::thread::Builder::new().name("output".into()).spawn(move || {
                while !state.lock().is_closed {
                    // The read that follows detects any error.
                    let _ = poll(&mut [PollFd::new(&*reader, PollFlags::IN)], None);
                    drain();
                }
            })?;
            Ok(())
        }
    }

    /// Forwards and parses the available output.
    fn read_available(mut reader: &PipeReader, stream: &Stream, state: &Mutex<PipeState>) {
        let mut state = state.lock();
        let mut chunk = vec![0; CHUNK_SIZE];

        while !state.is_closed {
            match reader.read(&mut chunk) {
                Ok(0) => state.is_closed = true,
                Ok(count) => {
                    let bytes = state.feed(&chunk[..count], stream);
                    let mut stdout = io::stdout().lock();
                    if !state.write_failed {
                        state.write_failed = stdout.write_all(&bytes).and_then(|()| stdout.flush()).is_err();
                    }
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => return,
                Err(_) => state.is_closed = true,
            }
        }
    }

    impl PipeState {
        /// Parses the complete lines, and returns the output to forward.
        fn feed(&mut self, bytes: &[u8], stream: &Stream) -> Vec<u8> {
            // Without a filter, output is forwarded without waiting for the end of the line.
            let mut output = if self.filter.is_some() { Vec::new() } else { bytes.to_vec() };

            for fragment in bytes.split_inclusive(|byte| *byte == b'\n') {
                if !self.is_too_long {
                    self.line.extend_from_slice(fragment);
                }

                // A filter needs each line in full, so the length limit applies only without one.
                if self.line.len() > MAX_LINE_BYTES && self.filter.is_none() {
                    self.is_too_long = true;
                }
                if !fragment.ends_with(b"\n") {
                    continue;
                }

                if !self.is_too_long {
                    stream.take(&self.line);
                }
                if let Some(filter) = &self.filter
                    && let Some(replacement) = filter(&String::from_utf8_lossy(&self.line))
                {
                    output.extend(replacement.bytes());
                }

                self.line.clear();
                self.is_too_long = false;
            }

            output
        }
    }
}

/// A stub for platforms without non-blocking pipes.
#[cfg(not(unix))]
pub(super) struct Pipe;

#[cfg(not(unix))]
impl Pipe {
    /// Always returns `None`.
    #[allow(clippy::unnecessary_wraps)]
    pub(super) fn new() -> io::Result<Option<Self>> {
        Ok(None)
    }

    /// Returns an empty source.
    pub(super) fn source(&self) -> OutputSource {
        (Arc::default(), Arc::new(|| {}))
    }

    /// Leaves stdout inherited.
    #[allow(clippy::unnecessary_wraps)]
    pub(super) fn attach(&self, _: &mut Command) -> io::Result<()> {
        Ok(())
    }

    /// Does nothing, because no output is captured on this platform.
    #[allow(clippy::unused_async)]
    pub(super) async fn drain(&self) {}

    /// Does nothing, because no output is captured on this platform.
    pub(super) fn set_line_filter(&self, _: LineFilter) {}
}
