//! Values in a JSON plan. Terraform writes the known parts in one tree, and flags unknown and sensitive parts in others.

use std::collections::BTreeSet;

use denobridge_core::cty::{Marks, Path, Type, Value, json};
use serde_json::Value as Json;
use serde_json::value::Index;

/// A value in a JSON plan, together with the matching nodes of its unknown and sensitive flag trees.
#[derive(Clone, Copy)]
pub(super) struct EncodedValue<'a> {
    pub(super) known: &'a Json,
    pub(super) unknown: &'a Json,
    /// The sensitivity flags before and after the change. As in Terraform's output, either flag hides both values.
    pub(super) sensitive: [&'a Json; 2],
}

impl EncodedValue<'_> {
    /// Decodes the value. `ty` distinguishes maps from objects and sets from lists.
    pub(super) fn decode(self, ty: &Type) -> Value {
        let value = match self.known {
            _ if *self.unknown == true => Value::unknown(ty.clone()),
            Json::Null => return Value::null(ty.clone()),
            Json::Array(items) => self.decode_sequence(items.len(), ty),
            Json::Object(_) => self.decode_mapping(ty),
            scalar => {
                json::from_json(scalar, &json::implied_type(scalar)).unwrap_or_else(|_| Value::unknown(ty.clone()))
            }
        };

        let is_sensitive = self.sensitive.contains(&&Json::Bool(true));
        if is_sensitive { value.with_marks(Marks::SENSITIVE) } else { value }
    }

    fn decode_sequence(self, length: usize, ty: &Type) -> Value {
        let items = (0..length).map(|index| self.child(index).decode(element_type(ty, index)));
        match ty {
            Type::List(element) => Value::list(Type::clone(element), items),
            Type::Set(element) => Value::set(Type::clone(element), items),
            _ => Value::tuple(items),
        }
    }

    fn decode_mapping(self, ty: &Type) -> Value {
        // An unknown field may appear only in the `unknown` tree.
        let names: BTreeSet<&str> = [self.known, self.unknown]
            .into_iter()
            .filter_map(Json::as_object)
            .flatten()
            .map(|(name, _)| name.as_str())
            .collect();

        let entries = names.into_iter().map(|name| (name, self.child(name).decode(field_type(ty, name))));
        match ty {
            Type::Map(element) => Value::map(Type::clone(element), entries),
            _ => Value::object(entries),
        }
    }

    fn child(self, index: impl Index + Copy) -> Self {
        Self {
            known: &self.known[index],
            unknown: &self.unknown[index],
            sensitive: self.sensitive.map(|flags| &flags[index]),
        }
    }
}

/// Decodes an entry of `replace_paths`. The path ends at a set, whose elements have no position.
pub(super) fn decode_path(steps: &[Json], mut ty: &Type) -> Path {
    // JSON encodes both map keys and attribute names as strings, so follow the type to distinguish them.
    let mut path = Path::root();
    for step in steps {
        match (ty, step) {
            (Type::Set(_), _) => break,
            (Type::Map(element), Json::String(key)) => {
                path = path.key(key.as_str());
                ty = element;
            }
            (_, Json::String(name)) => {
                path = path.attribute(name.as_str());
                ty = field_type(ty, name);
            }
            _ => {
                let Some(index) = step.as_u64().and_then(|index| u32::try_from(index).ok()) else { break };
                path = path.index(index.into());
                ty = element_type(ty, index as usize);
            }
        }
    }

    path
}

fn element_type(ty: &Type, index: usize) -> &Type {
    let element = if let Type::Tuple(elements) = ty { elements.get(index) } else { ty.element() };
    element.unwrap_or(&Type::Dynamic)
}

fn field_type<'t>(ty: &'t Type, name: &str) -> &'t Type {
    let field = match ty.as_object() {
        Some(object) => object.attributes.get(name),
        None => ty.element(),
    };
    field.unwrap_or(&Type::Dynamic)
}
