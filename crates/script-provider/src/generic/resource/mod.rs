//! `denobridge_resource`: a resource whose lifecycle a script manages.

pub(super) mod identity;
mod imported_modules;
mod plan;
mod script_digest;
mod takeover;

use async_trait::async_trait;
use denobridge_core::cty::{Type, Value, json};
use denobridge_core::mask::carry_marks;
use denobridge_core::planning::empty_block;
use denobridge_core::schema::{IdentitySchema, Schema};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{
    Create, Delete, Import, ImportIdentity, ImportTarget, Move, MoveSource, Read, Update,
};
use denobridge_framework::{Context, ErasedResource, Outcome, PlanEdit, PlanKind, PlanModifier, PrivateData};

use self::imported_modules::ImportedModules;
use super::{import_id, schema, script};
use crate::client::{Script, ScriptMethod, attribute};
use crate::lifecycle::object::STATE_ATTRIBUTES;
use crate::lifecycle::recovery::{self, Comparison};
use crate::lifecycle::takeover::{deletion_warning, is_unadopted, pending_id};
use crate::lifecycle::{self, mark_imported, object};

/// The generic resource.
pub struct ScriptResource;

#[async_trait]
impl ErasedResource for ScriptResource {
    fn schema(&self) -> Schema {
        schema::resource()
    }

    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        object::plan_modifiers()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        let mut diagnostics = script::validate(context, config);
        diagnostics.extend(script_digest::ineffective_warning(config));
        diagnostics
    }

    async fn modify_plan(&self, context: &Context, plan: &mut PlanEdit) -> Diagnostics {
        let mut diagnostics = match pending_id(plan.prior(), &plan.private) {
            None => {
                let mut diagnostics = plan::modify(context, plan).await;
                if !diagnostics.has_errors() {
                    diagnostics.extend(plan::plan_adoption(context, plan).await.unwrap_or_else(|errors| errors));
                }
                diagnostics.extend(imported_modules::edit_warning(plan));
                diagnostics
            }
            Some(_) if plan.kind() == PlanKind::Delete => deletion_warning().into(),
            Some(id) => takeover::plan(context, plan, id).await.unwrap_or_else(|errors| errors),
        };

        let write_only_props = attribute(plan.config(), "write_only_props").clone();
        diagnostics.extend(lifecycle::write_only_plan::store_names(plan, &write_only_props).err());
        diagnostics
    }

    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome {
        create(context, request).await.unwrap_or_else(Outcome::failed)
    }

    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome {
        if pending_id(&request.state, request.private).is_some() {
            return Outcome::of(request.state);
        }

        match script::of_resource(context, ScriptMethod::Read, &request.state) {
            Ok(script) => lifecycle::refresh(context, &script, request).await,
            Err(error) => Outcome::failed(error),
        }
    }

    async fn update(&self, context: &Context, request: Update<'_>) -> Outcome {
        let Update { config, prior, planned, private } = request;
        let write_only_props = attribute(&config, "write_only_props").clone();

        let request = Update { config, prior, planned, private: &mut *private };
        let mut outcome = if pending_id(&request.prior, request.private).is_some() {
            takeover::apply(context, request).await.unwrap_or_else(Outcome::failed)
        } else {
            update(context, request).await.unwrap_or_else(Outcome::failed)
        };

        outcome.diagnostics.extend(lifecycle::write_only_plan::finish_apply(private, &write_only_props));
        outcome
    }

    async fn delete(&self, context: &Context, request: Delete<'_>) -> Diagnostics {
        if is_unadopted(&request.prior) {
            return deletion_warning().into();
        }

        match script::of_resource(context, ScriptMethod::Delete, &request.prior) {
            Ok(script) => {
                let request = Delete { prior: with_missing_outputs(context, &script, &request).await, ..request };
                let compare = |found, created| async move { compare(found, &created).await };
                lifecycle::delete(context, &script, request, compare).await
            }
            Err(error) => error.into(),
        }
    }

    async fn import(&self, _: &Context, request: Import<'_>) -> Outcome {
        let ImportTarget::Id(id) = request.target;
        match import_id::parse(id) {
            Ok(import_id) => {
                let mut outcome = import_outcome(import_id.attributes, request.private);
                outcome.diagnostics.extend(import_id.warnings);
                outcome
            }
            Err(diagnostic) => Outcome::failed(diagnostic),
        }
    }

    fn move_sources(&self) -> Vec<MoveSource> {
        lifecycle::takeover::sources()
    }

    fn accepts_move_from(&self, type_name: &str) -> bool {
        // A takeover would drop the stored `state`, which `terraform state replace-provider` keeps.
        type_name != super::RESOURCE
    }

    async fn take_over(&self, _: &Context, request: Move<'_>) -> Outcome {
        takeover::move_state(request).unwrap_or_else(Outcome::failed)
    }

    fn identity_schema(&self) -> Option<IdentitySchema> {
        Some(identity::schema())
    }

    fn identity(&self, context: &Context, state: &Value) -> Option<Value> {
        if is_unadopted(state) {
            return Some(Value::null(Type::Dynamic));
        }

        let id = attribute(state, "id");

        // An object keeps its identity for life, even if its script settings change.
        if let Some(prior) = context.identity()
            && prior.is_wholly_known()
            && attribute(prior, "id") == id
        {
            return Some(prior.clone());
        }
        Some(identity::from_object(state, id))
    }

    async fn import_by_identity(&self, _: &Context, request: ImportIdentity<'_>) -> Outcome {
        import_outcome(identity::to_attributes(&request.identity), request.private)
    }
}

