//! The untyped managed resource trait.

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::{IdentitySchema, Schema};
use denobridge_core::{Call, Diagnostic, Diagnostics};

use super::upgrades::StateUpgrades;
use crate::context::Context;
use crate::model::FieldRules;
use crate::plan::{PlanEdit, PlanModifier};
use crate::private::PrivateData;
use crate::schema::SchemaProblem;

/// A managed resource with a run-time schema. See [`crate::typed::Resource`] for the lifecycle and the typed API.
///
/// All values have the schema's type. Write-only attributes are null everywhere except in the configuration.
#[async_trait]
pub trait ErasedResource: Send + Sync {
    /// Returns the schema. Called when the provider is built.
    fn schema(&self) -> Schema;

    /// Returns the field rules that `#[derive(Model)]` generates for the component's model, if it has one.
    #[doc(hidden)]
    fn field_rules(&self) -> FieldRules {
        FieldRules::default()
    }

    /// Reports additional schema errors, such as a mismatch with a model. Called when the provider is built. Any
    /// problem fails the build.
    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        let _ = (component, schema);
        Vec::new()
    }

    /// Returns attribute plan modifiers. Called when the provider is built. Attributes with the `replaces` annotation
    /// need no entry.
    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        Vec::new()
    }

    /// Validates the configuration after schema validation succeeds. Runs during validation and before planning,
    /// possibly with unknown values and an unconfigured provider. It must be fast and must not do IO.
    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        let _ = (context, config);
        Diagnostics::new()
    }

    /// Edits the plan for a create, update or delete. Runs last, after the steps described in [`crate::plan`].
    async fn modify_plan(&self, context: &Context, plan: &mut PlanEdit) -> Diagnostics {
        let _ = (context, plan);
        Diagnostics::new()
    }

    /// Creates the object during apply and returns its state, which must match the plan and be fully known.
    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome;

    /// Refreshes the state before planning and after import. Return no state and no errors if the object no longer
    /// exists. Errors without a state preserve the prior state.
    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome;

    /// Updates the object during apply and returns its new state. Errors without a state preserve the prior state.
    async fn update(&self, context: &Context, request: Update<'_>) -> Outcome;

    /// Deletes the object during apply. If this returns errors, the object remains in state.
    async fn delete(&self, context: &Context, request: Delete<'_>) -> Diagnostics;

    /// Imports an object by ID. Return enough state for the `read` that follows. The default returns an error.
    async fn import(&self, context: &Context, request: Import<'_>) -> Outcome {
        let _ = request;
        Outcome::failed(Diagnostic::error(
            "Import is not supported",
            format!("Resource type {} does not support import.", context.type_name()),
        ))
    }

    /// Returns the identity schema, if the resource has one. Called when the provider is built.
    fn identity_schema(&self) -> Option<IdentitySchema> {
        None
    }

    /// Derives the identity from a state. It may contain unknown values while a create is planned. The default, `None`,
    /// copies the state attributes that have the same names as the identity attributes. A null value means that the
    /// object has no identity yet, as during a takeover.
    fn identity(&self, context: &Context, state: &Value) -> Option<Value> {
        let _ = (context, state);
        None
    }

    /// Returns whether an update may change the identity of an object.
    fn has_mutable_identity(&self) -> bool {
        false
    }

    /// Imports an object by identity. Called only for resources with an identity schema. The default returns an error.
    async fn import_by_identity(&self, context: &Context, request: ImportIdentity<'_>) -> Outcome {
        let _ = request;
        Outcome::failed(Diagnostic::error(
            "Import by identity is not supported",
            format!("Resource type {} can only be imported by ID.", context.type_name()),
        ))
    }

    /// Upgrades a stored identity. Called only if its version is older than the current one.
    ///
    /// # Errors
    /// Return an error if the identity cannot be upgraded. The default always does. The error becomes a warning, and the
    /// next read derives the identity again.
    async fn upgrade_identity(&self, context: &Context, request: UpgradeIdentity) -> Result<Value, Diagnostics> {
        let detail = format!(
            "The provider has no upgrade path from identity schema version {} of {}.",
            request.version,
            context.type_name()
        );
        Err(Diagnostic::error("Unable to upgrade resource identity", detail).into())
    }

    /// Returns a reason to defer the operation, if any. Called only if the client allows deferral: before a read with
    /// the state, before a plan with the configuration, and before an import with `None`.
    async fn defer(&self, context: &Context, value: Option<&Value>) -> Option<Deferred> {
        let _ = (context, value);
        None
    }

    /// Returns the resource types that `moved` blocks can move state from. Called when the provider is built.
    fn move_sources(&self) -> Vec<MoveSource> {
        Vec::new()
    }

    /// Returns `true` to accept a move from a type that [`ErasedResource::move_sources`] cannot list in advance.
    #[doc(hidden)]
    fn accepts_move_from(&self, type_name: &str) -> bool {
        let _ = type_name;
        false
    }

    /// Converts the state of a resource that matches [`ErasedResource::move_sources`], for a `moved` block.
    async fn take_over(&self, context: &Context, request: Move<'_>) -> Outcome {
        let detail =
            format!("Moving from resource type {} to {} is not supported.", request.type_name, context.type_name());
        Outcome::failed(Diagnostic::error("Unable to move resource state", detail))
    }

    /// Returns whether [`ErasedResource::generate_config`] should replace Terraform's own configuration generation.
    fn generates_config(&self) -> bool {
        false
    }

    /// Generates a configuration from the state of an imported object. The default uses [`crate::plan::config_of`].
    async fn generate_config(&self, context: &Context, state: Value) -> Outcome {
        let _ = context;
        Outcome::of(crate::plan::config_of(&self.schema().block, &state))
    }

    /// Returns the state upgrade steps. Called when the provider is built. Stored versions that the steps do not cover
    /// go to [`ErasedResource::upgrade`].
    fn state_upgrades(&self) -> StateUpgrades {
        StateUpgrades::default()
    }

    /// Returns `true` to pass state to [`ErasedResource::upgrade`] although it has the current version.
    #[doc(hidden)]
    fn needs_upgrade(&self, call: &Call, stored: &serde_json::Value) -> bool {
        let _ = (call, stored);
        false
    }

    /// Returns `true` if stored state may violate the current schema, for example because the schema is edited without
    /// a version bump.
    ///
    /// In that case, [`ErasedResource::upgrade`] is also called for current-version state with mismatched types.
    fn tolerates_invalid_state(&self) -> bool {
        false
    }

    /// Describes why a default import method always fails, for the test host.
    #[doc(hidden)]
    fn import_problem(&self) -> Option<String> {
        None
    }

    /// Converts a state of an older schema version to the current one.
    async fn upgrade(&self, context: &Context, request: Upgrade) -> Outcome {
        Outcome::failed(Diagnostic::error(
            "Unable to upgrade resource state",
            format!(
                "The provider has no upgrade path from schema version {} of {}.",
                request.version,
                context.type_name()
            ),
        ))
    }
}

/// The state and diagnostics of an operation. A partially failed create returns both a state and errors. Terraform then
/// stores the object as tainted and replaces it in the next apply.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    /// The object's state; `None` when there is no object.
    pub state: Option<Value>,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
}

