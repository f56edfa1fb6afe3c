//! The connection of a process that runs one checked Terraform or Pulumi command.
//!
//! The command begins with the handshake and ends when the connection closes. Each request has one response.

use std::io;

use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt as _;

use super::endpoint::{BoxedReader, BoxedWriter, Endpoint};
use super::review::PlanReviewer;
use super::wire::{ClientMessage, CommandHello, MAX_LINE_BYTES, encode_line};
use crate::process::{Framing, Segment};
use crate::run_state::{CommandDir, RunFolder};
use crate::saved_plan::{Invocation, PlanCommand, PreviewStep};

/// A plan for the integrations to check.
#[derive(Debug, Serialize, Deserialize)]
pub enum CheckSubject {
    /// The plan file that a command has written, or is about to apply.
    PlanFile(Invocation),
    /// The preview of the update that is about to start.
    Preview {
        /// Whether the command is `pulumi destroy`.
        destroys: bool,
        /// The engine's steps.
        steps: Vec<PreviewStep>,
    },
}

/// The result of a check.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct CheckResult {
    /// Whether the command may continue.
    pub is_accepted: bool,
    /// Whether the apply needs the `-var` and `-var-file` flags again.
    pub needs_variables: bool,
}

/// A command that is registered with `denobridge run`. Its providers' plan events wait for [`Self::check`].
pub struct CheckedCommand {
    reader: BoxedReader,
    writer: BoxedWriter,
    framing: Framing,
}

impl CheckedCommand {
    /// Registers the command.
    ///
    /// # Errors
    /// `denobridge run` cannot be reached.
    pub async fn begin(run: &RunFolder, dir: &CommandDir) -> io::Result<Self> {
        let endpoint = Endpoint::of(run)?.ok_or(io::ErrorKind::NotFound)?;
        let (reader, writer) = endpoint.connect().await?;
        let mut command = Self { reader, writer, framing: Framing::new(MAX_LINE_BYTES) };
        command
            .send(&ClientMessage::Command(CommandHello { token: endpoint.token, folder: dir.path().into() }))
            .await?;
        Ok(command)
    }

    /// Sends a plan to the integrations. `denobridge run` prints their messages.
    ///
    /// # Errors
    /// No decision arrived.
    pub async fn check(&mut self, subject: &CheckSubject) -> io::Result<CheckResult> {
        self.send(subject).await
    }

    async fn send(&mut self, message: &impl Serialize) -> io::Result<CheckResult> {
        self.writer.write_all(&encode_line(message)).await?;
        match self.framing.next(&mut self.reader).await? {
            Segment::Line(text) => Ok(serde_json::from_slice(text)?),
            _ => Err(io::Error::other("connection closed")),
        }
    }
}

/// Serves one command after its handshake.
pub(super) async fn serve(
    reviews: &PlanReviewer,
    dir: CommandDir,
    mut framing: Framing,
    mut reader: BoxedReader,
    mut writer: BoxedWriter,
) {
    let host = dir.name();
    reviews.begin_command(&host).await;
    let mut decision = CheckResult::default();
    while writer.write_all(&encode_line(&decision)).await.is_ok()
        && let Ok(Segment::Line(text)) = framing.next(&mut reader).await
        && let Ok(subject) = serde_json::from_slice(text)
    {
        decision = match subject {
            CheckSubject::PlanFile(invocation) => match PlanCommand::from_invocation(invocation) {
                Some(command) => reviews.check_plan_file(&host, &command, Some(&dir)).await,
                None => CheckResult::default(),
            },
            CheckSubject::Preview { destroys, steps } => reviews.check_preview(&dir, destroys, steps).await,
        };
    }
    reviews.end_command(&host).await;
}
