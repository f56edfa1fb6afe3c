//! Keeps the former names of attributes in a resource's Terraform schema, as deprecated, read-only attributes.
//! That of a top-level output mirrors its value. Any other is always null, because a prop's value may be sensitive only
//! in the configuration.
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
        let renamer = Renamer::new(name);
        let declared = attributes.len();
        if !add_placeholders(attributes, shape, &renamer, "") {
            return;
        }

        let outputs = self.state.iter().chain(&self.sensitive);
        for output in outputs.filter(|output| self.props.iter().all(|prop| prop.script != output.script)) {
            let (fields, placeholders) = attributes.split_at_mut(declared);
            let Some(current) = fields.iter().find(|field| field.name == output.terraform) else { continue };

            let names = renamer.former_attributes(output, "");
            for former in placeholders.iter_mut().filter(|former| names.iter().any(|name| *former.name == *name)) {
                self.mirrors.push((Arc::clone(&former.name), Arc::clone(&current.name)));
                *former = Attribute {
                    name: Arc::clone(&former.name),
                    description: markdown_description(Some(&format!("Renamed to `{}`.", current.name))),
                    deprecation: former.deprecation.take(),
                    ..current.clone()
                };
            }
        }

        let fields = shape.properties().cloned().unwrap_or_default();
        let is_field = |attribute: &&Attribute| fields.iter().any(|field| field.terraform == attribute.name);
        let padded = attributes.iter().filter(is_field).chain(attributes.iter().skip(declared));
        self.padded_type = Some(Type::object(padded.map(|field| (Arc::clone(&field.name), field.implied_type()))));
    }

    /// Copies the value of each renamed output to its former names.
    pub(crate) fn with_mirrors(&self, object: Value) -> Value {
        self.mirrors.iter().fold(object, |object, (former, current)| {
            let value = client::attribute(&object, current).clone();
            object.with_attribute(Arc::clone(former), value)
        })
    }

    /// Returns `true` if a former name lacks the value of its output in the `stored` attributes.
    pub(crate) fn lacks_mirror(&self, stored: &serde_json::Value) -> bool {
        self.mirrors.iter().any(|(former, current)| stored[&**former] != stored[&**current])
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
                let deprecation = Some(format!("Use `{current}` instead."));
                let placeholder = Attribute::new(name, placeholder_type());
                attributes.push(Attribute { computed: true, description, deprecation, ..placeholder });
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