async fn create(context: &Context, request: Create<'_>) -> Result<Outcome, Diagnostic> {
    let Create { config, planned, private } = request;
    let script = script::of_resource(context, ScriptMethod::Create, &planned)?;
    let modules = ImportedModules::current(context, &script, &planned).await;

    let request = Create { config, planned: planned.clone(), private };
    let created = recovery::create(context, &script, request, |found| compare(found, &planned), &restore_entry).await;
    Ok(record_script(created.outcome, Some(modules), private))
}

/// Returns the object to delete. After a failed create, it gets the outputs that a read returns.
async fn with_missing_outputs(context: &Context, script: &Script, request: &Delete<'_>) -> Value {
    let Delete { prior, private } = request;
    let lacks_outputs = STATE_ATTRIBUTES.iter().all(|name| attribute(prior, name).is_null());

    if lacks_outputs
        && lifecycle::is_unseen(private)
        && let Some(found) = lifecycle::read_before_delete(context, script, prior, private).await
    {
        return carry_marks(prior, found.with_attribute("props", attribute(prior, "props").clone()));
    }
    prior.clone()
}

/// Converts the attributes of an entry in Terraform's state to the script's format.
fn restore_entry(attributes: &serde_json::Value) -> Option<Value> {
    let decode = |name| Some((name, json::from_json(&attributes[name], &Type::Dynamic).ok()?));

    let id = Value::string(attributes["id"].as_str()?);
    Some(lifecycle::object::new([("id", id), decode("props")?, decode("state")?, decode("sensitive_state")?]))
}

async fn compare(found: Value, planned: &Value) -> Result<Comparison, Diagnostics> {
    Ok(Comparison::of_props(&found, planned))
}

async fn update(context: &Context, request: Update<'_>) -> Result<Outcome, Diagnostic> {
    recovery::take_planned_id(request.private);
    let needs_update = lifecycle::needs_update(&request);

    let Update { config, prior, planned, private } = request;
    let script = script::of_resource(context, ScriptMethod::Update, &planned)?;
    let script_changed = has_new_settings(&script, &prior) || script_digest::has_changed(&prior, &planned);

    let mut modules = None;
    if script_changed || needs_update || ImportedModules::is_toggled(&planned, private) {
        modules = Some(ImportedModules::current(context, &script, &planned).await);
    }

    let outcome = lifecycle::update(context, &script, Update { config, prior, planned, private }, script_changed).await;
    Ok(record_script(outcome, modules, private))
}

/// Stores the digests of the code that wrote an object.
fn record_script(outcome: Outcome, modules: Option<ImportedModules>, private: &mut PrivateData) -> Outcome {
    if outcome.state.is_some()
        && let Some(modules) = modules
    {
        modules.store(private);
    }

    Outcome { state: outcome.state.map(script_digest::resolve_unknown), ..outcome }
}

/// Returns `true` if `script` runs with other settings than `prior` stores.
///
/// The settings are compared after parsing, because equivalent permissions, for example, can be written in several
/// ways.
fn has_new_settings(script: &Script, prior: &Value) -> bool {
    script::spec(&script.runner, prior).ok().as_ref() != Some(&script.spec)
}

/// Returns the minimal state that `read` needs after an import.
fn import_outcome(attributes: Vec<(&'static str, Value)>, private: &mut PrivateData) -> Outcome {
    if let Err(error) = mark_imported(private) {
        return Outcome::failed(error);
    }

    let mut state = empty_block(&schema::resource().block);
    for (name, value) in attributes {
        state = state.with_attribute(name, value);
    }

    match script::validate_permissions(&state) {
        Ok(()) => Outcome::of(state),
        Err(error) => Outcome::failed(error),
    }
}
