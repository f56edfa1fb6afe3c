//! Completes state that an earlier release wrote with the fields that the schema has gained since.

use denobridge_core::cty::json;
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedBlock, Nesting};
use serde_json::{Value as Json, json};

use crate::model::{FieldKind, FieldRules};

/// Makes missing blocks empty, and gives the missing fields of a model their defaults, at any depth.
pub(crate) fn add_missing_fields(block: &Block, rules: &FieldRules, mut state: Json) -> Json {
    let sets_defaults = rules.kind == FieldKind::Model;
    let scope = Scope { rules, sets_defaults, replaces: rules.is_immutable, is_in_set: false };
    scope.complete_object(&block.attributes, &block.blocks, &mut state);
    state
}

/// The rules for one part of the state.
#[derive(Clone, Copy)]
struct Scope<'r> {
    rules: &'r FieldRules,
    /// Whether to add defaults. A resource without a model, such as a script, decides that itself.
    sets_defaults: bool,
    /// Whether a change of this part can replace the object, or a set element with values to keep.
    replaces: bool,
    is_in_set: bool,
}

impl Scope<'_> {
    fn field(self, name: &str) -> Option<Self> {
        let rules = self.rules.fields.get(name)?;

        // Set elements are paired by their unchanged fields. A change anywhere in a field can therefore look like a
        // move of the `requires_replace` values inside that field.
        let hides_pairing = self.is_in_set && rules.contains.replacement;
        let replaces = self.replaces || rules.replacement.is_some() || rules.has_replace_modifier || hides_pairing;

        Some(Self { rules, replaces, ..self })
    }

    fn complete_object(self, attributes: &[Attribute], blocks: &[NestedBlock], object: &mut Json) {
        let Some(object) = object.as_object_mut() else { return };

        for attribute in attributes {
            let name = &*attribute.name;
            let Some(scope) = self.field(name) else { continue };

            if let Some(default) = scope.default_for(attribute, object.get(name)) {
                object.insert(name.to_owned(), default);
            } else if let AttributeType::Nested(nested) = &attribute.ty
                && let Some(value) = object.get_mut(name)
            {
                scope.complete_nested(nested.nesting, &nested.attributes, &[], value);
            }
        }

        for nested in blocks {
            let Some(scope) = self.field(&nested.name) else { continue };
            let value = object.entry(&*nested.name).or_insert_with(|| empty_blocks(nested.nesting));

            // Only a computed block can be null on purpose.
            if value.is_null() && !nested.block.computed {
                *value = empty_blocks(nested.nesting);
            }

            scope.complete_nested(nested.nesting, &nested.block.attributes, &nested.block.blocks, value);
        }
    }

    fn complete_nested(self, nesting: Nesting, attributes: &[Attribute], blocks: &[NestedBlock], value: &mut Json) {
        let elements: Vec<&mut Json> = match (nesting, value) {
            (Nesting::Single | Nesting::Group, object) => return self.complete_object(attributes, blocks, object),
            (Nesting::List | Nesting::Set, Json::Array(items)) => items.iter_mut().collect(),
            (Nesting::Map, Json::Object(entries)) => entries.values_mut().collect(),
            _ => return,
        };

        let rules = self.rules.element_rules();
        let is_in_set = self.is_in_set || nesting == Nesting::Set;

        // A set element that changes is a new element, which loses its `use_state_for_unknown` values.
        let loses_state = is_in_set && rules.fields.values().any(|field| field.schema.uses_state);
        let replaces = self.replaces || rules.has_replace_modifier || loses_state;

        let scope = Self { rules, replaces, is_in_set, ..self };
        for element in elements {
            scope.complete_object(attributes, blocks, element);
        }
    }

    /// Returns the attribute's default if it takes the place of the `stored` value.
    ///
    /// Pulumi stores no nulls, so it sends a new field as null. A null can also be drift that the next update must
    /// correct. It therefore stays, unless it would fail the conversion to the model or replace the object.
    fn default_for(self, attribute: &Attribute, stored: Option<&Json>) -> Option<Json> {
        let default = self.rules.default.as_ref().filter(|_| self.sets_defaults)?;

        let is_missing = match stored {
            None => true,
            Some(Json::Null) => self.rules.is_never_null || self.replaces,
            Some(_) => false,
        };
        if !is_missing {
            return None;
        }

        json::to_json(default, &attribute.implied_type()).ok()
    }
}

/// Returns the value that a configuration has if it omits the blocks.
fn empty_blocks(nesting: Nesting) -> Json {
    match nesting {
        Nesting::Single => Json::Null,
        Nesting::List | Nesting::Set => json!([]),
        Nesting::Map | Nesting::Group => json!({}),
    }
}
