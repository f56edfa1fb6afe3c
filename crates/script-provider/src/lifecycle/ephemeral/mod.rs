//! Opens, renews and closes an ephemeral resource.

mod renewal;

use denobridge_core::cty::Value;
use denobridge_core::mask::Secrets;
use denobridge_core::provider::Deferred;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::erased::{OpenResult, RenewResult};
use denobridge_framework::{Context, PrivateData, PrivateDataError};
use denobridge_hosts::tool::Tool;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::object::props_json;
use super::private_data::{Entry, PRIVATE};
use crate::client::leases::LeaseTable;
use crate::client::protocol::{CloseRequest, OpenRequest, RenewRequest};
use crate::client::{Scope, Script, ScriptMethod};

pub(crate) fn open_failure(diagnostics: impl Into<Diagnostics>) -> OpenResult {
    OpenResult { diagnostics: diagnostics.into(), ..OpenResult::default() }
}

pub(crate) fn renew_failure(error: Diagnostic) -> RenewResult {
    RenewResult { renew_at: None, diagnostics: error.into() }
}

/// Opens the resource. The result is `config` with the script's `result` and `sensitive_result`.
pub(crate) async fn open(
    context: &Context,
    script: &Script,
    config: Value,
    private: &mut PrivateData,
) -> Result<OpenResult, Diagnostic> {
    let runner = &script.runner;
    if runner.has_unknown_settings() && context.client_capabilities().deferral_allowed {
        return Ok(OpenResult { deferred: Some(Deferred::ProviderConfigUnknown), ..OpenResult::default() });
    }

    // Pin the script, so that the pool does not evict its processes while the resource is open.
    let pin = runner.pin(&script.spec);

    let request = OpenRequest { props: props_json(&config) };
    let call = script.call(context, &request, Scope::of(&config));
    let (response, mut diagnostics) = call.request().await?;
    if diagnostics.has_errors() {
        return Ok(open_failure(diagnostics));
    }

    // The resource is open now, so it must be closed even if the response is invalid.
    let data = response.get("privateData").cloned().unwrap_or_default();
    let lease = Lease { key: random_key(), data };
    lease.write(private).map_err(|error| ScriptMethod::Open.error(error.to_string()))?;
    script.runner.leases.record_open(&lease.key, pin);

    let outcome = renewal::renewal_time(&call, &response)
        .map_err(|invalid| call.invalid_response(&invalid))
        .and_then(|(renew_at, warning)| Ok((call.merge_results(&response, config)?, renew_at, warning)));

    match outcome {
        Ok((result, renew_at, warning)) => {
            diagnostics.extend(warning);
            Ok(OpenResult { result: Some(result), renew_at, deferred: None, diagnostics })
        }
        Err(error) => {
            // The host does not close a resource whose open failed.
            diagnostics.push(error);
            diagnostics.extend(close(context, script, private).await.unwrap_or_else(Into::into));
            Ok(open_failure(diagnostics))
        }
    }
}

pub(crate) async fn renew(
    context: &Context,
    script: &Script,
    private: &mut PrivateData,
) -> Result<RenewResult, Diagnostic> {
    let lease = Lease::read(private, ScriptMethod::Renew)?;
    let leases = &script.runner.leases;

    let outcome = renew_lease(context, script, private, &lease).await;
    match &outcome {
        Ok((_, diagnostics)) if diagnostics.has_errors() => leases.record_failure(&lease.key, diagnostics.clone()),
        // Only Pulumi shows the warnings of a renewal at once.
        Ok(_) if script.runner.ownership.tool() == Tool::Pulumi => {}
        Ok((_, warnings)) => leases.record_warnings(&lease.key, warnings),
        Err(diagnostic) => leases.record_failure(&lease.key, diagnostic.clone().into()),
    }

    outcome.map(|(renew_at, diagnostics)| RenewResult { renew_at, diagnostics })
}

