//! Typed actions.
//!
//! ```
//! use denobridge_framework::prelude::*;
//!
//! #[derive(Model)]
//! struct Backup {
//!     #[tf(required)]
//!     directory: String,
//! }
//!
//! struct Backups;
//!
//! impl Action for Backups {
//!     type Config = Backup;
//!
//!     async fn invoke(&self, _: &Context, request: InvokeRequest<'_, Backup>) -> Result<(), Failure> {
//!         request.progress.report(format!("copying {}", request.config.directory));
//!         Ok(())
//!     }
//! }
//!
//! let provider = ProviderBuilder::new("disk").add_action("disk_backup", Backups).build().unwrap();
//! # let _ = provider;
//! ```

use std::future::Future;

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;

use super::data_source::ConfigRequest;
use super::failure::Failure;
use super::{schema_check, values};
use crate::context::Context;
use crate::erased::{ActionPlan, ErasedAction, Progress};
use crate::model::{FieldRules, Model, ModelProblem, ModelValue};
use crate::schema::SchemaProblem;

/// An operation with side effects and no state, such as a reboot.
///
/// Terraform calls `validate`, `plan` and `invoke`, in that order. Register an action with
/// [`crate::ProviderBuilder::add_action`].
pub trait Action: Send + Sync + 'static {
    /// The configuration.
    type Config: Model;

    /// Returns the schema, which is derived from the model by default. See [`super::Resource::schema`].
    fn schema(&self) -> Schema {
        Self::Config::schema(0)
    }

    /// Validates the configuration. Runs under the same conditions as [`super::Resource::validate`].
    ///
    /// # Errors
    /// Return an error to reject the configuration.
    fn validate(&self, context: &Context, config: &Self::Config) -> Result<(), Failure> {
        let _ = (context, config);
        Ok(())
    }

    /// Returns whether to defer until the provider configuration is known, the only reason that Terraform accepts for
    /// actions. Called before `plan`, and only if the client allows deferral.
    fn defer(&self, context: &Context, config: &Self::Config) -> impl Future<Output = bool> + Send {
        let _ = (context, config);
        async { false }
    }

    /// Checks during planning that the action can run. It must have no side effects. Skipped while the configuration
    /// has unknown values that the model cannot represent.
    ///
    /// # Errors
    /// Return an error to fail the plan.
    fn plan(
        &self,
        context: &Context,
        request: ConfigRequest<'_, Self::Config>,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        let _ = (context, request);
        async { Ok(()) }
    }

    /// Runs the action during apply. Read [`InvokeRequest::config`] and send updates to [`InvokeRequest::progress`].
    /// The future is dropped if the client stops listening.
    ///
    /// # Errors
    /// Return an error if the action did not complete.
    fn invoke(
        &self,
        context: &Context,
        request: InvokeRequest<'_, Self::Config>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}

/// The request for [`Action::invoke`].
pub struct InvokeRequest<'r, M> {
    /// The configuration.
    pub config: M,
    /// Sends progress messages to the user.
    pub progress: &'r Progress,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// Adapts the typed component to its erased trait.
pub(super) struct Adapter<A>(pub A);

#[async_trait]
impl<A: Action> ErasedAction for Adapter<A> {
    fn schema(&self) -> Schema {
        self.0.schema()
    }

    fn field_rules(&self) -> FieldRules {
        A::Config::rules()
    }

    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        schema_check::find_mismatches::<A::Config>(component, schema)
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        values::validate_model(config, |config| self.0.validate(context, config))
    }

    async fn plan(&self, context: &Context, config: &Value) -> ActionPlan {
        let config = match A::Config::from_value(config) {
            Ok(config) => config,
            Err(error) if *error.problem() == ModelProblem::Unknown => return ActionPlan::default(),
            Err(error) => return ActionPlan { diagnostics: error.to_diagnostic().into(), deferred: None },
        };

        if context.client_capabilities().deferral_allowed && self.0.defer(context, &config).await {
            return ActionPlan { deferred: Some(Deferred::ProviderConfigUnknown), ..ActionPlan::default() };
        }

        let mut diagnostics = Diagnostics::new();
        let result = self.0.plan(context, ConfigRequest { config, warnings: &mut diagnostics }).await;
        diagnostics.extend(values::to_diagnostics(result));
        ActionPlan { deferred: None, diagnostics }
    }

    async fn invoke(&self, context: &Context, config: Value, progress: &Progress) -> Diagnostics {
        let config = match values::decode_model("configuration", &config) {
            Ok(config) => config,
            Err(diagnostics) => return diagnostics,
        };

        let mut diagnostics = Diagnostics::new();
        let result = self.0.invoke(context, InvokeRequest { config, progress, warnings: &mut diagnostics }).await;
        diagnostics.extend(values::to_diagnostics(result));
        diagnostics
    }
}
