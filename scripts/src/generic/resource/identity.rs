//! The resource identity: the script, its run settings and the object's ID.
//!
//! An identity is fixed at creation or import, even if `path` or `permissions` change later. Terraform requires it to
//! stay the same for the object's lifetime.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{IdentityAttribute, IdentitySchema};

use super::super::call::attribute;

/// The attributes of `permissions` and their names in an identity, which is flat.
const PERMISSION_ATTRIBUTES: [(&str, &str); 3] = [("all", "allow_all"), ("allow", "allow"), ("deny", "deny")];

pub(super) fn schema() -> IdentitySchema {
    let part = |name: &str, ty: Type, required: bool, description: &str| IdentityAttribute {
        name: Arc::from(name),
        ty,
        required_for_import: required,
        optional_for_import: !required,
        description: description.to_owned(),
    };
    let strings = || Type::list(Type::String);
    IdentitySchema {
        version: 0,
        attributes: vec![
            part("path", Type::String, true, "The script that manages the object."),
            part("id", Type::String, true, "The ID that the script assigned to the object."),
            part("config_file", Type::String, false, "The path of the Deno configuration file for the script."),
            part("transport", Type::String, false, "The resource's `transport` setting."),
            part("allow_all", Type::Bool, false, "The resource's `permissions.all` setting."),
            part("allow", strings(), false, "The resource's `permissions.allow` setting."),
            part("deny", strings(), false, "The resource's `permissions.deny` setting."),
        ],
    }
}

/// The identity of the object that `id` names, with the script of `object`.
pub(in crate::generic) fn from_object(object: &Value, id: &Value) -> Value {
    let permissions = attribute(object, "permissions");
    let parts = schema().attributes.into_iter().map(|part| {
        let permission = PERMISSION_ATTRIBUTES.iter().find(|(_, name)| *part.name == **name);
        let value = match permission {
            Some((_, _)) if !permissions.is_known() => Value::unknown(part.ty.clone()),
            Some((name, _)) => attribute(permissions, name).clone(),
            None if *part.name == *"id" => id.clone(),
            None => attribute(object, &part.name).clone(),
        };
        let value = if value.is_null() { Value::null(part.ty) } else { value.without_marks_deep() };
        (part.name, value)
    });
    Value::object(parts)
}

/// The resource attributes that an identity sets.
pub(super) fn to_attributes(identity: &Value) -> Vec<(&'static str, Value)> {
    let given = |name: &str| Some(attribute(identity, name)).filter(|value| !value.is_null()).cloned();
    let mut found: Vec<(&'static str, Value)> =
        ["path", "id", "config_file", "transport"].into_iter().filter_map(|name| Some((name, given(name)?))).collect();
    if PERMISSION_ATTRIBUTES.iter().any(|(_, name)| given(name).is_some()) {
        let permissions = PERMISSION_ATTRIBUTES.map(|(name, flat)| (name, attribute(identity, flat).clone()));
        found.push(("permissions", Value::object(permissions)));
    }
    found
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
