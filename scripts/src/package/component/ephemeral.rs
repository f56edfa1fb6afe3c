//! Typed ephemeral resources.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::erased::{ErasedEphemeralResource, OpenResult, RenewResult};
use denobridge_framework::model::FieldRules;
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

    fn field_rules(&self) -> FieldRules {
        self.component.field_rules()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        self.component.check_props(context, &self.schema, config).await
    }

    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        let component = &self.component;
        let warnings = component.stale_default_warnings(context, &config).await;
        let prepared = match component.with_generated_defaults(context, &self.schema, &config).await {
            Ok(config) => {
                component.prepare_input(context, &ScriptEphemeralResource.schema(), &self.schema, &config).await
            }
            Err(errors) => Err(errors),
        };
        let (input, config) = match prepared {
            Ok(prepared) => prepared,
            Err(errors) => return OpenResult { diagnostics: errors, ..OpenResult::default() },
        };

        // The generic ephemeral resource runs the script. Map its diagnostics and result back to the typed attributes.
        let context = component.script.script_context(context);
        let opened = ScriptEphemeralResource.open(&context, input, private).await;
        let mut diagnostics = component.layout.remap_diagnostics(opened.diagnostics);
        diagnostics.extend(warnings);
        let Some(result) = opened.result else { return OpenResult { diagnostics, result: None, ..opened } };

        let (result, error) = component.with_result(config, &result, "open");
        if let Some(error) = error {
            diagnostics.push(error);

            // The host does not close a resource whose open failed.
            let close_diagnostics = ScriptEphemeralResource.close(&context, private).await;
            diagnostics.extend(component.layout.remap_diagnostics(close_diagnostics));
            return OpenResult { diagnostics, ..OpenResult::default() };
        }

        OpenResult { diagnostics, result: Some(result), ..opened }
    }

    async fn renew(&self, context: &Context, private: &mut PrivateData) -> RenewResult {
        let context = self.component.script.script_context(context);
        let result = ScriptEphemeralResource.renew(&context, private).await;
        RenewResult { diagnostics: self.component.layout.remap_diagnostics(result.diagnostics), ..result }
    }

    async fn close(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        let context = self.component.script.script_context(context);
        let diagnostics = ScriptEphemeralResource.close(&context, private).await;
        self.component.layout.remap_diagnostics(diagnostics)
    }
}
