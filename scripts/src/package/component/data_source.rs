//! Typed data sources.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedDataSource, ReadResult};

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

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        self.component.check_props(config)
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        let component = &self.component;
        let config = component.with_generated_defaults(context, &self.schema, &config).await;
        let requested = config
            .and_then(|config| component.prepare_input(context, &ScriptDataSource.schema(), &self.schema, &config));
        let (requested, config) = match requested {
            Ok(requested) => requested,
            Err(errors) => return ReadResult::failed(errors),
        };
        let ReadResult { state, deferred, diagnostics } =
            ScriptDataSource.read(&component.script.script_context(context), requested).await;
        let mut diagnostics = component.layout.remap_diagnostics(diagnostics);
        let state = state.and_then(|result| {
            let (state, problem) = component.with_result(config, &result, "read");
            let matches = problem.is_none();
            diagnostics.extend(problem);
            matches.then_some(state)
        });
        ReadResult { state, deferred, diagnostics }
    }
}
