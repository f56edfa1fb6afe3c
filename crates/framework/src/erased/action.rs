//! The untyped action trait.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;
use tokio::sync::mpsc;

use crate::context::Context;
use crate::model::FieldRules;
use crate::schema::SchemaProblem;

/// An operation with side effects and no state, such as a reboot. See [`crate::typed::Action`] for the typed API.
#[async_trait]
pub trait ErasedAction: Send + Sync {
    /// Returns the schema. Called when the provider is built.
    fn schema(&self) -> Schema;

    /// Returns the field rules that `#[derive(Model)]` generates for the component's model, if it has one.
    #[doc(hidden)]
    fn field_rules(&self) -> FieldRules {
        FieldRules::default()
    }

    /// Reports additional schema errors. See [`super::ErasedResource::schema_problems`].
    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        let _ = (component, schema);
        Vec::new()
    }

    /// Validates the configuration after schema validation succeeds. See [`super::ErasedResource::validate`].
    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        let _ = (context, config);
        Diagnostics::new()
    }

    /// Checks during planning that the action can run. The configuration may contain unknown values.
    async fn plan(&self, context: &Context, config: &Value) -> ActionPlan {
        let _ = (context, config);
        ActionPlan::default()
    }

    /// Runs the action during apply and reports to `progress`. The future is dropped if the client stops listening.
    async fn invoke(&self, context: &Context, config: Value, progress: &Progress) -> Diagnostics;
}

/// The result of [`ErasedAction::plan`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ActionPlan {
    /// The reason to defer. Terraform accepts only [`Deferred::ProviderConfigUnknown`], and only if
    /// [`Context::client_capabilities`] allows deferral.
    pub deferred: Option<Deferred>,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
}

/// Sends progress messages from a running action.
#[derive(Clone, Debug)]
pub struct Progress(pub(crate) mpsc::UnboundedSender<String>);

impl Progress {
    /// Sends a progress message to the client.
    pub fn report(&self, message: impl Into<String>) {
        // Sending only fails if the client stopped listening, in which case the message is not needed.
        let _ = self.0.send(message.into());
    }
}
