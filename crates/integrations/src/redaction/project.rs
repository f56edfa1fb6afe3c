//! Converts a value to the redacted form that an integration receives.

use denobridge_core::cty::{Type, Value, ValueKind};
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedObject, Nesting};
use serde_json::{Map, Value as Json};

use super::View;
use super::allowlist::Allowlist;
use super::known_secrets::KnownSecrets;
use super::projection::{ProjectedValue, Projection};
use super::secrets::attribute_secrecy;
use crate::configuration::{DynamicMode, ValueMode};
use crate::protocol::State;

/// Redacts a value for `view`. Register the secrets of the whole operation first, because copies can appear
/// anywhere in the value.
///
/// | Input | Output |
/// |---|---|
/// | sensitive or write-only (even if null), marked, or hidden by the view | omitted and listed in `redacted` |
/// | a string that contains a known secret | `(sensitive)`, listed in `redacted` |
/// | a map key that contains a known secret | `(sensitive)`, numbered if there are several; the map is listed in `redacted` |
/// | unknown | omitted and listed in `unknown` |
/// | an omitted list or tuple element | null, to preserve indices |
/// | an integer beyond 2^53, or a number that a double cannot represent | a decimal string |
#[must_use]
pub fn project(block: &Block, value: &Value, view: &View<'_>, known: &KnownSecrets) -> State {
    let known = known.lookup();
    if value.is_null() {
        return State::default();
    }
    if view.values == ValueMode::None || known.is_full() {
        return fully_redacted(block);
    }

    let mut projection = Projection::new(*view, &known);
    let projected = projection.project_block(block, value, &Allowlist::new(view.attributes));
    State { value: projected.or_null(), redacted: projection.redacted, unknown: projection.unknown }
}

/// Returns a state's ID, unless it is secret.
#[must_use]
pub fn id(block: &Block, state: &Value, known: &KnownSecrets) -> Option<String> {
    let attribute = block.attribute("id")?;
    let value = state.attribute(&attribute.name)?;

    let is_marked = !state.marks().union(value.marks()).is_empty();
    if is_marked || attribute_secrecy(attribute).is_some() {
        return None;
    }

    let text = match value.kind() {
        ValueKind::String(text) => text.to_string(),
        ValueKind::Number(number) => number.to_string(),
        _ => return None,
    };
    if known.hides(&text) {
        return None;
    }

    Some(text)
}

/// Redacts known secrets from an identity. Identity schemas have no sensitive attributes.
#[must_use]
pub fn identity(identity: &Value, known: &KnownSecrets) -> Option<Json> {
    let known = known.lookup();
    let view = View { values: ValueMode::Redacted, attributes: None, dynamic: DynamicMode::Walk };

    match Projection::new(view, &known).project_plain(&identity.ty(), identity, &Allowlist::All) {
        ProjectedValue::Visible(identity) if !identity.is_null() && !known.is_full() => Some(identity),
        _ => None,
    }
}

/// Returns an object with every attribute redacted, including null ones.
fn fully_redacted(block: &Block) -> State {
    let attributes = block.attributes.iter().map(|attribute| attribute.name.to_string());
    let blocks = block.blocks.iter().map(|nested| nested.name.to_string());
    State { value: Json::Object(Map::new()), redacted: attributes.chain(blocks).collect(), unknown: Vec::new() }
}

impl<'p> Projection<'p> {
    fn project_block(&mut self, block: &Block, value: &Value, allowed: &Allowlist<'p>) -> ProjectedValue {
        self.project_object(value, |projection, fields| {
            projection.project_attributes(&block.attributes, value, allowed, fields);

            for nested in &block.blocks {
                let Some(content) = value.attribute(&nested.name) else { continue };
                projection.add_declared_field(fields, &nested.name, allowed, |projection, allowed| {
                    projection.project_nested(nested.nesting, content, allowed, &mut |projection, object, allowed| {
                        projection.project_block(&nested.block, object, allowed)
                    })
                });
            }
        })
    }

