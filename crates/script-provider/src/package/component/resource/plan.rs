//! Plans changes to a typed resource.
//!
//! The schema's rules apply first. The lifecycle then plans write-only props and calls the script's
//! `modifyPlan`.

use denobridge_core::cty::{Type, Value};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::{Context, PlanEdit, PlanKind, PrivateData};

use super::super::diagnostics;
use super::super::layout::WRITE_ONLY_VERSION;
use super::{TypedResource, attribute, hidden_values};
use crate::client::{DETECT_WRITE_ONLY_CHANGES, ScriptMethod, values};
use crate::lifecycle::plan::{ScriptEdits, plan_with_script, plan_writes};
use crate::lifecycle::{self, PRIVATE, PlanResponse, object, write_only_plan};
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

/// The change that the schema's rules plan for a configuration.
struct DraftChange {
    /// The configuration that the candidates were drafted for.
    desired: Value,
    candidates: DraftPlan,
    /// The planned object if the script is not called.
    unchanged: Value,
    /// Whether the rules consider the props changed.
    props_change: bool,
}

/// The result of `modifyPlan` for a create or an update.
struct ScriptReview {
    /// The plan in the script's format.
    plan: PlanEdit,
    response: PlanResponse,
    /// The props that were proposed to the script.
    props: Value,
    /// The private data before the call.
    prior_private: PrivateData,
}

impl TypedResource {
    /// Plans the change to `config`, which is the plan's configuration with any resets.
    pub(super) async fn plan_config(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
        config: Value,
    ) -> Result<Diagnostics, Diagnostics> {
        if let Some(id) = lifecycle::takeover::pending_id(plan.prior(), &plan.private) {
            return self.plan_takeover(context, plan, id).await;
        }
        if plan.kind() == PlanKind::Delete {
            return self.plan_delete(context, plan).await;
        }

        let mut draft = self.draft_change(context, plan, &config, config.clone()).await?;
        let review = self.review_with_script(context, plan, &config, &draft).await?;
        if review.response.keeps_props {
            // The script considers the configured props equal to the current ones, so draft again with the latter.
            let desired = self.with_prior_props(&config, plan.prior());
            draft = self.draft_change(context, plan, &config, desired).await?;
        }

        let has_changes = draft.props_change || review.plan.has_changes();
        let mut planned = if has_changes {
            self.check_write_only_rules(context, &config, plan.prior()).await?;
            self.confirm_null_outputs(context, plan, &mut draft, &review.prior_private).await?;
            self.merge_script_plan(context, plan, &config, &draft, &review).await?
        } else {
            draft.unchanged.clone()
        };

        if plan.kind() == PlanKind::Update {
            planned = self.plan_update(context, plan, &config, &draft, &review, planned).await?;
        }
        set_attributes(plan, &self.with_write_only_attributes(planned, &config, &review.plan));

        let mut diagnostics = review.response.diagnostics;
        diagnostics.extend(self.write_only_warning(plan, &config));
        if has_changes {
            diagnostics.extend(self.unrecorded_default_warnings(context, plan).await);
        }
        Ok(diagnostics)
    }

    /// Calls `modifyPlan` for its diagnostics. A delete has no attributes to plan.
    async fn plan_delete(&self, context: &Context, plan: &PlanEdit) -> Result<Diagnostics, Diagnostics> {
        let omitted = PRIVATE.omitted_props.load_or_default(&plan.private);
        let prior = self.stored_to_object(plan.prior(), &plan.private, &omitted);

        let (_, response) = self.plan_object(context, plan, object::null(), prior, object::null()).await?;
        Ok(response.diagnostics)
    }

    /// Drafts the change to `desired` from the schema's rules, which decide whether the props have changed.
    async fn draft_change(
        &self,
        context: &Context,
        plan: &PlanEdit,
        config: &Value,
        desired: Value,
    ) -> Result<DraftChange, Diagnostics> {
        let candidates = self.draft_plan(context, plan, &desired, &Value::null(Type::Dynamic)).await?;
        let unchanged = self.planned_object(plan, config, &candidates.unchanged);
        let props_change = !self.has_same_fields(&unchanged, plan.prior());

        Ok(DraftChange { desired, candidates, unchanged, props_change })
    }

