//! Replaces a script package's provider, and with it all its resources, if a setting with `x-replaces` changes.

use denobridge_sdk_gen::{Field, ObjectNames, Shape};

use super::configure::{decoded_setting, is_same_setting};
use crate::ServedPackage;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::property_diff::Kind;
use crate::translate::outputs;

/// Marks the changed settings in `response` that require a replacement.
///
/// In a probe, an unknown value is no change, because the engine would delete the resources before the value is known.
pub(crate) fn mark_replacements(
    response: &mut DiffResponse,
    served: &ServedPackage,
    old: &PropertyMap,
    new: &PropertyMap,
    is_probe: bool,
) {
    if !served.is_script_package() {
        return;
    }

    for field in served.package.names.provider.fields() {
        let name = field.pulumi.to_string();

        if let Some(change) = response.detailed_diff.get_mut(&name)
            && requires_replacement(field, old, new, is_probe)
        {
            change.set_kind(Kind::UpdateReplace);
            response.replaces.push(name);
        }
    }
}

/// Returns `true` if `field` has a replacing value that is set in both objects, and differs.
fn requires_replacement(field: &Field, old: &PropertyMap, new: &PropertyMap, is_probe: bool) -> bool {
    // An unset value can come from the environment, so it says nothing about the server.
    let Some((before, after)) = setting(field, old).zip(setting(field, new)) else { return false };

    if field.replaces() {
        return if after.contains_unknown() { !is_probe } else { !is_same_setting(&before, &after) };
    }

    let Shape::Object(names) = &field.shape else { return false };
    match (decoded_setting(&before).without_secrets(), decoded_setting(&after).without_secrets()) {
        (PropertyValue::Object(old), PropertyValue::Object(new)) => has_replacement(names, &old, &new, is_probe),
        (_, after) => after.contains_unknown() && !is_probe && names.fields().any(Field::replaces),
    }
}

fn has_replacement(names: &ObjectNames, old: &PropertyMap, new: &PropertyMap, is_probe: bool) -> bool {
    names.fields().any(|field| requires_replacement(field, old, new, is_probe))
}

/// Returns the value of a setting, or its default.
fn setting(field: &Field, settings: &PropertyMap) -> Option<PropertyValue> {
    let value = settings.get(&*field.pulumi).map(PropertyValue::without_secrets).filter(|value| !value.is_null());
    let default = field.annotations.as_ref().and_then(|annotations| annotations.default.as_ref());

    value.or_else(|| Some(outputs::only(field, default?).1.without_secrets()))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use denobridge_core::cty::{Type, Value};
    use denobridge_core::schema::{Annotations, Attribute, Block};

    use super::*;
    use crate::translate::tests::object_names;

    fn is_replaced(default: Option<&str>, old: PropertyValue, new: PropertyValue, is_probe: bool) -> bool {
        let annotations = Annotations { replaces: true, default: default.map(Value::string), ..Annotations::default() };
        let annotations = Some(Arc::new(annotations));
        let tenant = Attribute { optional: true, annotations, ..Attribute::new("tenant", Type::String) };
        let names = object_names(Block { attributes: vec![tenant], ..Block::default() });

        let settings = |value| PropertyMap::from([("tenant".to_owned(), value)]);
        has_replacement(&names, &settings(old), &settings(new), is_probe)
    }

    #[test]
    fn only_a_change_between_set_values_replaces() {
        let unset = || PropertyValue::Null;

        for (default, old, new, expected) in [
            (None, "a".into(), "b".into(), true),
            (None, "a".into(), PropertyValue::from("a").into_secret(), false),
            (None, unset(), "b".into(), false),
            (None, "a".into(), unset(), false),
            (Some("a"), unset(), "a".into(), false),
            (Some("a"), unset(), "b".into(), true),
        ] {
            assert_eq!(is_replaced(default, old, new, false), expected, "{default:?}");
        }
    }

    #[test]
    fn unknown_value_never_replaces_in_a_probe() {
        for is_probe in [true, false] {
            assert_eq!(is_replaced(None, "a".into(), PropertyValue::Unknown, is_probe), !is_probe);
        }
    }
}
