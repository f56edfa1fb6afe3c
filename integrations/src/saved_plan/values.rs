//! Values in a JSON plan. Terraform writes the known parts in one tree, and flags unknown and sensitive parts in others.

use std::collections::BTreeSet;

use denobridge_core::cty::{Marks, Path, Type, Value, json};
use serde_json::Value as Json;
use serde_json::value::Index;

/// One position in all trees that describe a value.
#[derive(Clone, Copy)]
pub(super) struct EncodedValue<'a> {
    pub(super) known: &'a Json,
    pub(super) unknown: &'a Json,
    /// The flags before and after the change. As in Terraform's own output, either one hides both values.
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
        if self.sensitive.contains(&&Json::Bool(true)) { value.with_marks(Marks::SENSITIVE) } else { value }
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
        let fields = [self.known, self.unknown].into_iter().filter_map(Json::as_object).flatten();
        let names: BTreeSet<&str> = fields.map(|(name, _)| name.as_str()).collect();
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
    let mut path = Path::root();
    for step in steps {
        let index = step.as_u64().and_then(|index| u32::try_from(index).ok());
        (path, ty) = match (ty, step.as_str(), index) {
            (Type::Set(_), ..) | (_, None, None) => break,
            (Type::Map(element), Some(key), _) => (path.key(key), &**element),
            (_, Some(name), _) => (path.attribute(name), field_type(ty, name)),
            (_, None, Some(index)) => (path.index(index.into()), element_type(ty, index as usize)),
        };
    }
    path
}

fn element_type(ty: &Type, index: usize) -> &Type {
    let element = if let Type::Tuple(elements) = ty { elements.get(index) } else { ty.element() };
    element.unwrap_or(&Type::Dynamic)
}

fn field_type<'t>(ty: &'t Type, name: &str) -> &'t Type {
    ty.as_object().map_or(ty.element(), |object| object.attributes.get(name)).unwrap_or(&Type::Dynamic)
}
