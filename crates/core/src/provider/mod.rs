//! The [`Provider`] trait, which connects protocol servers to provider implementations.
//!
//! It has one method per RPC of Terraform protocol 6.11. Methods return [`CallError::Unimplemented`] by default.
//! [`Layer`] is middleware that overrides selected methods, and [`Around`] wraps every call. One macro generates all
//! three from the same table, so they always cover the same RPCs.

mod messages;
pub mod reencode;

use std::future::Future;
use std::sync::Arc;

use async_trait::async_trait;

use crate::call::{Call, CallError};
use crate::diagnostics::Diagnostics;
use crate::guarantees::ProviderGuarantees;
use crate::schema::{ProviderSchema, SchemaCatalog};

pub use messages::*;

/// The private data key that marks a partially created object that Pulumi must replace, because an update cannot
/// complete the creation.
#[doc(hidden)]
pub const NO_UPDATE_KEY: &str = ".no_update";

/// Requests a provider's schema.
///
/// # Errors
/// Returns the message of a failed call or of the first error diagnostic.
pub async fn schema_of(call: &Call, provider: &dyn Provider) -> Result<Arc<ProviderSchema>, String> {
    let response =
        provider.get_provider_schema(call, GetProviderSchemaRequest {}).await.map_err(|error| error.to_string())?;
    ensure_no_errors(&response.diagnostics)?;
    Ok(response.schema)
}

/// Requests a provider's schema without decoding its types.
///
/// # Errors
/// Returns the message of a failed call or of the first error diagnostic.
pub async fn catalog_of(call: &Call, provider: &dyn Provider) -> Result<SchemaCatalog, String> {
    let catalog = provider.schema_catalog(call).await.map_err(|error| error.to_string())?;
    ensure_no_errors(catalog.diagnostics())?;
    Ok(catalog)
}

fn ensure_no_errors(diagnostics: &Diagnostics) -> Result<(), String> {
    match diagnostics.errors().next() {
        Some(error) => Err(format!("{}: {}", error.summary, error.detail)),
        None => Ok(()),
    }
}

/// Middleware that treats all RPCs alike, for example to count, time or limit them. Use a [`Layer`] to inspect requests
/// or responses.
///
/// ```
/// use std::future::Future;
/// use std::sync::Arc;
/// use std::sync::atomic::{AtomicUsize, Ordering};
///
/// use denobridge_core::provider::{Around, Provider, Surrounded};
/// use denobridge_core::{Call, CallError};
///
/// struct Counted {
///     inner: Arc<dyn Provider>,
///     calls: AtomicUsize,
/// }
///
/// impl Around for Counted {
///     fn inner(&self) -> &dyn Provider {
///         &*self.inner
///     }
///
///     async fn around<T: Send>(
///         &self,
///         _procedure: &'static str,
///         _call: &Call,
///         answer: impl Future<Output = Result<T, CallError>> + Send,
///     ) -> Result<T, CallError> {
///         self.calls.fetch_add(1, Ordering::Relaxed);
///         answer.await
///     }
/// }
///
/// fn counted(inner: Arc<dyn Provider>) -> impl Provider {
///     Surrounded(Counted { inner, calls: AtomicUsize::new(0) })
/// }
/// # let _ = counted;
/// ```
pub trait Around: Send + Sync {
    /// Returns the wrapped provider.
    fn inner(&self) -> &dyn Provider;

    /// Wraps one call. `procedure` is one of [`PROCEDURES`]. The provider is called only when `response` is awaited.
    fn around<T: Send>(
        &self,
        procedure: &'static str,
        call: &Call,
        response: impl Future<Output = Result<T, CallError>> + Send,
    ) -> impl Future<Output = Result<T, CallError>> + Send;
}

