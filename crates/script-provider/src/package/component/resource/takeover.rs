//! Takes over an object that another provider managed. [`takeover`] describes the steps.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::{empty_block, same_value, unknowns_as_null};
use denobridge_core::well_known::FOREIGN_PULUMI_RESOURCE;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{Move, Update};
use denobridge_framework::{Context, Outcome, PlanEdit, PlanKind, PrivateData};

use super::super::diagnostics;
use super::super::layout::{OmittedProps, WRITE_ONLY_VERSION};
use super::super::script::has_unknown_settings;
use super::read::into_warning;
use super::{TypedResource, attribute, hidden_values};
use crate::client::{DETECT_WRITE_ONLY_CHANGES, ScriptMethod};
use crate::lifecycle::{PRIVATE, takeover, write_only};
use crate::package::rules::{Comparator, Planner, SchemaNode, visible_part, with_fallback};

/// The result of adopting the configured props.
struct Adoption {
    /// The configured props, and the other values as far as the script or the former provider knows them.
    fields: Value,
    /// The props for which the object has another value.
    different: Vec<String>,
    diagnostics: Diagnostics,
}

impl TypedResource {
    /// Converts the state of another provider. It keeps the stored values that match an attribute.
    pub(super) fn begin_takeover(&self, mut request: Move<'_>) -> Result<Outcome, Diagnostic> {
        takeover::begin(&mut request)?;

        if takeover::PROVISIONER_TYPES.contains(&request.type_name) {
            return Ok(Outcome::of(empty_block(&self.schema.block)));
        }

        let object = self.convertible_values(&request.state).with_attribute("id", Value::null(Type::String));

        // Pulumi keeps the secret marks of the stored values.
        if request.type_name == FOREIGN_PULUMI_RESOURCE {
            return Ok(Outcome::of(object));
        }

        let diagnostics = self.exposure_warning(request.type_name, &object).into_iter().collect();
        Ok(Outcome { state: Some(object), diagnostics })
    }

    /// Returns a warning if `object` has another provider's outputs that are not sensitive here.
    pub(super) fn exposure_warning(&self, source_type: &str, object: &Value) -> Option<Diagnostic> {
        let block = &self.schema.block;
        let outputs = self.component.layout.state.iter().filter_map(|output| block.attribute(&output.terraform));
        let carried = outputs.filter(|output| !attribute(object, &output.name).is_null());

        takeover::exposure_warning(source_type, carried)
    }

    pub(super) async fn plan_takeover(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
        id: Value,
    ) -> Result<Diagnostics, Diagnostics> {
        if plan.kind() == PlanKind::Delete {
            return Ok(takeover::deletion_warning().into());
        }
        takeover::require_arguments(&self.schema.block, plan.config())?;

        let layout = &self.component.layout;
        let config = plan.config().clone();
        let stored = plan.prior().clone();

        let draft = self.takeover_draft(context, &config).await;
        let mut planned = layout.planned_object(&stored, &config, &draft).with_attribute("id", id.clone());
        let mut diagnostics = Diagnostics::new();

        if config.is_wholly_known() && !has_unknown_settings(context) {
            let adoption = self.adopt(context, &config, &stored, id).await?;

            // A value from `read` may change before the apply, so it stays unknown unless it equals the stored one.
            let adopted = layout.with_fields(&planned, &visible_part(&layout.rules.root(), &draft, &adoption.fields));
            for (name, value) in adopted.as_entries().into_iter().flatten() {
                let is_confirmed = !value.is_null() && same_value(value, attribute(&stored, name));
                if !attribute(&planned, name).is_known() && (is_confirmed || !self.lifecycle().reads) {
                    planned = planned.with_attribute(name.clone(), value.clone());
                }
            }

            let different: Vec<&str> = adoption.different.iter().map(String::as_str).collect();
            diagnostics = adoption.diagnostics;
            diagnostics.extend(takeover::difference_warning(&different));

            // A prop with `x-contents` stands in for a trigger that held its hash.
            let hashes = self.path_hashes(context, &config).await;
            let values = Value::tuple(hashes.into_iter().map(Value::string).chain([config.clone()]));
            diagnostics.extend(takeover::changed_triggers_warning(&plan.private, &values));
        }

        if layout.tracks_write_only_props() {
            planned = planned.with_attribute(WRITE_ONLY_VERSION, write_only::initial_version(&config));
        }
        if layout.has_change_detection_flag() {
            planned = planned.with_attribute(DETECT_WRITE_ONLY_CHANGES, layout.change_detection_flag(&config));
        }

        plan.keep_prior();
        for (name, value) in planned.as_entries().into_iter().flatten() {
            plan.set(name, value.clone());
        }
        Ok(diagnostics)
    }

