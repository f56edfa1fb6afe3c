//! Calls the script methods that only typed packages use.

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use serde_json::Value as Json;

use super::protocol::{EvaluateRequest, HashContentsRequest, MigrateStateRequest};
use super::{Scope, Script};

impl Script {
    /// Calls functions that the script's schema names, and returns one result for each call.
    pub(crate) async fn evaluate(
        &self,
        context: &Context,
        request: &EvaluateRequest,
        scope: Scope,
    ) -> Result<Vec<Value>, Diagnostics> {
        let call = self.call(context, request, scope);
        let (response, diagnostics) = call.request().await?;
        if diagnostics.has_errors() {
            return Err(diagnostics);
        }

        let results = response
            .get_value("results", &Value::null(Type::Dynamic))
            .map_err(|error| call.invalid_response(&error))?;
        match results.as_elements() {
            Some(results) if results.len() == request.calls.len() => Ok(results.to_vec()),
            _ => Err(call
                .contract_violation("did not return one item in `results` for each call in \"evaluate\".")
                .into()),
        }
    }

    /// Calls `migrateState`. Returns no attributes if the script lacks the method or reports an error.
    pub(crate) async fn migrate_state(
        &self,
        context: &Context,
        request: &MigrateStateRequest,
        scope: Scope,
    ) -> Result<(Option<Json>, Diagnostics), Diagnostic> {
        let call = self.call(context, request, scope);
        let (response, diagnostics) = match call.send().await {
            Ok(json) => call.parse_response(json, &[])?,
            Err(error) if error.is_method_not_found() => return Ok((None, Diagnostics::new())),
            Err(error) => return Err(call.error_diagnostic(&error)),
        };
        if diagnostics.has_errors() {
            return Ok((None, diagnostics));
        }

        match response.get("attributes") {
            Some(attributes @ Json::Object(_)) => Ok((Some(attributes.clone()), diagnostics)),
            _ => Err(call.contract_violation(
                Hinted::new("did not return an object from \"migrateState\".")
                    .or_hint("return the migrated attributes")
                    .spaced(),
            )),
        }
    }

    /// Calls `hashContents`. Returns `None` if the contents are missing.
    pub(crate) async fn hash_contents(
        &self,
        context: &Context,
        request: &HashContentsRequest,
        scope: Scope,
    ) -> Result<Option<String>, Diagnostic> {
        let call = self.call(context, request, scope);
        if self.runner.is_deno_unknown() {
            return Err(call.contract_violation("cannot run until the provider's settings are known."));
        }

        let response = call.send().await.map_err(|error| call.error_diagnostic(&error))?;
        match response.get("hash") {
            Some(Json::String(hash)) => Ok(Some(hash.clone())),
            Some(Json::Null) | None => Ok(None),
            _ => Err(call.contract_violation("did not return a string or null as `hash` from \"hashContents\".")),
        }
    }
}
