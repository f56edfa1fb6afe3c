//! `denobridge_resource`: a resource whose lifecycle a script manages.

pub(super) mod identity;
pub(crate) mod imported_modules;
pub(crate) mod script_digest;

use async_trait::async_trait;
use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::planning::{empty_block, same_value};
use denobridge_core::schema::{IdentitySchema, Schema};
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::erased::{
    Create, Delete, Import, ImportIdentity, ImportTarget, Move, MoveSource, Read, Update,
};
use denobridge_framework::{Context, ErasedResource, Outcome, PlanEdit, PlanKind, PlanModifier, PrivateData};

use super::{import_id, schema};
use crate::client::call::attribute;
use crate::client::diagnostics::{ScriptMethod, append_note};
use crate::client::runtime::ScriptRunner;

use crate::lifecycle::{defaults, partial_create, plan, takeover};

/// The private data key that marks an imported object until its first read. That read sends null for missing props.
pub(crate) const IMPORTED_KEY: &str = "imported";

/// The attribute that increments when the write-only props change.
pub(crate) const WRITE_ONLY_VERSION: &str = "write_only_props_version";

/// The attributes that hold the script's outputs.
pub(crate) const STATE_ATTRIBUTES: [&str; 2] = ["state", "sensitive_state"];

/// The generic resource.
pub struct ScriptResource;

#[async_trait]
impl ErasedResource for ScriptResource {
    fn schema(&self) -> Schema {
        schema::resource()
    }

    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        vec![PlanModifier::KeepState(Path::root().attribute("id"))]
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        let mut diagnostics = crate::client::call::validate(context, config);
        diagnostics.extend(script_digest::ineffective_warning(config));
        diagnostics
    }

    async fn modify_plan(&self, context: &Context, plan: &mut PlanEdit) -> Diagnostics {
        match takeover::pending_id(plan.prior(), &plan.private) {
            None => {
                let mut diagnostics = plan::modify(context, plan).await;
                diagnostics.extend(imported_modules::edit_warning(plan));
                diagnostics
            }
            Some(_) if plan.kind() == PlanKind::Delete => takeover::deletion_warning().into(),
            Some(id) => takeover::plan(context, plan, id).await.unwrap_or_else(|errors| errors),
        }
    }

    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome {
        defaults::create(context, request).await.unwrap_or_else(Outcome::failed)
    }

    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome {
        if takeover::pending_id(&request.state, request.private).is_some() {
            return Outcome::of(request.state);
        }

        let error_context = ErrorContext::from_state(&request.state);
        let outcome = defaults::read(context, request).await.unwrap_or_else(Outcome::failed);
        error_context.annotate_outcome(outcome)
    }

    async fn update(&self, context: &Context, request: Update<'_>) -> Outcome {
        if takeover::pending_id(&request.prior, request.private).is_some() {
            return takeover::apply(context, request).await.unwrap_or_else(Outcome::failed);
        }

        let error_context = ErrorContext::from_state(&request.prior);
        let outcome = defaults::update(context, request).await.unwrap_or_else(Outcome::failed);
        error_context.annotate_outcome(outcome)
    }

    async fn delete(&self, context: &Context, request: Delete<'_>) -> Diagnostics {
        if takeover::is_unadopted(&request.prior) {
            return takeover::deletion_warning().into();
        }

        let error_context = ErrorContext::from_state(&request.prior);
        let diagnostics = defaults::delete(context, request).await.unwrap_or_else(Into::into);
        error_context.annotate_diagnostics(diagnostics)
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
        takeover::sources()
    }

    async fn take_over(&self, _: &Context, request: Move<'_>) -> Outcome {
        takeover::move_state(request).unwrap_or_else(Outcome::failed)
    }

    fn identity_schema(&self) -> Option<IdentitySchema> {
        Some(identity::schema())
    }

    fn identity(&self, context: &Context, state: &Value) -> Option<Value> {
        if takeover::is_unadopted(state) {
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

/// Adds an object's ID to its errors. Terraform only identifies resources that are still in the configuration, so
/// destroying three objects could otherwise print three identical errors.
struct ErrorContext(Option<String>);

impl ErrorContext {
    fn from_state(state: &Value) -> Self {
        Self(attribute(state, "id").as_str().map(|id| format!("{id:?}")))
    }

    fn annotate_outcome(&self, outcome: Outcome) -> Outcome {
        Outcome { diagnostics: self.annotate_diagnostics(outcome.diagnostics), ..outcome }
    }

    fn annotate_diagnostics(&self, diagnostics: Diagnostics) -> Diagnostics {
        let Some(id) = &self.0 else { return diagnostics };

        diagnostics
            .into_iter()
            .map(|mut diagnostic| {
                let mentions_id = diagnostic.summary.contains(id) || diagnostic.detail.contains(id);
                if diagnostic.severity == Severity::Error && !mentions_id {
                    diagnostic.detail = append_note(&diagnostic.detail, &format!("Object ID: {id}"));
                }
                diagnostic
            })
            .collect()
    }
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

    match crate::client::call::validate_permissions(&state) {
        Ok(()) => Outcome::of(state),
        Err(error) => Outcome::failed(error),
    }
}

/// Marks the object as imported but not yet read.
pub(crate) fn mark_imported(private: &mut PrivateData) -> Result<(), Diagnostic> {
    private.set(IMPORTED_KEY, &true).map_err(|error| ScriptMethod::Read.error(error.to_string()))
}

/// Returns `true` if the object was imported and has not been read yet.
pub(crate) fn is_imported(private: &PrivateData) -> bool {
    private.contains(IMPORTED_KEY)
}

/// Returns `true` if the object's creation failed, so that its outputs may be incomplete.
pub(crate) fn is_partially_created(private: &PrivateData) -> bool {
    partial_create::is_marked(private)
}

/// Returns `true` if the script would run with the same settings and props for both objects.
///
/// The settings are compared after parsing, because equivalent permissions, for example, can be written in several
/// ways.
pub(crate) fn has_same_script_inputs(scripts: &ScriptRunner, prior: &Value, planned: &Value) -> bool {
    if !same_value(attribute(prior, "props"), attribute(planned, "props")) {
        return false;
    }

    let Ok(prior_spec) = scripts.script_spec(prior) else { return false };
    let Ok(planned_spec) = scripts.script_spec(planned) else { return false };
    prior_spec == planned_spec
}