    pub(super) async fn apply_takeover(
        &self,
        context: &Context,
        request: Update<'_>,
        id: Value,
    ) -> Result<Outcome, Diagnostics> {
        let Update { config, prior, planned, private } = request;
        let layout = &self.component.layout;

        let Adoption { fields, diagnostics, .. } = self.adopt(context, &config, &prior, id).await?;
        let visible = visible_part(&layout.rules.root(), &layout.to_fields(&planned), &fields);

        // Only the values that the plan left unknown may differ from it.
        let mut object = layout.with_fields(&planned, &visible);
        for (name, value) in planned.as_entries().into_iter().flatten().filter(|(_, value)| value.is_wholly_known()) {
            object = object.with_attribute(name.clone(), value.clone());
        }

        PRIVATE.omitted_props.store_or_remove(private, &layout.omitted_props(&config))?;
        hidden_values::store(private, &visible, &fields)?;
        self.store_records(context, &config, &fields, private).await?;
        takeover::finish(private, &layout.write_only_props(&config))?;
        Ok(Outcome { state: Some(object), diagnostics })
    }

    /// Plans the fields as for a new object: the configured props and their defaults are known, and the rest is not.
    async fn takeover_draft(&self, context: &Context, config: &Value) -> Value {
        let null = Value::null(Type::Dynamic);
        let configured = self.component.layout.to_fields(config);

        let draft = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            Planner { comparator, applies: true, trusts_nulls: false, omits_unreadable: false }.plan(
                root,
                &null,
                &null,
                &configured,
            )
        };
        self.evaluate_with_fallback(context, &[config], draft).await
    }

    /// Verifies that the object exists, and collects the values that the configuration leaves open.
    async fn adopt(
        &self,
        context: &Context,
        config: &Value,
        stored: &Value,
        id: Value,
    ) -> Result<Adoption, Diagnostics> {
        let layout = &self.component.layout;
        let draft = self.takeover_draft(context, config).await;
        let former = layout.to_fields(stored);

        // The script receives the configured props, with the outputs that the former provider stored.
        let mut object = layout.with_fields(config, &fill_unknowns(&draft, &former));
        object = object.with_attribute("id", id);
        let omitted = layout.omitted_props(config);
        let script_object = self.stored_to_object(&object, &PrivateData::default(), &omitted);

        let script = self.component.script.configured(context, ScriptMethod::Read)?;
        let (found, diagnostics) = takeover::verify(context, &script, script_object)
            .await
            .map_err(|errors| layout.remap_diagnostics(errors))?;
        let mut diagnostics = layout.remap_diagnostics(diagnostics);

        let reads = self.lifecycle().reads;
        if reads {
            let mismatches = [self.prop_mismatches(&found), self.state_mismatches(&found, &omitted)].concat();
            let error = diagnostics::mismatch_error(&mismatches, &self.component.script.file, "read", "");
            diagnostics.extend(error.map(into_warning));
        }

        let merge = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let remote = self.remote_fields(comparator, &found, &OmittedProps::new());
            let actual = if reads { with_fallback(comparator, root, &remote, &former) } else { former.clone() };
            let fields = fill_unknowns(&draft, &actual);

            let different = layout.props.iter().filter(|property| {
                let value = attribute(&actual, &property.script);
                let node = root.nested_attribute(&property.script);
                let is_known = !value.is_null() && !node.is_unreadable();
                is_known && !comparator.equal(&node, value, attribute(&fields, &property.script))
            });
            let different = different.map(|property| property.terraform.to_string()).collect();
            (fields, different)
        };
        let secrets = [config, stored, &self.to_attributes(&found)];
        let (fields, different) = self.evaluate_with_fallback(context, &secrets, merge).await;

        Ok(Adoption { fields, different, diagnostics })
    }
}

/// Replaces each unknown value in `planned` with the value at the same position in `actual`, which may be null.
fn fill_unknowns(planned: &Value, actual: &Value) -> Value {
    if planned.is_wholly_known() {
        return planned.clone();
    }

    if let Some(fields) = planned.as_entries() {
        return Value::object(
            fields.iter().map(|(name, field)| (name.clone(), fill_unknowns(field, attribute(actual, name)))),
        );
    }

    // Elements have no names to match them by, so the next refresh supplies their values.
    if planned.is_known() { unknowns_as_null(planned) } else { actual.clone() }
}
