//! Converts between a component's attributes and its *fields*.
//!
//! The fields are the props and outputs as a single object, keyed by the script's names. The
//! [`rules`](crate::package::rules) operate on fields.

use std::sync::Arc;

use denobridge_core::Diagnostics;
use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::mark_sensitive;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;

use super::{AttributeLayout, Component, placeholders};
use crate::client::protocol::EvaluateRequest;
use crate::client::{Scope, ScriptMethod, attribute};
use crate::package::rules::{Comparator, FunctionCache, SchemaNode, visible_part, with_generated_defaults};
use crate::package::schema::{OnMissing, Shape, from_script, to_script};

impl AttributeLayout {
    pub(crate) fn to_fields(&self, object: &Value) -> Value {
        self.with_declared_names(to_script(self.rules.shape(), object))
    }

    /// Returns a copy of `object` with its attributes set from `fields`. A value of the wrong type becomes null.
    pub(crate) fn with_fields(&self, object: &Value, fields: &Value) -> Value {
        self.planned_object(object, object, fields)
    }

    /// Returns a copy of `prior` with its attributes set from `fields`, in the types and spelling that the host requires.
    pub(crate) fn planned_object(&self, prior: &Value, config: &Value, fields: &Value) -> Value {
        let fields = self.rules.with_spelling_of(fields, prior, config);
        let converted = from_script(self.rules.shape(), &fields, OnMissing::UseNull, &mut Vec::new());
        let mut converted = with_exact_types(&self.rules.root(), converted, prior, config);
        if let Some(ty) = &self.padded_type {
            converted = placeholders::pad(&converted, ty);
        }

        let mut object = prior.clone();
        for (name, value) in converted.as_entries().into_iter().flatten() {
            object = object.with_attribute(Arc::clone(name), value.clone());
        }
        self.with_mirrors(self.with_changed_output_names(object, prior))
    }
}

/// Restores the types of null and unknown values in dynamic attributes from `prior` or `config`.
///
/// Terraform compares these types, although scripts never see them.
fn with_exact_types(node: &SchemaNode<'_>, value: Value, prior: &Value, config: &Value) -> Value {
    if value.is_null() || !value.is_known() {
        // A computed null takes its type from the prior state. Any other type comes from the configuration.
        let source = if value.is_null() && node.is_computed() { prior } else { config };
        let is_same_kind = source.is_null() == value.is_null() && source.is_known() == value.is_known();
        return if is_same_kind && source.ty() != Type::Dynamic { source.clone() } else { value };
    }
    let Some(Shape::Object(properties)) = node.shape else { return value };

    let mut object = value;
    for property in properties.iter().filter(|property| property.shape.contains_dynamic()) {
        let name = &property.terraform;
        let child = node.nested_attribute(&property.script);
        let field = attribute(&object, name).clone();

        let typed = with_exact_types(&child, field, attribute(prior, name), attribute(config, name));
        object = object.with_attribute(Arc::clone(name), typed);
    }
    object
}

impl Component {
    /// Applies a rule, calling the script for the default and equality functions that it needs. `objects` hold the values
    /// that the rule works on; their secrets are redacted.
    pub(crate) async fn evaluate<T>(
        &self,
        context: &Context,
        schema: &Schema,
        objects: &[&Value],
        rule: impl Fn(Comparator<'_>, &SchemaNode<'_>) -> T,
    ) -> Result<T, Diagnostics> {
        let mut functions = FunctionCache::default();

        // Rules are synchronous, so they only record the function calls that they need. Run those calls in the script
        // and repeat the rule until every result is cached.
        loop {
            let result = rule(Comparator::new(&functions), &self.layout.rules.root());
            let calls = functions.pending_calls();
            if calls.is_empty() {
                return Ok(result);
            }

            let secrets = Value::tuple(objects.iter().map(|object| mark_sensitive(&schema.block, object)));
            let script = self.script.configured(context, ScriptMethod::Evaluate)?;
            let results = script
                .evaluate(context, &EvaluateRequest { calls }, Scope::of_props(secrets))
                .await
                .map_err(|errors| self.layout.remap_diagnostics(errors))?;
            functions.store_results(&results);
        }
    }

    /// Adds the results of default functions to a data source's configuration, so that they appear in its attributes.
    pub(crate) async fn with_generated_defaults(
        &self,
        context: &Context,
        schema: &Schema,
        config: &Value,
    ) -> Result<Value, Diagnostics> {
        let fields = self.layout.to_fields(config);
        let null = Value::null(Type::Dynamic);
        let generate = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let with_defaults = with_generated_defaults(comparator, root, &null, &fields, false);
            visible_part(root, &fields, &with_defaults)
        };

        let generated = self.evaluate(context, schema, &[config], generate).await?;
        Ok(self.layout.with_fields(config, &generated))
    }
}
