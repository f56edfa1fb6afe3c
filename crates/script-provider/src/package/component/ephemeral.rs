//! Typed ephemeral resources.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::erased::{ErasedEphemeralResource, OpenResult, RenewResult};
use denobridge_framework::model::FieldRules;
use denobridge_framework::{Context, PrivateData};

use super::Component;
use crate::client::ScriptMethod;
use crate::lifecycle::ephemeral::{self, open_failure, renew_failure};

pub(in crate::package) struct TypedEphemeral {
    pub component: Component,
    pub schema: Schema,
}

#[async_trait]
impl ErasedEphemeralResource for TypedEphemeral {
    fn schema(&self) -> Schema {
        self.schema.clone()
    }

    fn field_rules(&self) -> FieldRules {
        self.component.field_rules()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        self.component.check_props(context, &self.schema, config).await
    }

    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        self.try_open(context, &config, private).await.unwrap_or_else(open_failure)
    }

    async fn renew(&self, context: &Context, private: &mut PrivateData) -> RenewResult {
        let result = match self.component.script.configured(context, ScriptMethod::Renew) {
            Ok(script) => ephemeral::renew(context, &script, private).await.unwrap_or_else(renew_failure),
            Err(error) => renew_failure(error),
        };
        RenewResult { diagnostics: self.component.layout.remap_diagnostics(result.diagnostics), ..result }
    }

    async fn close(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        let diagnostics = match self.component.script.configured(context, ScriptMethod::Close) {
            Ok(script) => ephemeral::close(context, &script, private).await.unwrap_or_else(Into::into),
            Err(error) => error.into(),
        };
        self.component.layout.remap_diagnostics(diagnostics)
    }
}

impl TypedEphemeral {
    async fn try_open(
        &self,
        context: &Context,
        config: &Value,
        private: &mut PrivateData,
    ) -> Result<OpenResult, Diagnostics> {
        let component = &self.component;
        let warnings = component.stale_default_warnings(context, config).await;
        let config = component.with_generated_defaults(context, &self.schema, config).await?;
        let (input, config) = component.prepare_input(context, &self.schema, &config).await?;

        let script = component.script.configured(context, ScriptMethod::Open)?;
        let opened = ephemeral::open(context, &script, input, private).await.unwrap_or_else(open_failure);

        let mut diagnostics = component.layout.remap_diagnostics(opened.diagnostics);
        diagnostics.extend(warnings);
        let Some(result) = opened.result else { return Ok(OpenResult { diagnostics, result: None, ..opened }) };

        let (result, error) = component.with_result(config, &result, "open");
        if let Some(error) = error {
            diagnostics.push(error);

            // The host does not close a resource whose open failed.
            diagnostics.extend(self.close(context, private).await);
            return Err(diagnostics);
        }

        Ok(OpenResult { diagnostics, result: Some(result), ..opened })
    }
}
