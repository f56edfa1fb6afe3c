//! The untyped ephemeral resource trait.

use std::time::SystemTime;

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;

use crate::context::Context;
use crate::model::FieldRules;
use crate::private::PrivateData;
use crate::schema::SchemaProblem;

/// A temporary value, such as a token, that is never stored. See [`crate::typed::EphemeralResource`].
#[async_trait]
pub trait ErasedEphemeralResource: Send + Sync {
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

    /// Opens the resource when a plan or apply needs it. Data written to `private` is passed to `renew` and `close`.
    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult;

    /// Extends the resource's lifetime. Called only if [`OpenResult::renew_at`] or [`RenewResult::renew_at`] was set.
    async fn renew(&self, context: &Context, private: &mut PrivateData) -> RenewResult {
        let _ = (context, private);
        RenewResult::default()
    }

    /// Releases the resource when the run no longer needs it.
    async fn close(&self, context: &Context, private: &PrivateData) -> Diagnostics {
        let _ = (context, private);
        Diagnostics::new()
    }
}

/// The result of [`ErasedEphemeralResource::open`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OpenResult {
    /// The configuration with its computed attributes set, or `None` after an error or deferral.
    pub result: Option<Value>,
    /// The next renewal time, or `None` to never renew.
    pub renew_at: Option<SystemTime>,
    /// The reason to defer. Set this only if [`Context::client_capabilities`] allows deferral.
    pub deferred: Option<Deferred>,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
}

/// The result of [`ErasedEphemeralResource::renew`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RenewResult {
    /// The next renewal time, or `None` to never renew.
    pub renew_at: Option<SystemTime>,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
}
