//! Typed data sources.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedDataSource, ReadResult};
use denobridge_framework::model::FieldRules;

use super::Component;
use crate::client::ScriptMethod;
use crate::lifecycle::data_source;

pub(in crate::package) struct TypedDataSource {
    pub component: Component,
    pub schema: Schema,
}

#[async_trait]
impl ErasedDataSource for TypedDataSource {
    fn schema(&self) -> Schema {
        self.schema.clone()
    }

    fn field_rules(&self) -> FieldRules {
        self.component.field_rules()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        self.component.check_props(context, &self.schema, config).await
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        self.try_read(context, &config).await.unwrap_or_else(ReadResult::failed)
    }
}

impl TypedDataSource {
    async fn try_read(&self, context: &Context, config: &Value) -> Result<ReadResult, Diagnostics> {
        let component = &self.component;
        let warnings = component.stale_default_warnings(context, config).await;
        let config = component.with_generated_defaults(context, &self.schema, config).await?;
        let (input, config) = component.prepare_input(context, &self.schema, &config).await?;

        let script = component.script.configured(context, ScriptMethod::ReadData)?;
        let ReadResult { state, deferred, diagnostics } =
            data_source::read(context, &script, input).await.unwrap_or_else(ReadResult::failed);

        let mut diagnostics = component.layout.remap_diagnostics(diagnostics);
        diagnostics.extend(warnings);
        let Some(result) = state else { return Ok(ReadResult { state: None, deferred, diagnostics }) };

        let (state, error) = component.with_result(config, &result, "read");
        if let Some(error) = error {
            diagnostics.push(error);
            return Ok(ReadResult { state: None, deferred, diagnostics });
        }

        Ok(ReadResult { state: Some(state), deferred, diagnostics })
    }
}
