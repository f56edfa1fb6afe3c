//! The IDs that scripts give to objects.

use std::sync::Arc;

use denobridge_core::cty::Number;
use serde_json::Value;
use tokio::sync::watch;

/// Converts an ID to its stored format. Accepts a non-empty string, or a number, which is written without an exponent.
pub fn parse(id: &Value) -> Option<String> {
    match id {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        Value::Number(number) => number.as_str().parse::<Number>().ok().map(|number| number.to_string()),
        _ => None,
    }
}

/// Follows the steps of a `create`. The script's later messages wait for these methods.
pub trait CreateObserver: Send + Sync {
    /// The script has found no existing object, and waits before its first write.
    fn will_write(&self);
    /// The script has reported its object's ID.
    fn has_id(&self, id: &str);
}

/// The ID from a call's `reportId` notifications. Clones share the ID, so it is available even if the call fails.
#[derive(Clone, Default)]
pub struct ReportedId {
    id: watch::Sender<Option<String>>,
    observer: Option<Arc<dyn CreateObserver>>,
}

impl ReportedId {
    /// Creates a receiver that also informs `observer`.
    pub fn observed_by(observer: Arc<dyn CreateObserver>) -> Self {
        Self { observer: Some(observer), ..Self::default() }
    }

    pub(super) fn report_write(&self) {
        if let Some(observer) = &self.observer {
            observer.will_write();
        }
    }

    pub(super) fn set(&self, id: String) {
        if let Some(observer) = &self.observer {
            observer.has_id(&id);
        }
        self.id.send_replace(Some(id));
    }

    /// Completes once the script has reported an ID.
    pub(super) async fn wait(&self) {
        // The channel cannot close, because `self` is a sender.
        let _ = self.id.subscribe().wait_for(Option::is_some).await;
    }

    /// Returns the last ID that the script reported.
    pub fn get(&self) -> Option<String> {
        self.id.borrow().clone()
    }
}
