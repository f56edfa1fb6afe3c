//! Implements `ignoreChanges`.
//!
//! The engine has already substituted the old inputs. This module handles the values that old inputs do not cover:
//! external drift and values that the provider computes.

mod drift;
mod features;
mod positions;

use std::collections::BTreeSet;

use denobridge_core::matching::Candidates;
use denobridge_sdk_gen::{Field, ObjectNames, PropertyPath, PropertyStep, Shape};

pub(crate) use self::drift::with_ignored_drift;
pub(crate) use self::positions::find_unconfirmed_element;
use super::derived::configurable_entries;
use crate::property_value::{Output, PropertyMap, PropertyValue};
use crate::translate::{inputs, outputs};

/// The remaining steps of a path. An empty slice selects the whole value.
type PathSteps<'p> = &'p [PropertyStep];

/// Resets ignored properties to their stored values, so that neither program changes nor drift cause an update.
///
/// List elements match by index. Sets are unordered, so an index refers to the program's array, and that element
/// matches the stored one that is equal apart from the ignored paths. An entirely ignored element keeps the old input.
fn reset_ignored(inputs: &mut PropertyMap, state: &PropertyMap, ignored: &[PropertyPath], names: &ObjectNames) {
    let paths: Vec<_> = ignored.iter().map(PropertyPath::steps).filter(|steps| !steps.is_empty()).collect();
    if paths.is_empty() {
        return;
    }

    let stored: PropertyMap =
        state.iter().map(|(name, value)| (name.clone(), with_secret_leaves(value, false))).collect();
    reset_entries(inputs, &stored, &paths, &EntrySchema::Fields(names));
}

/// Like [`reset_ignored`], but omits the read-only fields of the stored values, which no configuration may set.
pub(crate) fn reset_ignored_inputs(
    inputs: &mut PropertyMap,
    state: &PropertyMap,
    ignored: &[PropertyPath],
    names: &ObjectNames,
) {
    reset_ignored(inputs, &configurable_entries(state.clone(), names), ignored, names);
}

/// The schema of an object's entries.
enum EntrySchema<'n> {
    Fields(&'n ObjectNames),
    All(&'n Shape),
}

impl<'n> EntrySchema<'n> {
    /// Returns the shape of an entry that is both configurable and stored in state.
    fn shape(&self, name: &str) -> Option<&'n Shape> {
        match self {
            Self::Fields(names) => {
                names.by_pulumi(name).filter(|field| is_stored_input(field)).map(|field| &field.shape)
            }
            Self::All(shape) => Some(shape),
        }
    }

    /// Returns `true` if an unset entry means a map without keys, rather than an absent block or a value that the
    /// provider chooses.
    fn is_empty_map_when_unset(&self, name: &str) -> bool {
        let computed = matches!(self, Self::Fields(names) if names.by_pulumi(name).is_some_and(|field| field.computed));
        !computed && matches!(self.shape(name), Some(Shape::Map(_) | Shape::Dynamic))
    }
}

fn is_stored_input(field: &Field) -> bool {
    field.is_input() && !field.write_only
}

