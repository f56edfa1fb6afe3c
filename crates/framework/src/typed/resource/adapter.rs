//! Adapts typed resources to `ErasedResource` by converting between values and models.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::same_value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::{IdentitySchema, Schema};

use super::defaults::{self, decode_stored_model};
use super::planning::{ModifyPlanRequest, explain_unknown_value};
use super::upgrades::Moved;
use super::{
    CreateRequest, DeleteRequest, ImportByIdentityRequest, ImportRequest, ReadRequest, Resource, UpdateRequest,
};
use crate::context::Context;
use crate::erased::{
    Create, Delete, ErasedResource, Import, ImportIdentity, ImportTarget, Move, MoveSource, Outcome, Read,
    StateUpgrades, Update, Upgrade, UpgradeIdentity,
};
use crate::model::{FieldRules, Model, ModelValue, ToValue};
use crate::plan::{PlanEdit, PlanKind, PlanModifier};
use crate::private::PrivateData;
use crate::schema::SchemaProblem;
use crate::typed::failure::{Failure, Incomplete};
use crate::typed::identity::Identity;
use crate::typed::precision::ExactValue;
use crate::typed::private::{StoreOnDrop, load, store};
use crate::typed::values::{decode_exact, decode_model, ok_or_report, to_diagnostics, validate_model};
use crate::typed::{changes, schema_check};

/// Adapts the typed component to its erased trait.
pub(in crate::typed) struct Adapter<R>(pub R);

type ErasedResult = Result<Outcome, Diagnostics>;

#[async_trait]
impl<R: Resource> ErasedResource for Adapter<R> {
    fn schema(&self) -> Schema {
        self.0.schema()
    }

    fn schema_problems(&self, component: &str, schema: &Schema) -> Vec<SchemaProblem> {
        schema_check::find_mismatches::<R::Model>(component, schema)
    }

