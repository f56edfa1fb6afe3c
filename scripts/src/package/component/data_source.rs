//! Typed data sources.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedDataSource, ReadResult};
use denobridge_framework::model::FieldRules;

use super::Component;
use crate::generic::ScriptDataSource;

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
        let component = &self.component;
        let warnings = component.stale_default_warnings(context, &config).await;
        let prepared = match component.with_generated_defaults(context, &self.schema, &config).await {
            Ok(config) => component.prepare_input(context, &ScriptDataSource.schema(), &self.schema, &config).await,
            Err(errors) => Err(errors),
        };
        let (input, config) = match prepared {
            Ok(prepared) => prepared,
            Err(errors) => return ReadResult::failed(errors),
        };

        // The generic data source runs the script. Map its diagnostics and result back to the typed attributes.
        let context = component.script.script_context(context);
        let ReadResult { state, deferred, diagnostics } = ScriptDataSource.read(&context, input).await;
        let mut diagnostics = component.layout.remap_diagnostics(diagnostics);
        diagnostics.extend(warnings);
        let Some(result) = state else { return ReadResult { state: None, deferred, diagnostics } };

        let (state, error) = component.with_result(config, &result, "read");
        if let Some(error) = error {
            diagnostics.push(error);
            return ReadResult { state: None, deferred, diagnostics };
        }

        ReadResult { state: Some(state), deferred, diagnostics }
    }
}
