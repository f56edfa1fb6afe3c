//! Accepts configurations that are written as JSON.
//!
//! These are separate methods, because a generic parameter would break type inference in callers that pass a `Value`.

use denobridge_core::cty::{Value, json};
use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use serde_json::Value as Json;

use super::{ConvergeResult, Host, Report, ResourceHost, ResourceState, Step};

impl Host {
    /// Like [`Host::configure`], but takes JSON.
    pub async fn configure_json(&self, config: &Json) -> Step<()> {
        match decode("provider", config) {
            Ok(config) => self.configure(&config).await,
            Err(diagnostics) => failed_step((), diagnostics),
        }
    }

    /// Like [`Host::with_provider_meta`], but takes JSON.
    ///
    /// # Errors
    /// Fails if the provider has no `provider_meta` schema or the block is invalid.
    pub fn with_provider_meta_json(&self, meta: &Json) -> Result<Self, Diagnostics> {
        self.with_provider_meta(&decode("provider_meta", meta)?)
    }
}

impl ResourceHost<'_> {
    /// Like [`ResourceHost::converge`], but takes JSON.
    pub async fn converge_json(&self, written: &Json, prior: Option<&ResourceState>) -> Step<Option<ConvergeResult>> {
        match decode(self.subject(), written) {
            Ok(written) => self.converge(&written, prior).await,
            Err(diagnostics) => failed_step(None, diagnostics),
        }
    }
}

/// Converts JSON to a loosely typed value, like Terraform's `jsondecode`.
pub(super) fn decode(subject: &str, written: &Json) -> Result<Value, Diagnostics> {
    json::from_json(written, &json::implied_type(written))
        .map_err(|error| Diagnostic::error("Invalid JSON configuration", format!("{subject}: {error}.")).into())
}

fn failed_step<T>(value: T, diagnostics: Diagnostics) -> Step<T> {
    Step { value, report: Report { diagnostics, ..Report::default() } }
}
