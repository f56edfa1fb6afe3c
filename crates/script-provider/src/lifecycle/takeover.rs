//! Takes over an object that another provider managed, from any resource that has an ID.
//!
//! A move has no configuration, and the script may need the props to find the object. The move therefore only records
//! the ID in private data, and the next plan adopts the configured props. Until then the `id` attribute is null, which
//! guarantees that this plan is an update and so reaches the state.

mod triggers;

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::schema::{Attribute, AttributeType, Block};
use denobridge_core::well_known::FOREIGN_PULUMI_RESOURCE;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{Move, MoveSource, Read};
use denobridge_framework::{Context, Outcome, PrivateData, PrivateDataError};
use serde_json::Value as Json;

use super::{PRIVATE, read, write_only};
use crate::client::{Script, ScriptMethod, attribute};

pub(crate) use triggers::changed_triggers_warning;

/// The resource types that only run provisioners. Their attributes, such as `triggers`, do not describe an object.
pub(crate) const PROVISIONER_TYPES: [&str; 2] = ["null_resource", "terraform_data"];

const ERROR_SUMMARY: &str = "Failed to take over resource";

/// Returns the sources that are known in advance. A provider only declares support for moves if it lists one.
pub(crate) fn sources() -> Vec<MoveSource> {
    PROVISIONER_TYPES.into_iter().chain([FOREIGN_PULUMI_RESOURCE]).map(MoveSource::of_type).collect()
}

/// Records the ID of the moved object.
pub(crate) fn begin(request: &mut Move<'_>) -> Result<(), Diagnostic> {
    let id = match &request.state["id"] {
        Json::String(id) if !id.is_empty() => id.clone(),
        Json::Number(id) => id.to_string(),
        _ => {
            let message = format!("The stored {} has no ID.", request.type_name);
            let detail = Hinted::new(message).or_hint("import the object instead").spaced();
            return Err(Diagnostic::error(ERROR_SUMMARY, detail));
        }
    };

    let to_error = |error: PrivateDataError| Diagnostic::error(ERROR_SUMMARY, error.to_string());
    triggers::store(request.private, &request.state).map_err(to_error)?;
    PRIVATE.takeover_id.set(request.private, &id).map_err(to_error)
}

/// Warns about the moved `outputs` that Terraform will print. A move does not report which values were sensitive.
pub(crate) fn exposure_warning<'a>(
    source_type: &str,
    outputs: impl Iterator<Item = &'a Attribute>,
) -> Option<Diagnostic> {
    let names: Vec<&str> = outputs.filter(|output| is_printed(output)).map(|output| &*output.name).collect();
    if names.is_empty() {
        return None;
    }

    let message = format!(
        "The move from {source_type} keeps the stored `{}`, which the script does not mark sensitive. Terraform \
         prints such an output even if the former provider hid it.",
        names.join("`, `")
    );
    let hint = "if an output is secret, mark it with `x-sensitive` before you apply the move";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Some(Diagnostic::warning("Moved outputs are not sensitive", detail))
}

/// Returns `true` if some part of the attribute is not sensitive.
fn is_printed(attribute: &Attribute) -> bool {
    match &attribute.ty {
        _ if attribute.sensitive => false,
        AttributeType::Plain(_) => true,
        AttributeType::Nested(nested) => nested.attributes.iter().any(is_printed),
    }
}

/// Returns the ID of an object that has been moved but not yet adopted.
pub(crate) fn pending_id(prior: &Value, private: &PrivateData) -> Option<Value> {
    // The plan of a replacement's new object receives the private data of the old one.
    if prior.is_null() || !attribute(prior, "id").is_null() {
        return None;
    }

    PRIVATE.takeover_id.load(private).map(Value::string)
}

/// Completes a takeover. The object is assumed to have the configured write-only props, like all other props.
pub(crate) fn finish(private: &mut PrivateData, write_only_props: &Value) -> Result<(), Diagnostic> {
    write_only::store_hash(private, write_only_props)
        .map_err(|error| Diagnostic::error(ERROR_SUMMARY, error.to_string()))?;

    PRIVATE.takeover_triggers.remove(private);
    PRIVATE.takeover_id.remove(private);
    Ok(())
}

/// Returns `true` if an object was moved but never adopted, so that the state has neither its ID nor its props.
///
/// This cannot rely on the private data: Terraform deletes a tainted object with that of its replacement.
pub(crate) fn is_unadopted(prior: &Value) -> bool {
    attribute(prior, "id").is_null()
}

/// Returns the warning for the deletion of an unadopted object, which only leaves the state.
///
/// An error would block the state for good, because Terraform may already have created the replacement.
pub(crate) fn deletion_warning() -> Diagnostic {
    let message = "The resource is destroyed or replaced before its move from another type is applied. The script \
                   does not know the old object, so the object is only removed from the state.";
    let hint = "to have the script delete the object, apply the move by itself first, without \
                `replace_triggered_by`. If the object has already left the state, clean it up yourself";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Diagnostic::warning("The script does not delete the old object", detail)
}

/// Refuses a configuration that lacks a required argument. Terraform sends null for an argument in `ignore_changes`,
/// because a moved object has no prior value for it.
pub(crate) fn require_arguments(block: &Block, config: &Value) -> Result<(), Diagnostic> {
    let missing = block
        .attributes
        .iter()
        .filter(|argument| argument.required && !argument.write_only && attribute(config, &argument.name).is_null());
    let names: Vec<&str> = missing.map(|argument| &*argument.name).collect();
    if names.is_empty() {
        return Ok(());
    }

    let message =
        format!("A takeover stores the configured values, but `ignore_changes` hides `{}`.", names.join("`, `"));
    let hint = "remove `ignore_changes`, apply the move, and then restore it";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Err(Diagnostic::error(ERROR_SUMMARY, detail))
}

/// Reads `object`, which has the stored ID and the configured props. Returns it unchanged if the script has no `read`,
/// and fails if the object is not found.
pub(crate) async fn verify(
    context: &Context,
    script: &Script,
    object: Value,
) -> Result<(Value, Diagnostics), Diagnostics> {
    let id = attribute(&object, "id").as_str().unwrap_or_default().to_owned();

    let request = Read { state: object, private: &mut PrivateData::default() };
    let Outcome { state, mut diagnostics } = read::read(context, script, request).await?;
    if let Some(found) = state {
        return Ok((found, diagnostics));
    }

    if !diagnostics.has_errors() {
        let message = format!("did not find an object with the stored ID {id:?}, so nothing was changed.");
        let hint = "if the script uses another ID for the object, remove the `moved` block or the alias, remove the \
                    old resource from the state, and import the object by that ID";
        let error = script.contract_violation(ScriptMethod::Read, Hinted::new(message).or_hint(hint).spaced());
        diagnostics.push(Diagnostic::error(ERROR_SUMMARY, error.detail));
    }
    Err(diagnostics)
}

/// Returns the warning for adopted props that the object is known not to have.
pub(crate) fn difference_warning(names: &[&str]) -> Option<Diagnostic> {
    if names.is_empty() {
        return None;
    }

    let message = format!(
        "The existing object has another value for `{}`. A takeover stores the configured value without changing the \
         object.",
        names.join("`, `")
    );
    let hint = "take the object over with its current value, and then change the configuration";
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Some(Diagnostic::warning("The object differs from its configuration", detail))
}
