//! The resource identity: the script, its run settings and the object's ID.
//!
//! An identity is fixed at creation or import, even if `path` or `permissions` change later. Terraform requires it to
//! stay the same for the object's lifetime.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{IdentityAttribute, IdentitySchema};

use crate::client::attribute;

/// The attributes of `permissions` and their names in an identity, which is flat.
const PERMISSION_ATTRIBUTES: [(&str, &str); 3] = [("all", "allow_all"), ("allow", "allow"), ("deny", "deny")];

pub(super) fn schema() -> IdentitySchema {
    let optional = |name: &str, ty: Type, description: &str| IdentityAttribute {
        name: Arc::from(name),
        ty,
        required_for_import: false,
        optional_for_import: true,
        description: description.to_owned(),
    };
    let required = |name: &str, ty: Type, description: &str| IdentityAttribute {
        required_for_import: true,
        optional_for_import: false,
        ..optional(name, ty, description)
    };

    IdentitySchema {
        version: 0,
        attributes: vec![
            required("path", Type::String, "The script that manages the object."),
            required("id", Type::String, "The ID that the script assigned to the object."),
            optional("config_file", Type::String, "The path of the Deno configuration file for the script."),
            optional("transport", Type::String, "The resource's `transport` setting."),
            optional("allow_all", Type::Bool, "The resource's `permissions.all` setting."),
            optional("allow", Type::list(Type::String), "The resource's `permissions.allow` setting."),
            optional("deny", Type::list(Type::String), "The resource's `permissions.deny` setting."),
        ],
    }
}

/// Builds an identity from `id` and the script settings of `object`.
pub(in crate::generic) fn from_object(object: &Value, id: &Value) -> Value {
    let permissions = attribute(object, "permissions");
    let fields = schema().attributes.into_iter().map(|field| {
        // An identity is flat, so its permission fields are read from the nested `permissions` object.
        let permission = PERMISSION_ATTRIBUTES.iter().find(|(_, flat_name)| *field.name == **flat_name);
        let value = match permission {
            Some(_) if !permissions.is_known() => Value::unknown(field.ty.clone()),
            Some((nested_name, _)) => attribute(permissions, nested_name).clone(),
            None if *field.name == *"id" => id.clone(),
            None => attribute(object, &field.name).clone(),
        };

        let value = if value.is_null() { Value::null(field.ty) } else { value.without_marks_deep() };
        (field.name, value)
    });
    Value::object(fields)
}

/// Returns the resource attributes that an identity sets.
pub(super) fn to_attributes(identity: &Value) -> Vec<(&'static str, Value)> {
    let mut attributes = Vec::new();
    for name in ["path", "id", "config_file", "transport"] {
        let value = attribute(identity, name);
        if !value.is_null() {
            attributes.push((name, value.clone()));
        }
    }

    let permissions = PERMISSION_ATTRIBUTES.map(|(name, flat_name)| (name, attribute(identity, flat_name).clone()));
    if permissions.iter().any(|(_, value)| !value.is_null()) {
        attributes.push(("permissions", Value::object(permissions)));
    }
    attributes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identity_preserves_script_settings() {
        let strings = |items: &[&str]| Value::list(Type::String, items.iter().map(Value::string).collect::<Vec<_>>());
        let permissions = Value::object([
            ("all", Value::null(Type::Bool)),
            ("allow", strings(&["read"])),
            ("deny", Value::null(Type::list(Type::String))),
        ]);
        let object = Value::object([("path", Value::string("a.ts")), ("permissions", permissions.clone())]);
        let identity = from_object(&object, &Value::string("x"));
        assert!(identity.ty().conforms_to(&schema().implied_type()), "{:?}", identity.ty());
        assert_eq!(
            to_attributes(&identity),
            [("path", Value::string("a.ts")), ("id", Value::string("x")), ("permissions", permissions)]
        );
    }

    #[test]
    fn preserves_unknown_values() {
        let object = Value::object([
            ("path", Value::unknown(Type::String)),
            ("permissions", Value::unknown(Type::object([("all", Type::Bool)]))),
        ]);
        let identity = from_object(&object, &Value::unknown(Type::String));
        assert!(!attribute(&identity, "path").is_known() && !attribute(&identity, "allow").is_known());
        assert!(attribute(&identity, "config_file").is_null());
    }
}