async fn renew_lease(
    context: &Context,
    script: &Script,
    private: &mut PrivateData,
    lease: &Lease,
) -> Result<(Option<std::time::SystemTime>, Diagnostics), Diagnostic> {
    let (private_data, scope) = lease.latest_data(&script.runner.leases);
    let call = script.call(context, &RenewRequest { private_data }, scope);

    let (response, mut diagnostics) = call.request().await?;
    if diagnostics.has_errors() {
        return Ok((None, diagnostics));
    }

    let data = response.get("privateData").cloned();
    if let Some(data) = &data {
        PRIVATE.lease_data.set(private, data).map_err(|error| ScriptMethod::Renew.error(error.to_string()))?;
    }
    script.runner.leases.record_renewal(&lease.key, data);

    let (renew_at, warning) =
        renewal::renewal_time(&call, &response).map_err(|invalid| call.invalid_response(&invalid))?;
    diagnostics.extend(warning);
    Ok((renew_at, diagnostics))
}

pub(crate) async fn close(
    context: &Context,
    script: &Script,
    private: &PrivateData,
) -> Result<Diagnostics, Diagnostic> {
    let lease = Lease::read(private, ScriptMethod::Close)?;
    let (private_data, scope) = lease.latest_data(&script.runner.leases);
    let call = script.call(context, &CloseRequest { private_data }, scope);

    // Removing the lease releases its pin, so take another to keep the process alive until it has handled `close`.
    let _pin = script.runner.pin(&script.spec);
    let mut diagnostics = script.runner.leases.take_warnings(&lease.key);
    diagnostics.extend(renewal_warnings(script.runner.leases.close(&lease.key)));

    match call.send().await {
        Ok(json) => {
            let (response, reported) = call.parse_response(json, &[])?;
            diagnostics.extend(reported);
            call.check_done(&response, &mut diagnostics)?;
        }
        // Scripts do not have to implement `close`.
        Err(error) if error.is_method_not_found() => {}
        Err(error) => diagnostics.push(call.error_diagnostic(&error)),
    }
    Ok(diagnostics)
}

/// Converts the diagnostics of a failed renewal to warnings.
///
/// Terraform hides failed renewals, so they are reported on close, when the resource is no longer in use.
fn renewal_warnings(failures: Diagnostics) -> Diagnostics {
    failures
        .into_iter()
        .map(|mut failure| {
            failure.severity = Severity::Warning;
            failure.detail = format!("The last renewal failed before the resource was closed.\n\n{}", failure.detail);
            failure
        })
        .collect()
}

fn random_key() -> String {
    format!("{:032x}", rand::random::<u128>())
}

/// The decoded private data.
struct Lease {
    key: String,
    /// The script's private data, or null.
    data: Json,
}

impl Lease {
    fn read(private: &PrivateData, method: ScriptMethod) -> Result<Self, Diagnostic> {
        let data = PRIVATE.lease_data.try_load(private).map_err(|error| method.error(error.to_string()))?;
        Ok(Self { key: load_required(private, &PRIVATE.lease_key, method)?, data: data.unwrap_or_default() })
    }

    fn write(&self, private: &mut PrivateData) -> Result<(), PrivateDataError> {
        PRIVATE.lease_key.set(private, &self.key)?;
        PRIVATE.lease_data.set(private, &self.data)
    }

    /// Returns the script's latest private data, if any, and a scope that redacts it.
    fn latest_data(&self, leases: &LeaseTable) -> (Option<Json>, Scope) {
        let data = leases.latest_data(&self.key).unwrap_or_else(|| self.data.clone());

        let mut secrets = Secrets::default();
        collect_secrets(&data, &mut secrets);

        ((!data.is_null()).then_some(data), Scope::of_secrets(secrets))
    }
}

/// Reads a value that `open` stored in the private data.
pub(crate) fn load_required<T: Serialize + DeserializeOwned>(
    private: &PrivateData,
    entry: &Entry<T>,
    method: ScriptMethod,
) -> Result<T, Diagnostic> {
    let value = entry.try_load(private).map_err(|error| method.error(error.to_string()))?;
    value.ok_or_else(|| method.error("The private data of the ephemeral resource is missing."))
}

/// Adds every string in `json` to `secrets`, because any string in private data may be a secret.
fn collect_secrets(json: &Json, secrets: &mut Secrets) {
    match json {
        Json::String(text) => secrets.add_text(text),
        Json::Array(items) => {
            for item in items {
                collect_secrets(item, secrets);
            }
        }
        Json::Object(fields) => {
            for field in fields.values() {
                collect_secrets(field, secrets);
            }
        }
        Json::Null | Json::Bool(_) | Json::Number(_) => {}
    }
}
