//! Drives a list resource.

use std::sync::Arc;

use denobridge_core::call::CallError;
use denobridge_core::cty::{Path, Value};
use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use denobridge_core::planning::rules::{self, Rule, Violation};
use denobridge_core::provider::{ListResourceEvent, ListResourceRequest, ValidateListResourceConfigRequest};
use denobridge_core::schema::IdentitySchema;
use futures::{StreamExt as _, TryFutureExt as _};

use super::component::{ComponentHost, component_methods, decode_value};
use super::{Exchange, Step};

/// Drives a list resource. Created by [`super::Host::list_resource`].
pub struct ListResourceHost<'h> {
    component: ComponentHost<'h>,
    /// The managed resource with the same name.
    resource: ComponentHost<'h>,
    identity: &'h IdentitySchema,
}

/// One list result.
#[derive(Clone, Debug, PartialEq)]
pub struct ListedObject {
    /// The identity, which can be passed to [`super::ResourceHost::import_by_identity`].
    pub identity: Value,
    /// A human-readable name.
    pub display_name: String,
    /// The full object, if it was requested and the provider returned it.
    pub object: Option<Value>,
}

#[derive(Default)]
struct CollectedResults {
    objects: Vec<ListedObject>,
    diagnostics: Diagnostics,
    violations: Vec<Violation>,
}

impl<'h> ListResourceHost<'h> {
    pub(super) fn new(component: ComponentHost<'h>) -> Result<Self, Diagnostic> {
        let host = component.host;
        let type_name = &component.type_name;
        let Some(identity) = host.schema.identities.get(type_name) else {
            let detail = format!(
                "List resource {type_name} requires a managed resource with the same name and an identity schema."
            );
            return Err(Diagnostic::error("Invalid list resource", detail));
        };

        let schemas = &host.schema.resources;
        let resource = ComponentHost::find(host, "resource type", schemas, type_name, component.subject.clone())?;
        Ok(Self { component, resource, identity })
    }
}

impl ListResourceHost<'_> {
    component_methods!();

    /// Validates a configuration and its query options with the provider.
    pub async fn validate(&self, config: &Value, include_object: bool, limit: i64) -> Step<()> {
        let component = &self.component;
        let request = ValidateListResourceConfigRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            include_resource_object: Value::bool(include_object).into(),
            limit: Value::number(limit).into(),
        };

        let response = component
            .host
            .provider
            .validate_list_resource_config(&component.call, request)
            .map_ok(|response| response.diagnostics);
        component.validate("ValidateListResourceConfig", config, response).await
    }

    /// Validates the configuration and lists up to `limit` objects. Each result must have an identity. With
    /// `include_object`, each object must be a valid state. Returns the results received before the first error.
    pub async fn list(&self, config: &Value, include_object: bool, limit: i64) -> Step<Vec<ListedObject>> {
        let component = &self.component;
        let mut report = self.validate(config, include_object, limit).await.report;
        report.diagnostics.extend(component.unknown_config_error(config));
        if report.failed() {
            return Step { value: Vec::new(), report };
        }

        let exchange = component
            .start_exchange("ListResource")
            .with_request_value("config", component.marked(config))
            .with_request_value("include object", Value::bool(include_object))
            .with_request_value("limit", Value::number(limit));
        let request = ListResourceRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            include_resource_object: include_object,
            limit,
        };

        let results = self.collect_results(request);
        let Some((mut exchange, results)) = component.await_response(exchange, results, &mut report).await else {
            return Step { value: Vec::new(), report };
        };

        for object in &results.objects {
            exchange = self.record_result(exchange, object);
        }
        component.finish_exchange(exchange, results.diagnostics, results.violations, &mut report);
        Step { value: results.objects, report }
    }

    fn record_result(&self, exchange: Exchange, listed: &ListedObject) -> Exchange {
        let exchange = exchange.with_response_value("identity", listed.identity.clone());
        match &listed.object {
            Some(object) => exchange.with_response_value("object", self.resource.marked(object)),
            None => exchange,
        }
    }

    /// Consumes events until the limit or the first error, as Terraform does.
    async fn collect_results(&self, request: ListResourceRequest) -> Result<CollectedResults, CallError> {
        let limit = usize::try_from(request.limit).unwrap_or(0);
        let include_object = request.include_resource_object;
        let mut events = self.component.host.provider.list_resource(&self.component.call, request).await?.events;

        let mut results = CollectedResults::default();
        while let Some(event) = events.next().await {
            results.diagnostics.extend(event.diagnostics.iter().cloned());
            if event.diagnostics.has_errors() {
                break;
            }

            // An event with diagnostics but no identity is a warning about the query, rather than a result.
            if event.identity.is_null() && !event.diagnostics.is_empty() {
                continue;
            }

            // Read one result past the limit, to detect a provider that ignores it.
            if results.objects.len() == limit {
                let message = format!("the provider returned more results than the requested limit of {limit}");
                results.violations.push(Violation::new(Rule::Protocol, Path::root(), message));
                break;
            }

            match self.decode_event(event, include_object, &mut results.violations) {
                Some(object) if results.violations.is_empty() => results.objects.push(object),
                _ => break,
            }
        }

        Ok(results)
    }

    fn decode_event(
        &self,
        event: ListResourceEvent,
        include_object: bool,
        violations: &mut Vec<Violation>,
    ) -> Option<ListedObject> {
        if event.identity.is_null() {
            let message = format!("the object {:?} has no identity", event.display_name);
            violations.push(Violation::new(Rule::Protocol, Path::root(), message));
            return None;
        }

        let identity = decode_value(&event.identity, &self.identity.implied_type(), Rule::Identity, violations)?;
        violations.extend(rules::identity_result(self.identity, &identity, false));

        let mut object = None;
        if include_object && let Some(encoded) = &event.resource_object {
            let decoded = self.resource.decode_object(encoded, violations);
            violations.extend(rules::read_result(self.resource.block(), &decoded));
            object = Some(decoded);
        }

        Some(ListedObject { identity, display_name: event.display_name, object })
    }
}
