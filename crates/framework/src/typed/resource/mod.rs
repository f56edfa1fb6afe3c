//! Typed managed resources.

mod adapter;
mod defaults;
mod planning;
mod requests;
mod upgrades;

use std::future::Future;
use std::time::Duration;

use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;

use super::failure::{Failure, Outcome};
use super::identity::Identity;
use super::private::Private;
use crate::context::Context;
use crate::model::Model;
use crate::plan::PlanModifier;

pub(super) use adapter::Adapter;
pub use planning::ModifyPlanRequest;
pub use requests::{CreateRequest, DeleteRequest, ImportByIdentityRequest, ImportRequest, ReadRequest, UpdateRequest};
pub use upgrades::{Moved, Moves, Upgrades};

/// A managed resource. Only `create`, `read` and `delete` are required.
///
/// Add `#[resource]` to the `impl`. It sets [`Resource::UPDATES`] and [`Resource::GENERATES_CONFIG`], and defaults
/// [`Resource::Private`] and [`Resource::Identity`] to `()`. Register the resource with
/// [`crate::ProviderBuilder::add_resource`].
///
/// # Lifecycle
///
/// | Phase | Methods, in order |
/// |---|---|
/// | Load older state | `upgrades` or `upgrade`, `upgrade_identity` |
/// | Refresh | `read` |
/// | Plan | `validate`, `modify_plan` |
/// | Apply | The plan methods again, then `create` or `update`; or `delete` |
/// | Import | `import` or `import_by_identity`, then `read` |
///
/// One value of this type serves all instances concurrently. Reads and applies of the same object, identified by its
/// identity or `id`, run one at a time. Get the provider's API client from [`Context::data`].
pub trait Resource: Sized + Send + Sync + 'static {
    /// The model for configuration, plan and state.
    type Model: Model;

    /// Private state, which is stored with the object but hidden from users. Use `()` for none.
    type Private: Private;

    /// The model that uniquely identifies a remote object. Use `()` for none.
    type Identity: Identity;

    /// Whether the resource supports in-place updates. If not, any change forces replacement. `#[resource]` sets this.
    const UPDATES: bool = true;

    /// The timeout for each create, read, update and delete, unless the user sets one in a [`crate::model::Timeouts`]
    /// field. Unlimited by default.
    const TIMEOUT: Option<Duration> = None;

    /// Whether [`Resource::identity`] may be implemented. `#[resource]` sets this.
    #[doc(hidden)]
    const HAS_IDENTITY_METHOD: bool = true;

    /// Whether [`Resource::import`] may be implemented. `#[resource]` sets this.
    #[doc(hidden)]
    const HAS_IMPORT_METHOD: bool = true;

    /// Whether [`Resource::import_by_identity`] may be implemented. `#[resource]` sets this.
    #[doc(hidden)]
    const HAS_IDENTITY_IMPORT_METHOD: bool = true;

    /// The schema version. When existing state no longer matches the model, increase it and implement
    /// [`Resource::upgrades`] or [`Resource::upgrade`].
    const VERSION: i64 = 0;

    /// The identity schema version. See [`Resource::upgrade_identity`].
    const IDENTITY_VERSION: i64 = 0;

    /// Whether an update may change the identity, for example by renaming the object. If not, such a plan fails.
    const MUTABLE_IDENTITY: bool = false;

    /// Whether [`Resource::generate_config`] is implemented. `#[resource]` sets this.
    const GENERATES_CONFIG: bool = false;

    /// Returns the schema, which is derived from the model by default. A custom schema must have the model's names and
    /// types, or building the provider fails.
    fn schema(&self) -> Schema {
        Self::Model::schema(Self::VERSION)
    }

    /// Returns plan modifiers in addition to the field options. Called when the provider is built.
    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        Vec::new()
    }

    /// Validates the configuration as a whole, after the schema and the field validators accept it.
    ///
    /// Runs on the written configuration before each plan, possibly with an unconfigured provider. It must be fast and
    /// must not do IO. Skipped while the configuration has unknown values that the model cannot represent.
    ///
    /// # Errors
    /// Return an error to reject the configuration. To warn instead, pass only warnings to [`Failure::of`].
    fn validate(&self, context: &Context, config: &Self::Model) -> Result<(), Failure> {
        let _ = (context, config);
        Ok(())
    }

    /// Returns a reason to defer the operation, if any. Called only if the client allows deferral: before a read with
    /// the state, before a plan with the configuration, and before an import with `None`.
    fn defer(&self, context: &Context, known: Option<&Self::Model>) -> impl Future<Output = Option<Deferred>> + Send {
        let _ = (context, known);
        async { None }
    }

    /// Edits the plan after the framework has applied defaults, unknown values and plan modifiers.
    ///
    /// Runs for every plan that is not deferred, including deletes and plans without changes. Use [`ModifyPlanRequest`]
    /// to read the configuration and prior state, set computed attributes or force replacement. Terraform plans again
    /// during apply, and values that were known in the first plan must not change.
    ///
    /// If only this method starts an update, the other computed attributes keep their prior values. Call
    /// [`ModifyPlanRequest::unknown`] for each one that the update changes.
    ///
    /// # Errors
    /// Return an error to fail the plan. If the error is a [`crate::model::ModelError`] for an unknown value, the plan
    /// of a create or a replacement continues, and this method runs again during apply.
    fn modify_plan(
        &self,
        context: &Context,
        plan: &mut ModifyPlanRequest<'_, Self::Model>,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        let _ = (context, plan);
        async { Ok(()) }
    }

    /// Creates the remote object during apply and returns its state.
    ///
    /// Read the planned values from [`CreateRequest::plan`] and write-only values from [`CreateRequest::config`]. The
    /// result must preserve every known planned value and resolve every unknown one.
    ///
    /// # Errors
    /// By default, an error stores no state. Call [`Context::record_created`] as soon as the object exists, so that it
    /// is stored as a failed create after any later error.
    fn create(
        &self,
        context: &Context,
        request: CreateRequest<'_, Self>,
    ) -> impl Future<Output = Outcome<Self::Model>> + Send;

    /// Refreshes the state before planning and after import.
    ///
    /// Look up the object from [`ReadRequest::state`] and return its current, fully known state. The configuration is
    /// not available. Return `None` if the object no longer exists, which removes it from state.
    ///
    /// # Errors
    /// An error preserves the prior state.
    fn read(
        &self,
        context: &Context,
        request: ReadRequest<'_, Self>,
    ) -> impl Future<Output = Result<Option<Self::Model>, Failure>> + Send;

    /// Updates the remote object during apply and returns its new state.
    ///
    /// Compare [`UpdateRequest::prior`] with [`UpdateRequest::plan`]. The result has the same requirements as for
    /// [`Resource::create`]. If a `#[resource]` omits this method, every change forces replacement.
    ///
    /// # Errors
    /// After an error, the framework calls [`Resource::read`] and stores its result. To store another state, use
    /// [`Failure::with_partial_state`].
    fn update(
        &self,
        context: &Context,
        request: UpdateRequest<'_, Self>,
    ) -> impl Future<Output = Outcome<Self::Model>> + Send {
        let _ = request;
        let reason = format!(
            "Resource type {} has no update method. The provider must implement it, or add `#[resource]` to the `impl` so that changes force replacement.",
            context.type_name()
        );
        async { Err(Failure::new("Update is not implemented", reason).into()) }
    }

    /// Deletes the object described by [`DeleteRequest::prior`] during a destroy or replacement. On success, the
    /// framework removes it from state. Deleting an object that no longer exists must succeed.
    ///
    /// # Errors
    /// An error leaves the object in state.
    fn delete(
        &self,
        context: &Context,
        request: DeleteRequest<'_, Self>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Converts the import ID in [`ImportRequest::id`] to enough state for the [`Resource::read`] that follows.
    ///
    /// The default sets the `id` attribute and leaves the others null, so their fields must accept null. Without
    /// `id`, it passes the ID to [`Resource::import_by_identity`] if the identity has one attribute.
    ///
    /// # Errors
    /// Return an error if the ID is invalid or the object does not exist.
    fn import(
        &self,
        context: &Context,
        request: ImportRequest<'_, Self>,
    ) -> impl Future<Output = Result<Self::Model, Failure>> + Send {
        async move {
            let ImportRequest { id, private, warnings } = request;
            let schema = self.schema();

            match defaults::identity_from_id::<Self>(&schema, &id)? {
                Some(identity) => {
                    self.import_by_identity(context, ImportByIdentityRequest { identity, private, warnings }).await
                }
                None => defaults::state_from_id(&schema, context.type_name(), &id),
            }
        }
    }

    /// Converts the identity from an `import` block to enough state for the [`Resource::read`] that follows.
    ///
    /// The default copies the identity attributes to state attributes with the same names and leaves the others null.
    ///
    /// # Errors
    /// Return an error if the object does not exist.
    fn import_by_identity(
        &self,
        context: &Context,
        request: ImportByIdentityRequest<'_, Self>,
    ) -> impl Future<Output = Result<Self::Model, Failure>> + Send {
        let imported =
            defaults::state_from_identity(&self.schema(), context.type_name(), &request.identity.to_identity());
        async { imported }
    }

    /// Derives the identity from a planned, applied, refreshed, imported or moved state. The default, `None`, copies
    /// the state attributes with matching names. See also [`Resource::MUTABLE_IDENTITY`].
    fn identity(&self, context: &Context, state: &Self::Model) -> Option<Self::Identity> {
        let _ = (context, state);
        None
    }

    /// Upgrades a stored identity that is older than [`Resource::IDENTITY_VERSION`]. The default drops removed
    /// attributes and sets new ones to null.
    ///
    /// # Errors
    /// Return an error if the identity cannot be upgraded. The error becomes a warning, and the next read derives the
    /// identity again.
    fn upgrade_identity(
        &self,
        context: &Context,
        version: i64,
        identity: serde_json::Value,
    ) -> impl Future<Output = Result<Self::Identity, Failure>> + Send {
        let upgraded = defaults::upgrade_identity::<Self>(context.type_name(), version, identity);
        async { upgraded }
    }

    /// Returns the steps that upgrade state one schema version at a time. Called when the provider is built. Stored
    /// versions that the steps do not cover go to [`Resource::upgrade`].
    fn upgrades(&self) -> Upgrades {
        Upgrades::default()
    }

    /// Upgrades stored JSON directly to [`Resource::VERSION`]. Called for older state that [`Resource::upgrades`] does
    /// not cover. The default drops removed fields, and makes new ones empty or gives them their defaults. That
    /// suffices if no type changed.
    ///
    /// # Errors
    /// Return an error if the state cannot be upgraded.
    fn upgrade(
        &self,
        context: &Context,
        version: i64,
        state: serde_json::Value,
    ) -> impl Future<Output = Result<Self::Model, Failure>> + Send {
        let upgraded = defaults::upgrade_state(self, context.type_name(), version, state);
        async { upgraded }
    }

    /// Returns the resource types that `moved` blocks can move state from. The default accepts none.
    fn moves(&self) -> Moves<Self::Model> {
        Moves::default()
    }

    /// Generates a configuration from state for `terraform plan -generate-config-out`. Implement this if removing the
    /// read-only attributes from the state is not enough.
    ///
    /// # Errors
    /// Return an error if no configuration can be generated.
    fn generate_config(
        &self,
        context: &Context,
        state: Self::Model,
    ) -> impl Future<Output = Result<Self::Model, Failure>> + Send {
        let _ = context;
        async { Ok(state) }
    }
}
