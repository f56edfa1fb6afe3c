//! Invoke: exposes data sources, ephemeral resources, list resources and provider functions as Pulumi functions.

mod data_source;
mod ephemeral;
mod function;
mod list;

use std::borrow::Cow;

use denobridge_core::cty::Value;
use denobridge_sdk_gen::{ComponentKind, Field, ObjectNames, ReturnKind, SdkLanguage};

use self::data_source::read_data_source;
use self::ephemeral::open_ephemeral;
use self::function::call_function;
use self::list::list_resources;
use super::check::warn_about_name_conflicts;
use crate::errors::RequestError;
use crate::lease::LeaseManager;
use crate::naming::python_names;
use crate::property_value::{PropertyMap, PropertyValue, wire};
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;
use crate::request::rounded_numbers::{warn_about_rounded_inputs, warn_about_rounded_outputs};
use crate::translate::outputs;

pub(crate) use self::list::{has_result, list_events, list_import_ids};

#[derive(Debug)]
pub(crate) enum InvokeOutcome {
    /// The function returned these properties.
    Success(PropertyMap),
    /// The arguments are invalid.
    InvalidArguments(Vec<CheckFailure>),
}

/// Calls a function. Any ephemeral resource that it opens is added to `leases`.
pub(crate) async fn invoke(
    request: &EngineRequest,
    arguments: &PropertyMap,
    leases: &LeaseManager,
) -> Result<InvokeOutcome, RequestError> {
    request.register_secrets(&[arguments]);
    let arguments = &*with_pulumi_names(request, arguments);
    warn_about_name_conflicts(request, arguments, &[]);
    warn_about_rounded_inputs(request, arguments, &PropertyMap::new());

    // Provider functions have no validation RPC and do not need a configured provider.
    if request.kind() == Some(ComponentKind::Function) {
        return call_function(request, arguments).await;
    }

    let checked = match request.check_inputs(arguments).await? {
        Ok(checked) => checked,
        Err(failures) => return Ok(InvokeOutcome::InvalidArguments(failures)),
    };

    // The call needs known arguments and provider settings. Until then, a preview gets unknown results.
    if !checked.config.is_wholly_known() || !checked.own.is_wholly_known() {
        return handle_unknown_arguments(request);
    }
    if request.is_unconfigured() && request.is_preview() {
        return handle_unknown_arguments(request);
    }
    request.require_configured()?;

    let result = match request.kind() {
        Some(ComponentKind::DataSource) => read_data_source(request, checked.config).await?,
        Some(ComponentKind::EphemeralResource) => open_ephemeral(request, checked.config, leases).await?,
        Some(ComponentKind::ListResource) => match list::result_limit(&checked.own) {
            Ok(limit) => list_resources(request, checked, limit).await?,
            Err(failure) => return Ok(InvokeOutcome::InvalidArguments(vec![failure])),
        },
        _ => return Err(RequestError::Bridge(format!("`{}` is not a function", request.subject.token))),
    };
    build_response(request, result)
}

/// Translates the keys of a Python program's dictionaries.
fn with_pulumi_names<'a>(request: &EngineRequest, arguments: &'a PropertyMap) -> Cow<'a, PropertyMap> {
    let mut arguments = Cow::Borrowed(arguments);

    if request.deployment.sdk.project_language() == Some(SdkLanguage::Python) {
        python_names::translate_object(arguments.to_mut(), request.fields());
    }
    arguments
}

/// Handles unknown arguments. The engine skips such calls or drops the arguments, but other clients may send them.
fn handle_unknown_arguments(request: &EngineRequest) -> Result<InvokeOutcome, RequestError> {
    if !request.is_preview() {
        return Err(request.provider_error(&["unknown arguments are only allowed during a preview".to_owned()]));
    }

    let unknown = |field: &Field| (field.pulumi.to_string(), PropertyValue::Unknown);
    let all_unknown = |names: &ObjectNames| names.fields().filter(|field| !field.write_only).map(unknown).collect();

    let result = match request.component().map(|component| &component.returns) {
        Some(ReturnKind::Object(names)) => all_unknown(names),
        Some(ReturnKind::Value(field)) => PropertyMap::from([unknown(field)]),
        Some(ReturnKind::Fields) | None => all_unknown(request.fields()),
    };
    Ok(InvokeOutcome::Success(result))
}

/// Converts a result for Pulumi programs.
fn build_response(request: &EngineRequest, result: PropertyMap) -> Result<InvokeOutcome, RequestError> {
    let result = outputs::for_programs(result);

    if let Some((name, _)) = result.iter().find(|(_, property)| property.nesting() > wire::MAX_NESTING) {
        let reason = format!("output `{name}` exceeds the maximum nesting depth of {} levels", wire::MAX_NESTING);
        return Err(request.provider_error(&[reason]));
    }

    Ok(InvokeOutcome::Success(result))
}

/// Converts a result to properties, copying secret marks from the configuration.
fn result_properties(request: &EngineRequest, value: &Value, config: &Value) -> PropertyMap {
    warn_about_rounded_outputs(request, value);

    let marked = request.secrets().copy_marks(value, config, &Value::null(config.ty()));
    outputs::root(&marked, request.fields())
}
