//! The untyped list resource trait.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use tokio::sync::mpsc;

use crate::context::Context;
use crate::model::FieldRules;
use crate::schema::SchemaProblem;

/// Lists existing objects of the managed resource with the same name, which must have an identity.
#[async_trait]
pub trait ErasedListResource: Send + Sync {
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

    /// Streams matching objects to `found` during `terraform query`. Returns diagnostics for the query as a whole.
    async fn list(&self, context: &Context, query: ListQuery, found: &ListSink) -> Diagnostics;
}

/// The request for [`ErasedListResource::list`].
#[derive(Clone, Debug, PartialEq)]
pub struct ListQuery {
    /// The configuration.
    pub config: Value,
    /// Whether the client requested full objects.
    pub include_object: bool,
    /// The maximum number of results. The framework enforces this limit.
    pub limit: i64,
}

/// One list result.
#[derive(Clone, Debug, PartialEq)]
pub struct ListItem {
    /// The object's identity, which must not contain unknown values.
    pub identity: Value,
    /// A human-readable name.
    pub display_name: String,
    /// The full object, if requested.
    pub object: Option<Value>,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
}

/// A sink for list results.
#[derive(Clone, Debug)]
pub struct ListSink(pub(crate) mpsc::Sender<ListItem>);

impl ListSink {
    /// Creates a sink and its receiver, for a component that delegates. Drop the receiver to stop the listing.
    #[must_use]
    pub fn channel() -> (Self, mpsc::Receiver<ListItem>) {
        let (sender, receiver) = mpsc::channel(1);
        (Self(sender), receiver)
    }

    /// Sends one result, waiting for buffer space. Returns `false` if the listing should stop.
    pub async fn push(&self, listed: ListItem) -> bool {
        self.0.send(listed).await.is_ok()
    }
}
