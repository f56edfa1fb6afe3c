//! `denobridge_ephemeral_resource`: a temporary resource that a script opens, renews and closes during a run.

mod leases;
mod renewal;

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::mask::Secrets;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::erased::{ErasedEphemeralResource, OpenResult, RenewResult};
use denobridge_framework::{Context, PrivateData, PrivateDataError};
use serde_json::{Value as Json, json};

use super::schema;
use crate::client::call::{SCRIPT_ATTRIBUTES, ScriptCall, attribute, props_json, script_runner};
use crate::client::diagnostics::ScriptMethod;
use crate::client::values;

pub(crate) use leases::LeaseTable;

/// Private data keys: the script's data, its run settings and the lease ID.
mod key {
    pub(super) const DATA: &str = "data";
    pub(super) const SCRIPT: &str = "script";
    pub(super) const LEASE: &str = "lease";
}

/// The generic ephemeral resource.
pub(crate) struct ScriptEphemeralResource;

#[async_trait]
impl ErasedEphemeralResource for ScriptEphemeralResource {
    fn schema(&self) -> Schema {
        schema::ephemeral_resource()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        crate::client::call::validate(context, config)
    }

    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        open(context, config, private).await.unwrap_or_else(|diagnostic| open_failure(diagnostic.into()))
    }

    async fn renew(&self, context: &Context, private: &mut PrivateData) -> RenewResult {
        renew(context, private)
            .await
            .unwrap_or_else(|diagnostic| RenewResult { renew_at: None, diagnostics: diagnostic.into() })
    }

    async fn close(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        close(context, private).await.unwrap_or_else(Into::into)
    }
}

fn open_failure(diagnostics: Diagnostics) -> OpenResult {
    OpenResult { diagnostics, ..OpenResult::default() }
}

async fn open(context: &Context, config: Value, private: &mut PrivateData) -> Result<OpenResult, Diagnostic> {
    let has_unknown_settings = script_runner(context, ScriptMethod::Open)?.has_unknown_settings();
    if has_unknown_settings && context.client_capabilities().deferral_allowed {
        return Ok(OpenResult { deferred: Some(Deferred::ProviderConfigUnknown), ..OpenResult::default() });
    }

    // Pin the script, so that the pool does not evict its processes while the resource is open.
    let call = ScriptCall::new(context, ScriptMethod::Open, &config, &[])?;
    let pin = call.scripts.pin(&call.spec);
    let (response, mut diagnostics) = call.request(&json!({ "props": props_json(&config) })).await?;
    if diagnostics.has_errors() {
        return Ok(open_failure(diagnostics));
    }

    // The resource is open now, so it must be closed even if the response is invalid.
    let data = response.get("privateData").cloned().unwrap_or_default();
    let lease = Lease { key: random_key(), script: script_settings(&config), data };
    lease.write(private).map_err(|error| ScriptMethod::Open.error(error.to_string()))?;
    call.scripts.leases.record_open(&lease.key, pin);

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
            diagnostics.extend(close(context, private).await.unwrap_or_else(Into::into));
            Ok(open_failure(diagnostics))
        }
    }
}

async fn renew(context: &Context, private: &mut PrivateData) -> Result<RenewResult, Diagnostic> {
    let lease = Lease::read(private, ScriptMethod::Renew)?;
    let leases = &script_runner(context, ScriptMethod::Renew)?.leases;

    let outcome = renew_lease(context, private, &lease).await;
    match &outcome {
        Ok((_, diagnostics)) if diagnostics.has_errors() => leases.record_failure(&lease.key, diagnostics.clone()),
        Ok(_) => {}
        Err(diagnostic) => leases.record_failure(&lease.key, diagnostic.clone().into()),
    }

    outcome.map(|(renew_at, diagnostics)| RenewResult { renew_at, diagnostics })
}

async fn renew_lease(
    context: &Context,
    private: &mut PrivateData,
    lease: &Lease,
) -> Result<(Option<std::time::SystemTime>, Diagnostics), Diagnostic> {
    let call = lease.call(context, ScriptMethod::Renew)?;
    let (response, mut diagnostics) = call.request(&lease.params(&call)).await?;
    if diagnostics.has_errors() {
        return Ok((None, diagnostics));
    }

    let data = response.get("privateData").cloned();
    if let Some(data) = &data {
        private.set(key::DATA, data).map_err(|error| ScriptMethod::Renew.error(error.to_string()))?;
    }
    call.scripts.leases.record_renewal(&lease.key, data);

    let (renew_at, warning) =
        renewal::renewal_time(&call, &response).map_err(|invalid| call.invalid_response(&invalid))?;
    diagnostics.extend(warning);
    Ok((renew_at, diagnostics))
}

async fn close(context: &Context, private: &PrivateData) -> Result<Diagnostics, Diagnostic> {
    let lease = Lease::read(private, ScriptMethod::Close)?;
    let call = lease.call(context, ScriptMethod::Close)?;
    let params = lease.params(&call);

    // Removing the lease releases its pin, so take another to keep the process alive until it has handled `close`.
    let _pin = call.scripts.pin(&call.spec);
    let mut diagnostics = renewal_warnings(call.scripts.leases.close(&lease.key));

    match call.send(&params).await {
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

/// Returns the attributes that control how the script runs, as plain JSON.
fn script_settings(config: &Value) -> Json {
    let attributes = SCRIPT_ATTRIBUTES.map(|name| (name.to_owned(), values::to_json(attribute(config, name))));
    Json::Object(attributes.into_iter().collect())
}

fn random_key() -> String {
    format!("{:032x}", rand::random::<u128>())
}

/// The decoded private data.
struct Lease {
    key: String,
    script: Json,
    /// The script's private data, or null.
    data: Json,
}

impl Lease {
    fn read(private: &PrivateData, operation: ScriptMethod) -> Result<Self, Diagnostic> {
        let decode_error = |error: PrivateDataError| operation.error(error.to_string());
        let missing_error = || operation.error("The private data of the ephemeral resource is missing.");

        Ok(Self {
            key: private.get(key::LEASE).map_err(decode_error)?.ok_or_else(missing_error)?,
            script: private.get(key::SCRIPT).map_err(decode_error)?.ok_or_else(missing_error)?,
            data: private.get(key::DATA).map_err(decode_error)?.unwrap_or_default(),
        })
    }

    fn write(&self, private: &mut PrivateData) -> Result<(), PrivateDataError> {
        private.set(key::LEASE, &self.key)?;
        private.set(key::SCRIPT, &self.script)?;
        private.set(key::DATA, &self.data)
    }

    fn call<'c>(&self, context: &'c Context, operation: ScriptMethod) -> Result<ScriptCall<'c>, Diagnostic> {
        let script = values::from_json(&self.script).map_err(|error| operation.error(error.to_string()))?;
        let call = ScriptCall::new(context, operation, &script, &[])?;

        let mut secrets = Secrets::default();
        let data = call.scripts.leases.latest_data(&self.key);
        collect_secrets(data.as_ref().unwrap_or(&self.data), &mut secrets);
        Ok(call.with_secrets(&secrets))
    }

    /// Returns the params of `renew` and `close`: the latest private data, if any.
    fn params(&self, call: &ScriptCall<'_>) -> Json {
        match call.scripts.leases.latest_data(&self.key).unwrap_or_else(|| self.data.clone()) {
            Json::Null => json!({}),
            data => json!({ "privateData": data }),
        }
    }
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
