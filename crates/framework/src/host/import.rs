//! Imports existing objects.

use std::sync::Arc;

use denobridge_core::cty::{Value, convert};
use denobridge_core::diagnostics::Diagnostic;
use denobridge_core::planning::rules;
use denobridge_core::provider::{ImportResourceStateRequest, ImportResourceStateResponse};

use super::{CLIENT_CAPABILITIES, Exchange, Report, ResourceHost, ResourceState, Step};

impl ResourceHost<'_> {
    /// Imports an object by ID and reads it. Returns `None` on failure.
    pub async fn import(&self, id: &str) -> Step<Option<ResourceState>> {
        let exchange = self.component.start_exchange("ImportResourceState").with_request_value("id", Value::string(id));
        let request = self.import_request(id.to_owned(), None);
        self.import_and_read(exchange, request, &format!("ID {id:?}")).await
    }

    /// Imports an object by a loosely typed identity and reads it. Attributes that are optional for import may be
    /// omitted. The imported object must have the requested identity. Returns `None` on failure.
    pub async fn import_by_identity(&self, identity: &Value) -> Step<Option<ResourceState>> {
        let identity = match self.convert_identity(identity) {
            Ok(identity) => identity,
            Err(diagnostic) => {
                let report = Report { diagnostics: diagnostic.into(), ..Report::default() };
                return Step { value: None, report };
            }
        };

        let exchange =
            self.component.start_exchange("ImportResourceState").with_request_value("identity", identity.clone());
        let request = self.import_request(String::new(), Some(identity.clone()));
        let mut step = self.import_and_read(exchange, request, &format!("identity {identity:?}")).await;

        // The imported identity must match every attribute that was requested. The provider fills in omitted ones.
        if let Some(imported) = step.value.as_ref().and_then(|state| state.identity.as_ref()) {
            let matches_request = identity
                .as_entries()
                .into_iter()
                .flatten()
                .all(|(name, value)| value.is_null() || imported.attribute(name) == Some(value));
            if !matches_request {
                step.report.add_violations(self.subject(), rules::identity_kept(Some(&identity), Some(imported)));
                step.value = None;
            }
        }

        step
    }

    fn import_request(&self, id: String, identity: Option<Value>) -> ImportResourceStateRequest {
        ImportResourceStateRequest {
            type_name: Arc::clone(&self.component.type_name),
            id,
            client_capabilities: CLIENT_CAPABILITIES,
            identity: identity.map(Into::into),
        }
    }

    /// Converts an identity to its schema's type.
    fn convert_identity(&self, identity: &Value) -> Result<Value, Diagnostic> {
        let invalid = |reason: String| {
            Diagnostic::error("Invalid identity", format!("The identity for {} is invalid: {reason}.", self.subject()))
        };
        let Some(schema) = self.identity else {
            return Err(invalid("the resource type has no identity schema".to_owned()));
        };

        let entries = identity.as_entries().ok_or_else(|| invalid("an object is required".to_owned()))?;
        for name in entries.keys() {
            if !schema.attributes.iter().any(|attribute| attribute.name == *name) {
                return Err(invalid(format!("an attribute named {name:?} is not expected here")));
            }
        }

        let mut attributes = Vec::new();
        for attribute in &schema.attributes {
            let name = Arc::clone(&attribute.name);
            let value = match entries.get(&name).filter(|value| !value.is_null()) {
                Some(value) => {
                    convert::convert(value, &attribute.ty).map_err(|error| invalid(format!("{name}: {error}")))?
                }
                None if attribute.required_for_import => {
                    return Err(invalid(format!("{name:?} is required for an import")));
                }
                None => Value::null(attribute.ty.clone()),
            };
            attributes.push((name, value));
        }

        Ok(Value::object(attributes))
    }

    /// Imports and reads an object. `target` describes the requested ID or identity in messages.
    async fn import_and_read(
        &self,
        exchange: Exchange,
        request: ImportResourceStateRequest,
        target: &str,
    ) -> Step<Option<ResourceState>> {
        let mut report = Report::default();
        let by_identity = request.identity.is_some();

        let result = self.component.host.provider.import_resource_state(&self.component.call, request);
        let Some((exchange, response)) = self.component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let imported = match self.decode_import_response(exchange, response, by_identity, &mut report) {
            Some(imported) if !report.failed() => imported,
            _ => return Step { value: None, report },
        };

        // An import may return only a stub. As in Terraform, a read completes it and shows whether the object exists.
        let refreshed = self.refresh(&imported).await;
        report.extend(refreshed.report);
        if refreshed.value.is_none() {
            report.diagnostics.push(Diagnostic::error(
                "Cannot import non-existent remote object",
                format!("While importing {}, the provider found no object with {target}.", self.subject()),
            ));
        }

        let value = if report.failed() { None } else { refreshed.value };
        Step { value, report }
    }

    fn decode_import_response(
        &self,
        exchange: Exchange,
        response: ImportResourceStateResponse,
        by_identity: bool,
        report: &mut Report,
    ) -> Option<ResourceState> {
        if response.diagnostics.has_errors() {
            self.component.finish_exchange(exchange, response.diagnostics, Vec::new(), report);
            return None;
        }

        let mut violations = rules::deferral(CLIENT_CAPABILITIES.deferral_allowed, response.deferred);

        // Decode only the first object. `rules::imported` checks the list as a whole.
        let resource = response.imported_resources.first();
        let state = resource.map(|resource| resource.state.clone()).unwrap_or_default();
        let value = self.component.decode_object(&state, &mut violations);
        let identity =
            resource.and_then(|resource| self.decode_identity(resource.identity.as_ref(), false, &mut violations));
        if violations.is_empty() {
            violations =
                rules::imported(self.component.block(), &response.imported_resources, &value, true, by_identity);
        }

        let imported = resource.map(|resource| ResourceState {
            value,
            private: resource.private.clone(),
            identity,
            tainted: false,
        });
        let exchange = match &imported {
            Some(state) => exchange.with_response_value("imported state", self.marked(&state.value)),
            None => exchange,
        };
        self.component.finish_exchange(exchange, response.diagnostics, violations, report);
        imported
    }
}