macro_rules! procedures {
    ($($(#[$doc:meta])* $method:ident $name:literal ($request:ident) -> $response:ident;)*) => {
        /// A provider with the semantics of Terraform protocol 6.
        ///
        /// Methods report errors as diagnostics in the response, which can contain both state and diagnostics. `Err`
        /// means that there was no response.
        #[async_trait]
        pub trait Provider: Send + Sync {
            /// Returns the same schema as [`get_provider_schema`](Self::get_provider_schema), as a catalog in which
            /// callers look up single types. Override this method only if the provider can load types individually.
            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                Ok(self.get_provider_schema(call, GetProviderSchemaRequest {}).await?.into())
            }

            /// Returns the provider's guarantees about its values, beyond those in its schema.
            #[doc(hidden)]
            fn value_guarantees(&self) -> ProviderGuarantees {
                ProviderGuarantees::default()
            }

            $(
                $(#[$doc])*
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    let _ = (call, request);
                    Err(CallError::Unimplemented { procedure: $name })
                }
            )*
        }

        /// Provider middleware. Methods that are not overridden forward to the wrapped provider.
        #[async_trait]
        pub trait Layer: Send + Sync {
            /// Returns the wrapped provider.
            fn inner(&self) -> &dyn Provider;

            /// See [`Provider::schema_catalog`].
            ///
            /// Unlike the other methods, the default does not forward. It calls this layer's
            /// [`get_provider_schema`](Self::get_provider_schema), which may change the schema, and so decodes every
            /// type. A layer that leaves the schema unchanged should return `self.inner().schema_catalog(call).await`.
            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                Ok(self.get_provider_schema(call, GetProviderSchemaRequest {}).await?.into())
            }

            $(
                $(#[$doc])*
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    self.inner().$method(call, request).await
                }
            )*
        }

        /// Adapts a [`Layer`] to a [`Provider`].
        pub struct Layered<L>(pub L);

        #[async_trait]
        impl<L: Layer> Provider for Layered<L> {
            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                self.0.schema_catalog(call).await
            }

            fn value_guarantees(&self) -> ProviderGuarantees {
                self.0.inner().value_guarantees()
            }

            $(
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    self.0.$method(call, request).await
                }
            )*
        }

        /// The names of all procedures, as the protocol spells them.
        pub const PROCEDURES: &[&str] = &[$($name),*];

        /// Adapts an [`Around`] to a [`Provider`].
        pub struct Surrounded<A>(pub A);

        #[async_trait]
        impl<A: Around> Provider for Surrounded<A> {
            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                self.0.around("GetProviderSchema", call, self.0.inner().schema_catalog(call)).await
            }

            fn value_guarantees(&self) -> ProviderGuarantees {
                self.0.inner().value_guarantees()
            }

            $(
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    self.0.around($name, call, self.0.inner().$method(call, request)).await
                }
            )*
        }

        #[async_trait]
        impl<P: Provider + ?Sized> Provider for Arc<P> {
            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                (**self).schema_catalog(call).await
            }

            fn value_guarantees(&self) -> ProviderGuarantees {
                (**self).value_guarantees()
            }

            $(
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    (**self).$method(call, request).await
                }
            )*
        }
    };
}

