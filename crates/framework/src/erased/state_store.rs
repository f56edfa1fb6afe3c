//! The untyped state store trait.

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;

use crate::context::Context;
use crate::model::FieldRules;
use crate::schema::SchemaProblem;

/// A storage backend for Terraform state. The framework splits and joins the protocol's chunks, so methods handle
/// complete states.
#[async_trait]
pub trait ErasedStateStore: Send + Sync {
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

    /// Configures the store. Called after validation and before any state operation.
    async fn configure(&self, context: &Context, config: Value) -> Diagnostics;

    /// Returns the state named `state_id`, or `None` if it does not exist. Called when Terraform loads state.
    ///
    /// # Errors
    /// Return an error if the state cannot be read.
    async fn read(&self, context: &Context, state_id: &str) -> Result<Option<Bytes>, Diagnostics>;

    /// Stores a state. Called only after all of its chunks have arrived.
    async fn write(&self, context: &Context, state_id: &str, state: Bytes) -> Diagnostics;

    /// Locks a state before an operation and returns a non-empty lock ID. `operation` describes the lock's purpose.
    ///
    /// # Errors
    /// Return an error if the state is already locked or the lock cannot be acquired.
    async fn lock(&self, context: &Context, state_id: &str, operation: &str) -> Result<String, Diagnostics>;

    /// Releases the lock that `lock` returned.
    async fn unlock(&self, context: &Context, state_id: &str, lock_id: &str) -> Diagnostics;

    /// Returns the IDs of all states. Called when Terraform lists workspaces.
    ///
    /// # Errors
    /// Return an error if the states cannot be listed.
    async fn list(&self, context: &Context) -> Result<Vec<String>, Diagnostics>;

    /// Deletes a state. Deleting a missing state must succeed.
    async fn delete(&self, context: &Context, state_id: &str) -> Diagnostics;
}