impl Outcome {
    /// Creates a successful result without diagnostics.
    #[must_use]
    pub fn of(state: Value) -> Self {
        Self { state: Some(state), diagnostics: Diagnostics::new() }
    }

    /// Creates a failed result without state.
    #[must_use]
    pub fn failed(diagnostics: impl Into<Diagnostics>) -> Self {
        Self { state: None, diagnostics: diagnostics.into() }
    }
}

/// The request for [`ErasedResource::create`].
pub struct Create<'r> {
    /// The configuration, including write-only attributes.
    pub config: Value,
    /// The planned state.
    pub planned: Value,
    /// The planned private state. Changes are saved.
    pub private: &'r mut PrivateData,
}

/// The request for [`ErasedResource::read`].
pub struct Read<'r> {
    /// The prior state.
    pub state: Value,
    /// The private state. Changes are saved.
    pub private: &'r mut PrivateData,
}

/// The request for [`ErasedResource::update`].
pub struct Update<'r> {
    /// The configuration, including write-only attributes.
    pub config: Value,
    /// The prior state.
    pub prior: Value,
    /// The planned state.
    pub planned: Value,
    /// The planned private state. Changes are saved.
    pub private: &'r mut PrivateData,
}

/// The request for [`ErasedResource::delete`].
pub struct Delete<'r> {
    /// The prior state.
    pub prior: Value,
    /// The private state.
    pub private: &'r PrivateData,
}

/// The request for [`ErasedResource::import`].
pub struct Import<'r> {
    /// Identifies the object to import.
    pub target: ImportTarget<'r>,
    /// The private state to store with the object.
    pub private: &'r mut PrivateData,
}

/// Identifies the object to import.
#[derive(Clone, Copy, Debug)]
pub enum ImportTarget<'r> {
    /// An import ID in a format that the resource defines.
    Id(&'r str),
}

/// The request for [`ErasedResource::upgrade`].
pub struct Upgrade {
    /// The schema version of the stored state.
    pub version: i64,
    /// The stored state.
    pub state: serde_json::Value,
}

/// The request for [`ErasedResource::import_by_identity`].
pub struct ImportIdentity<'r> {
    /// The identity. Attributes that are optional for import may be null.
    pub identity: Value,
    /// The private state to store with the object.
    pub private: &'r mut PrivateData,
}

/// The request for [`ErasedResource::upgrade_identity`].
pub struct UpgradeIdentity {
    /// The version that wrote the identity; lower than the current one.
    pub version: i64,
    /// The stored identity.
    pub identity: serde_json::Value,
}

/// Selects the resources that state can be moved from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MoveSource {
    /// The source resource type.
    pub type_name: String,
    /// A suffix of the source provider address, such as `hashicorp/aws`. `None` matches any provider.
    pub provider_address: Option<String>,
    /// The source schema version. `None` matches any version.
    pub schema_version: Option<i64>,
}

impl MoveSource {
    /// Matches a resource type from any provider and schema version.
    #[must_use]
    pub fn of_type(type_name: impl Into<String>) -> Self {
        Self { type_name: type_name.into(), provider_address: None, schema_version: None }
    }

    pub(crate) fn matches(&self, type_name: &str, provider_address: &str, schema_version: i64) -> bool {
        let address_matches = self.provider_address.as_deref().is_none_or(|suffix| {
            provider_address.strip_suffix(suffix).is_some_and(|rest| rest.is_empty() || rest.ends_with('/'))
        });

        self.type_name == type_name
            && address_matches
            && self.schema_version.is_none_or(|version| version == schema_version)
    }
}

/// The request for [`ErasedResource::take_over`].
pub struct Move<'r> {
    /// The source provider address, such as `registry.terraform.io/hashicorp/aws`.
    pub provider_address: &'r str,
    /// The source resource type.
    pub type_name: &'r str,
    /// The source schema version.
    pub schema_version: i64,
    /// The stored state.
    pub state: serde_json::Value,
    /// The stored identity, if any.
    pub identity: Option<serde_json::Value>,
    /// The source provider's raw private state.
    pub source_private: bytes::Bytes,
    /// The private state to store with the object.
    pub private: &'r mut PrivateData,
}