fn reset_entries(entries: &mut PropertyMap, stored: &PropertyMap, paths: &[PathSteps<'_>], schema: &EntrySchema<'_>) {
    let names: BTreeSet<String> = entries.keys().chain(stored.keys()).cloned().collect();
    for name in names {
        let Some(shape) = schema.shape(&name) else { continue };
        let subpaths = paths_under_key(paths, &name);

        match (entries.get_mut(&name).filter(|value| !value.is_null()), stored.get(&name)) {
            (None, None) => {}
            (Some(value), Some(stored)) => reset_value(value, stored, &subpaths, shape),
            // An entirely ignored entry follows the state, so undo its addition or removal.
            (None, Some(stored)) if selects_all(&subpaths) => {
                entries.insert(name, stored.clone());
            }
            (Some(_), None) if selects_all(&subpaths) => {
                entries.remove(&name);
            }
            // Treat a map that is unset on one side as empty, so that its ignored keys are still reset.
            (None, Some(stored)) if schema.is_empty_map_when_unset(&name) => {
                let mut parent = PropertyValue::Object(PropertyMap::new());
                reset_value(&mut parent, stored, &subpaths, shape);
                if parent.children().next().is_some() {
                    entries.insert(name, parent);
                }
            }
            (Some(value), None) if schema.is_empty_map_when_unset(&name) => {
                reset_value(value, &PropertyValue::Object(PropertyMap::new()), &subpaths, shape);
            }
            _ => {}
        }
    }
}

fn reset_value(value: &mut PropertyValue, stored: &PropertyValue, paths: &[PathSteps<'_>], shape: &Shape) {
    if paths.is_empty() {
        return;
    }

    if selects_all(paths) || selects_every_element(paths, stored) {
        // Keep an equal input, because only inputs record which nested values are secret.
        if value.without_secrets() != stored.without_secrets() {
            *value = stored.clone();
        }
        return;
    }

    match (value, stored.plain(), shape) {
        (PropertyValue::Secret(inner) | PropertyValue::Output(Output { value: Some(inner), .. }), ..) => {
            reset_value(inner, stored, paths, shape);
        }
        // A flattened list or set is represented by its single element.
        (value @ PropertyValue::Object(_), _, Shape::List(element) | Shape::Set(element)) => {
            reset_value(value, stored, paths, element);
        }
        (PropertyValue::Object(entries), PropertyValue::Object(stored), shape) => {
            reset_entries(entries, stored, paths, &entry_schema(shape));
        }
        (PropertyValue::Array(items), PropertyValue::Array(stored), Shape::Set(element)) => {
            // Sets are unordered, so pair the elements by content instead of by index.
            let partners = pair_set_elements(items, stored, paths, element);
            for (index, (item, partner)) in items.iter_mut().zip(partners).enumerate() {
                let Some(stored) = partner else { continue };

                // An entirely ignored element keeps the old input, which the engine has already substituted.
                let subpaths = paths_under_index(paths, index);
                if !selects_all(&subpaths) {
                    reset_value(item, stored, &subpaths, element);
                }
            }
        }
        (PropertyValue::Array(items), PropertyValue::Array(stored), shape) => {
            for (index, (item, stored)) in items.iter_mut().zip(stored).enumerate() {
                let subpaths = paths_under_index(paths, index);
                reset_value(item, stored, &subpaths, outputs::element_shape(shape, index));
            }
        }
        _ => {}
    }
}

fn entry_schema(shape: &Shape) -> EntrySchema<'_> {
    match shape {
        Shape::Object(names) => EntrySchema::Fields(names),
        shape => EntrySchema::All(shape.element().unwrap_or(&Shape::Dynamic)),
    }
}

/// Pairs each input element of a set with the stored element that matches apart from ignored paths.
fn pair_set_elements<'s>(
    items: &[PropertyValue],
    stored: &'s [PropertyValue],
    paths: &[PathSteps<'_>],
    element: &Shape,
) -> Vec<Option<&'s PropertyValue>> {
    let mut unused: BTreeSet<_> = (0..stored.len()).collect();
    let mut partners = vec![None; items.len()];

    // Exact matches take precedence over those that differ in ignored paths.
    for ignoring in [false, true] {
        // Skip entirely ignored elements, which would match any stored element.
        let unpaired: Vec<_> = (0..items.len())
            .filter(|index| partners[*index].is_none())
            .map(|index| (index, if ignoring { paths_under_index(paths, index) } else { Vec::new() }))
            .filter(|(_, subpaths)| !selects_all(subpaths))
            .collect();
        let free: Vec<_> = unused.iter().copied().collect();

        // Narrow the candidates by their features, to avoid comparing every pair of elements.
        let mut candidates = Candidates::new(
            unpaired.iter().map(|(index, subpaths)| features::input_features(&items[*index], subpaths, element)),
            free.iter().map(|index| features::stored_features(&stored[*index], element)),
        );

        for (pattern, (index, subpaths)) in unpaired.into_iter().enumerate() {
            let is_match =
                |candidate: usize| matches_stored(&items[index], &stored[free[candidate]], &subpaths, element);
            if let Some(candidate) = candidates.take(pattern, is_match) {
                partners[index] = unused.take(&free[candidate]).and_then(|partner| stored.get(partner));
            }
        }
    }

    partners
}

