//! Typed state stores.

use std::future::Future;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use parking_lot::RwLock;

use super::data_source::ConfigRequest;
use super::failure::Failure;
use super::{schema_check, values};
use crate::context::Context;
use crate::erased::ErasedStateStore;
use crate::model::{FieldRules, Model, ModelValue};
use crate::schema::SchemaProblem;

/// A storage backend for Terraform state. The implementing type is the configured store, such as a client and a bucket
/// name. [`StateStore::configure`] constructs it. Methods handle complete states, not chunks.
pub trait StateStore: Sized + Send + Sync + 'static {
    /// The configuration.
    type Config: Model;

    /// Returns the schema, which is derived from the model by default. See [`super::Resource::schema`].
    #[must_use]
    fn schema() -> Schema {
        Self::Config::schema(0)
    }

    /// Validates the configuration. Runs under the same conditions as [`super::Resource::validate`].
    ///
    /// # Errors
    /// Return an error to reject the configuration.
    fn validate(context: &Context, config: &Self::Config) -> Result<(), Failure> {
        let _ = (context, config);
        Ok(())
    }

    /// Constructs the store from [`ConfigRequest::config`]. Called after validation and before any state operation.
    ///
    /// # Errors
    /// Return an error if the store cannot be used with this configuration.
    fn configure(
        context: &Context,
        request: ConfigRequest<'_, Self::Config>,
    ) -> impl Future<Output = Result<Self, Failure>> + Send;

    /// Returns the state named `state_id`, or `None` if it does not exist. Called when Terraform loads state.
    ///
    /// # Errors
    /// Return an error if the state cannot be read.
    fn read(&self, context: &Context, state_id: &str) -> impl Future<Output = Result<Option<Bytes>, Failure>> + Send;

    /// Creates or overwrites a state when Terraform saves it. Called only after all chunks have arrived.
    ///
    /// # Errors
    /// Return an error if the write fails. The previous state must remain intact.
    fn write(
        &self,
        context: &Context,
        state_id: &str,
        state: Bytes,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Locks a state before an operation and returns a non-empty lock ID. `operation` describes the lock's purpose.
    ///
    /// # Errors
    /// Return an error if the state is already locked or the lock cannot be acquired.
    fn lock(
        &self,
        context: &Context,
        state_id: &str,
        operation: &str,
    ) -> impl Future<Output = Result<String, Failure>> + Send;

    /// Releases the lock that [`StateStore::lock`] returned, after the operation finishes.
    ///
    /// # Errors
    /// Return an error if `lock_id` does not match or the lock cannot be released.
    fn unlock(
        &self,
        context: &Context,
        state_id: &str,
        lock_id: &str,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Returns the IDs of all states. Called when Terraform lists workspaces.
    ///
    /// # Errors
    /// Return an error if the states cannot be listed.
    fn list(&self, context: &Context) -> impl Future<Output = Result<Vec<String>, Failure>> + Send;

    /// Deletes a state when Terraform deletes its workspace. Deleting a missing state must succeed.
    ///
    /// # Errors
    /// Return an error if the state cannot be deleted.
    fn delete(&self, context: &Context, state_id: &str) -> impl Future<Output = Result<(), Failure>> + Send;
}

/// Adapts a typed state store to its erased trait. Empty until configured.
pub(super) struct Adapter<S>(RwLock<Option<Arc<S>>>);

impl<S> Default for Adapter<S> {
    fn default() -> Self {
        Self(RwLock::new(None))
    }
}

impl<S> Adapter<S> {
    fn configured_store(&self, context: &Context) -> Result<Arc<S>, Diagnostics> {
        let store = self.0.read();
        store.clone().ok_or_else(|| {
            let detail = format!("{} was used before it was configured.", context.type_name());
            Diagnostic::error("The state store is not configured", detail).into()
        })
    }
}

#[async_trait]
impl<S: StateStore> ErasedStateStore for Adapter<S> {
    fn schema(&self) -> Schema {
        S::schema()
    }

    fn field_rules(&self) -> FieldRules {
        S::Config::rules()
    }

    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        schema_check::find_mismatches::<S::Config>(component, schema)
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        values::validate_model(config, |config| S::validate(context, config))
    }

    async fn configure(&self, context: &Context, config: Value) -> Diagnostics {
        let config = match values::decode_model("configuration", &config) {
            Ok(config) => config,
            Err(diagnostics) => return diagnostics,
        };

        let mut diagnostics = Diagnostics::new();
        let result = S::configure(context, ConfigRequest { config, warnings: &mut diagnostics }).await;
        if let Some(store) = values::ok_or_report(result, &mut diagnostics) {
            *self.0.write() = Some(Arc::new(store));
        }
        diagnostics
    }

    async fn read(&self, context: &Context, state_id: &str) -> Result<Option<Bytes>, Diagnostics> {
        Ok(self.configured_store(context)?.read(context, state_id).await?)
    }

    async fn write(&self, context: &Context, state_id: &str, state: Bytes) -> Diagnostics {
        match self.configured_store(context) {
            Ok(store) => values::to_diagnostics(store.write(context, state_id, state).await),
            Err(diagnostics) => diagnostics,
        }
    }

    async fn lock(&self, context: &Context, state_id: &str, operation: &str) -> Result<String, Diagnostics> {
        Ok(self.configured_store(context)?.lock(context, state_id, operation).await?)
    }

    async fn unlock(&self, context: &Context, state_id: &str, lock_id: &str) -> Diagnostics {
        match self.configured_store(context) {
            Ok(store) => values::to_diagnostics(store.unlock(context, state_id, lock_id).await),
            Err(diagnostics) => diagnostics,
        }
    }

    async fn list(&self, context: &Context) -> Result<Vec<String>, Diagnostics> {
        Ok(self.configured_store(context)?.list(context).await?)
    }

    async fn delete(&self, context: &Context, state_id: &str) -> Diagnostics {
        match self.configured_store(context) {
            Ok(store) => values::to_diagnostics(store.delete(context, state_id).await),
            Err(diagnostics) => diagnostics,
        }
    }
}
