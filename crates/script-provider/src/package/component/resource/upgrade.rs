//! Upgrades state that was stored with a different schema.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value, json};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::empty_block;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::object_id;
use denobridge_framework::erased::Upgrade;
use denobridge_framework::{Context, Outcome, PrivateData};
use denobridge_sdk_gen::spelling::StoredSpelling;
use serde_json::{Map, Value as Json};

use super::super::diagnostics;
use super::super::layout::OmittedProps;
use super::super::script::has_unknown_settings;
use super::lost_props::LostProps;
use super::renames::normalize;
use super::upgrade_spelling::{choose_input, without_markers};
use super::{TypedResource, attribute};
use crate::client::protocol::MigrateStateRequest;
use crate::client::{Scope, ScriptMethod, values};
use crate::package::names::camel_case;
use crate::package::rules::{Comparator, FunctionCache, Spelling, respell_by_shape, with_fallback};
use crate::package::schema::{OnMissing, Shape, from_script};

impl TypedResource {
    pub(super) async fn upgrade_state(&self, context: &Context, request: Upgrade) -> Result<Outcome, Diagnostics> {
        let stored = self.with_current_names(&request.state);
        let mut object = self.component.layout.with_output_names(self.convertible_values(&stored));

        // Find the stored values that were lost because their attribute was removed or changed type.
        let mut lost = stored.as_object().cloned().unwrap_or_default();
        lost.retain(|name, value| !value.is_null() && attribute(&object, name).is_null());

        let is_older = request.version < self.schema.version;
        if is_older
            && let Some((migrated, diagnostics)) = self.migrate(context, &stored, &lost, request.version).await?
        {
            self.ensure_same_id(&stored, &migrated)?;
            object = self.component.layout.with_output_names(self.apply_migration(&object, &migrated)?);
            if let Some(props) = self.find_lost_props(context, &stored, Some(&migrated), &object) {
                object = self.confirm_object(context, object, &props).await?;
            }
            return Ok(Outcome { state: Some(object), diagnostics });
        }

        // No migration ran, so warn about the attributes that still exist but changed type.
        let retyped = lost.keys().filter(|name| self.schema.block.attribute(name).is_some());
        let diagnostics: Diagnostics = retyped.map(|name| self.type_mismatch_warning(name)).collect();

        // Read the lost values from the server now, since the host may plan without a refresh. Unless the object is at
        // risk, ignore a failed read, which must not block a destroy.
        if let Some(props) = self.find_lost_props(context, &stored, None, &object) {
            object = self.confirm_object(context, object, &props).await?;
        } else if (!diagnostics.is_empty() || (is_older && !lost.is_empty()))
            && let Ok(Some(remote)) = self.fetch_remote(context, &object, &PrivateData::default()).await
        {
            object = self.with_remote_values(&object, &remote);
        }

        Ok(Outcome { state: Some(object), diagnostics })
    }

    /// Returns `true` if a dynamic output still has the declared names of its fields, as before edition 3. A plan
    /// without a refresh would pass those on to other resources.
    pub(super) fn has_outdated_output_names(&self, stored: &Json) -> bool {
        let layout = &self.component.layout;

        layout.renamed_outputs().any(|output| {
            json::from_json(&stored[&*output.terraform], &output.shape.ty())
                .is_ok_and(|value| respell_by_shape(&output.shape, &value, Spelling::SnakeCase) != value)
        })
    }