    fn field_rules(&self) -> FieldRules {
        let mut rules = FieldRules { default_timeout: R::TIMEOUT, is_immutable: !R::UPDATES, ..R::Model::rules() };
        if let Some(identity) = self.identity_schema()
            && !R::HAS_IDENTITY_METHOD
        {
            rules.problems.extend(schema_check::unmatched_identity_attributes(&identity, &R::Model::ty()));
        }
        rules
    }

    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        self.0.plan_modifiers()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        validate_model(config, |config| self.0.validate(context, config))
    }

    async fn defer(&self, context: &Context, value: Option<&Value>) -> Option<Deferred> {
        // The operation that follows reports any conversion error.
        let model = value.map(R::Model::from_value).transpose().ok()?;
        self.0.defer(context, model.as_ref()).await
    }

    async fn modify_plan(&self, context: &Context, plan: &mut PlanEdit) -> Diagnostics {
        // Without an `update` method, any change other than to the timeouts forces replacement.
        if !R::UPDATES && plan.kind() == PlanKind::Update {
            for change in changes(plan.prior(), plan.planned()) {
                if plan.timeouts_field() != Some(&change.name) {
                    plan.require_replace(Path::root().attribute(change.name));
                }
            }
        }

        let creates_object = plan.kind() == PlanKind::Create || !plan.requires_replace().is_empty();
        let result = self.0.modify_plan(context, &mut ModifyPlanRequest::new(plan)).await;

        // The hook runs again during apply, with a known configuration. The plan of an update cannot wait until then,
        // because the hook could turn it into a replacement that the user never saw.
        match result {
            Err(failure) if failure.is_unknown_setting() && creates_object => Diagnostics::new(),
            Err(failure) if failure.is_unknown_value() && !plan.config().is_wholly_known() => {
                if creates_object {
                    Diagnostics::new()
                } else {
                    explain_unknown_value(failure)
                }
            }
            result => to_diagnostics(result),
        }
    }

    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome {
        flatten_outcome(self.try_create(context, request).await)
    }

    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome {
        flatten_outcome(self.try_read(context, request).await)
    }

    async fn update(&self, context: &Context, request: Update<'_>) -> Outcome {
        // Without `update`, every change forces replacement. An update with no changes is therefore Pulumi retrying a
        // failed create whose private state has no partial-create flag.
        if !R::UPDATES && same_value(&request.prior, &request.planned) {
            let detail = "Its creation failed, and its type cannot be updated. Run `pulumi up --replace URN`.";
            return Outcome::failed(Failure::new("The resource must be replaced", detail));
        }

        flatten_outcome(self.try_update(context, request).await)
    }

    async fn delete(&self, context: &Context, request: Delete<'_>) -> Diagnostics {
        self.try_delete(context, request).await.unwrap_or_else(|diagnostics| diagnostics)
    }

    async fn import(&self, context: &Context, request: Import<'_>) -> Outcome {
        let ImportTarget::Id(id) = request.target;
        let mut private = R::Private::default();
        let mut warnings = Diagnostics::new();

        let import = ImportRequest { id: id.to_owned(), private: &mut private, warnings: &mut warnings };
        let result = self.0.import(context, import).await;
        finish_operation::<R>(context, result.map_err(Into::into), warnings, &private, request.private)
    }

    fn import_problem(&self) -> Option<String> {
        defaults::import_problem::<R>(&self.0.schema())
    }

    fn identity_schema(&self) -> Option<IdentitySchema> {
        R::Identity::identity_schema(R::IDENTITY_VERSION)
    }

    fn identity(&self, context: &Context, state: &Value) -> Option<Value> {
        // If the model cannot represent a planned unknown value, the server derives the identity by attribute name.
        let state = R::Model::from_value(state).ok()?;
        self.0.identity(context, &state).map(|identity| identity.to_identity())
    }

    fn has_mutable_identity(&self) -> bool {
        R::MUTABLE_IDENTITY
    }

    async fn import_by_identity(&self, context: &Context, request: ImportIdentity<'_>) -> Outcome {
        let identity = match R::Identity::from_identity(&request.identity) {
            Ok(identity) => identity,
            Err(error) => return Outcome::failed(error.to_diagnostic()),
        };
        let mut private = R::Private::default();
        let mut warnings = Diagnostics::new();

        let import = ImportByIdentityRequest { identity, private: &mut private, warnings: &mut warnings };
        let result = self.0.import_by_identity(context, import).await;
        finish_operation::<R>(context, result.map_err(Into::into), warnings, &private, request.private)
    }

    async fn upgrade_identity(&self, context: &Context, request: UpgradeIdentity) -> Result<Value, Diagnostics> {
        let upgraded = self.0.upgrade_identity(context, request.version, request.identity).await?;
        Ok(upgraded.to_identity())
    }

    fn move_sources(&self) -> Vec<MoveSource> {
        self.0.moves().sources()
    }

    async fn take_over(&self, context: &Context, request: Move<'_>) -> Outcome {
        let moved = Moved {
            provider_address: request.provider_address.to_owned(),
            type_name: request.type_name.to_owned(),
            schema_version: request.schema_version,
            state: request.state,
            identity: request.identity,
        };

        let result = self.0.moves().convert(moved).unwrap_or_else(|| {
            let detail =
                format!("Moving from resource type {} to {} is not supported.", request.type_name, context.type_name());
            Err(Failure::new("Unable to move resource state", detail))
        });
        to_outcome(result)
    }

    fn generates_config(&self) -> bool {
        R::GENERATES_CONFIG
    }

    async fn generate_config(&self, context: &Context, state: Value) -> Outcome {
        if !R::GENERATES_CONFIG {
            return Outcome::of(crate::plan::config_of(&self.schema().block, &state));
        }

        match decode_model("state", &state) {
            Ok(state) => to_outcome(self.0.generate_config(context, state).await),
            Err(diagnostics) => Outcome::failed(diagnostics),
        }
    }

    fn state_upgrades(&self) -> StateUpgrades {
        self.0.upgrades().0
    }

    async fn upgrade(&self, context: &Context, request: Upgrade) -> Outcome {
        // Preserve the precision of numbers that both versions have.
        let exact = if let Ok(stored) = decode_stored_model::<R::Model>(request.state.clone())
            && let Ok(model) = R::Model::from_value(&stored)
        {
            Some(ExactValue::new(&stored, &model))
        } else {
            None
        };

        let upgraded = to_outcome(self.0.upgrade(context, request.version, request.state).await);
        match exact {
            Some(exact) => restore_precision(&exact, upgraded),
            None => upgraded,
        }
    }
}

