//! Typed list resources.

use std::future::Future;

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;

use super::failure::Failure;
use super::identity::Identity;
use super::resource::Resource;
use super::{schema_check, values};
use crate::context::Context;
use crate::erased::{self, ErasedListResource, ListQuery};
use crate::model::{FieldRules, Model, ModelValue, ToValue};
use crate::schema::SchemaProblem;

/// Lists existing objects of a managed resource. That resource must have an identity and the same type name.
pub trait ListResource: Send + Sync + 'static {
    /// The query configuration, such as filters.
    type Config: Model;

    /// The managed resource to list.
    type Resource: Resource;

    /// Returns the query schema, which is derived from the model by default. See [`Resource::schema`].
    fn schema(&self) -> Schema {
        Self::Config::schema(0)
    }

    /// Validates the configuration. Runs under the same conditions as [`Resource::validate`].
    ///
    /// # Errors
    /// Return an error to reject the configuration.
    fn validate(&self, context: &Context, config: &Self::Config) -> Result<(), Failure> {
        let _ = (context, config);
        Ok(())
    }

    /// Runs during `terraform query`. Pass each object that matches [`ListRequest::config`] to [`ListRequest::push`],
    /// and stop when it returns `false`.
    ///
    /// # Errors
    /// Return an error if the listing is incomplete. Results that were already pushed are still delivered.
    fn list(
        &self,
        context: &Context,
        request: ListRequest<'_, Self::Config, Self::Resource>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}

/// The request for [`ListResource::list`].
pub struct ListRequest<'r, M, R> {
    /// The configuration.
    pub config: M,
    /// Whether the client requested full objects. If not, [`ListResult::object`] may be omitted.
    pub include_object: bool,
    /// The maximum number of results.
    pub limit: i64,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
    results: ListResults<'r, R>,
}

impl<M, R: Resource> ListRequest<'_, M, R> {
    /// Sends one result, waiting for buffer space. Returns `false` if the listing should stop.
    pub fn push(&self, result: ListResult<R>) -> impl Future<Output = bool> + Send {
        self.results.push(result)
    }
}

/// A sink for list results.
struct ListResults<'r, R> {
    sink: &'r erased::ListSink,
    marker: std::marker::PhantomData<fn() -> R>,
}

impl<R: Resource> ListResults<'_, R> {
    async fn push(&self, result: ListResult<R>) -> bool {
        let ListResult { identity, display_name, object, warnings } = result;
        let object = object.map(|object| object.to_value());
        let identity = identity.to_identity();
        self.sink.push(erased::ListItem { identity, display_name, object, diagnostics: warnings }).await
    }
}

/// One list result.
pub struct ListResult<R: Resource> {
    /// The object's identity, which must not contain unknown values.
    pub identity: R::Identity,
    /// A human-readable name.
    pub display_name: String,
    /// The full object, if requested.
    pub object: Option<R::Model>,
    /// Warnings about this result.
    pub warnings: Diagnostics,
}

impl<R: Resource> ListResult<R> {
    /// Creates a result without the full object.
    #[must_use]
    pub fn new(identity: R::Identity, display_name: impl Into<String>) -> Self {
        Self { identity, display_name: display_name.into(), object: None, warnings: Diagnostics::new() }
    }

    /// Attaches the full object.
    #[must_use]
    pub fn with_object(mut self, object: R::Model) -> Self {
        self.object = Some(object);
        self
    }
}

/// Adapts the typed component to its erased trait.
pub(super) struct Adapter<L>(pub L);

#[async_trait]
impl<L: ListResource> ErasedListResource for Adapter<L> {
    fn schema(&self) -> Schema {
        self.0.schema()
    }

    fn field_rules(&self) -> FieldRules {
        L::Config::rules()
    }

    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        schema_check::find_mismatches::<L::Config>(component, schema)
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        values::validate_model(config, |config| self.0.validate(context, config))
    }

    async fn list(&self, context: &Context, query: ListQuery, sink: &erased::ListSink) -> Diagnostics {
        let config = match values::decode_model("configuration", &query.config) {
            Ok(config) => config,
            Err(diagnostics) => return diagnostics,
        };

        let mut diagnostics = Diagnostics::new();
        let request = ListRequest {
            config,
            include_object: query.include_object,
            limit: query.limit,
            results: ListResults { sink, marker: std::marker::PhantomData },
            warnings: &mut diagnostics,
        };
        let result = self.0.list(context, request).await;

        diagnostics.extend(values::to_diagnostics(result));
        diagnostics
    }
}
