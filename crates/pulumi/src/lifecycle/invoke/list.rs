//! Collects the results of a list resource. The engine cannot stream results, so a limit always applies.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::provider::{ListResourceEvent, ListResourceRequest};
use denobridge_core::{Diagnostics, DynamicValue};
use denobridge_sdk_gen::{Field, ObjectNames, ReturnKind, Shape, native};
use futures::StreamExt as _;

use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::{CheckFailure, list_response};
use crate::request::EngineRequest;
use crate::request::rounded_numbers::warn_if_rounded;
use crate::request::validate::CheckedInputs;
use crate::translate::outputs;

pub(super) async fn list_resources(
    request: &EngineRequest,
    checked: CheckedInputs,
    limit: i64,
) -> Result<PropertyMap, RequestError> {
    let include_resource = checked.own.attribute("include_resource").and_then(Value::as_bool).unwrap_or(false);
    let events = list_events(request, checked.config, include_resource, limit).await?;

    let diagnostics: Diagnostics = events.iter().flat_map(|event| event.diagnostics.iter().cloned()).collect();
    request.check_diagnostics(&diagnostics)?;

    let mut results = Vec::new();
    for event in events.iter().filter(|event| has_result(event)) {
        let result = convert_list_result(request, event, include_resource)?;
        results.push(PropertyValue::Object(result));
    }

    Ok(PropertyMap::from([("results".to_owned(), PropertyValue::Array(results))]))
}

/// Returns the import ID and the name of each object, or `None` if the query or the provider's settings are
/// unknown.
pub(crate) async fn list_import_ids(
    request: &EngineRequest,
    query: &PropertyMap,
    limit: i64,
) -> Result<Option<Vec<list_response::Result>>, RequestError> {
    request.register_secrets(&[query]);
    if request.is_unconfigured() || query.values().any(PropertyValue::contains_unknown) {
        return Ok(None);
    }

    let checked = request.check_inputs(query).await?.map_err(|failures| {
        let reasons: Vec<_> = failures
            .iter()
            .map(|CheckFailure { property, reason }| format!("argument `{property}`: {reason}"))
            .collect();
        request.provider_error(&reasons)
    })?;

    let include_resource = false;
    let events = list_events(request, checked.config, include_resource, limit).await?;
    let diagnostics = events.iter().flat_map(|event| event.diagnostics.iter().cloned()).collect();
    request.check_diagnostics(&diagnostics)?;

    let mut results = Vec::new();
    for event in events.iter().filter(|event| has_result(event)) {
        let id = request.format_import_id(request.listed_identity(event)?);
        results.push(list_response::Result { id, name: event.display_name.clone() });
    }
    Ok(Some(results))
}

/// Reads the provider's stream until it has `limit` results.
pub(crate) async fn list_events(
    request: &EngineRequest,
    config: Value,
    include_resource: bool,
    limit: i64,
) -> Result<Vec<ListResourceEvent>, RequestError> {
    let provider_request = ListResourceRequest {
        type_name: Arc::clone(&request.type_name),
        config: config.into(),
        include_resource_object: include_resource,
        limit,
    };
    let max_results = usize::try_from(limit).unwrap_or(usize::MAX);

    request
        .call_provider(|provider, call| {
            let response = provider.list_resource(call, provider_request);
            async move {
                let mut stream = response.await?.events;

                let mut events = Vec::new();
                let mut results = 0;
                while let Some(event) = stream.next().await {
                    // Events that only carry diagnostics do not count towards the limit.
                    results += usize::from(has_result(&event));
                    events.push(event);
                    if results == max_results {
                        break;
                    }
                }

                Ok(events)
            }
        })
        .await
}

fn convert_list_result(
    request: &EngineRequest,
    event: &ListResourceEvent,
    include_resource: bool,
) -> Result<PropertyMap, RequestError> {
    let mut result = PropertyMap::from([("displayName".to_owned(), event.display_name.as_str().into())]);
    for field in result_fields(request) {
        let encoded = match &*field.terraform {
            "identity" => &event.identity,
            "resource" if include_resource => event.resource_object.as_ref().unwrap_or(&DynamicValue::Absent),
            _ => continue,
        };

        let value = request.decode(encoded, &field.ty)?;
        if !value.is_wholly_known() {
            let reason = format!("the provider returned an unknown value in the {} of a list result", field.terraform);
            return Err(request.provider_error(&[reason]));
        }

        warn_if_rounded(request, "a result", &value);

        let object = Value::object([(Arc::clone(&field.terraform), value)]);
        if let Some(property) = outputs::field_property(field, &object) {
            result.insert(field.pulumi.to_string(), property);
        }
    }

    Ok(result)
}

fn result_fields(request: &EngineRequest) -> impl Iterator<Item = &Field> {
    let names: Option<&ObjectNames> = if let Some(component) = request.component()
        && let ReturnKind::Object(returns) = &component.returns
        && let Some(results) = returns.by_terraform("results")
        && let Some(Shape::Object(names)) = results.shape.element()
    {
        Some(names)
    } else {
        None
    };

    names.into_iter().flat_map(ObjectNames::fields)
}

/// Returns the maximum number of results.
pub(super) fn result_limit(options: &Value) -> Result<i64, CheckFailure> {
    let Some(limit) = options.attribute("limit").and_then(Value::as_number) else { return Ok(native::DEFAULT_LIMIT) };

    match limit.to_i64() {
        Some(limit) if limit > 0 => Ok(limit),
        _ => Err(CheckFailure {
            property: native::LIMIT.to_owned(),
            reason: format!("expected a positive integer, found {limit}"),
        }),
    }
}

/// Returns `true` if the event contains a result, rather than only diagnostics.
pub(crate) fn has_result(event: &ListResourceEvent) -> bool {
    !event.diagnostics.has_errors()
        && (!event.identity.is_null() || event.resource_object.is_some() || !event.display_name.is_empty())
}
