//! Typed ephemeral resources.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::erased::{ErasedEphemeralResource, OpenResult, RenewResult};
use denobridge_framework::{Context, PrivateData};

use super::Component;
use crate::generic::ScriptEphemeralResource;

pub(in crate::package) struct TypedEphemeral {
    pub component: Component,
    pub schema: Schema,
}

#[async_trait]
impl ErasedEphemeralResource for TypedEphemeral {
    fn schema(&self) -> Schema {
        self.schema.clone()
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        self.component.check_props(config)
    }

    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        let component = &self.component;
        let config = component.with_generated_defaults(context, &self.schema, &config).await;
        let input = config.and_then(|config| {
            component.prepare_input(context, &ScriptEphemeralResource.schema(), &self.schema, &config)
        });
        let (input, config) = match input {
            Ok(input) => input,
            Err(errors) => return OpenResult { diagnostics: errors, ..OpenResult::default() },
        };
        let context = component.script.script_context(context);
        let opened = ScriptEphemeralResource.open(&context, input, private).await;
        let mut diagnostics = component.layout.remap_diagnostics(opened.diagnostics);
        let Some(result) = opened.result else { return OpenResult { diagnostics, result: None, ..opened } };
        let (result, problem) = component.with_result(config, &result, "open");
        let Some(problem) = problem else { return OpenResult { diagnostics, result: Some(result), ..opened } };
        // The host does not close a resource whose open failed.
        diagnostics.push(problem);
        diagnostics.extend(component.layout.remap_diagnostics(ScriptEphemeralResource.close(&context, private).await));
        OpenResult { diagnostics, ..OpenResult::default() }
    }

    async fn renew(&self, context: &Context, private: &mut PrivateData) -> RenewResult {
        let renewed = ScriptEphemeralResource.renew(&self.component.script.script_context(context), private).await;
        RenewResult { diagnostics: self.component.layout.remap_diagnostics(renewed.diagnostics), ..renewed }
    }

    async fn close(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        let closed = ScriptEphemeralResource.close(&self.component.script.script_context(context), private).await;
        self.component.layout.remap_diagnostics(closed)
    }
}
