//! Request handling shared by all component hosts.

use std::future::Future;
use std::sync::Arc;

use denobridge_core::call::{Call, CallError};
use denobridge_core::cty::{Type, Value};
use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use denobridge_core::dynamic_value::DynamicValue;
use denobridge_core::planning::rules::{self, Rule, Violation};
use denobridge_core::planning::{conform_config, mark_sensitive, unknown_paths};
use denobridge_core::schema::{Block, Schema};

use super::{Exchange, Host, Report, Step, config_diagnostic};

/// A component with its schema and display address.
pub(super) struct ComponentHost<'h> {
    pub(super) host: &'h Host,
    pub(super) schema: &'h Schema,
    pub(super) type_name: Arc<str>,
    pub(super) call: Call,
    pub(super) subject: String,
}

/// Defines the methods that every component host has.
macro_rules! component_methods {
    () => {
        /// The component's schema.
        #[must_use]
        pub fn schema(&self) -> &denobridge_core::schema::Schema {
            self.component.schema
        }

        /// Returns the address that identifies the component in messages.
        #[must_use]
        pub fn subject(&self) -> &str {
            &self.component.subject
        }

        /// Converts a loosely typed object to a configuration that matches the schema.
        ///
        /// # Errors
        /// Returns a diagnostic for each invalid attribute or block.
        pub fn config(
            &self,
            written: &denobridge_core::cty::Value,
        ) -> Result<denobridge_core::cty::Value, denobridge_core::Diagnostics> {
            self.component.config(written)
        }

        /// Converts a JSON object to a configuration that matches the schema.
        ///
        /// # Errors
        /// Returns a diagnostic for each invalid attribute or block.
        pub fn config_json(
            &self,
            written: &serde_json::Value,
        ) -> Result<denobridge_core::cty::Value, denobridge_core::Diagnostics> {
            self.config(&$crate::host::json::decode(self.subject(), written)?)
        }

        /// Marks the sensitive parts of a value so that it can be displayed safely.
        #[must_use]
        pub fn marked(&self, value: &denobridge_core::cty::Value) -> denobridge_core::cty::Value {
            self.component.marked(value)
        }
    };
}
pub(super) use component_methods;

impl<'h> ComponentHost<'h> {
    /// Looks up a component by type name. `kind` is used in the error message.
    pub(super) fn find(
        host: &'h Host,
        kind: &str,
        schemas: &'h std::collections::BTreeMap<Arc<str>, Schema>,
        type_name: &str,
        subject: String,
    ) -> Result<Self, Diagnostic> {
        let Some((type_name, schema)) = schemas.get_key_value(type_name) else {
            return Err(unknown_component_error(kind, type_name));
        };

        let call = host.options.call.clone().with_subject(subject.as_str());
        Ok(Self { host, schema, type_name: Arc::clone(type_name), call, subject })
    }

    pub(super) fn block(&self) -> &'h Block {
        &self.schema.block
    }

    pub(super) fn ty(&self) -> Type {
        self.schema.implied_type()
    }

    pub(super) fn config(&self, written: &Value) -> Result<Value, Diagnostics> {
        conform_config(self.block(), written)
            .map_err(|problems| problems.into_iter().map(|problem| config_diagnostic(&self.subject, problem)).collect())
    }

    pub(super) fn marked(&self, value: &Value) -> Value {
        mark_sensitive(self.block(), value)
    }

    pub(super) fn start_exchange(&self, procedure: &'static str) -> Exchange {
        Exchange::new(procedure, Arc::clone(&self.type_name))
    }

    /// Awaits a response. See [`Host::await_response`].
    pub(super) async fn await_response<T>(
        &self,
        exchange: Exchange,
        response: impl Future<Output = Result<T, CallError>>,
        report: &mut Report,
    ) -> Option<(Exchange, T)> {
        self.host.await_response(exchange, response, report).await
    }

    /// Completes an exchange for this component.
    pub(super) fn finish_exchange(
        &self,
        exchange: Exchange,
        diagnostics: Diagnostics,
        violations: Vec<Violation>,
        report: &mut Report,
    ) {
        self.host.finish_exchange(&self.subject, exchange, diagnostics, violations, report);
    }

    /// Awaits a response that contains only diagnostics.
    pub(super) async fn await_diagnostics(
        &self,
        exchange: Exchange,
        response: impl Future<Output = Result<Diagnostics, CallError>>,
        report: &mut Report,
    ) {
        if let Some((exchange, diagnostics)) = self.await_response(exchange, response, report).await {
            self.finish_exchange(exchange, diagnostics, Vec::new(), report);
        }
    }

    /// Validates `config` and checks that the result matches earlier validations.
    pub(super) async fn validate(
        &self,
        procedure: &'static str,
        config: &Value,
        response: impl Future<Output = Result<Diagnostics, CallError>>,
    ) -> Step<()> {
        let mut report = Report::default();
        let exchange = self.start_exchange(procedure).with_request_value("config", self.marked(config));

        if let Some((exchange, diagnostics)) = self.await_response(exchange, response, &mut report).await {
            let violations = self.host.memory.check_validation(procedure, &self.type_name, config, &diagnostics);
            self.finish_exchange(exchange, diagnostics, violations, &mut report);
        }

        Step { value: (), report }
    }

    /// Returns an error if the configuration contains unknown values.
    pub(super) fn unknown_config_error(&self, config: &Value) -> Option<Diagnostic> {
        let paths = unknown_paths(config);
        let first = paths.first()?;
        Some(Diagnostic::error(
            "Configuration contains unknown value",
            format!("The configuration of {} still contains an unknown value at {first}.", self.subject),
        ))
    }

    /// Decodes an object from a response. On a type mismatch, records a violation and returns null.
    pub(super) fn decode_object(&self, encoded: &DynamicValue, violations: &mut Vec<Violation>) -> Value {
        let ty = self.ty();
        let value = match decode_value(encoded, &ty, Rule::Conformance, violations) {
            Some(value) if !value.is_null() => value,
            _ => return Value::null(ty),
        };

        let mismatches = rules::object_conforms(self.block(), &value);
        if !mismatches.is_empty() {
            violations.extend(mismatches);
            return Value::null(ty);
        }

        value
    }
}

pub(super) fn unknown_component_error(kind: &str, name: &str) -> Diagnostic {
    Diagnostic::error(format!("Unknown {kind}"), format!("The provider has no {kind} {name:?}."))
}

/// Decodes a value from a response, or records a violation of `rule` if the value is not of type `ty`.
///
/// Marks are removed, as they would be over gRPC, so that only the schema determines which values are sensitive.
pub(super) fn decode_value(
    encoded: &DynamicValue,
    ty: &Type,
    rule: Rule,
    violations: &mut Vec<Violation>,
) -> Option<Value> {
    match encoded.decode(ty) {
        Ok(value) => Some(value.without_marks_deep()),
        Err(error) => {
            violations.push(Violation::new(rule, error.path, error.message));
            None
        }
    }
}