impl<R: Resource> Adapter<R> {
    async fn try_create(&self, context: &Context, request: Create<'_>) -> ErasedResult {
        let private = load(request.private, context.type_name())?;
        let (state, exact) = decode_exact("planned state", &request.planned)?;
        let config = decode_model("configuration", &request.config)?;

        let mut private = StoreOnDrop { value: private, data: request.private };
        let mut warnings = Diagnostics::new();
        let create = CreateRequest { plan: state, config, private: &mut private.value, warnings: &mut warnings };
        let result = self.0.create(context, create).await;

        if result.as_ref().is_err_and(|incomplete| incomplete.state.is_some()) {
            private.data.mark_failed_create(R::UPDATES);
        }

        let outcome = finish_operation::<R>(context, result, warnings, &private.value, private.data);
        Ok(restore_precision(&exact, outcome))
    }

    async fn try_update(&self, context: &Context, request: Update<'_>) -> ErasedResult {
        let mut private = load(request.private, context.type_name())?;
        let (state, exact) = decode_exact("planned state", &request.planned)?;
        let prior = decode_model("prior state", &request.prior)?;
        let config = decode_model("configuration", &request.config)?;

        let mut warnings = Diagnostics::new();
        let update = UpdateRequest { prior, plan: state, config, private: &mut private, warnings: &mut warnings };
        let result = self.0.update(context, update).await;

        let outcome = finish_operation::<R>(context, result, warnings, &private, request.private);
        let mut outcome = restore_precision(&exact, outcome);

        // If the update failed without returning a state, read the object to record any partly applied change. Pulumi
        // does not refresh before its next update, so it would otherwise never see that change.
        if outcome.state.is_none() && !context.call().cancellation().is_cancelled() {
            let read = Read { state: request.prior.clone(), private: request.private };
            let refreshed = flatten_outcome(self.try_read(context, read).await);
            if !refreshed.diagnostics.has_errors() {
                outcome.state = refreshed.state.filter(|state| !same_value(state, &request.prior));
            }
        }

        Ok(outcome)
    }

    async fn try_read(&self, context: &Context, request: Read<'_>) -> ErasedResult {
        let mut private = load(request.private, context.type_name())?;
        let (state, exact) = decode_exact("state", &request.state)?;

        let mut diagnostics = Diagnostics::new();
        let read = ReadRequest { state, private: &mut private, warnings: &mut diagnostics };
        let result = self.0.read(context, read).await;

        let state = ok_or_report(result, &mut diagnostics).flatten();
        if let Err(error) = store(&private, request.private, context.type_name()) {
            diagnostics.push(error);
        }

        let outcome = Outcome { state: state.map(|state| state.to_value()), diagnostics };
        Ok(restore_precision(&exact, outcome))
    }

    async fn try_delete(&self, context: &Context, request: Delete<'_>) -> Result<Diagnostics, Diagnostics> {
        let private = load(request.private, context.type_name())?;
        let prior = decode_model("prior state", &request.prior)?;

        let mut diagnostics = Diagnostics::new();
        let delete = DeleteRequest { prior, private: &private, warnings: &mut diagnostics };
        let result = self.0.delete(context, delete).await;

        diagnostics.extend(to_diagnostics(result));
        Ok(diagnostics)
    }
}

/// Converts a result and stores the private state, even after a failure.
fn finish_operation<R: Resource>(
    context: &Context,
    outcome: Result<R::Model, Incomplete<R::Model>>,
    mut diagnostics: Diagnostics,
    private: &R::Private,
    data: &mut PrivateData,
) -> Outcome {
    let state = match outcome {
        Ok(state) => Some(state),
        Err(Incomplete { state, failure }) => {
            diagnostics.extend(failure.into_diagnostics());
            state
        }
    };

    if let Err(error) = store(private, data, context.type_name()) {
        diagnostics.push(error);
    }

    Outcome { state: state.map(|state| state.to_value()), diagnostics }
}

fn restore_precision(exact: &ExactValue, outcome: Outcome) -> Outcome {
    Outcome { state: outcome.state.map(|state| exact.restore(state)), ..outcome }
}

/// Converts a result that has no private state.
fn to_outcome<M: Model>(result: Result<M, Failure>) -> Outcome {
    match result {
        Ok(state) => Outcome::of(state.to_value()),
        Err(failure) => Outcome::failed(failure),
    }
}

fn flatten_outcome(outcome: ErasedResult) -> Outcome {
    outcome.unwrap_or_else(Outcome::failed)
}
