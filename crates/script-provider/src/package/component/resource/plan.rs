//! Plans changes to a typed resource.
//!
//! The schema's rules apply first. The lifecycle then plans write-only props and calls the script's
//! `modifyPlan`.

use denobridge_core::Diagnostics;
use denobridge_core::cty::{Type, Value};
use denobridge_framework::{Context, PlanEdit, PlanKind};

use super::super::diagnostics;
use super::super::layout::WRITE_ONLY_VERSION;
use super::{TypedResource, attribute, hidden_values};
use crate::client::{ScriptMethod, values};
use crate::lifecycle::plan::{ScriptEdits, plan_with_script, plan_writes};
use crate::lifecycle::{self, DETECT_WRITE_ONLY_CHANGES, PRIVATE, PlanResponse, object, write_only_plan};
use crate::package::rules::{
    Comparator, Planner, SchemaNode, merge_outputs, visible_part, with_fallback, with_preserved_values,
};
use crate::package::schema::{OnMissing, convert_nested, from_script};

/// Candidate plans, computed from the schema's rules alone.
struct DraftPlan {
    /// The plan if the script is not called.
    unchanged: Value,
    /// The plan if the script is called to apply a change.
    applied: Value,
    /// Like `applied`, but assumes that the null values in the state are also null on the server.
    confirmed: Value,
    /// Like `applied`, but includes the values that cannot be stored in dynamic attributes.
    full: Value,
}