procedures! {
    /// Returns the names of all components and the server's capabilities.
    get_metadata "GetMetadata" (GetMetadataRequest) -> GetMetadataResponse;
    /// Returns the full schema, including resource identities and functions.
    get_provider_schema "GetProviderSchema" (GetProviderSchemaRequest) -> GetProviderSchemaResponse;
    /// Upgrades a stored identity to the current version.
    upgrade_resource_identity "UpgradeResourceIdentity" (UpgradeResourceIdentityRequest) -> UpgradeResourceIdentityResponse;
    /// Checks the provider's configuration; unknown values are possible.
    validate_provider_config "ValidateProviderConfig" (ValidateProviderConfigRequest) -> ValidateProviderConfigResponse;
    /// Configures the provider.
    configure_provider "ConfigureProvider" (ConfigureProviderRequest) -> ConfigureProviderResponse;
    /// Requests cancellation of running operations. The caller also cancels the individual calls.
    stop_provider "StopProvider" (StopProviderRequest) -> StopProviderResponse;
    /// Checks a resource's configuration. Called often: must be pure and cheap.
    validate_resource_config "ValidateResourceConfig" (ValidateResourceConfigRequest) -> ValidateResourceConfigResponse;
    /// Upgrades stored state. Called for every stored object, even at the current version.
    upgrade_resource_state "UpgradeResourceState" (UpgradeResourceStateRequest) -> UpgradeResourceStateResponse;
    /// Refreshes an object. A null state means that it no longer exists.
    read_resource "ReadResource" (ReadResourceRequest) -> ReadResourceResponse;
    /// Plans a create, update or delete.
    plan_resource_change "PlanResourceChange" (PlanResourceChangeRequest) -> PlanResourceChangeResponse;
    /// Applies a planned change. A null prior state means a create, and a null planned state means a delete.
    apply_resource_change "ApplyResourceChange" (ApplyResourceChangeRequest) -> ApplyResourceChangeResponse;
    /// Imports an existing object by ID or identity.
    import_resource_state "ImportResourceState" (ImportResourceStateRequest) -> ImportResourceStateResponse;
    /// Generates configuration for an existing object.
    generate_resource_config "GenerateResourceConfig" (GenerateResourceConfigRequest) -> GenerateResourceConfigResponse;
    /// Moves state from another resource type.
    move_resource_state "MoveResourceState" (MoveResourceStateRequest) -> MoveResourceStateResponse;
    /// Checks a data source's configuration.
    validate_data_resource_config "ValidateDataResourceConfig" (ValidateDataResourceConfigRequest) -> ValidateDataResourceConfigResponse;
    /// Reads a data source.
    read_data_source "ReadDataSource" (ReadDataSourceRequest) -> ReadDataSourceResponse;
    /// Checks an ephemeral resource's configuration.
    validate_ephemeral_resource_config "ValidateEphemeralResourceConfig" (ValidateEphemeralResourceConfigRequest) -> ValidateEphemeralResourceConfigResponse;
    /// Opens an ephemeral resource.
    open_ephemeral_resource "OpenEphemeralResource" (OpenEphemeralResourceRequest) -> OpenEphemeralResourceResponse;
    /// Renews an ephemeral resource.
    renew_ephemeral_resource "RenewEphemeralResource" (RenewEphemeralResourceRequest) -> RenewEphemeralResourceResponse;
    /// Closes an ephemeral resource.
    close_ephemeral_resource "CloseEphemeralResource" (CloseEphemeralResourceRequest) -> CloseEphemeralResourceResponse;
    /// Calls a function; works before the provider is configured.
    call_function "CallFunction" (CallFunctionRequest) -> CallFunctionResponse;
    /// Checks a list resource's configuration.
    validate_list_resource_config "ValidateListResourceConfig" (ValidateListResourceConfigRequest) -> ValidateListResourceConfigResponse;
    /// Lists existing objects.
    list_resource "ListResource" (ListResourceRequest) -> ListResourceResponse;
    /// Checks an action's configuration.
    validate_action_config "ValidateActionConfig" (ValidateActionConfigRequest) -> ValidateActionConfigResponse;
    /// Plans an action.
    plan_action "PlanAction" (PlanActionRequest) -> PlanActionResponse;
    /// Runs an action.
    invoke_action "InvokeAction" (InvokeActionRequest) -> InvokeActionResponse;
    /// Checks a state store's configuration.
    validate_state_store_config "ValidateStateStoreConfig" (ValidateStateStoreConfigRequest) -> ValidateStateStoreConfigResponse;
    /// Configures a state store.
    configure_state_store "ConfigureStateStore" (ConfigureStateStoreRequest) -> ConfigureStateStoreResponse;
    /// Reads a state in chunks.
    read_state_bytes "ReadStateBytes" (ReadStateBytesRequest) -> ReadStateBytesResponse;
    /// Writes a state in chunks.
    write_state_bytes "WriteStateBytes" (WriteStateBytesRequest) -> WriteStateBytesResponse;
    /// Locks a state.
    lock_state "LockState" (LockStateRequest) -> LockStateResponse;
    /// Unlocks a state.
    unlock_state "UnlockState" (UnlockStateRequest) -> UnlockStateResponse;
    /// Returns the names of all states.
    get_states "GetStates" (GetStatesRequest) -> GetStatesResponse;
    /// Deletes a state.
    delete_state "DeleteState" (DeleteStateRequest) -> DeleteStateResponse;
}
