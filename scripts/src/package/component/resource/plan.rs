//! Planning: the schema's rules first, then write-only props and the script's `modifyPlan` through the generic resource.

use denobridge_core::Diagnostics;
use denobridge_core::cty::{Type, Value};
use denobridge_framework::{Context, ErasedResource, PlanEdit, PlanKind};

use super::super::diagnostics;
use super::super::layout::WRITE_ONLY_VERSION;
use super::{GENERIC_SCHEMA, TypedResource, part, private_data};
use crate::generic::{self, DETECT_WRITE_ONLY_CHANGES, PlanResponse, ScriptResource, values};
use crate::package::rules::{
    Comparator, Planner, SchemaNode, merge_outputs, visible_part, with_fallback, with_preserved_values,
};
use crate::package::schema::{OnMissing, convert_nested, from_script};

/// The fields that the schema's rules plan.
struct DraftPlan {
    /// The plan if the script is not called.
    unchanged: Value,
    /// The plan if it is.
    applied: Value,
    /// `applied`, if the server confirms the null values in the state.
    confirmed: Value,
    /// `applied` with the values that dynamic attributes cannot show.
    full: Value,
}

impl TypedResource {
    pub(super) async fn plan(&self, context: &Context, plan: &mut PlanEdit) -> Result<Diagnostics, Diagnostics> {
        let layout = &self.component.layout;
        let (config, prior) = (plan.config().clone(), plan.prior().clone());
        if plan.kind() == PlanKind::Delete {
            let prior = self.stored_to_generic(
                context,
                &prior,
                &plan.private,
                &private_data::load_omitted_props(&plan.private),
            );
            let null = Value::null(GENERIC_SCHEMA.implied_type());
            return Ok(self.plan_generic(context, plan, [null.clone(), prior, null]).await?.1.diagnostics);
        }
        let base = if prior.is_null() { plan.planned().clone() } else { prior.clone() };
        let object = |fields: &Value| layout.planned_object(&base, &config, fields);
        let (mut desired, none) = (config.clone(), Value::null(Type::Dynamic));
        let mut draft = self.draft_plan(context, plan, &desired, &none).await?;
        let mut unchanged = object(&draft.unchanged);
        let mut props_change = !self.has_same_fields(&unchanged, &prior);

        let change = self.generic_change(context, [&config, &prior, &object(&draft.full)], &plan.private);
        let props = part(if props_change { &change.planned } else { &change.prior }, "props").clone();
        let proposed =
            if prior.is_null() { &change.config } else { &change.prior }.clone().with_attribute("props", props.clone());
        let (generic, response) = self.plan_generic(context, plan, [change.config, change.prior, proposed]).await?;
        let stored = std::mem::replace(&mut plan.private, generic.private.clone());
        if response.keeps_props {
            // The script considers the configured props equal to the current ones.
            let kept = layout.props.iter().filter(|property| !part(&config, &property.terraform).is_null());
            desired = kept.fold(desired, |config, property| match part(&prior, &property.terraform) {
                stored if stored.is_null() => config,
                stored => config.with_attribute(property.terraform.clone(), stored.clone()),
            });
            draft = self.draft_plan(context, plan, &desired, &none).await?;
            unchanged = object(&draft.unchanged);
            props_change = !self.has_same_fields(&unchanged, &prior);
        }

        let mut planned = match props_change || generic.has_changes() {
            true => {
                // A stable output can also be null because it is new in the schema, and Pulumi plans without a refresh.
                if draft.confirmed != draft.applied
                    && !generic::is_partially_created(&stored)
                    && let Ok(Some(remote)) = self.fetch_remote(context, &prior, &stored).await
                {
                    draft.applied = self.draft_plan(context, plan, &desired, &remote).await?.confirmed;
                }
                let filled = generic::planned_defaults(&plan.private).apply_to(&props);
                object(
                    &self.merge_script_plan(context, &config, &draft.applied, &filled, response.planned_state).await?,
                )
            }
            false => unchanged.clone(),
        };
        if layout.tracks_write_only_props() {
            planned = planned
                .with_attribute(WRITE_ONLY_VERSION, part(generic.planned(), generic::WRITE_ONLY_VERSION).clone());
        }
        if layout.has_change_detection_flag() {
            planned = planned.with_attribute(DETECT_WRITE_ONLY_CHANGES, layout.change_detection_flag(&config));
        }
        if plan.kind() == PlanKind::Update {
            // Discard the framework's plan, which knows neither equality rules nor stable values.
            plan.keep_prior();
            let requested = self.script_replace_paths(&generic, &prior, &unchanged);
            let marked = match props_change && !response.keeps_props {
                true => self.schema_replace_paths(context, plan, &config, &stored).await?,
                false => Vec::new(),
            };
            marked.into_iter().chain(requested).for_each(|path| plan.require_replace(path));
        }
        planned.as_entries().into_iter().flatten().for_each(|(name, value)| plan.set(name, value.clone()));
        Ok(response.diagnostics)
    }

