//! Typed actions.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::Schema;
use denobridge_framework::Context;
use denobridge_framework::erased::{ActionPlan, ErasedAction, Progress};
use denobridge_framework::model::FieldRules;

use super::Component;
use crate::client::ScriptMethod;
use crate::lifecycle::action;

pub(in crate::package) struct TypedAction {
    pub component: Component,
    pub schema: Schema,
}

#[async_trait]
impl ErasedAction for TypedAction {
    fn schema(&self) -> Schema {
        self.schema.clone()
    }

    fn field_rules(&self) -> FieldRules {
        self.component.field_rules()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        self.component.check_props(context, &self.schema, config).await
    }

    async fn plan(&self, context: &Context, config: &Value) -> ActionPlan {
        let prior = Value::null(Type::Dynamic);
        let diagnostics = self.component.check_with_library(context, &self.schema, config, &prior).await;
        ActionPlan { diagnostics, ..ActionPlan::default() }
    }

    async fn invoke(&self, context: &Context, config: Value, progress: &Progress) -> Diagnostics {
        self.try_invoke(context, &config, progress).await.unwrap_or_else(|errors| errors)
    }
}

impl TypedAction {
    async fn try_invoke(
        &self,
        context: &Context,
        config: &Value,
        progress: &Progress,
    ) -> Result<Diagnostics, Diagnostics> {
        let component = &self.component;
        let (input, _) = component.prepare_input(context, &self.schema, config).await?;
        let script = component.script.configured(context, ScriptMethod::Invoke)?;

        component.ensure_constant_defaults(context, config).await?;

        let reported = action::invoke(context, &script, &input, progress).await.unwrap_or_else(Into::into);
        Ok(component.layout.remap_diagnostics(reported))
    }
}