    /// Calls `migrateState`, and returns its attributes and diagnostics. Returns `None` if the script lacks the method.
    async fn migrate(
        &self,
        context: &Context,
        stored: &Json,
        lost: &Map<String, Json>,
        version: i64,
    ) -> Result<Option<(Json, Diagnostics)>, Diagnostics> {
        // The current schema cannot tell whether a removed attribute was sensitive. Pass every lost value as a
        // write-only prop, so that it is redacted.
        let secrets = Value::tuple(lost.values().map(|value| value_or_null(&with_script_names(None, value, true))));
        let object = self.convertible_values(stored);
        let scope =
            Scope::of(&self.to_object(&object, &OmittedProps::new()).with_attribute("write_only_props", secrets));

        // Terraform moves state before it configures the provider. The script then runs without permissions.
        let declared = &self.component.script;
        let script = match declared.configured(context, ScriptMethod::MigrateState) {
            Ok(script) => script,
            Err(_) => declared.unconfigured(self.functions.get(context)?),
        };
        let migrate = async |attributes: Json| {
            let request = MigrateStateRequest { attributes, from_version: version };
            script.migrate_state(context, &request, scope.clone()).await
        };

        let trial = async |input: Json| {
            let (migrated, _) = migrate(input).await.ok()?;
            let migrated = self.with_current_names(&without_markers(&migrated?)?);
            Some(values::to_json(&self.apply_migration(&object, &migrated).ok()?))
        };

        let spelling = *context.call().extension::<StoredSpelling>().unwrap_or_default();
        let shape = self.component.layout.rules.shape();
        let input = choose_input(shape, &self.migration_input(stored), spelling, trial).await;

        let response = migrate(input).await;
        let (migrated, diagnostics) = response.unwrap_or_else(|error| (None, error.into()));
        let diagnostics = self.component.layout.remap_diagnostics(diagnostics);

        match migrated {
            // A migration that predates a rename returns the former name.
            Some(migrated) => Ok(Some((self.with_current_names(&migrated), diagnostics))),
            None if diagnostics.has_errors() => Err(diagnostics),
            None => Ok(None),
        }
    }

    /// Fails if `migrateState` returned another ID. If the schema declares `id`, that field is an ordinary value.
    fn ensure_same_id(&self, stored: &Json, migrated: &Json) -> Result<(), Diagnostic> {
        let declares_id = matches!(
            self.component.layout.rules.shape(),
            Shape::Object(properties) if properties.iter().any(|property| property.is_named("id"))
        );
        let (id, returned) = (&stored["id"], &migrated["id"]);
        if declares_id || returned.is_null() || object_id::parse(returned) == object_id::parse(id) {
            return Ok(());
        }

        let message = format!(
            "Script {} returned the ID {returned} from \"migrateState\", but the object's ID is {id}. A migration \
             cannot change the ID, so the stored state is unchanged.",
            self.component.script.file
        );
        let hint = "omit `id` from the result, and accept both formats of ID in the other methods";
        Err(Diagnostic::error("Failed to migrate the state", Hinted::new(message).or_hint(hint).spaced()))
    }

    /// Fails unless `read` finds the object without its lost props. Returns the object with the values that were read.
    pub(super) async fn confirm_object(
        &self,
        context: &Context,
        object: Value,
        lost: &LostProps,
    ) -> Result<Value, Diagnostics> {
        let error = |reason| Diagnostics::from(self.lost_props_error(lost, reason));

        if !self.lifecycle().reads {
            return Err(error("The script has no \"read\" method to confirm the object."));
        }
        if has_unknown_settings(context) {
            return Err(error("\"read\" cannot confirm the object until the provider's settings are known."));
        }

        match self.fetch_remote(context, &object, &PrivateData::default()).await {
            Ok(Some(remote)) => Ok(self.with_remote_values(&object, &remote)),
            Ok(None) => Err(error("\"read\" did not find the object.")),
            Err(causes) => Err(error("\"read\" failed.").into_iter().chain(causes).collect()),
        }
    }

    /// Fills the null values of `object` from `remote`, at any depth.
    fn with_remote_values(&self, object: &Value, remote: &Value) -> Value {
        let layout = &self.component.layout;
        let functions = FunctionCache::default();
        let comparator = Comparator::new(&functions);

        let fields =
            with_fallback(comparator, &layout.rules.root(), &layout.to_fields(object), &layout.to_fields(remote));
        layout.with_fields(object, &fields)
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
            let mut renamed = Map::new();
            for (name, field) in fields {
                let by_attribute = properties.iter().find(|property| *property.terraform == **name);
                let property = by_attribute.or_else(|| properties.iter().find(|property| property.is_named(name)));

                // A prop with a reserved name, such as `id`, takes precedence over the built-in attribute.
                if let Some(property) = property
                    && normalize(name) != normalize(&property.terraform)
                    && !stored[&*property.terraform].is_null()
                {
                    continue;
                }

                let name = match property {
                    Some(property) => property.script.to_string(),
                    None => camel_case(name),
                };

                // Of two spellings, the last one wins, as in `{ ...stored, sizeGb: 1 }`.
                if !field.is_null() {
                    renamed.insert(name, with_script_names(property.map(|property| &property.shape), field, unwrap));
                }
            }
            Json::Object(renamed)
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
