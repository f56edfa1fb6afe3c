//! Checks that an ignored list index still selects the same element on the server.
//!
//! If someone inserts a container before the one whose image is ignored, the index selects the image of the new one.

use denobridge_core::cty::Value;
use denobridge_sdk_gen::{ObjectNames, PropertyPath, Shape};

use super::{
    EntrySchema, PathSteps, entry_schema, matches_stored, paths_under_index, paths_under_key, reset_value, selects_all,
    selects_every_element,
};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::outputs;

/// Returns a property in which an ignored value drifted, in a list element that may not be the stored one.
pub(crate) fn find_unconfirmed_element(
    stored: &Value,
    current: &Value,
    ignored: &[PropertyPath],
    names: &ObjectNames,
) -> Option<String> {
    let paths: Vec<_> = ignored.iter().map(PropertyPath::steps).collect();
    let stored = outputs::root(stored, names);
    let current = outputs::root(current, names);

    find_entry(&stored, &current, &paths, &EntrySchema::Fields(names)).cloned()
}

fn find_entry<'s>(
    stored: &'s PropertyMap,
    current: &PropertyMap,
    paths: &[PathSteps<'_>],
    schema: &EntrySchema<'_>,
) -> Option<&'s String> {
    stored.keys().find(|name| {
        let Some((value, shape)) = current.get(*name).zip(schema.shape(name)) else { return false };
        has_unconfirmed_element(&stored[*name], value, &paths_under_key(paths, name), shape)
    })
}

fn has_unconfirmed_element(
    stored: &PropertyValue,
    current: &PropertyValue,
    paths: &[PathSteps<'_>],
    shape: &Shape,
) -> bool {
    if paths.is_empty() || selects_all(paths) || selects_every_element(paths, stored) {
        return false;
    }

    match (stored.plain(), current.plain(), shape) {
        // A flattened list or set is represented by its single element.
        (PropertyValue::Object(_), _, Shape::List(element) | Shape::Set(element)) => {
            has_unconfirmed_element(stored, current, paths, element)
        }
        (PropertyValue::Object(stored), PropertyValue::Object(current), shape) => {
            find_entry(stored, current, paths, &entry_schema(shape)).is_some()
        }
        // The elements of a set are paired by content.
        (_, _, Shape::Set(_)) => false,
        (PropertyValue::Array(stored), PropertyValue::Array(current), shape) => {
            stored.iter().zip(current).enumerate().any(|(index, (old, new))| {
                let subpaths = paths_under_index(paths, index);
                let element = outputs::element_shape(shape, index);

                // An entirely ignored element can only be recognized by its whole value.
                let skipped = if selects_all(&subpaths) { &[] } else { subpaths.as_slice() };
                let is_same = |candidate: &PropertyValue| matches_stored(old, candidate, skipped, element);

                // In a list of the same length, an element was edited in place unless it appears somewhere else.
                let is_confirmed = is_same(new) || (stored.len() == current.len() && !current.iter().any(is_same));
                if is_confirmed {
                    has_unconfirmed_element(old, new, &subpaths, element)
                } else {
                    has_ignored_drift(old, new, &subpaths, element)
                }
            })
        }
        _ => false,
    }
}

fn has_ignored_drift(stored: &PropertyValue, current: &PropertyValue, paths: &[PathSteps<'_>], shape: &Shape) -> bool {
    let mut merged = stored.clone();
    reset_value(&mut merged, current, paths, shape);

    merged.without_secrets() != stored.without_secrets()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn containers(items: &[(&str, &str)]) -> PropertyValue {
        let container = |(name, image): &(&str, &str)| {
            PropertyValue::Object([("name".to_owned(), (*name).into()), ("image".to_owned(), (*image).into())].into())
        };
        PropertyValue::Array(items.iter().map(container).collect())
    }

    fn is_unconfirmed(stored: &[(&str, &str)], current: &[(&str, &str)], path: &str) -> bool {
        let path: PropertyPath = path.parse().unwrap();
        has_unconfirmed_element(&containers(stored), &containers(current), &[path.steps()], &Shape::Dynamic)
    }

    #[test]
    fn rejects_shifted_and_swapped_elements() {
        for path in ["[0].image", "[\"*\"].image", "[0]"] {
            assert!(is_unconfirmed(&[("app", "a:1")], &[("proxy", "p:9"), ("app", "a:1")], path), "{path}");
        }

        let stored = [("app", "a:1"), ("proxy", "p:9")];
        assert!(is_unconfirmed(&stored, &[stored[1], stored[0]], "[0].image"));
    }

    #[test]
    fn accepts_elements_that_kept_their_position() {
        let stored = [("app", "a:1")];

        assert!(!is_unconfirmed(&stored, &[("app", "a:2"), ("proxy", "p:9")], "[0].image"));
        assert!(!is_unconfirmed(&stored, &[("renamed", "a:2")], "[0].image"));
        assert!(!is_unconfirmed(&stored, &[("proxy", "p:9"), ("app", "a:1")], "[\"*\"]"));

        let stored = [("app", "a:1"), ("proxy", "p:9")];
        assert!(!is_unconfirmed(&stored, &[("edited", "a:2"), stored[1]], "[0].image"));
        assert!(!is_unconfirmed(&stored, &[("app", "a:2"), stored[1]], "[0]"));
    }
}
