//! Typed resources.

mod account;
mod apply;
mod change;
mod contents;
mod created_props;
mod first_values;
mod hidden_values;
mod lost_props;
mod move_state;
mod plan;
mod portable_hashes;
mod read;
mod recovery;
mod renamed_records;
mod renames;
mod replacement;
mod resets;
mod returned_outputs;
mod server;
mod stripped_props;
mod takeover;
mod timeouts;
mod unreadable;
mod upgrade;
mod upgrade_spelling;

pub(in crate::package) use account::{ACCEPT_VARIABLE, AccountSetting, account_settings, server_settings};
pub(super) use renames::Renamer;

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::empty_block;
use denobridge_core::schema::{IdentityAttribute, IdentitySchema, Schema};
use denobridge_core::{Call, Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::erased::{
    Create, Delete, Import, ImportIdentity, ImportTarget, Move, MoveSource, Read, Update, Upgrade,
};
use denobridge_framework::model::FieldRules;
use denobridge_framework::{Context, ErasedResource, Outcome, PlanEdit, PlanKind, PlanModifier, PrivateData};

use super::{Component, ComponentName};
use crate::client::{ScriptMethod, UnconfiguredRunner, attribute};
use crate::generic;
use crate::lifecycle::{self, PRIVATE};

pub(in crate::package) struct TypedResource {
    pub component: Component,
    pub schema: Schema,
    /// Whether the script can serve several refreshes from a single response.
    pub shares_reads: bool,
    /// Whether to record for the script how each object entered the state.
    pub needs_origin: bool,
    /// Whether the host removes undeclared attributes from a state before the provider can upgrade it.
    pub host_strips_attributes: bool,
    pub name: ComponentName,
    /// Runs the script while the provider is not configured.
    pub functions: Arc<UnconfiguredRunner>,
}

#[async_trait]
impl ErasedResource for TypedResource {
    fn schema(&self) -> Schema {
        self.schema.clone()
    }

    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        lifecycle::object::plan_modifiers()
    }

    fn field_rules(&self) -> FieldRules {
        self.component.field_rules()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        let mut diagnostics = self.component.check_props(context, &self.schema, config).await;
        diagnostics.extend(self.validate_timeouts(config));
        diagnostics
    }

    async fn modify_plan(&self, context: &Context, plan: &mut PlanEdit) -> Diagnostics {
        let prior = plan.prior().clone();
        if let Err(error) = self.rename_records(&mut plan.private) {
            return error.into();
        }
        if let Err(errors) = self.check_settings(context, &prior, &mut plan.private).await {
            return errors;
        }
        if let Err(error) = self.accept_missing_values(context, plan) {
            return error.into();
        }
        if let Err(errors) = self.check_stripped_props(context, plan.prior(), &plan.private).await {
            return errors;
        }

        let mut diagnostics = match self.plan(context, plan).await {
            Ok(warnings) => warnings,
            Err(errors) => return errors,
        };

        diagnostics.extend(self.plan_contents(context, plan).await.unwrap_or_else(|errors| errors));
        if self.component.layout.tracks_write_only_props() {
            let write_only_props = self.component.layout.write_only_props(plan.config());
            diagnostics.extend(lifecycle::write_only_plan::store_names(plan, &write_only_props).err());
        }
        if plan.kind() != PlanKind::Delete && plan.has_changes() {
            let result = self.component.ensure_constant_defaults(context, plan.config()).await;
            diagnostics.extend(result.err().unwrap_or_default());
        }
        self.plan_timeouts(plan);

        if !diagnostics.has_errors() {
            diagnostics.extend(self.plan_adoption(context, plan).await.unwrap_or_else(|errors| errors));
        }
        diagnostics
    }

    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome {
        let Create { config, planned, private } = request;
        account::clear(private);

        self.update(context, Update { config, prior: Value::null(Type::Dynamic), planned, private }).await
    }

    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome {
        let Read { state, private } = request;
        let request = Read { state: state.clone(), private: &mut *private };

        let refresh = |context| async move { self.refresh(&context, request).await.unwrap_or_else(Outcome::failed) };
        let mut outcome = self.with_timeout(context, &state, "read", refresh).await;

        // The hashes describe the stored paths, which a refresh may have changed.
        if outcome.state.is_some() {
            outcome.diagnostics.extend(self.find_portable_hashes(context, &state, private).await.err());
        }
        self.record_props(outcome, private)
    }

    async fn update(&self, context: &Context, request: Update<'_>) -> Outcome {
        let Update { config, prior, planned, private } = request;
        let write_only_props = self.component.layout.write_only_props(&config);
        if let Err(errors) = self.check_settings(context, &prior, private).await {
            lifecycle::write_only_plan::finish_apply(private, &write_only_props);
            return Outcome::failed(errors);
        }
        lifecycle::recovery::take_planned_id(private);

        let request = Update { config, prior, planned: planned.clone(), private: &mut *private };
        let operation = if request.prior.is_null() { "create" } else { "update" };

        let apply = |context| async move { self.apply(&context, request).await.unwrap_or_else(Outcome::failed) };
        let mut outcome = self.with_timeout(context, &planned, operation, apply).await;
        outcome.diagnostics.extend(lifecycle::write_only_plan::finish_apply(private, &write_only_props));

        // A failed create can leave an object, but a failed update does not show that the account has one.
        if outcome.state.is_some() && (operation == "create" || !outcome.diagnostics.has_errors()) {
            outcome.diagnostics.extend(self.store_settings(context, private).err());
        }
        if let Some(object) = &outcome.state {
            outcome.diagnostics.extend(self.extend_created_props(object, private).err());
        }
        self.record_props(outcome, private)
    }

    async fn delete(&self, context: &Context, request: Delete<'_>) -> Diagnostics {
        let mut private = request.private.clone();
        if let Err(error) = self.rename_records(&mut private) {
            return error.into();
        }
        if let Err(errors) = self.check_settings(context, &request.prior, &mut private).await {
            return errors;
        }
        let stored = match self.check_stripped_props(context, &request.prior, &private).await {
            Ok(stored) => stored,
            Err(errors) => return errors,
        };

        let omitted = PRIVATE.omitted_props.load_or_default(&private);
        let prior = self.stored_to_object(&stored, &private, &omitted);
        if lifecycle::takeover::is_unadopted(&prior) {
            return lifecycle::takeover::deletion_warning().into();
        }

        let script = match self.component.script.configured(context, ScriptMethod::Delete) {
            Ok(script) => script,
            Err(error) => return error.into(),
        };
        let private = &private;
        let delete = |context| async move {
            let prior = self.with_missing_outputs(&context, &script, prior, private).await;
            let compare = |found, created| self.compare_created(&context, created, found);
            let diagnostics = lifecycle::delete(&context, &script, Delete { prior, private }, compare).await;
            Outcome { state: None, diagnostics }
        };

        let outcome = self.with_timeout(context, &request.prior, "delete", delete).await;
        self.component.layout.remap_diagnostics(outcome.diagnostics)
    }

    async fn import(&self, _: &Context, request: Import<'_>) -> Outcome {
        let ImportTarget::Id(id) = request.target;
        self.import_by_id(id, request.private)
    }

    fn identity_schema(&self) -> Option<IdentitySchema> {
        Some(Self::shared_identity_schema())
    }

    fn identity(&self, _: &Context, state: &Value) -> Option<Value> {
        if lifecycle::takeover::is_unadopted(state) {
            return Some(Value::null(Type::Dynamic));
        }

        Some(object_identity(state))
    }

    async fn import_by_identity(&self, _: &Context, request: ImportIdentity<'_>) -> Outcome {
        let id = attribute(&request.identity, "id").as_str().unwrap_or_default();
        self.import_by_id(id, request.private)
    }

    fn move_sources(&self) -> Vec<MoveSource> {
        let mut sources = lifecycle::takeover::sources();
        sources.push(MoveSource::of_type(generic::RESOURCE));
        sources
    }

    fn accepts_move_from(&self, _: &str) -> bool {
        true
    }

    async fn take_over(&self, context: &Context, request: Move<'_>) -> Outcome {
        if move_state::is_in_package(self, request.type_name) {
            let outcome = move_state::move_within_package(self, context, request).await;
            return self.with_mirrors(outcome.unwrap_or_else(Outcome::failed));
        }

        let outcome = if request.type_name == generic::RESOURCE {
            move_state::move_from_generic(self, request)
        } else {
            self.begin_takeover(request)
        };
        self.with_mirrors(outcome.unwrap_or_else(Outcome::failed))
    }

    fn needs_upgrade(&self, call: &Call, stored: &serde_json::Value) -> bool {
        self.with_current_names(stored) != *stored
            || self.discards_values(call, stored)
            || self.has_outdated_output_names(stored)
            || self.component.layout.lacks_mirror(stored)
    }

    fn tolerates_invalid_state(&self) -> bool {
        true
    }

    async fn upgrade(&self, context: &Context, request: Upgrade) -> Outcome {
        self.with_mirrors(self.upgrade_state(context, request).await.unwrap_or_else(Outcome::failed))
    }
}

