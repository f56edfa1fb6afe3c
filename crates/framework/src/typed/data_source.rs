//! Typed data sources.
//!
//! ```
//! use denobridge_framework::prelude::*;
//!
//! #[derive(Model)]
//! struct User {
//!     #[tf(required)]
//!     name: String,
//!     #[tf(computed)]
//!     uid: Tf<i64>,
//! }
//!
//! struct Users;
//!
//! impl DataSource for Users {
//!     type Model = User;
//!
//!     async fn read(&self, _: &Context, request: ConfigRequest<'_, User>) -> Result<User, Failure> {
//!         Ok(User { uid: 1000.into(), ..request.config })
//!     }
//! }
//!
//! let provider = ProviderBuilder::new("local").add_data_source("local_user", Users).build().unwrap();
//! # let _ = provider;
//! ```

use std::future::Future;
use std::time::Duration;

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;

use super::failure::Failure;
use super::{schema_check, values};
use crate::context::Context;
use crate::erased::{ErasedDataSource, ReadResult};
use crate::model::{FieldRules, Model, ModelValue, ToValue};
use crate::schema::SchemaProblem;

/// A read-only lookup. Register it with [`crate::ProviderBuilder::add_data_source`].
pub trait DataSource: Send + Sync + 'static {
    /// The configuration arguments and computed results.
    type Model: Model;

    /// The read timeout to use if the user sets none in a [`crate::model::ReadTimeouts`] field. Unlimited by default.
    const TIMEOUT: Option<Duration> = None;

    /// Returns the schema, which is derived from the model by default. See [`super::Resource::schema`].
    fn schema(&self) -> Schema {
        Self::Model::schema(0)
    }

    /// Validates the configuration. Runs under the same conditions as [`super::Resource::validate`].
    ///
    /// # Errors
    /// Return an error to reject the configuration.
    fn validate(&self, context: &Context, config: &Self::Model) -> Result<(), Failure> {
        let _ = (context, config);
        Ok(())
    }

    /// Returns a reason to defer, if any. Called before `read`, and only if the client allows deferral.
    fn defer(&self, context: &Context, config: &Self::Model) -> impl Future<Output = Option<Deferred>> + Send {
        let _ = (context, config);
        async { None }
    }

    /// Reads the data source. Runs during planning, or during apply if it depends on pending changes.
    ///
    /// Return [`ConfigRequest::config`] with its computed attributes set. Configured values must not change, and no
    /// value may be unknown.
    ///
    /// # Errors
    /// Return an error if the object does not exist or the lookup fails.
    fn read(
        &self,
        context: &Context,
        request: ConfigRequest<'_, Self::Model>,
    ) -> impl Future<Output = Result<Self::Model, Failure>> + Send;
}

/// The request for [`DataSource::read`], and for other methods that receive only a configuration.
pub struct ConfigRequest<'r, M> {
    /// The configuration.
    pub config: M,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// Adapts the typed component to its erased trait.
pub(super) struct Adapter<D>(pub D);

#[async_trait]
impl<D: DataSource> ErasedDataSource for Adapter<D> {
    fn schema(&self) -> Schema {
        self.0.schema()
    }

    fn field_rules(&self) -> FieldRules {
        FieldRules { default_timeout: D::TIMEOUT, ..D::Model::rules() }
    }

    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        schema_check::find_mismatches::<D::Model>(component, schema)
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        values::validate_model(config, |config| self.0.validate(context, config))
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        let config: D::Model = match values::decode_model("configuration", &config) {
            Ok(config) => config,
            Err(diagnostics) => return ReadResult::failed(diagnostics),
        };

        if context.client_capabilities().deferral_allowed
            && let Some(reason) = self.0.defer(context, &config).await
        {
            return ReadResult { deferred: Some(reason), ..ReadResult::default() };
        }

        let mut diagnostics = Diagnostics::new();
        let result = self.0.read(context, ConfigRequest { config, warnings: &mut diagnostics }).await;
        let state = values::ok_or_report(result, &mut diagnostics).map(|model| model.to_value());
        ReadResult { state, deferred: None, diagnostics }
    }
}