impl TypedResource {
    /// Plans the change to `config`, which is the plan's configuration with any resets.
    pub(super) async fn plan_config(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
        config: Value,
    ) -> Result<Diagnostics, Diagnostics> {
        let layout = &self.component.layout;
        let prior = plan.prior().clone();

        if let Some(id) = lifecycle::takeover::pending_id(&prior, &plan.private) {
            return self.plan_takeover(context, plan, id).await;
        }

        // A delete has no attributes to plan, but `modifyPlan` may still report diagnostics.
        if plan.kind() == PlanKind::Delete {
            let omitted = PRIVATE.omitted_props.load_or_default(&plan.private);
            let prior = self.stored_to_object(&prior, &plan.private, &omitted);
            let (_, response) = self.plan_object(context, plan, object::null(), prior, object::null()).await?;
            return Ok(response.diagnostics);
        }

        let base = if prior.is_null() { plan.planned().clone() } else { prior.clone() };
        let to_object = |fields: &Value| layout.planned_object(&base, &config, fields);
        let null = Value::null(Type::Dynamic);

        // Draft a plan from the schema's rules, which decide whether the props have changed.
        let mut desired = config.clone();
        let mut draft = self.draft_plan(context, plan, &desired, &null).await?;
        let mut unchanged = to_object(&draft.unchanged);
        let mut props_change = !self.has_same_fields(&unchanged, &prior);

        // Call `modifyPlan`. If the rules consider the props equal, propose the prior props,
        // so that the script sees no change either.
        let change = self.object_change(&config, &prior, &to_object(&draft.full), &plan.private);
        let props_source = if props_change { &change.planned } else { &change.prior };
        let props = attribute(props_source, "props").clone();
        let script_base = if prior.is_null() { &change.config } else { &change.prior };
        let proposed = script_base.clone().with_attribute("props", props.clone());

        let (script_plan, response) = self.plan_object(context, plan, change.config, change.prior, proposed).await?;
        let prior_private = std::mem::replace(&mut plan.private, script_plan.private.clone());

        if response.keeps_props {
            // The script considers the configured props equal to the current ones, so draft again with the latter.
            for property in &layout.props {
                let current = attribute(&prior, &property.terraform);
                if !attribute(&config, &property.terraform).is_null() && !current.is_null() {
                    desired = desired.with_attribute(property.terraform.clone(), current.clone());
                }
            }

            draft = self.draft_plan(context, plan, &desired, &null).await?;
            unchanged = to_object(&draft.unchanged);
            props_change = !self.has_same_fields(&unchanged, &prior);
        }

        let mut planned = if props_change || script_plan.has_changes() {
            // `modifyPlan` does not receive the write-only props, so it skips the rules that may read them.
            if self.component.write_only.is_some() {
                let errors = self.component.check_with_library(context, &self.schema, &config, &prior).await;
                if errors.has_errors() {
                    return Err(errors);
                }
            }

            // Before planning that a null `x-stable` output stays null, confirm it with the server. The output may be
            // new in the schema, and Pulumi plans without a refresh. If the read fails, the output stays unknown.
            if draft.confirmed != draft.applied
                && !lifecycle::is_partially_created(&prior_private)
                && let Ok(Some(remote)) = self.fetch_remote(context, &prior, &prior_private).await
            {
                draft.applied = self.draft_plan(context, plan, &desired, &remote).await?.confirmed;
            }

            let props_with_defaults = lifecycle::planned_defaults(&plan.private).apply_to(&props);
            let fields = self
                .merge_script_plan(context, &config, &draft.applied, &props_with_defaults, response.planned_state)
                .await?;
            to_object(&fields)
        } else {
            unchanged.clone()
        };

        if plan.kind() == PlanKind::Update {
            // Discard the framework's plan, which knows neither equality rules nor stable values.
            plan.keep_prior();

            let mut paths = self.script_replace_paths(&script_plan, &prior, &unchanged);
            if props_change && !response.keeps_props {
                paths.extend(self.schema_replace_paths(context, plan, &config, &prior_private).await?);
            }

            // Without `update`, a change that replaces nothing, such as a new default, only affects the state.
            if response.lacks_update && paths.is_empty() {
                planned = unchanged;
            }

            // Hosts only act on an attribute that differs, so use the ID if no other one does.
            let is_hidden_update = response.requires_update && self.has_same_fields(&planned, &prior);
            if is_hidden_update && !self.has_same_fields(&to_object(&draft.applied), &prior) {
                planned = to_object(&draft.applied);
            } else if is_hidden_update || !attribute(script_plan.planned(), "id").is_known() {
                planned = planned.with_attribute("id", Value::unknown(Type::String));
            }

            for path in paths {
                plan.require_replace(path);
            }
        }

        if layout.tracks_write_only_props() {
            let version = attribute(script_plan.planned(), lifecycle::object::WRITE_ONLY_VERSION);
            planned = planned.with_attribute(WRITE_ONLY_VERSION, version.clone());
        }
        if layout.has_change_detection_flag() {
            planned = planned.with_attribute(DETECT_WRITE_ONLY_CHANGES, layout.change_detection_flag(&config));
        }

        for (name, value) in planned.as_entries().into_iter().flatten() {
            plan.set(name, value.clone());
        }

        let mut diagnostics = response.diagnostics;
        if layout.tracks_write_only_props() && !self.adds_write_only_props(plan) {
            let write_only_props = layout.write_only_props(&config);
            diagnostics.extend(write_only_plan::plan_warning(plan, &write_only_props, self.lifecycle().updates));
        }
        if props_change || script_plan.has_changes() {
            diagnostics.extend(self.unrecorded_default_warnings(context, plan).await);
        }
        Ok(diagnostics)
    }

    /// Makes the outputs unknown in a plan without changes, because the script will be called for another reason.
    pub(super) async fn plan_new_outputs(&self, context: &Context, plan: &mut PlanEdit) -> Result<(), Diagnostics> {
        let draft = self.draft_plan(context, plan, plan.config(), &Value::null(Type::Dynamic)).await?;
        let planned = self.component.layout.planned_object(plan.planned(), plan.config(), &draft.applied);

        for (name, value) in planned.as_entries().into_iter().flatten() {
            plan.set(name, value.clone());
        }
        Ok(())
    }

    /// Returns `true` if two objects differ at most in ways that a script cannot see, such as the type of a null.
    pub(super) fn has_same_fields(&self, planned: &Value, prior: &Value) -> bool {
        let planned = self.component.layout.to_fields(planned);
        let prior = self.component.layout.to_fields(prior);
        planned.is_wholly_known() && values::to_json(&planned) == values::to_json(&prior)
    }

