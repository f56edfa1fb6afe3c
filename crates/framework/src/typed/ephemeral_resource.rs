//! Typed ephemeral resources.
//!
//! ```
//! use denobridge_framework::prelude::*;
//! use std::time::{Duration, SystemTime};
//!
//! #[derive(Model)]
//! struct Token {
//!     #[tf(required)]
//!     user: String,
//!     #[tf(computed)]
//!     token: Tf<Secret<String>>,
//! }
//!
//! struct Tokens;
//!
//! impl EphemeralResource for Tokens {
//!     type Model = Token;
//!     /// What renewing and closing need: the token's number.
//!     type Private = u64;
//!
//!     async fn open(&self, _: &Context, request: OpenRequest<'_, Self>) -> Result<Token, Failure> {
//!         *request.private = 7;
//!         *request.renew_at = Some(SystemTime::now() + Duration::from_secs(600));
//!         Ok(Token { token: Secret::new("t-7".to_owned()).into(), ..request.config })
//!     }
//!
//!     async fn close(&self, _: &Context, request: CloseRequest<'_, Self>) -> Result<(), Failure> {
//!         assert_eq!(*request.private, 7);
//!         Ok(())
//!     }
//! }
//!
//! let provider = ProviderBuilder::new("login").add_ephemeral_resource("login_token", Tokens).build().unwrap();
//! # let _ = provider;
//! ```

use std::future::Future;
use std::time::SystemTime;

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;

use super::failure::Failure;
use super::private::{Private, load, store};
use super::{schema_check, values};
use crate::context::Context;
use crate::erased::{ErasedEphemeralResource, OpenResult, RenewResult};
use crate::model::{FieldRules, Model, ModelValue, ToValue};
use crate::private::PrivateData;
use crate::schema::SchemaProblem;

/// A temporary value, such as a token, that is never stored in plan or state.
///
/// Terraform opens and closes the resource separately for plan and apply. Add `#[ephemeral_resource]` to the `impl` to
/// default [`EphemeralResource::Private`] to `()`.
pub trait EphemeralResource: Sized + Send + Sync + 'static {
    /// The configuration arguments and computed results.
    type Model: Model;

    /// Data passed from `open` to `renew` and `close`. Use `()` for none.
    type Private: Private;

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

    /// Returns a reason to defer, if any. Called before `open`, and only if the client allows deferral.
    fn defer(&self, context: &Context, config: &Self::Model) -> impl Future<Output = Option<Deferred>> + Send {
        let _ = (context, config);
        async { None }
    }

    /// Opens the resource when a plan or apply needs it.
    ///
    /// Return [`OpenRequest::config`] with its computed attributes set. Configured values must not change, and no value
    /// may be unknown. Save anything that `renew` or `close` needs in [`OpenRequest::private`].
    ///
    /// # Errors
    /// Return an error if the resource cannot be opened.
    fn open(
        &self,
        context: &Context,
        request: OpenRequest<'_, Self>,
    ) -> impl Future<Output = Result<Self::Model, Failure>> + Send;

    /// Extends the resource's lifetime when [`OpenRequest::renew_at`] passes. It can update the private data but not
    /// the result. Set [`RenewRequest::renew_at`] to be called again.
    ///
    /// # Errors
    /// Return an error if the resource cannot be renewed.
    fn renew(
        &self,
        context: &Context,
        request: RenewRequest<'_, Self>,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        let _ = (context, request);
        async { Ok(()) }
    }

    /// Releases the resource when the run no longer needs it. It receives only the private data.
    ///
    /// # Errors
    /// Return an error if the resource cannot be released.
    fn close(
        &self,
        context: &Context,
        request: CloseRequest<'_, Self>,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        let _ = (context, request);
        async { Ok(()) }
    }
}

/// The request for [`EphemeralResource::open`].
pub struct OpenRequest<'r, E: EphemeralResource> {
    /// The configuration.
    pub config: E::Model,
    /// Data to pass to `renew` and `close`.
    pub private: &'r mut E::Private,
    /// Set this to schedule a renewal. Initially `None`.
    pub renew_at: &'r mut Option<SystemTime>,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// The request for [`EphemeralResource::renew`].
pub struct RenewRequest<'r, E: EphemeralResource> {
    /// Data from `open` or the last `renew`. Changes are passed to the next call.
    pub private: &'r mut E::Private,
    /// Set this to schedule a renewal. Initially `None`.
    pub renew_at: &'r mut Option<SystemTime>,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// The request for [`EphemeralResource::close`].
pub struct CloseRequest<'r, E: EphemeralResource> {
    /// Data from `open` or the last `renew`.
    pub private: &'r E::Private,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// Adapts the typed component to its erased trait.
pub(super) struct Adapter<E>(pub E);

#[async_trait]
impl<E: EphemeralResource> ErasedEphemeralResource for Adapter<E> {
    fn schema(&self) -> Schema {
        self.0.schema()
    }

    fn field_rules(&self) -> FieldRules {
        E::Model::rules()
    }

    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        schema_check::find_mismatches::<E::Model>(component, schema)
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        values::validate_model(config, |config| self.0.validate(context, config))
    }

    async fn open(&self, context: &Context, config: Value, data: &mut PrivateData) -> OpenResult {
        let (config, exact): (E::Model, _) = match values::decode_exact("configuration", &config) {
            Ok(decoded) => decoded,
            Err(diagnostics) => return OpenResult { diagnostics, ..OpenResult::default() },
        };

        if context.client_capabilities().deferral_allowed
            && let Some(reason) = self.0.defer(context, &config).await
        {
            return OpenResult { deferred: Some(reason), ..OpenResult::default() };
        }

        let mut private = E::Private::default();
        let mut renew_at = None;
        let mut diagnostics = Diagnostics::new();
        let request =
            OpenRequest { config, private: &mut private, renew_at: &mut renew_at, warnings: &mut diagnostics };
        let opened = self.0.open(context, request).await;

        let model = values::ok_or_report(opened, &mut diagnostics);
        if let Err(error) = store(&private, data, context.type_name()) {
            diagnostics.push(error);
        }

        // Restore the configured numbers that the model rounded.
        let result = model.map(|model| exact.restore(model.to_value()));
        OpenResult { result, renew_at, deferred: None, diagnostics }
    }

    async fn renew(&self, context: &Context, data: &mut PrivateData) -> RenewResult {
        let mut private: E::Private = match load(data, context.type_name()) {
            Ok(private) => private,
            Err(diagnostic) => return RenewResult { renew_at: None, diagnostics: diagnostic.into() },
        };

        let mut renew_at = None;
        let mut diagnostics = Diagnostics::new();
        let request = RenewRequest { private: &mut private, renew_at: &mut renew_at, warnings: &mut diagnostics };
        let result = self.0.renew(context, request).await;

        diagnostics.extend(values::to_diagnostics(result));
        if let Err(error) = store(&private, data, context.type_name()) {
            diagnostics.push(error);
        }
        RenewResult { renew_at, diagnostics }
    }

    async fn close(&self, context: &Context, data: &PrivateData) -> Diagnostics {
        let private: E::Private = match load(data, context.type_name()) {
            Ok(private) => private,
            Err(diagnostic) => return diagnostic.into(),
        };

        let mut diagnostics = Diagnostics::new();
        let result = self.0.close(context, CloseRequest { private: &private, warnings: &mut diagnostics }).await;
        diagnostics.extend(values::to_diagnostics(result));
        diagnostics
    }
}