/// Returns `true` if every non-ignored part that the program sets matches the stored value. Unknown values never match.
fn matches_stored(value: &PropertyValue, stored: &PropertyValue, paths: &[PathSteps<'_>], shape: &Shape) -> bool {
    #[cfg(test)]
    crate::changes::tests::count_comparison();

    if selects_all(paths) || selects_every_element(paths, stored) || value.is_null() {
        return true;
    }

    match (value.plain(), stored.plain(), shape) {
        // A flattened list or set is represented by its single element.
        (value @ PropertyValue::Object(_), stored, Shape::List(element) | Shape::Set(element)) => {
            matches_stored(value, stored, paths, element)
        }
        (PropertyValue::Object(entries), PropertyValue::Object(stored), shape) => {
            entries_match(entries, stored, paths, &entry_schema(shape))
        }
        (PropertyValue::Array(items), PropertyValue::Array(stored), shape) if items.len() == stored.len() => {
            if let Shape::Set(element) = shape {
                return pair_set_elements(items, stored, paths, element).iter().all(Option::is_some);
            }
            items.iter().zip(stored).enumerate().all(|(index, (item, stored))| {
                matches_stored(item, stored, &paths_under_index(paths, index), outputs::element_shape(shape, index))
            })
        }
        (value, stored, _) => {
            // Scalars are converted to the schema's type, so `1` also matches `"1"`.
            value == stored
                || primitive_to_string(value).is_some_and(|value| primitive_to_string(stored) == Some(value))
        }
    }
}

fn entries_match(
    entries: &PropertyMap,
    stored: &PropertyMap,
    paths: &[PathSteps<'_>],
    schema: &EntrySchema<'_>,
) -> bool {
    let names: BTreeSet<&String> = entries.keys().chain(stored.keys()).collect();
    names.into_iter().all(|name| {
        let Some(shape) = schema.shape(name) else { return true };
        let subpaths = paths_under_key(paths, name);

        match (entries.get(name), stored.get(name)) {
            (Some(value), Some(stored)) => matches_stored(value, stored, &subpaths, shape),
            // The state may omit empty values.
            (Some(value), None) => selects_all(&subpaths) || is_empty(value),
            // A provider can compute unset object fields, but cannot add map keys.
            (None, _) => matches!(schema, EntrySchema::Fields(_)) || selects_all(&subpaths),
        }
    })
}

fn is_empty(value: &PropertyValue) -> bool {
    value.children().next().is_none() && primitive_to_string(value).is_none()
}

/// Formats a primitive. Programs can pass numbers and booleans as strings.
fn primitive_to_string(value: &PropertyValue) -> Option<String> {
    match value.plain() {
        PropertyValue::String(text) => Some(text.clone()),
        PropertyValue::Bool(value) => Some(value.to_string()),
        PropertyValue::Number(double) => inputs::exact(*double).map(|number| number.to_string()),
        _ => None,
    }
}

/// Moves secret marks down to the leaves, so that a nested value stays secret when it is copied on its own.
fn with_secret_leaves(value: &PropertyValue, inside_secret: bool) -> PropertyValue {
    let secret = inside_secret || value.is_secret();
    match value.plain() {
        PropertyValue::Array(items) if !items.is_empty() => {
            PropertyValue::Array(items.iter().map(|item| with_secret_leaves(item, secret)).collect())
        }
        PropertyValue::Object(entries) if !entries.is_empty() => PropertyValue::Object(
            entries.iter().map(|(name, value)| (name.clone(), with_secret_leaves(value, secret))).collect(),
        ),
        leaf if secret => leaf.clone().into_secret(),
        leaf => leaf.clone(),
    }
}

fn selects_all(paths: &[PathSteps<'_>]) -> bool {
    paths.iter().any(|path| path.is_empty())
}

/// Returns `true` for a path such as `roles[*]`, which also covers the elements that were added or removed outside.
fn selects_every_element(paths: &[PathSteps<'_>], stored: &PropertyValue) -> bool {
    let is_array = matches!(stored.plain(), PropertyValue::Array(_));

    is_array && paths.iter().any(|path| matches!(path, [step] if is_wildcard(step)))
}

fn is_wildcard(step: &PropertyStep) -> bool {
    matches!(step, PropertyStep::Name(name) if &**name == "*")
}

fn paths_under_key<'p>(paths: &[PathSteps<'p>], name: &str) -> Vec<PathSteps<'p>> {
    paths_under_step(paths, |step| matches!(step, PropertyStep::Name(step) if **step == *name))
}

fn paths_under_index<'p>(paths: &[PathSteps<'p>], index: usize) -> Vec<PathSteps<'p>> {
    paths_under_step(paths, |step| *step == PropertyStep::Index(index))
}

