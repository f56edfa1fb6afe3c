//! Managed resource RPCs.

mod apply;
mod create;
mod generate_config;
mod hook_update;
mod identity;
mod identity_change;
mod import;
mod move_state;
mod plan;
mod read;
mod upgrade;

use std::collections::BTreeSet;

use bytes::Bytes;
use denobridge_core::call::TerraformRpc;
use denobridge_core::cty::Value;
use denobridge_core::planning::{mark_sensitive, unknown_paths, unknowns_as_null, write_only_nulled, write_only_paths};
use denobridge_core::provider::{ValidateResourceConfigRequest, ValidateResourceConfigResponse};
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue};

use super::{ResourceEntry, Server};
use crate::context::Context;
use crate::panic_guard::HandlerLabel;
use crate::private::PrivateData;

pub(super) use apply::apply;
pub(super) use generate_config::generate;
pub(super) use identity::upgrade as upgrade_identity;
pub(super) use import::import;
pub(super) use move_state::move_state;
pub(super) use plan::plan;
pub(super) use read::read;
pub(crate) use upgrade::conform_json;
pub(super) use upgrade::upgrade;

pub(super) async fn validate(
    server: &Server,
    call: &Call,
    request: ValidateResourceConfigRequest,
) -> ValidateResourceConfigResponse {
    let type_name = &request.type_name;
    let diagnostics = async {
        let entry = server.resource(type_name)?;
        let config = decode(entry, &request.config, "configuration", type_name)?;

        let capabilities = request.client_capabilities;
        if !capabilities.write_only_attributes_allowed && call.extension::<TerraformRpc>().is_some() {
            reject_write_only_values(entry, type_name, &config)?;
        }

        let context = |call| server.context(call, type_name).with_client_capabilities(capabilities);
        Ok::<_, Diagnostic>(validate_config(server, call, entry, type_name, &config, context).await)
    };

    ValidateResourceConfigResponse { diagnostics: diagnostics.await.unwrap_or_else(Into::into) }
}

async fn validate_config(
    server: &Server,
    call: &Call,
    entry: &ResourceEntry,
    type_name: &str,
    config: &Value,
    context: impl FnOnce(Call) -> Context,
) -> Diagnostics {
    let context = |call| context(call).with_capability(entry.capability.clone());
    let validate = |call| async { entry.resource.validate(&context(call), config).await };
    server.validate_config(call, type_name, (&entry.schema.block, &entry.rules.fields), config, validate).await
}

/// Fails if `config` has a write-only value. A host without write-only attributes would reject the plan, and print the
/// value in its error. The host validates again when an unknown value becomes known.
fn reject_write_only_values(entry: &ResourceEntry, type_name: &str, config: &Value) -> Result<(), Diagnostic> {
    let Some(names) = quote_all(&configured_write_only(entry, config)) else { return Ok(()) };

    // With an attribute path, the host would quote the source line, which may contain the value.
    let detail = format!(
        "The configuration of {type_name} sets {names}, but this version of Terraform or OpenTofu does not support \
         write-only attributes. Upgrade to Terraform 1.11 or OpenTofu 1.11, or later."
    );
    Err(Diagnostic::error("Write-only attributes are not supported", detail))
}

/// Returns the paths of the write-only attributes that are known and not null in `config`.
fn configured_write_only(entry: &ResourceEntry, config: &Value) -> BTreeSet<String> {
    write_only_paths(&entry.schema.block, config)
        .iter()
        .filter(|path| path.find(config).is_some_and(|value| value.is_known() && !value.is_null()))
        .map(ToString::to_string)
        .collect()
}

fn decode(entry: &ResourceEntry, value: &DynamicValue, label: &str, type_name: &str) -> Result<Value, Diagnostic> {
    super::decode(value, &entry.ty, label, type_name)
}

/// Decodes an object's private state. Data in another format counts as empty, because a former provider wrote it.
fn decode_private(bytes: &Bytes) -> PrivateData {
    PrivateData::decode(bytes).unwrap_or_default()
}

/// Prepares a state for a response and applies [`protect_secrets`].
///
/// Unknown values are replaced with null, so that the rest of the object is still stored. Each one is reported as an
/// error, unless the operation has already failed.
fn finalize_state(
    entry: &ResourceEntry,
    operation: HandlerLabel<'_>,
    state: &Value,
    diagnostics: &mut Diagnostics,
) -> DynamicValue {
    if !diagnostics.has_errors() {
        for path in unknown_paths(state) {
            let text = format!(
                "The provider returned an unknown value for {path}. All values must be known after this operation."
            );
            diagnostics.push(operation.internal_error(text).at(path));
        }
    }

    protect_secrets(entry, &unknowns_as_null(state))
}

/// Clears write-only attributes and marks sensitive ones.
fn protect_secrets(entry: &ResourceEntry, state: &Value) -> DynamicValue {
    let block = &entry.schema.block;
    mark_sensitive(block, &write_only_nulled(block, state)).into()
}

/// Lists the names for a message, if there are any.
fn quote_all(names: &BTreeSet<String>) -> Option<String> {
    let quoted: Vec<String> = names.iter().map(|name| format!("\"{name}\"")).collect();
    if quoted.is_empty() { None } else { Some(quoted.join(", ")) }
}