    /// Whether two objects differ at most in ways that a script cannot see, such as the type of a null.
    pub(super) fn has_same_fields(&self, planned: &Value, prior: &Value) -> bool {
        let [planned, prior] = [planned, prior].map(|object| self.component.layout.to_fields(object));
        planned.is_wholly_known() && values::to_json(&planned) == values::to_json(&prior)
    }

    /// `remote` supplies values that the state lacks, and may be null.
    async fn draft_plan(
        &self,
        context: &Context,
        plan: &PlanEdit,
        config: &Value,
        remote: &Value,
    ) -> Result<DraftPlan, Diagnostics> {
        let layout = &self.component.layout;
        let (stored, fields) = (layout.to_fields(plan.prior()), layout.to_fields(config));
        let prior = private_data::load_fields(layout, plan.prior(), &plan.private);
        let draft = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let planner = Planner { comparator, applies: true, trusts_nulls: false };
            let prior = with_fallback(comparator, root, &prior, &layout.to_fields(remote));
            let applied = planner.plan(root, &stored, &prior, &fields);
            DraftPlan {
                unchanged: Planner { applies: false, ..planner }.plan(root, &stored, &prior, &fields),
                confirmed: Planner { trusts_nulls: true, ..planner }.plan(root, &stored, &prior, &fields),
                full: with_preserved_values(comparator, root, &prior, &applied),
                applied,
            }
        };
        self.component.evaluate(context, (&self.schema, &[config, plan.prior(), remote]), draft).await
    }

    /// Plans the generic resource, which calls `modifyPlan` if anything changes.
    async fn plan_generic(
        &self,
        context: &Context,
        plan: &PlanEdit,
        [config, prior, proposed]: [Value; 3],
    ) -> Result<(PlanEdit, PlanResponse), Diagnostics> {
        let modifiers = ScriptResource.plan_modifiers();
        let mut generic = PlanEdit::of(&GENERIC_SCHEMA.block, modifiers, config, prior, proposed, plan.private.clone());
        let mut response =
            generic::plan_with_script(&self.component.script.script_context(context), &mut generic).await;
        response.diagnostics = self.component.layout.remap_diagnostics(response.diagnostics);
        if response.diagnostics.has_errors() { Err(response.diagnostics) } else { Ok((generic, response)) }
    }

    /// The planned fields with the values that `modifyPlan` supplied.
    async fn merge_script_plan(
        &self,
        context: &Context,
        config: &Value,
        planned: &Value,
        props: &Value,
        state: Option<Value>,
    ) -> Result<Value, Diagnostics> {
        let layout = &self.component.layout;
        let (state, mut mismatches) = (state.unwrap_or_else(|| Value::null(Type::Dynamic)), Vec::new());
        convert_nested("plannedState", &mut mismatches, |mismatches| {
            from_script(layout.rules.shape(), &state, OnMissing::UseNull, mismatches)
        });
        if let Some(error) = diagnostics::mismatch_error(&mismatches, &self.component.script.file, "modifyPlan", "") {
            return Err(error.into());
        }
        let fields = layout.to_fields(config);
        let predict = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let filled = merge_outputs(comparator, root, [planned, &fields, props], &mut |_, planned, filled| {
                filled.filter(|filled| !filled.is_null() && !planned.is_known()).unwrap_or(planned).clone()
            });
            let known = merge_outputs(comparator, root, [&filled, &fields, &state], &mut |_, planned, known| {
                known.unwrap_or(planned).clone()
            });
            visible_part(root, planned, &known)
        };
        self.component.evaluate(context, (&self.schema, &[config]), predict).await
    }
}
