//! The untyped data source trait.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;

use crate::context::Context;
use crate::model::FieldRules;
use crate::schema::SchemaProblem;

/// A read-only lookup. See [`crate::typed::DataSource`] for the typed API.
#[async_trait]
pub trait ErasedDataSource: Send + Sync {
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

    /// Reads the data source during plan or apply. The result must match the schema and contain no unknown values.
    async fn read(&self, context: &Context, config: Value) -> ReadResult;
}

/// The result of [`ErasedDataSource::read`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReadResult {
    /// The configuration with its computed attributes set, or `None` after an error or deferral.
    pub state: Option<Value>,
    /// The reason to defer. Set this only if [`Context::client_capabilities`] allows deferral.
    pub deferred: Option<Deferred>,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
}

impl ReadResult {
    /// Creates a successful result without diagnostics.
    #[must_use]
    pub fn of(state: Value) -> Self {
        Self { state: Some(state), ..Self::default() }
    }

    /// Creates a failed result without state.
    #[must_use]
    pub fn failed(diagnostics: impl Into<Diagnostics>) -> Self {
        Self { diagnostics: diagnostics.into(), ..Self::default() }
    }
}