    /// Calls `modifyPlan`, and gives `plan` the resulting private data.
    async fn review_with_script(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
        config: &Value,
        draft: &DraftChange,
    ) -> Result<ScriptReview, Diagnostics> {
        let full = self.planned_object(plan, config, &draft.candidates.full);
        let change = self.object_change(config, plan.prior(), &full, &plan.private);

        // If the rules consider the props equal, propose the prior props, so that the script sees no change either.
        let props_source = if draft.props_change { &change.planned } else { &change.prior };
        let props = attribute(props_source, "props").clone();
        let base = if plan.prior().is_null() { &change.config } else { &change.prior };
        let proposed = base.clone().with_attribute("props", props.clone());

        let (script_plan, response) = self.plan_object(context, plan, change.config, change.prior, proposed).await?;
        let prior_private = std::mem::replace(&mut plan.private, script_plan.private.clone());
        Ok(ScriptReview { plan: script_plan, response, props, prior_private })
    }

    /// Returns `config` with the prior value of each prop that both have.
    fn with_prior_props(&self, config: &Value, prior: &Value) -> Value {
        let mut desired = config.clone();
        for property in &self.component.layout.props {
            let current = attribute(prior, &property.terraform);
            if !attribute(config, &property.terraform).is_null() && !current.is_null() {
                desired = desired.with_attribute(property.terraform.clone(), current.clone());
            }
        }
        desired
    }

    /// Checks the rules that may read write-only props. `modifyPlan` skips them, since it does not receive those props.
    async fn check_write_only_rules(
        &self,
        context: &Context,
        config: &Value,
        prior: &Value,
    ) -> Result<(), Diagnostics> {
        if self.component.write_only.is_none() {
            return Ok(());
        }

        let errors = self.component.check_with_library(context, &self.schema, config, prior).await;
        if errors.has_errors() { Err(errors) } else { Ok(()) }
    }

    /// Confirms with the server that a null `x-stable` output stays null. If the read fails, the output stays unknown.
    ///
    /// The output may be new in the schema, and Pulumi plans without a refresh.
    async fn confirm_null_outputs(
        &self,
        context: &Context,
        plan: &PlanEdit,
        draft: &mut DraftChange,
        prior_private: &PrivateData,
    ) -> Result<(), Diagnostics> {
        if draft.candidates.confirmed != draft.candidates.applied
            && !lifecycle::is_partially_created(prior_private)
            && let Ok(Some(remote)) = self.fetch_remote(context, plan.prior(), prior_private).await
        {
            draft.candidates.applied = self.draft_plan(context, plan, &draft.desired, &remote).await?.confirmed;
        }
        Ok(())
    }

    /// Marks the attributes that replace an existing object, and returns the object to plan instead of `planned`.
    async fn plan_update(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
        config: &Value,
        draft: &DraftChange,
        review: &ScriptReview,
        planned: Value,
    ) -> Result<Value, Diagnostics> {
        // Discard the framework's plan, which knows neither equality rules nor stable values.
        plan.keep_prior();

        let mut paths = self.script_replace_paths(&review.plan, plan.prior(), &draft.unchanged);
        if draft.props_change && !review.response.keeps_props {
            paths.extend(self.schema_replace_paths(context, plan, config, &review.prior_private).await?);
        }

        // Without `update`, a change that replaces nothing, such as a new default, only affects the state.
        let planned = if review.response.lacks_update && paths.is_empty() { draft.unchanged.clone() } else { planned };

        for path in paths {
            plan.require_replace(path);
        }
        Ok(self.with_visible_change(plan, config, draft, review, planned))
    }

