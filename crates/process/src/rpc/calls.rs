//! Request IDs and the calls that are waiting for a response.

use std::collections::BTreeMap;
use std::ops::Range;

use tokio::sync::oneshot::{self, Receiver, Sender};

/// Pending calls by request ID. Each has a context `C` and ends with a response `R` or an error `E`.
pub struct CallTable<R, E, C> {
    pending: BTreeMap<u64, (Sender<Result<R, E>>, C)>,
    issued: Range<u64>,
    closed: Option<E>,
}

impl<R, E: Clone, C> CallTable<R, E, C> {
    /// Creates a table whose IDs start at `first_id`.
    pub fn new(first_id: u64) -> Self {
        Self { pending: BTreeMap::new(), issued: first_id..first_id, closed: None }
    }

    /// Registers a call and returns its ID. Fails after [`close`](Self::close).
    pub fn insert(&mut self, context: C) -> Result<(u64, Receiver<Result<R, E>>), E> {
        if let Some(error) = &self.closed {
            return Err(error.clone());
        }

        let id = self.issued.end;
        self.issued.end += 1;

        let (sender, receiver) = oneshot::channel();
        self.pending.insert(id, (sender, context));
        Ok((id, receiver))
    }

    /// Completes a call. Returns whether it was pending.
    pub fn complete(&mut self, id: u64, result: Result<R, E>) -> bool {
        let Some((sender, _)) = self.pending.remove(&id) else { return false };
        let _ = sender.send(result);
        true
    }

    /// Removes a call that its caller abandoned. Returns whether it was pending.
    pub fn remove(&mut self, id: u64) -> bool {
        self.pending.remove(&id).is_some()
    }

    /// Fails all pending calls.
    pub fn fail_all(&mut self, error: &E) {
        for (sender, _) in std::mem::take(&mut self.pending).into_values() {
            let _ = sender.send(Err(error.clone()));
        }
    }

    /// Fails all pending and future calls. The first error wins.
    pub fn close(&mut self, error: E) {
        self.fail_all(&error);
        self.closed.get_or_insert(error);
    }

    /// Returns the error that closed the table.
    pub fn closed(&self) -> Option<&E> {
        self.closed.as_ref()
    }

    /// Returns the IDs used so far.
    pub fn issued(&self) -> &Range<u64> {
        &self.issued
    }

    /// Returns the ID of the pending call, if there is exactly one.
    pub fn only(&self) -> Option<u64> {
        if self.pending.len() != 1 {
            return None;
        }
        self.pending.keys().next().copied()
    }

    /// Returns the context of a pending call.
    pub fn get(&self, id: u64) -> Option<&C> {
        self.pending.get(&id).map(|(_, context)| context)
    }

    /// Returns the contexts of all pending calls.
    pub fn contexts(&self) -> impl Iterator<Item = &C> {
        self.pending.values().map(|(_, context)| context)
    }
}