/// Returns an object's identity, which only holds its ID. The resource type already identifies the script.
pub(super) fn object_identity(object: &Value) -> Value {
    let id = attribute(object, "id").clone().without_marks_deep();
    let id = if id.is_null() { Value::null(Type::String) } else { id };
    Value::object([("id", id)])
}

impl TypedResource {
    /// Returns the identity schema, which is the same for every script.
    pub(crate) fn shared_identity_schema() -> IdentitySchema {
        let id = IdentityAttribute {
            name: "id".into(),
            ty: Type::String,
            required_for_import: true,
            optional_for_import: false,
            description: "The ID that the script assigned to the object.".to_owned(),
        };
        IdentitySchema { version: 0, attributes: vec![id] }
    }

    fn with_mirrors(&self, outcome: Outcome) -> Outcome {
        let state = outcome.state.map(|object| self.component.layout.with_mirrors(object));
        Outcome { state, ..outcome }
    }

    fn lifecycle(&self) -> Lifecycle {
        self.component.script.lifecycle.unwrap_or_default()
    }

    fn import_by_id(&self, id: &str, private: &mut PrivateData) -> Outcome {
        if id.is_empty() {
            let detail = "The import ID must not be empty. Use the ID that the script assigned to the object.";
            return Outcome::failed(Diagnostic::error("Invalid import ID", detail));
        }

        match lifecycle::mark_imported(private) {
            Ok(()) => Outcome::of(empty_block(&self.schema.block).with_attribute("id", Value::string(id))),
            Err(error) => Outcome::failed(error),
        }
    }
}
