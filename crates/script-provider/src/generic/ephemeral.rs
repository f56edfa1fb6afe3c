//! `denobridge_ephemeral_resource`: a temporary resource that a script opens, renews and closes during a run.

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{ErasedEphemeralResource, OpenResult, RenewResult};
use denobridge_framework::{Context, PrivateData};
use serde_json::Value as Json;

use super::{schema, script};
use crate::client::{SCRIPT_ATTRIBUTES, Script, ScriptMethod, attribute, values};
use crate::lifecycle::PRIVATE;
use crate::lifecycle::ephemeral::{self, open_failure, renew_failure};

/// The generic ephemeral resource.
pub(crate) struct ScriptEphemeralResource;

#[async_trait]
impl ErasedEphemeralResource for ScriptEphemeralResource {
    fn schema(&self) -> Schema {
        schema::ephemeral_resource()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        script::validate(context, config)
    }

    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        open(context, config, private).await.unwrap_or_else(open_failure)
    }

    async fn renew(&self, context: &Context, private: &mut PrivateData) -> RenewResult {
        match stored_script(context, ScriptMethod::Renew, private) {
            Ok(script) => ephemeral::renew(context, &script, private).await.unwrap_or_else(renew_failure),
            Err(error) => renew_failure(error),
        }
    }

    async fn close(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        match stored_script(context, ScriptMethod::Close, private) {
            Ok(script) => ephemeral::close(context, &script, private).await.unwrap_or_else(Into::into),
            Err(error) => error.into(),
        }
    }
}

async fn open(context: &Context, config: Value, private: &mut PrivateData) -> Result<OpenResult, Diagnostic> {
    let script = script::of_object(context, ScriptMethod::Open, &config)?;

    let settings: Json =
        SCRIPT_ATTRIBUTES.iter().map(|name| (*name, values::to_json(attribute(&config, name)))).collect();
    PRIVATE.script_settings.set(private, &settings).map_err(|error| ScriptMethod::Open.error(error.to_string()))?;

    ephemeral::open(context, &script, config, private).await
}

fn stored_script(context: &Context, method: ScriptMethod, private: &PrivateData) -> Result<Script, Diagnostic> {
    let settings = ephemeral::load_required(private, &PRIVATE.script_settings, method)?;
    let object = values::from_json(&settings).map_err(|error| method.error(error.to_string()))?;

    script::of_object(context, method, &object)
}
