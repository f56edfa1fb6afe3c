//! Upgrades state that was stored with a different schema.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value, json};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::empty_block;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::Upgrade;
use denobridge_framework::{Context, Outcome, PrivateData};
use serde_json::Value as Json;

use super::super::diagnostics;
use super::super::layout::OmittedProps;
use super::{TypedResource, attribute};
use crate::generic::{self, values};
use crate::package::names::camel_case;
use crate::package::schema::{OnMissing, Shape, from_script};

impl TypedResource {
    pub(super) async fn upgrade_state(&self, context: &Context, request: Upgrade) -> Result<Outcome, Diagnostics> {
        let layout = &self.component.layout;
        let mut object = self.convertible_values(&request.state);

        // Find the stored values that were lost because their attribute was removed or changed type.
        let stored = request.state.as_object().into_iter().flatten();
        let lost: Vec<_> =
            stored.filter(|(name, value)| !value.is_null() && attribute(&object, name).is_null()).collect();

        if request.version < self.schema.version {
            // The current schema cannot tell whether a removed attribute was sensitive. Pass every lost value as a
            // write-only prop, so that it is redacted.
            let secrets =
                Value::tuple(lost.iter().map(|(_, value)| value_or_null(&with_script_names(None, value, true))));
            let generic =
                self.to_generic(context, &object, &OmittedProps::new()).with_attribute("write_only_props", secrets);

            let attributes = self.migration_input(&request.state);
            let context = self.component.script.script_context(context);
            let response = generic::migrate_state(&context, &generic, &attributes, request.version).await;
            let (migrated, diagnostics) = response.unwrap_or_else(|error| (None, error.into()));
            let diagnostics = layout.remap_diagnostics(diagnostics);

            if let Some(migrated) = migrated {
                return Ok(Outcome { state: Some(self.apply_migration(&object, &migrated)?), diagnostics });
            }
            if diagnostics.has_errors() {
                return Err(diagnostics);
            }
        }

        // No migration ran, so warn about the attributes that still exist but changed type.
        let diagnostics = lost
            .iter()
            .filter(|(name, _)| self.schema.block.attribute(name).is_some())
            .map(|(name, _)| self.type_mismatch_warning(name))
            .collect();

        // Read the lost values from the server now, since the host may plan without a refresh. Ignore a failed read,
        // which must not block a destroy.
        if !lost.is_empty()
            && let Ok(Some(remote)) = self.fetch_remote(context, &object, &PrivateData::default()).await
        {
            for (name, value) in remote.as_entries().into_iter().flatten() {
                if attribute(&object, name).is_null() {
                    object = object.with_attribute(Arc::clone(name), value.clone());
                }
            }
        }

        Ok(Outcome { state: Some(object), diagnostics })
    }

    /// Returns the stored attributes with the names that the current schema declares.
    fn migration_input(&self, stored: &Json) -> Json {
        let layout = &self.component.layout;
        let attributes = with_script_names(Some(layout.rules.shape()), stored, true);

        let fields = value_or_null(&attributes);
        let renamed = layout.with_declared_names(fields.clone());
        if renamed == fields { attributes } else { values::to_json(&renamed) }
    }

    /// Returns the stored values that still have an attribute and can be converted to its type.
    pub(super) fn convertible_values(&self, stored: &Json) -> Value {
        let block = &self.schema.block;
        let layout = &self.component.layout;
        let attributes = with_script_names(Some(layout.rules.shape()), stored, true);
        let mut object = layout.with_fields(&empty_block(block), &value_or_null(&attributes));

        // Prefer decoding a stored value directly, if it still matches the attribute's type.
        for attribute in block.attributes.iter().filter(|attribute| !attribute.write_only) {
            if let Ok(value) = json::from_json(&stored[&*attribute.name], &attribute.implied_type()) {
                object = object.with_attribute(Arc::clone(&attribute.name), value);
            }
        }
        for nested in &block.blocks {
            if let Ok(value) = json::from_json(&stored[&*nested.name], &nested.block.implied_type()) {
                object = object.with_attribute(Arc::clone(&nested.name), value);
            }
        }
        object
    }

