//! Observes a host's requests and responses.

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::CallError;
use denobridge_core::cty::Value;
use denobridge_core::diagnostics::Diagnostics;
use denobridge_core::planning::rules::Violation;

/// A request and its response. Sensitive values are marked and must not be displayed.
#[derive(Clone, Debug)]
pub struct Exchange {
    /// The RPC name.
    pub procedure: &'static str,
    /// The resource type; empty for the provider itself.
    pub type_name: Arc<str>,
    /// The request values, by name.
    pub sent: Vec<(&'static str, Value)>,
    /// The response values, by name. Empty until the response arrives.
    pub received: Vec<(&'static str, Value)>,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
    /// The rules that the response violates.
    pub violations: Vec<Violation>,
    /// The error, if the call returned no response.
    pub failure: Option<CallError>,
    /// The duration of the call.
    pub duration: Duration,
}

impl Exchange {
    pub(super) fn new(procedure: &'static str, type_name: impl Into<Arc<str>>) -> Self {
        Self {
            procedure,
            type_name: type_name.into(),
            sent: Vec::new(),
            received: Vec::new(),
            diagnostics: Diagnostics::new(),
            violations: Vec::new(),
            failure: None,
            duration: Duration::ZERO,
        }
    }

    pub(super) fn with_request_value(mut self, name: &'static str, value: Value) -> Self {
        self.sent.push((name, value));
        self
    }

    pub(super) fn with_response_value(mut self, name: &'static str, value: Value) -> Self {
        self.received.push((name, value));
        self
    }
}

/// Receives a host's exchanges. Methods run between requests, so they may block.
pub trait Observer: Send + Sync {
    /// Called before a request is sent.
    fn asking(&self, exchange: &Exchange) {
        let _ = exchange;
    }

    /// Called after a request completes or fails.
    fn answered(&self, exchange: &Exchange);
}

/// An observer that does nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoopObserver;

impl Observer for NoopObserver {
    fn answered(&self, _: &Exchange) {}
}
