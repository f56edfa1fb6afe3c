//! Moves state to a typed resource, from the generic resource or from another type of the same package.

use denobridge_core::cty::{Value, json};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{Move, Upgrade};
use denobridge_framework::{Context, ErasedResource, Outcome, PrivateData};
use serde_json::{Map, Value as Json};

use super::{TypedResource, attribute};
use crate::generic::{self, ScriptResource};
use crate::lifecycle::{self, PRIVATE};
use crate::package::schema::TypeMismatch;

const MOVE_FAILED: &str = "Failed to move resource";

/// Returns `true` if the type is one of the package's own. Only the prefix shows that, as its script may be gone.
pub(super) fn is_in_package(resource: &TypedResource, type_name: &str) -> bool {
    type_name.starts_with(resource.name.package_prefix())
        && resource.move_sources().iter().all(|source| source.type_name != type_name)
}

/// Converts an object of another type in the package, as if an earlier version of this type had stored it.
pub(super) async fn move_within_package(
    resource: &TypedResource,
    context: &Context,
    request: Move<'_>,
) -> Result<Outcome, Diagnostics> {
    let Move { type_name, schema_version: version, state, source_private, private, .. } = request;

    if version > resource.schema.version {
        let file = &resource.component.script.file;
        let message = format!("The {type_name} was stored with `stateVersion` {version}, but {file} has a lower one.");
        let hint = format!("set `stateVersion` to at least {version} in {file}");
        return Err(Diagnostic::error(MOVE_FAILED, Hinted::new(message).or_hint(hint).spaced()).into());
    }

    // A provider that the package replaced has the same prefix, and may have another format of private data.
    *private = PrivateData::decode(&source_private).unwrap_or_default();
    PRIVATE.created_unreadable.remove(private);
    let is_foreign = resource.host_strips_attributes && !PRIVATE.prop_names.exists(private);

    let mut outcome = resource.upgrade_state(context, Upgrade { version, state }).await?;
    if let Some(object) = outcome.state.as_ref().filter(|_| is_foreign) {
        outcome.diagnostics.extend(resource.exposure_warning(type_name, object));
    }
    Ok(resource.record_props(outcome, private))
}

/// Converts a generic object to this type. Fails on a mismatch rather than lose data.
pub(super) fn move_from_generic(resource: &TypedResource, request: Move<'_>) -> Result<Outcome, Diagnostic> {
    let to_error = |reason: String| move_error(resource, &reason);
    let generic = decode_state(&request.state)
        .map_err(|reason| to_error(format!("Failed to read the stored state: {reason}.")))?;
    let layout = &resource.component.layout;
    let props = attribute(&generic, "props");

    let mut reasons: Vec<String> = Vec::new();
    for (field, value) in props.as_entries().into_iter().flatten() {
        if !value.is_null() && !layout.props.iter().any(|property| property.script == *field) {
            reasons.push(format!("`props.{field}` has no matching attribute"));
        }
    }
    for property in &layout.props {
        if property.is_required_in_config() && attribute(props, &property.script).is_null() {
            reasons.push(format!("`props.{}` is required but missing", property.script));
        }
    }

    let omitted = layout.missing_props(props);
    let mismatches = [resource.prop_mismatches(&generic), resource.state_mismatches(&generic, &omitted)].concat();

    // A missing output is not an error, because the first read after the move supplies it.
    reasons.extend(mismatches.iter().filter(|mismatch| mismatch.actual.is_some()).map(TypeMismatch::to_string));

    if !reasons.is_empty() {
        let list: String = reasons.iter().map(|reason| format!("\n  - {reason}.")).collect();
        return Err(to_error(format!("The stored state does not match the schema of the target type:{list}")));
    }

    PRIVATE.omitted_props.store_or_remove(request.private, &omitted)?;

    // Keep the hashes of the write-only props, so that the next plan can tell whether those props changed.
    if let Ok(source) = PrivateData::decode(&request.source_private) {
        lifecycle::copy_hashes(&source, request.private).map_err(|error| to_error(error.to_string()))?;
    }

    Ok(Outcome { state: Some(resource.to_attributes(&generic)), diagnostics: Diagnostics::new() })
}

fn move_error(resource: &TypedResource, reason: &str) -> Diagnostic {
    let message = format!(
        "Cannot move a {} to the resource type defined by {}. {reason}",
        generic::RESOURCE,
        resource.component.script.file
    );
    let hint = "change `props` to match the target schema, apply, then retry the move";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Diagnostic::error(MOVE_FAILED, detail)
}

/// Decodes a generic resource's state. Older versions and the Go provider may store different attributes.
fn decode_state(stored: &Json) -> Result<Value, String> {
    let Json::Object(fields) = stored else { return Err("expected an object".to_owned()) };

    let schema = ScriptResource.schema();
    let attributes: Map<String, Json> = fields
        .iter()
        .filter(|(name, _)| schema.block.attribute(name).is_some())
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();

    json::from_json(&Json::Object(attributes), &schema.implied_type()).map_err(|error| error.to_string())
}
