//! Compares an existing object with a typed resource's plan. [`recovery`] describes the steps.

use denobridge_core::Diagnostics;
use denobridge_core::cty::{Type, Value, json};
use denobridge_core::planning::unknowns_as_null;
use denobridge_framework::erased::Create;
use denobridge_framework::{Context, PlanEdit, PlanKind, PrivateData};
use serde_json::Value as Json;

use super::super::layout::OmittedProps;
use super::change::ObjectChange;
use super::{TypedResource, attribute};
use crate::client::ScriptMethod;
use crate::lifecycle::object::STATE_ATTRIBUTES;
use crate::lifecycle::recovery::{self, Comparison, UnreadableProp};
use crate::package::rules::{Comparator, SchemaNode, merge_remote, strip_pending_fields, with_static_defaults};

impl TypedResource {
    /// Names the object that a create will adopt, or records the one that the state has.
    pub(super) async fn plan_adoption(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
    ) -> Result<Diagnostics, Diagnostics> {
        let script = self.component.script.configured(context, ScriptMethod::ModifyPlan)?;
        if plan.kind() != PlanKind::Create {
            recovery::record_plan(context, &script, plan)?;
            return Ok(Diagnostics::new());
        }

        let replaced = recovery::plan_replacement(context, &script, &mut plan.private);
        if !recovery::may_adopt(&script) {
            return Ok(Diagnostics::new());
        }

        let config = plan.config().clone();
        let planned = plan.planned().clone();
        let change = self.object_change(&config, &Value::null(Type::Dynamic), &planned, &plan.private);

        let request = Create {
            config: self.without_autonames(context, &change.config),
            planned: change.planned.clone(),
            private: &mut plan.private,
        };
        let compare = |found| self.compare_found(context, &config, &planned, &change, found);

        let layout = &self.component.layout;
        let result = recovery::plan_create(context, &script, request, replaced, compare).await;
        result.map_err(|errors| layout.remap_diagnostics(errors))
    }

    /// Compares the object that `read` has returned with the plan, as a refresh and a plan would.
    pub(super) async fn compare_found(
        &self,
        context: &Context,
        config: &Value,
        planned: &Value,
        change: &ObjectChange,
        found: Value,
    ) -> Result<Comparison, Diagnostics> {
        let layout = &self.component.layout;
        let root = layout.rules.root();
        let configured = layout.to_fields(config);
        let expected = unknowns_as_null(&layout.to_fields(planned));

        let compare = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let remote = self.remote_fields(comparator, &found, &OmittedProps::new());
            let actual = merge_remote(comparator, root, &expected, &remote);

            let is_replaced = !comparator.replace_paths(root, &actual, &configured).is_empty();
            let changed = comparator.edited_paths(root, &actual, &configured);
            (actual, is_replaced, changed)
        };
        let secrets = [config, &self.to_attributes(&found)];
        let (actual, is_replaced, changed) = self.component.evaluate(context, &self.schema, &secrets, compare).await?;

        // The script must not mistake the values that the server chose for removed props.
        let current = self.to_object(&layout.with_fields(config, &actual), &change.omitted);
        let next = self.to_object(planned, &change.omitted);
        let defaults = with_static_defaults(&root, &configured);
        let props = strip_pending_fields(&root, attribute(&current, "props"), attribute(&next, "props"), &defaults);

        let mut unreadable = Vec::new();
        for property in &layout.props {
            if root.nested_attribute(&property.script).is_unreadable()
                && !attribute(&configured, &property.script).is_null()
            {
                unreadable.push(UnreadableProp {
                    name: property.terraform.to_string(),
                    script_name: property.script.to_string(),
                    replaces: property.metadata.replaces,
                });
            }
        }

        let mut outputs = layout.state.iter().chain(&layout.sensitive);
        let loses_outputs = outputs.any(|output| root.nested_attribute(&output.script).is_unreadable());

        let changed = changed.iter().map(ToString::to_string).collect();
        Ok(Comparison { props, is_replaced, changed, unreadable, loses_outputs })
    }

    /// Like [`compare_found`](Self::compare_found), for an object that a create has returned.
    pub(super) async fn compare_created(
        &self,
        context: &Context,
        created: Value,
        found: Value,
    ) -> Result<Comparison, Diagnostics> {
        let null = Value::null(Type::Dynamic);
        let without_outputs = STATE_ATTRIBUTES.iter().fold(created, |it, name| it.with_attribute(*name, null.clone()));

        let config = self.to_attributes(&without_outputs);
        let change = self.object_change(&config, &null, &config, &PrivateData::default());
        self.compare_found(context, &config, &config, &change, found).await
    }

    /// Returns `true` if an adopted `object` lacks a required output that no later read can supply.
    pub(super) fn lacks_unreadable_output(&self, object: &Value) -> bool {
        let layout = &self.component.layout;

        layout.output_properties().into_iter().any(|(field, outputs)| {
            outputs.iter().any(|output| {
                let is_prop = layout.props.iter().any(|prop| prop.script == output.script);
                let is_missing = attribute(attribute(object, field), &output.script).is_null();
                output.required && !output.nullable && output.metadata.unreadable && !is_prop && is_missing
            })
        })
    }

    /// Returns the configuration of a create as its retry repeats it. The URN stands for each name that Pulumi may have
    /// generated.
    pub(super) fn without_autonames(&self, context: &Context, config: &Value) -> Value {
        let Some(urn) = context.call().subject() else { return config.clone() };

        let names = self.component.layout.props.iter().filter(|prop| prop.metadata.autonamed);
        let props = attribute(config, "props").clone();
        let props = names.fold(props, |props, prop| props.with_attribute(&*prop.script, Value::string(urn)));
        config.clone().with_attribute("props", props)
    }

    /// Converts the attributes of an entry in Terraform's state to the script's format.
    pub(super) fn restore_entry(&self, attributes: &Json) -> Option<Value> {
        let state = json::from_json(attributes, &self.schema.implied_type()).ok()?;
        Some(self.stored_to_object(&state, &PrivateData::default(), &OmittedProps::new()))
    }
}
