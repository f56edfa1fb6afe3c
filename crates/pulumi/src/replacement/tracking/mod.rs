//! The state that the rules for dependents and `protect` need between requests, and between plugin processes.

pub(super) mod forecast;
mod journal;
pub(super) mod live_objects;
mod peers;
pub(super) mod reach;
pub(super) mod records;
pub(super) mod shared_state;
pub(super) mod snapshot;

use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_hosts::stored_objects::protection::Protection;
use tokio::sync::OnceCell;

use self::journal::Journal;
use self::live_objects::ObjectRegistry;
use self::peers::PeerGroup;
use self::records::DependentRecords;
use crate::deployment::Deployment;
use crate::deployment::digest::Digest;
use crate::engine::EngineLog;

/// The replacements of the current preview or update, and the objects that their deletions must not damage.
#[derive(Default)]
pub(crate) struct Replacements {
    pub(super) journal: Journal,
    pub(super) objects: Arc<ObjectRegistry>,
    pub(super) peers: PeerGroup,
    protection: OnceCell<Result<Protection, Hinted>>,
}

impl Replacements {
    /// Connects to the other plugin processes that serve this engine and the stack of `urn`.
    pub(crate) fn join(&self, engine: &EngineLog, urn: &str) {
        if !urn.is_empty()
            && let Some(address) = engine.address()
        {
            self.journal.join(|| format!("{address} {}", stack_digest(urn)));
        }
    }

    /// Reads the stack of `urn`, once.
    pub(super) async fn protection(&self, urn: &str) -> Result<&Protection, &Hinted> {
        self.protection.get_or_init(|| Protection::read(urn)).await.as_ref()
    }

    /// Disconnects from the other processes, and releases the objects.
    pub(crate) fn close(&self) {
        self.peers.close(&self.journal);
        self.journal.leave();
        self.objects.clear();
    }
}

/// Returns the on-disk records of the stack of `urn`.
pub(super) fn stack_records(deployment: &Deployment, urn: &str) -> Option<DependentRecords> {
    Some(DependentRecords::new(deployment.home.as_ref()?, stack_digest(urn)))
}

/// Hashes the stack and project names, which are the first two parts of a URN.
fn stack_digest(urn: &str) -> Digest {
    Digest::from_parts(urn.split("::").take(2))
}