    fn project_attributes(
        &mut self,
        attributes: &[Attribute],
        object: &Value,
        allowed: &Allowlist<'p>,
        fields: &mut Map<String, Json>,
    ) {
        for attribute in attributes {
            let Some(value) = object.attribute(&attribute.name) else { continue };
            self.add_declared_field(fields, &attribute.name, allowed, |projection, allowed| {
                projection.project_attribute(attribute, value, allowed)
            });
        }
    }

    fn project_attribute(&mut self, attribute: &Attribute, value: &Value, allowed: &Allowlist<'p>) -> ProjectedValue {
        if attribute_secrecy(attribute).is_some_and(|level| self.hides(level)) {
            return self.redact();
        }

        match &attribute.ty {
            AttributeType::Plain(ty) => self.project_plain(ty, value, allowed),
            AttributeType::Nested(NestedObject { nesting, attributes }) => {
                self.project_nested(*nesting, value, allowed, &mut |projection, object, allowed| {
                    projection.project_object(object, |projection, fields| {
                        projection.project_attributes(attributes, object, allowed, fields);
                    })
                })
            }
        }
    }

    /// Redacts nested attributes or blocks. Blocks with dynamic attributes are tuples and objects instead of lists and maps.
    fn project_nested(
        &mut self,
        nesting: Nesting,
        value: &Value,
        allowed: &Allowlist<'p>,
        project_item: &mut dyn FnMut(&mut Self, &Value, &Allowlist<'p>) -> ProjectedValue,
    ) -> ProjectedValue {
        if matches!(nesting, Nesting::Single | Nesting::Group) {
            return project_item(self, value, allowed);
        }
        if let Some(projected) = self.project_trivial(value) {
            return projected;
        }

        match value.kind() {
            ValueKind::List(_, items) | ValueKind::Tuple(items) => self.project_list(items, allowed, project_item),
            ValueKind::Set(_, items) => self.project_set(items, allowed, project_item),
            ValueKind::Map(_, entries) | ValueKind::Object(entries) => {
                self.project_map(entries, allowed, false, project_item)
            }
            // The value does not match the schema, so its secrets cannot be located.
            _ => self.redact(),
        }
    }

    /// Redacts a value of a plain type. In dynamic values, field names determine which parts are secret.
    fn project_plain(&mut self, ty: &Type, value: &Value, allowed: &Allowlist<'p>) -> ProjectedValue {
        if *ty == Type::Dynamic && self.omits_dynamic() {
            return self.redact();
        }
        if let Some(projected) = self.project_trivial(value) {
            return projected;
        }

        // Children without a declared type are treated as dynamic.
        let element = ty.element().unwrap_or(&Type::Dynamic);
        let mut project_item = |projection: &mut Self, item: &Value, allowed: &Allowlist<'p>| {
            projection.project_plain(element, item, allowed)
        };

        match value.kind() {
            ValueKind::List(_, items) => self.project_list(items, allowed, &mut project_item),
            ValueKind::Set(_, items) => self.project_set(items, allowed, &mut project_item),
            ValueKind::Map(_, entries) => self.project_map(entries, allowed, ty.element().is_none(), &mut project_item),
            ValueKind::Tuple(items) => {
                // Each position has its own type, so advance through the types along with the items.
                let mut types = if let Type::Tuple(types) = ty { types.iter() } else { [].iter() };
                self.project_list(items, allowed, &mut |projection, item, allowed| {
                    projection.project_plain(types.next().unwrap_or(&Type::Dynamic), item, allowed)
                })
            }
            // The names of declared attributes come from the schema. Those of a dynamic object can indicate a secret.
            ValueKind::Object(attributes) => match ty.as_object() {
                Some(object) => self.project_object(value, |projection, fields| {
                    for (name, ty) in &object.attributes {
                        let Some(value) = attributes.get(name) else { continue };
                        projection.add_declared_field(fields, name, allowed, |projection, allowed| {
                            projection.project_plain(ty, value, allowed)
                        });
                    }
                }),
                None => self.project_dynamic_object(attributes, allowed, &mut project_item),
            },
            _ => self.project_leaf(value, allowed),
        }
    }
}
