//! Keeps the former names of attributes in a resource's Terraform schema, as read-only attributes that are always null.
//!
//! Unless the schema version changes, Terraform and OpenTofu strip the undeclared attributes from a state before the
//! provider can upgrade it. They leave the value of a placeholder alone, although it has another type.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value, ValueKind};
use denobridge_core::schema::{Attribute, AttributeType};

use super::contents_layout::HASH_SUFFIX;
use super::resource::Renamer;
use super::{AttributeLayout, ComponentName};
use crate::client;
use crate::package::schema::{Shape, markdown_description};

impl AttributeLayout {
    /// Adds placeholders to the attributes of a resource, and to the objects that this layout builds from now on.
    pub(crate) fn add_placeholders(&mut self, attributes: &mut Vec<Attribute>, name: &ComponentName) {
        let shape = self.rules.shape();
        let declared = attributes.len();
        if !add_placeholders(attributes, shape, &Renamer::new(name), "") {
            return;
        }

        let fields = shape.properties().cloned().unwrap_or_default();
        let is_field = |attribute: &&Attribute| fields.iter().any(|field| field.terraform == attribute.name);
        let padded = attributes.iter().filter(is_field).chain(attributes.iter().skip(declared));
        self.padded_type = Some(Type::object(padded.map(|field| (Arc::clone(&field.name), field.implied_type()))));
    }
}

/// Returns `true` if a placeholder was added at any depth.
fn add_placeholders(attributes: &mut Vec<Attribute>, shape: &Shape, renamer: &Renamer, parent: &str) -> bool {
    let mut is_extended = false;
    for property in shape.properties().into_iter().flat_map(|properties| properties.iter()) {
        let current = &property.terraform;

        if let Some(attribute) = attributes.iter_mut().find(|attribute| attribute.name == *current)
            && let AttributeType::Nested(nested) = &mut attribute.ty
            && add_placeholders(&mut nested.attributes, &property.shape, renamer, &format!("{parent}{current}."))
        {
            pad_default(attribute);
            is_extended = true;
        }

        let mut names = renamer.former_attributes(property, parent);
        if property.metadata.contents.is_some() {
            names.extend(names.clone().into_iter().map(|name| name + HASH_SUFFIX));
        }

        for name in names {
            if attributes.iter().all(|attribute| *attribute.name != name) {
                let description = markdown_description(Some(&format!("Always null. Renamed to `{current}`.")));
                attributes.push(Attribute { computed: true, description, ..Attribute::new(name, placeholder_type()) });
                is_extended = true;
            }
        }
    }
    is_extended
}

/// Returns a type that arguments reject, so that an outdated reference fails instead of passing null.
fn placeholder_type() -> Type {
    Type::tuple([Type::tuple([])])
}

fn pad_default(attribute: &mut Attribute) {
    let ty = attribute.implied_type();
    if let Some(annotations) = &mut attribute.annotations
        && let Some(default) = &mut Arc::make_mut(annotations).default
    {
        *default = pad(default, &ty);
    }
}

/// Adds a null for each attribute of `ty` that `value` lacks, at any depth.
pub(super) fn pad(value: &Value, ty: &Type) -> Value {
    let padded = match (value.kind(), ty) {
        (_, Type::Dynamic) => return value.clone(),
        (ValueKind::Null(_), _) => Value::null(ty.clone()),
        (ValueKind::Unknown(..), _) if value.ty() != *ty => Value::unknown(ty.clone()),
        (ValueKind::List(_, items), Type::List(element)) => {
            Value::list((**element).clone(), items.iter().map(|item| pad(item, element)))
        }
        (ValueKind::Map(_, entries), Type::Map(element)) => {
            Value::map((**element).clone(), entries.iter().map(|(key, entry)| (key, pad(entry, element))))
        }
        (ValueKind::Object(_), Type::Object(object)) => Value::object(
            object.attributes.iter().map(|(name, ty)| (Arc::clone(name), pad(client::attribute(value, name), ty))),
        ),
        _ => return value.clone(),
    };
    padded.with_marks(value.marks())
}
