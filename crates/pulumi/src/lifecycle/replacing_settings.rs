//! Replaces a script package's provider, and with it all its resources, if a setting with `x-replaces` changes.
//!
//! The engine only replaces the resources in the update that replaces their provider. Each resource therefore records
//! its settings, so that a later update finishes a failed replacement.

use std::collections::BTreeMap;

use denobridge_sdk_gen::{Field, Shape};

use super::settings::decoded_setting;
use crate::ServedPackage;
use crate::deployment::digest::Digest;
use crate::deployment::settings::ProviderRecord;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::property_diff::Kind;
use crate::translate::outputs;

/// The replacing values that are set, by their paths.
type Values = BTreeMap<String, PropertyValue>;

/// Creates the record of the provider resource `id`.
pub(crate) fn provider_record(id: String, served: &ServedPackage, settings: &PropertyMap) -> ProviderRecord {
    let values = replacing_settings(served).flat_map(|field| replacing_values(field, settings));
    let plain = values.filter(|(_, value)| !value.contains_secret() && !value.contains_unknown());

    ProviderRecord { id, settings: plain.map(|(path, value)| (path, Digest::from_value(&value))).collect() }
}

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
    for field in replacing_settings(served) {
        let name = field.pulumi.to_string();

        if let Some(change) = response.detailed_diff.get_mut(&name)
            && requires_replacement(field, old, new, is_probe)
        {
            change.set_kind(Kind::UpdateReplace);
            response.replaces.push(name);
        }
    }
}

/// Returns the settings that can have `x-replaces`.
fn replacing_settings(served: &ServedPackage) -> impl Iterator<Item = &Field> {
    served.package.names.provider.fields().filter(|_| served.is_script_package())
}

/// Returns `true` if `field` has a replacing value that is set in both objects, and differs.
fn requires_replacement(field: &Field, old: &PropertyMap, new: &PropertyMap, is_probe: bool) -> bool {
    let before = replacing_values(field, old);

    replacing_values(field, new).iter().any(|(path, after)| match before.get(path) {
        // An unset value can come from the environment, so it does not identify a server.
        None => false,
        Some(_) if after.contains_unknown() => !is_probe,
        Some(before) => before.without_secrets() != after.without_secrets(),
    })
}

/// Returns the replacing values in one field of `object`, decoded and with their defaults.
fn replacing_values(field: &Field, object: &PropertyMap) -> Values {
    let default = || Some(outputs::only(field, field.annotations.as_ref()?.default.as_ref()?).1);
    let configured = object.get(&*field.pulumi).filter(|value| !value.plain().is_null());
    let Some(value) = configured.cloned().or_else(default) else { return Values::new() };

    // Stack configuration encodes other types as JSON.
    let decoded =
        if matches!(field.shape, Shape::String) { value.plain().clone() } else { decoded_setting(value.plain()) };
    let is_secret = value.is_secret() || field.sensitive;
    if field.replaces() {
        return Values::from([(field.pulumi.to_string(), decoded.into_secret_if(is_secret))]);
    }

    let Shape::Object(names) = &field.shape else { return Values::new() };
    let entries = match decoded {
        PropertyValue::Object(entries) => entries,
        PropertyValue::Unknown => {
            names.fields().map(|child| (child.pulumi.to_string(), PropertyValue::Unknown)).collect()
        }
        _ => return Values::new(),
    };

    let nested = names.fields().flat_map(|child| replacing_values(child, &entries));
    nested.map(|(path, value)| (format!("{}.{path}", field.pulumi), value.into_secret_if(is_secret))).collect()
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
        requires_replacement(names.by_pulumi("tenant").unwrap(), &settings(old), &settings(new), is_probe)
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