/// Returns the remainder of each path that starts with this step or a wildcard.
fn paths_under_step<'p>(paths: &[PathSteps<'p>], matches: impl Fn(&PropertyStep) -> bool) -> Vec<PathSteps<'p>> {
    paths
        .iter()
        .filter_map(|path| path.split_first())
        .filter(|(step, _)| is_wildcard(step) || matches(step))
        .map(|(_, rest)| rest)
        .collect()
}

/// Drops ignored paths whose array index is not in the state. Paths to missing object fields remain, to keep them
/// unset.
pub(crate) fn resolvable_paths(ignored: &[PropertyPath], state: &PropertyMap) -> Vec<PropertyPath> {
    ignored
        .iter()
        .filter(|path| match path.steps().split_first() {
            Some((PropertyStep::Name(name), rest)) => &**name == "*" || is_resolvable(state.get(&**name), rest),
            _ => false,
        })
        .cloned()
        .collect()
}

fn is_resolvable(state: Option<&PropertyValue>, steps: &[PropertyStep]) -> bool {
    let Some((step, rest)) = steps.split_first() else { return true };
    match (step, state.map(PropertyValue::plain)) {
        (PropertyStep::Name(name), _) if &**name == "*" => true,
        (PropertyStep::Index(index), Some(PropertyValue::Array(items))) => {
            items.get(*index).is_some_and(|item| is_resolvable(Some(item), rest))
        }
        (PropertyStep::Name(name), Some(PropertyValue::Object(entries))) => is_resolvable(entries.get(&**name), rest),
        (PropertyStep::Name(_), None) => is_resolvable(None, rest),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::changes::tests::{arb_elements, assert_linear, sample_shape};

    fn object(entries: &[(&str, PropertyValue)]) -> PropertyMap {
        entries.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect()
    }

    fn apply_ignored(mut value: PropertyValue, stored: &PropertyValue, path: &str, shape: &Shape) -> PropertyValue {
        let path: PropertyPath = path.parse().unwrap();
        reset_value(&mut value, &with_secret_leaves(stored, false), &[path.steps()], shape);
        value
    }

    fn disk(name: &str, size: f64) -> PropertyValue {
        PropertyValue::Object(object(&[("name", name.into()), ("size", PropertyValue::Number(size))]))
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn features_include_all_matching_elements(
            inputs in arb_elements(),
            stored in arb_elements(),
            path in r"name|tags\.a|rules\[0\]\.zone",
        ) {
            let (shape, path) = (sample_shape(), path.parse::<PropertyPath>().unwrap());
            let candidates = Candidates::new(
                inputs.iter().map(|input| features::input_features(input, &[path.steps()], &shape)),
                stored.iter().map(|stored| features::stored_features(stored, &shape)),
            );
            for (index, input) in inputs.iter().enumerate() {
                let matches = |at: &usize| matches_stored(input, &stored[*at], &[path.steps()], &shape);
                prop_assert!(candidates.of(index).filter(matches).eq((0..stored.len()).filter(matches)));
            }
        }
    }

    #[test]
    fn wildcard_set_paths_scale_linearly() {
        assert_linear("disks", 30, |count| {
            let disks = |size| (0..count).map(move |at| disk(&at.to_string(), size));
            let [value, expected] = [1.0, 2.0].map(|size| PropertyValue::Array(disks(size).collect()));
            let stored = PropertyValue::Array(disks(2.0).rev().collect());
            assert_eq!(apply_ignored(value, &stored, "[\"*\"].size", &Shape::Set(Shape::Dynamic.into())), expected);
        });
    }

    #[test]
    fn ignored_paths_use_stored_values() {
        let tags = |a: &str| PropertyValue::Object(object(&[("a", a.into()), ("b", "same".into())]));
        let stored = PropertyValue::Array(vec![tags("state")]);
        let value = PropertyValue::Array(vec![tags("program")]);
        assert_eq!(apply_ignored(value, &stored, "[\"*\"].a", &Shape::Dynamic), stored);
    }

    #[test]
    fn wildcard_covers_added_and_removed_elements() {
        let roles = |names: &[&str]| PropertyValue::Array(names.iter().map(|name| (*name).into()).collect());

        for shape in [Shape::List(Shape::String.into()), Shape::Set(Shape::String.into())] {
            for stored in [roles(&["a", "b", "c"]), roles(&["a"])] {
                assert_eq!(apply_ignored(roles(&["a", "b"]), &stored, "[\"*\"]", &shape), stored);
            }
        }
    }

    #[test]
    fn drops_ignored_values_missing_from_state() {
        let with_added = PropertyValue::Object(object(&[("added", "x".into())]));
        let without = PropertyValue::Object(PropertyMap::new());
        assert_eq!(apply_ignored(with_added, &without, "added", &Shape::Dynamic), without);
    }

    #[test]
    fn matches_set_elements_by_remaining_fields() {
        let set = Shape::Set(Shape::Dynamic.into());
        let array = |items: &[PropertyValue]| PropertyValue::Array(items.to_vec());
        let stored = array(&[disk("a", 4.0), disk("z", 3.0)]);
        for (program, path, expected) in [
            ([disk("z", 3.0), disk("a", 4.0)], "[\"*\"].size", [disk("z", 3.0), disk("a", 4.0)]),
            ([disk("z", 9.0), disk("a", 9.0)], "[\"*\"].size", [disk("z", 3.0), disk("a", 4.0)]),
            ([disk("z", 9.0), disk("a", 9.0)], "[0].size", [disk("z", 3.0), disk("a", 9.0)]),
            // New elements and elements with an unknown identity have no stored match.
            ([disk("n", 9.0), disk("a", 9.0)], "[\"*\"].size", [disk("n", 9.0), disk("a", 4.0)]),
            // An entirely ignored element keeps the old input.
            ([disk("z", 3.0), disk("n", 9.0)], "[0]", [disk("z", 3.0), disk("n", 9.0)]),
        ] {
            assert_eq!(apply_ignored(array(&program), &stored, path, &set), array(&expected), "{path}");
        }
        // An exact match takes precedence.
        let stored = array(&[disk("a", 4.0), disk("a", 3.0)]);
        let same = array(&[disk("a", 3.0), disk("a", 4.0)]);
        assert_eq!(apply_ignored(same.clone(), &stored, "[\"*\"].size", &set), same);
    }

    #[test]
    fn unchanged_values_preserve_input_secrecy() {
        let value = |v: f64, secret: bool| {
            let number = PropertyValue::Number(v);
            let number = if secret { number.into_secret() } else { number };
            PropertyValue::Object(object(&[("v", number)]))
        };
        let stored = value(1.0, false).into_secret();
        for (program, expected) in [
            (value(1.0, false), value(1.0, false)),
            (value(1.0, true), value(1.0, true)),
            // The state does not record which nested value was secret.
            (value(2.0, false), value(1.0, true)),
        ] {
            assert_eq!(apply_ignored(program, &stored, "v", &Shape::Dynamic), expected);
        }
    }

    #[test]
    fn drops_paths_to_missing_elements() {
        let list = PropertyValue::Array(vec!["a".into()]);
        let state = object(&[("list", list.clone()), ("p", PropertyValue::Object(object(&[("list", list)])))]);
        let paths = ["list[0]", "list[1]", "p.list[1].x", "p.gone", "p[\"list\"][0]", "new", "new[0]", "list[*]", "*"];
        let paths: Vec<PropertyPath> = paths.iter().map(|path| path.parse().unwrap()).collect();
        let leading: Vec<String> = resolvable_paths(&paths, &state).iter().map(ToString::to_string).collect();
        assert_eq!(leading, ["list[0]", "p.gone", "p.list[0]", "new", "list[\"*\"]", "[\"*\"]"]);
    }
}
