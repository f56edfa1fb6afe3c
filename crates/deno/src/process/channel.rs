//! A channel for the protocol that is separate from the standard streams, which a script's commands inherit.
//!
//! The channel is a socket that Deno exposes as Node's `process.send`. Using it needs no permission, so it gives a script
//! no other access, and `deny` entries cannot block it. Deno removes its variable from the environment, so commands do not
//! learn of it. Each message is one line of JSON, `{"denobridge": TEXT}`, with the next piece of the protocol's text.
//!
//! A script selects the channel by sending a message before it responds to `health`. Any other script keeps using stdio.

use std::io;
use std::process::Command;
use std::sync::Arc;

use denobridge_process::children::pass_descriptor;
use denobridge_process::rpc::{Framing, Segment};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, DuplexStream};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::process::{Child, ChildStdin, ChildStdout};
use tokio_util::sync::CancellationToken;

use super::connection::Connection;
use super::decode;

/// The variable from which Deno takes the channel's descriptor.
const DESCRIPTOR_ENV_VAR: &str = "NODE_CHANNEL_FD";
const BUFFER_SIZE: usize = 64 << 10;
/// The maximum size of a message from a script, which splits longer text.
const MAX_MESSAGE_SIZE: usize = 1 << 20;

#[derive(Serialize, Deserialize)]
struct ChannelMessage {
    denobridge: String,
}

/// The host's end of a channel.
pub(super) struct Channel(UnixStream);

impl Channel {
    /// Offers a channel to the process of `command`.
    pub(super) fn offer(command: &mut Command) -> io::Result<Self> {
        let (host_end, script_end) = std::os::unix::net::UnixStream::pair()?;
        host_end.set_nonblocking(true)?;

        let descriptor = pass_descriptor(command, script_end)?;
        command.env(DESCRIPTOR_ENV_VAR, descriptor.to_string());
        UnixStream::from_std(host_end).map(Self)
    }

    /// Takes over the stdin and stdout of `child`. Returns the script's messages, from the stream that it selects.
    pub(super) fn connect(self, child: &mut Child, connection: &Arc<Connection>) -> Option<DuplexStream> {
        let stdin = child.stdin.take()?;
        let stdout = child.stdout.take()?;
        let (socket_reader, socket_writer) = self.0.into_split();
        let selected = CancellationToken::new();

        // An IO error means that the process has exited, which the session reports.
        let (request_writer, requests) = tokio::io::duplex(BUFFER_SIZE);
        let sender = Arc::clone(connection);
        tokio::spawn(async move { sender.session.outbox.write(request_writer).await });
        tokio::spawn(forward_requests(requests, stdin, socket_writer, selected.clone()));

        let (response_writer, responses) = tokio::io::duplex(BUFFER_SIZE);
        let messages = MessageReader { socket: socket_reader, framing: Framing::new(MAX_MESSAGE_SIZE) };
        tokio::spawn(forward_responses(messages, stdout, response_writer, selected, Arc::clone(connection)));
        Some(responses)
    }
}

/// Writes the requests to stdin, or to the socket if the script selects it.
async fn forward_requests(
    requests: DuplexStream,
    mut stdin: ChildStdin,
    mut socket: OwnedWriteHalf,
    selected: CancellationToken,
) -> io::Result<()> {
    let mut requests = BufReader::new(requests);

    // The first request is `health`. The script may have selected the socket and closed stdin already.
    let mut request = String::new();
    requests.read_line(&mut request).await?;
    let _ = stdin.write_all(request.as_bytes()).await;

    // Another request follows only once the script has responded, so it shows that the script uses stdio.
    let uses_socket = tokio::select! {
        biased;
        () = selected.cancelled() => true,
        _ = requests.fill_buf() => false,
    };
    if !uses_socket {
        return tokio::io::copy_buf(&mut requests, &mut stdin).await.map(drop);
    }

    // Commands now read an empty stdin. Send `health` again, followed by the other requests.
    drop(stdin);
    while !request.is_empty() {
        let mut line = serde_json::to_vec(&ChannelMessage { denobridge: std::mem::take(&mut request) })?;
        line.push(b'\n');
        socket.write_all(&line).await?;

        requests.read_line(&mut request).await?;
    }
    Ok(())
}

/// Copies stdout to `responses` until the script selects the socket, and the socket's text from then on.
async fn forward_responses(
    mut messages: MessageReader,
    mut stdout: ChildStdout,
    mut responses: DuplexStream,
    selected: CancellationToken,
    connection: Arc<Connection>,
) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER_SIZE];

    let first = loop {
        let count = tokio::select! {
            biased;
            Some(text) = messages.next() => break text,
            count = stdout.read(&mut buffer) => count?,
        };
        if count == 0 {
            return Ok(());
        }
        responses.write_all(&buffer[..count]).await?;
    };

    selected.cancel();
    tokio::spawn(log_stdout(stdout, buffer, connection));

    // End any line that a command left unfinished while the script was loading.
    responses.write_all(format!("\n{first}").as_bytes()).await?;
    while let Some(text) = messages.next().await {
        responses.write_all(text.as_bytes()).await?;
    }
    Ok(())
}

/// Logs the output of commands.
async fn log_stdout(mut stdout: ChildStdout, mut buffer: Vec<u8>, connection: Arc<Connection>) {
    let mut decode = decode::command_output_decoder();

    loop {
        let count = stdout.read(&mut buffer).await.unwrap_or(0);
        decode(&connection, &buffer[..count]);
        if count == 0 {
            return;
        }
    }
}

struct MessageReader {
    socket: OwnedReadHalf,
    framing: Framing,
}

impl MessageReader {
    /// Returns the text of the next message, or `None` once the socket is closed. This method is cancel safe.
    async fn next(&mut self) -> Option<String> {
        loop {
            let segment = self.framing.next(&mut self.socket).await.ok()?;
            if segment == Segment::End {
                return None;
            }

            // Skip the messages of packages that use `process.send` to notify a process manager.
            if let Ok(message) = serde_json::from_slice::<ChannelMessage>(segment.bytes()) {
                return Some(message.denobridge);
            }
        }
    }
}