    /// Returns the object with the attributes that `migrateState` returned.
    fn apply_migration(&self, object: &Value, attributes: &Json) -> Result<Value, Diagnostic> {
        let layout = &self.component.layout;
        let attributes = with_script_names(Some(layout.rules.shape()), attributes, false);

        // Unchanged dynamic values keep their Terraform types.
        let fields = values::reconcile(&layout.to_fields(object), &attributes)
            .map_err(|error| Diagnostic::error("Failed to migrate the state", error.to_string()))?;

        let mut mismatches = Vec::new();
        from_script(layout.rules.shape(), &fields, OnMissing::UseNull, &mut mismatches);

        let note = "\n\nThe stored state is unchanged.";
        match diagnostics::mismatch_error(&mismatches, &self.component.script.file, "migrateState", note) {
            Some(error) => Err(error),
            None => Ok(layout.with_fields(object, &fields)),
        }
    }

    fn type_mismatch_warning(&self, name: &str) -> Diagnostic {
        let message = format!(
            "The stored value of `{name}` does not match its type in {}, so it is read from the server again.",
            self.component.script.file
        );
        let hint = "to convert stored values, raise `stateVersion` and add a `migrateState` method";
        let detail = Hinted::new(message).or_hint(hint).spaced();
        Diagnostic::warning("Attribute type changed", detail)
    }
}

fn value_or_null(json: &Json) -> Value {
    values::from_json(json).unwrap_or_else(|_| Value::null(Type::Dynamic))
}

/// Renames the fields of stored JSON to the names that the script uses.
///
/// The old schema is unavailable, so only objects in the current schema are renamed; other objects could be maps. If
/// `unwrap` is set, dynamic values are extracted from their `{"type": …, "value": …}` wrapper.
fn with_script_names(shape: Option<&Shape>, stored: &Json, unwrap: bool) -> Json {
    // An object or map with its own `type` field can look like a wrapper, but must not be unwrapped.
    let has_type_field = match shape {
        Some(Shape::Object(properties)) => properties.iter().any(|property| &*property.terraform == "type"),
        Some(Shape::Map(_)) => true,
        _ => false,
    };
    let is_ambiguous = has_type_field && stored["type"].is_string();
    if unwrap && !is_ambiguous && stored.is_object() && json::from_json(stored, &Type::Dynamic).is_ok() {
        return stored["value"].clone();
    }

    match (shape, stored) {
        (Some(Shape::Object(properties)), Json::Object(fields)) => {
            let mut renamed = Vec::new();
            for (name, field) in fields.iter().filter(|(_, field)| !field.is_null()) {
                let by_attribute = properties.iter().find(|property| *property.terraform == **name);
                let property = by_attribute.or_else(|| {
                    properties.iter().find(|property| *property.script == **name || *property.pulumi == **name)
                });

                let name = match property {
                    Some(property) => property.script.to_string(),
                    None => camel_case(name),
                };
                let value = with_script_names(property.map(|property| &property.shape), field, unwrap);
                renamed.push((by_attribute.is_some(), name, value));
            }

            // If two fields get the same name, the last one wins. Put those that matched by attribute name last, so
            // that a prop called `id` takes precedence over the object's ID.
            renamed.sort_by_key(|(is_attribute, ..)| *is_attribute);
            renamed.into_iter().map(|(_, name, field)| (name, field)).collect()
        }
        (Some(Shape::Map(element)), Json::Object(entries)) => {
            entries.iter().map(|(key, item)| (key.clone(), with_script_names(Some(element), item, false))).collect()
        }
        (Some(Shape::List(element)), Json::Array(items)) => {
            items.iter().map(|item| with_script_names(Some(element), item, false)).collect()
        }
        _ => stored.clone(),
    }
}
