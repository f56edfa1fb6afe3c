//! Times, observes and decodes requests.

use std::future::Future;
use std::time::Instant;

use denobridge_core::call::CallError;
use denobridge_core::cty::Value;
use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use denobridge_core::dynamic_value::DynamicValue;
use denobridge_core::planning::rules::{self, Rule, Violation};

use super::component::decode_value;
use super::{Exchange, Host, Report, ResourceHost};

pub(super) fn no_response_error(procedure: &str, error: &CallError) -> Diagnostic {
    Diagnostic::error("Provider request failed", format!("The {procedure} request failed: {error}."))
}

impl Host {
    /// Awaits a response. If the call fails, completes the exchange and adds the error to the report.
    pub(super) async fn await_response<T>(
        &self,
        mut exchange: Exchange,
        result: impl Future<Output = Result<T, CallError>>,
        report: &mut Report,
    ) -> Option<(Exchange, T)> {
        self.options.observer.asking(&exchange);

        let started = Instant::now();
        let result = result.await;
        exchange.duration = started.elapsed();

        match result {
            Ok(response) => Some((exchange, response)),
            Err(error) => {
                report.diagnostics.push(no_response_error(exchange.procedure, &error));
                exchange.failure = Some(error);
                self.options.observer.answered(&exchange);
                report.exchanges.push(exchange);
                None
            }
        }
    }

    /// Completes a provider-level exchange.
    pub(super) fn finish_provider_exchange(
        &self,
        exchange: Exchange,
        diagnostics: Diagnostics,
        violations: Vec<Violation>,
        report: &mut Report,
    ) {
        self.finish_exchange("provider", exchange, diagnostics, violations, report);
    }

    /// Completes an exchange: notifies the observer and adds the diagnostics for `subject` to the report.
    pub(super) fn finish_exchange(
        &self,
        subject: &str,
        exchange: Exchange,
        diagnostics: Diagnostics,
        violations: Vec<Violation>,
        report: &mut Report,
    ) {
        report.diagnostics.extend(diagnostics.iter().cloned());
        report.add_violations(subject, violations.clone());

        let exchange = Exchange { diagnostics, violations, ..exchange };
        self.options.observer.answered(&exchange);
        report.exchanges.push(exchange);
    }
}

impl ResourceHost<'_> {
    /// Decodes and validates an identity from a response.
    pub(super) fn decode_identity(
        &self,
        encoded: Option<&DynamicValue>,
        may_be_unknown: bool,
        violations: &mut Vec<Violation>,
    ) -> Option<Value> {
        let schema = self.identity?;
        let encoded = encoded?;

        let identity = decode_value(encoded, &schema.implied_type(), Rule::Identity, violations)?;
        violations.extend(rules::identity_result(schema, &identity, may_be_unknown));
        if identity.is_null() { None } else { Some(identity) }
    }
}