    /// Computes the candidate plans. `remote` supplies values that the state lacks, and may be null.
    async fn draft_plan(
        &self,
        context: &Context,
        plan: &PlanEdit,
        config: &Value,
        remote: &Value,
    ) -> Result<DraftPlan, Diagnostics> {
        let layout = &self.component.layout;
        let stored = layout.to_fields(plan.prior());
        let fields = layout.to_fields(config);
        let prior = hidden_values::load_fields(layout, plan.prior(), &plan.private);
        let omits_unreadable = self.omits_unreadable_defaults(plan.prior(), &plan.private);

        let draft = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let planner = Planner { comparator, applies: true, trusts_nulls: false, omits_unreadable };
            let prior = with_fallback(comparator, root, &prior, &layout.to_fields(remote));
            let applied = planner.plan(root, &stored, &prior, &fields);
            DraftPlan {
                unchanged: Planner { applies: false, ..planner }.plan(root, &stored, &prior, &fields),
                confirmed: Planner { trusts_nulls: true, ..planner }.plan(root, &stored, &prior, &fields),
                full: with_preserved_values(comparator, root, &prior, &applied),
                applied,
            }
        };

        self.component.evaluate(context, &self.schema, &[config, plan.prior(), remote], draft).await
    }

    /// Plans the object in the script's format, which calls `modifyPlan`.
    async fn plan_object(
        &self,
        context: &Context,
        plan: &PlanEdit,
        config: Value,
        prior: Value,
        proposed: Value,
    ) -> Result<(PlanEdit, PlanResponse), Diagnostics> {
        let script = self.component.script.configured(context, ScriptMethod::ModifyPlan)?;
        let mut script_plan = object::start_plan(config, prior, proposed, plan.private.clone());

        let writes = plan_writes(&script.runner, &mut script_plan)?;
        let edits =
            ScriptEdits { has_new_write_only_props: self.adds_write_only_props(plan), ..ScriptEdits::default() };
        let mut response = plan_with_script(context, &script, &mut script_plan, writes, &edits)
            .await
            .map_err(|error| self.component.layout.remap_diagnostics(error.into()))?;

        response.diagnostics = self.component.layout.remap_diagnostics(response.diagnostics);
        if response.diagnostics.has_errors() {
            return Err(response.diagnostics);
        }

        Ok((script_plan, response))
    }

    /// Merges the props and state that `modifyPlan` returned into the planned fields.
    async fn merge_script_plan(
        &self,
        context: &Context,
        config: &Value,
        planned: &Value,
        props: &Value,
        state: Option<Value>,
    ) -> Result<Value, Diagnostics> {
        let layout = &self.component.layout;
        let state = state.unwrap_or_else(|| Value::null(Type::Dynamic));

        // Validate `plannedState` against the schema.
        let mut mismatches = Vec::new();
        convert_nested("plannedState", &mut mismatches, |mismatches| {
            from_script(layout.rules.shape(), &state, OnMissing::UseNull, mismatches)
        });
        if let Some(error) = diagnostics::mismatch_error(&mismatches, &self.component.script.file, "modifyPlan", "") {
            return Err(error.into());
        }

        let fields = layout.to_fields(config);
        let predict = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            // The script's props only resolve unknown values, whereas its planned state overrides any server-chosen
            // value.
            let with_props =
                merge_outputs(comparator, root, planned, &fields, props, &mut |_, planned, prop| match prop {
                    Some(prop) if !prop.is_null() && !planned.is_known() => prop.clone(),
                    _ => planned.clone(),
                });
            let with_state =
                merge_outputs(comparator, root, &with_props, &fields, &state, &mut |_, planned, output| {
                    output.unwrap_or(planned).clone()
                });
            visible_part(root, planned, &with_state)
        };

        self.component.evaluate(context, &self.schema, &[config], predict).await
    }
}
