//! Tracks open ephemeral resources.
//!
//! Terraform closes a resource with its original private data, and hides the diagnostics of renewals. Both are
//! therefore kept in memory here, under a key that is stored in the private data.

use std::collections::HashMap;

use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::pool::PinGuard;
use parking_lot::Mutex;
use serde_json::Value as Json;

/// The open ephemeral resources of a configured provider.
#[derive(Default)]
pub(crate) struct LeaseTable(Mutex<HashMap<String, LeaseState>>);

/// An open resource.
#[derive(Default)]
struct LeaseState {
    /// The script's private data, if a renewal replaced it.
    data: Option<Json>,
    /// The diagnostics of the last renewal, if it failed.
    failure: Diagnostics,
    /// The warnings of successful renewals.
    warnings: Vec<Diagnostic>,
    /// Keeps the script running, because the resource may live in its process, as a tunnel does.
    _pin: Option<PinGuard>,
}

impl LeaseTable {
    /// Returns the script's private data, if a renewal replaced it.
    pub(crate) fn latest_data(&self, key: &str) -> Option<Json> {
        self.0.lock().get(key)?.data.clone()
    }

    /// Records an opened resource, and holds `pin` until the resource is closed.
    pub(crate) fn record_open(&self, key: &str, pin: Option<PinGuard>) {
        self.0.lock().insert(key.to_owned(), LeaseState { _pin: pin, ..LeaseState::default() });
    }

    /// Records a successful renewal and any new private data.
    pub(crate) fn record_renewal(&self, key: &str, data: Option<Json>) {
        let mut leases = self.0.lock();
        let lease = leases.entry(key.to_owned()).or_default();
        lease.failure = Diagnostics::new();
        if data.is_some() {
            lease.data = data;
        }
    }

    /// Records the warnings of a renewal. They replace earlier ones with the same summary, so that none pile up.
    pub(crate) fn record_warnings(&self, key: &str, warnings: &Diagnostics) {
        let mut leases = self.0.lock();
        let stored = &mut leases.entry(key.to_owned()).or_default().warnings;
        stored.retain(|earlier| warnings.iter().all(|warning| warning.summary != earlier.summary));
        stored.extend(warnings.iter().cloned());
    }

    /// Removes and returns the warnings of a lease's renewals.
    pub(crate) fn take_warnings(&self, key: &str) -> Diagnostics {
        self.0.lock().get_mut(key).into_iter().flat_map(|lease| lease.warnings.drain(..)).collect()
    }

    /// Records a failed renewal.
    pub(crate) fn record_failure(&self, key: &str, failure: Diagnostics) {
        self.0.lock().entry(key.to_owned()).or_default().failure = failure;
    }

    /// Removes a lease and returns the diagnostics of its last renewal, if that failed.
    pub(crate) fn close(&self, key: &str) -> Diagnostics {
        self.0.lock().remove(key).map(|lease| lease.failure).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn keeps_latest_data_and_last_failure() {
        let leases = LeaseTable::default();
        assert_eq!(leases.latest_data("a"), None);
        leases.record_renewal("a", Some(json!(1)));
        leases.record_failure("a", Diagnostic::error("s", "d").into());
        leases.record_renewal("a", None);
        assert_eq!(leases.latest_data("a"), Some(json!(1)));
        leases.record_failure("a", Diagnostic::error("s", "d").into());
        assert_eq!(leases.close("a").len(), 1);
        assert_eq!(leases.latest_data("a"), None);
        assert!(leases.close("a").is_empty());
    }
}
