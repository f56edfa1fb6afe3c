//! The connection of a process that runs one checked Terraform or Pulumi command.
//!
//! The command begins with the handshake and ends when the connection closes. Each request has one response.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use tokio::io::AsyncWriteExt as _;

use super::endpoint::{BoxedReader, BoxedWriter, Endpoint};
use super::review::{PlanReviewer, Wrappers};
use super::wire::{ClientMessage, CommandHello, MAX_LINE_BYTES, encode_line};
use crate::process::{Framing, Segment};
use crate::protocol::Operation;
use crate::run_state::{CommandDir, RunFolder};
use crate::saved_plan::{DeletionOrder, Invocation, PlanCommand, PreviewStep};

/// A plan for the integrations to check.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum CheckSubject {
    /// The plan file that a command has written, or is about to apply.
    PlanFile(Invocation),
    /// A finished Pulumi preview.
    Preview(CheckedPreview),
    /// Resources of a running update whose inputs differ from the checked preview.
    Update(CheckedPreview),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CheckedPreview {
    pub(crate) operation: Operation,
    /// Whether the command applies the steps.
    pub(crate) applies: bool,
    /// Pulumi's working directory.
    pub(crate) directory: OsString,
    /// The prefix of every URN in the stack: `urn:pulumi:STACK::PROJECT::`.
    pub(crate) urn_prefix: String,
    pub(crate) steps: Vec<PreviewStep>,
    pub(crate) document: Json,
    /// The URNs of the resources that the analyzer will check again during the update.
    #[serde(default)]
    pub(crate) reanalyzed: BTreeSet<String>,
    /// The order of each replacement that deletes first, by URN.
    #[serde(default)]
    pub(crate) deletion_orders: BTreeMap<String, DeletionOrder>,
}

/// The result of a check.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct CheckResult {
    /// Whether the command may continue.
    pub(crate) is_accepted: bool,
    /// Whether the apply needs the `-var` and `-var-file` flags again.
    pub(crate) needs_variables: bool,
    /// Whether a Terraform plan needs approval.
    pub(crate) has_changes: bool,
    /// Whether a refresh-only Terraform plan needs approval.
    pub(crate) has_drift: bool,
    /// Whether a hard integration subscribes to the totals of a preview.
    pub(crate) has_checked_totals: bool,
    /// Whether a check needs a value that only the apply has.
    pub(crate) waits_for_apply: bool,
    /// The wrappers that a Terraform apply must use.
    pub(crate) wrappers: Option<Wrappers>,
}

/// A command that is registered with `denobridge run`. Its providers' plan events wait for [`Self::check`].
pub(crate) struct CheckedCommand {
    reader: BoxedReader,
    writer: BoxedWriter,
    framing: Framing,
}

impl CheckedCommand {
    /// Registers the command.
    ///
    /// # Errors
    /// Returns an error if `denobridge run` cannot be reached.
    pub(crate) async fn begin(run: &RunFolder, dir: &CommandDir) -> io::Result<Self> {
        let endpoint = Endpoint::of(run)?.ok_or(io::ErrorKind::NotFound)?;
        let (reader, writer) = endpoint.connect().await?;
        let mut command = Self { reader, writer, framing: Framing::new(MAX_LINE_BYTES) };

        let hello = CommandHello { token: endpoint.token, folder: dir.path().into() };
        command.send(&ClientMessage::Command(hello)).await?;
        Ok(command)
    }

    /// Sends a plan to the integrations. `denobridge run` prints their messages.
    ///
    /// # Errors
    /// Returns an error if the connection to `denobridge run` fails or its response is invalid.
    pub(crate) async fn check(&mut self, subject: &CheckSubject) -> io::Result<CheckResult> {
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

    // The first response acknowledges the handshake.
    let mut decision = CheckResult::default();
    while writer.write_all(&encode_line(&decision)).await.is_ok()
        && let Ok(Segment::Line(text)) = framing.next(&mut reader).await
        && let Ok(subject) = serde_json::from_slice(text)
    {
        decision = match subject {
            CheckSubject::PlanFile(invocation) => match PlanCommand::from_invocation(invocation) {
                Some(command) => reviews.check_plan_file(&host, &command, &dir).await,
                None => CheckResult::default(),
            },
            CheckSubject::Preview(preview) => reviews.check_preview(&dir, preview).await,
            CheckSubject::Update(preview) => reviews.check_update(preview).await,
        };
    }

    reviews.end_command(&host).await;
}