    /// Makes an attribute of `planned` differ if the script requires a change. Hosts only act on such an attribute.
    fn with_visible_change(
        &self,
        plan: &PlanEdit,
        config: &Value,
        draft: &DraftChange,
        review: &ScriptReview,
        planned: Value,
    ) -> Value {
        let is_hidden_update = review.response.requires_update && self.has_same_fields(&planned, plan.prior());
        if is_hidden_update {
            let applied = self.planned_object(plan, config, &draft.candidates.applied);
            if !self.has_same_fields(&applied, plan.prior()) {
                return applied;
            }
        }

        // Use the ID if no other attribute differs.
        if is_hidden_update || !attribute(review.plan.planned(), "id").is_known() {
            return planned.with_attribute("id", Value::unknown(Type::String));
        }
        planned
    }

    /// Returns `planned` with the version of the write-only props and the flag that detects their changes.
    fn with_write_only_attributes(&self, mut planned: Value, config: &Value, script_plan: &PlanEdit) -> Value {
        let layout = &self.component.layout;

        if layout.tracks_write_only_props() {
            let version = attribute(script_plan.planned(), object::WRITE_ONLY_VERSION);
            planned = planned.with_attribute(WRITE_ONLY_VERSION, version.clone());
        }
        if layout.has_change_detection_flag() {
            planned = planned.with_attribute(DETECT_WRITE_ONLY_CHANGES, layout.change_detection_flag(config));
        }
        planned
    }

    /// Warns about write-only values that the plan cannot compare.
    fn write_only_warning(&self, plan: &PlanEdit, config: &Value) -> Option<Diagnostic> {
        let layout = &self.component.layout;
        if !layout.tracks_write_only_props() || self.adds_write_only_props(plan) {
            return None;
        }

        write_only_plan::plan_warning(plan, &layout.write_only_props(config), self.lifecycle().updates)
    }

    /// Converts planned fields to an object. Other attributes come from the prior state, or from the plan of a create.
    fn planned_object(&self, plan: &PlanEdit, config: &Value, fields: &Value) -> Value {
        let base = if plan.prior().is_null() { plan.planned() } else { plan.prior() };
        self.component.layout.planned_object(base, config, fields)
    }

    /// Makes the outputs unknown in a plan without changes, because the script will be called for another reason.
    pub(super) async fn plan_new_outputs(&self, context: &Context, plan: &mut PlanEdit) -> Result<(), Diagnostics> {
        let draft = self.draft_plan(context, plan, plan.config(), &Value::null(Type::Dynamic)).await?;
        let planned = self.component.layout.planned_object(plan.planned(), plan.config(), &draft.applied);

        set_attributes(plan, &planned);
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

    /// Merges the props and state that `modifyPlan` returned into the draft, and returns the planned object.
    async fn merge_script_plan(
        &self,
        context: &Context,
        plan: &PlanEdit,
        config: &Value,
        draft: &DraftChange,
        review: &ScriptReview,
    ) -> Result<Value, Diagnostics> {
        let layout = &self.component.layout;
        let planned = &draft.candidates.applied;
        let props = lifecycle::planned_defaults(&plan.private).apply_to(&review.props);
        let state = review.response.planned_state.clone().unwrap_or_else(|| Value::null(Type::Dynamic));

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
                merge_outputs(comparator, root, planned, &fields, &props, &mut |_, planned, prop| match prop {
                    Some(prop) if !prop.is_null() && !planned.is_known() => prop.clone(),
                    _ => planned.clone(),
                });
            let with_state =
                merge_outputs(comparator, root, &with_props, &fields, &state, &mut |_, planned, output| {
                    output.unwrap_or(planned).clone()
                });
            visible_part(root, planned, &with_state)
        };

        let merged = self.component.evaluate(context, &self.schema, &[config], predict).await?;
        Ok(self.planned_object(plan, config, &merged))
    }
}

fn set_attributes(plan: &mut PlanEdit, planned: &Value) {
    for (name, value) in planned.as_entries().into_iter().flatten() {
        plan.set(name, value.clone());
    }
}
