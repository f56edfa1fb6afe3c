//! Finds the configured fields that would not reach a script.

use std::sync::Arc;

use denobridge_core::cty::Value;
use serde_json::Value as Json;

use super::candidates::Candidates;
use super::tree::{ChildKey, child_keys};
use super::validators::Validators;

/// A field inside a dynamic value that the schema has no place for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::package) struct DroppedField {
    /// The path of the enclosing object, as declared field names and indexes.
    pub parent: Vec<String>,
    /// The field's name in the configuration.
    pub name: Arc<str>,
    pub cause: DropCause,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::package) enum DropCause {
    /// The object also sets the field under this declared name.
    SetTwice(String),
    /// The object only declares these fields.
    Undeclared(Vec<String>),
}

/// Returns the dropped fields of a script's input, in which aliases have already been replaced.
///
/// Zod strips undeclared fields without declaring so in its JSON Schema. An object with `properties` therefore only
/// keeps other fields if its schema allows them explicitly.
pub(in crate::package) fn find_dropped_fields(schema: &Json, input: &Value) -> Vec<DroppedField> {
    let mut dropped = Vec::new();
    collect(&Candidates::root(schema), input, &[], &mut Validators::default(), &mut dropped);
    dropped
}

fn collect<'s>(
    schemas: &Candidates<'s>,
    value: &Value,
    path: &[String],
    validators: &mut Validators<'s>,
    dropped: &mut Vec<DroppedField>,
) {
    if schemas.is_empty() || value.children().next().is_none() {
        return;
    }
    let Some(schema) = schemas.parser_choice(value, validators) else { return };
    let aliases = schema.aliases();

    for key in child_keys(&[value]) {
        let child = key.get_or_null(value);
        if child.is_null() {
            continue;
        }

        let step = match &key {
            ChildKey::Index(index) => index.to_string(),
            ChildKey::Field(name) => {
                let cause = match aliases.get(&**name) {
                    Some(&declared) if value.attribute(declared).is_some() => {
                        Some(DropCause::SetTwice(declared.to_owned()))
                    }
                    _ if schema.strips_field(name) => {
                        Some(DropCause::Undeclared(schema.field_names().map(str::to_owned).collect()))
                    }
                    _ => None,
                };

                if let Some(cause) = cause {
                    dropped.push(DroppedField { parent: path.to_vec(), name: Arc::clone(name), cause });
                }
                name.to_string()
            }
        };

        collect(&schema.child(&key), child, &[path, &[step]].concat(), validators, dropped);
    }
}
