//! Keeps the `x-reset` values in a fixes file valid when a new document changes their props.
//!
//! A package with an invalid value does not load, so not even `denobridge check --fix` could correct it.

use std::collections::HashMap;

use serde_json::{Map, Value as Json, json};

use crate::render::{is_open, named_fields};
use crate::resource::Resource;
use crate::schema::{Kind, Schema};

/// The type that an `x-reset` must have, by the path of its prop in the script.
pub(crate) struct ResetTypes(HashMap<String, Type>);

enum Type {
    /// The field is inside a dynamic attribute, so it cannot have the keyword.
    Unavailable,
    Any,
    Boolean,
    Integer,
    Number,
    String,
    Enum(Vec<String>),
    Array(Box<Type>),
    Map(Box<Type>),
}

impl ResetTypes {
    pub(crate) fn of(resource: &Resource<'_>) -> Self {
        let mut types = Self(HashMap::new());
        for prop in &resource.props {
            types.add(prop.name.clone(), &prop.field.schema, /* is_in_dynamic */ false);
        }
        types
    }

    fn add(&mut self, path: String, schema: &Schema<'_>, is_in_dynamic: bool) {
        let is_dynamic = schema.element().is_some_and(|item| item.element().is_some() || has_untyped_value(item));
        for (name, field) in named_fields(schema.innermost().fields()) {
            self.add(format!("{path}.{name}"), &field.schema, is_in_dynamic || is_dynamic);
        }

        self.0.insert(path, if is_in_dynamic { Type::Unavailable } else { Type::of(schema) });
    }

    /// Replaces each invalid `x-reset` with `x-computed`, which writes nothing. Returns whether there was one.
    pub(crate) fn replace_invalid(&self, fixes: &mut Map<String, Json>) -> bool {
        let Some(Json::Object(paths)) = fixes.get_mut("keywords") else { return false };

        let mut is_changed = false;
        for (path, keywords) in paths {
            if let Some(ty) = self.0.get(path)
                && let Json::Object(keywords) = keywords
                && keywords.get("x-reset").is_some_and(|value| !ty.accepts(value))
            {
                keywords.shift_remove("x-reset");
                keywords.insert("x-computed".to_owned(), json!(true));
                is_changed = true;
            }
        }
        is_changed
    }
}

impl Type {
    fn of(schema: &Schema<'_>) -> Self {
        match &schema.kind {
            Kind::Any | Kind::Truncated => Self::Any,
            Kind::Boolean => Self::Boolean,
            Kind::Integer => Self::Integer,
            Kind::Number => Self::Number,
            Kind::String => Self::String,
            Kind::Enum(members) => Self::Enum(members.iter().map(ToString::to_string).collect()),
            Kind::Array(item) => Self::Array(Box::new(Self::of(item))),
            Kind::Map(item) => Self::Map(Box::new(Self::of(item))),
            Kind::Object(_) => Self::Map(Box::new(Self::Any)),
        }
    }

    fn accepts(&self, value: &Json) -> bool {
        match (self, value) {
            (Self::Any, _) | (Self::Boolean, Json::Bool(_)) | (Self::String, Json::String(_)) => true,
            (Self::Number, Json::Number(_)) => true,
            (Self::Integer, Json::Number(number)) => !number.is_f64(),
            (Self::Enum(members), Json::String(text)) => members.contains(text),
            (Self::Array(item), Json::Array(values)) => values.iter().all(|value| item.accepts(value)),
            (Self::Map(item), Json::Object(fields)) => fields.values().all(|value| item.accepts(value)),
            _ => false,
        }
    }
}

fn has_untyped_value(schema: &Schema<'_>) -> bool {
    let inner = schema.innermost();
    match &inner.kind {
        Kind::Any | Kind::Truncated => true,
        Kind::Object(fields) => {
            let mut inputs = fields.iter().filter(|field| !field.schema.is("readOnly"));
            is_open(inner) || inputs.any(|field| has_untyped_value(&field.schema))
        }
        _ => false,
    }
}
