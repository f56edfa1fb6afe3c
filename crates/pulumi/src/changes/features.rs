//! Extracts the features of set elements, which [`denobridge_core::matching`] uses to find candidates for pairing.

use denobridge_core::matching::{Features, Position};
use denobridge_sdk_gen::Shape;

use super::matching::{array_items, is_zero, object_entry, object_names, scalar_to_string};
use super::pairing::Pairing;
use crate::property_value::PropertyValue;
use crate::translate::outputs::element_shape;

/// A value without its children.
#[derive(Hash)]
enum ValueSummary {
    /// Absent, or any spelling of a zero value.
    Blank,
    Scalar(String),
    Array(usize),
    Other,
}

fn summarize(value: Option<&PropertyValue>, shape: &Shape) -> ValueSummary {
    match value.map(PropertyValue::plain) {
        None | Some(PropertyValue::Null) => ValueSummary::Blank,
        Some(PropertyValue::Array(items)) if items.is_empty() => ValueSummary::Blank,
        Some(PropertyValue::Array(items)) => ValueSummary::Array(items.len()),
        // Treat every map as blank: a state may omit blank entries, so an empty map can match a non-empty one.
        Some(PropertyValue::Object(_)) if object_names(shape).is_none() => ValueSummary::Blank,
        Some(value) => match scalar_to_string(value) {
            Some(text) if matches!(text.as_str(), "" | "0" | "-0" | "false") => ValueSummary::Blank,
            Some(text) => ValueSummary::Scalar(text),
            None => ValueSummary::Other,
        },
    }
}

/// Returns the position of an element in an array of this shape.
pub(crate) fn element_position(array: Position, shape: &Shape, index: usize) -> Position {
    if matches!(shape, Shape::Set(_)) { array.any_element() } else { array.child(index) }
}

/// The two sides of [`state_matches_input`](super::state_matches_input).
#[derive(Clone, Copy, PartialEq)]
pub(super) enum MatchSide {
    State,
    Input,
}

/// Returns the features for matching states to inputs. A state has all features of an input that it satisfies.
pub(super) fn input_match_features(side: MatchSide, value: &PropertyValue, shape: &Shape) -> Features {
    Features::of(|features| add_input_features(side, Some(value), shape, Position::ROOT, features))
}

fn add_input_features(
    side: MatchSide,
    value: Option<&PropertyValue>,
    shape: &Shape,
    at: Position,
    features: &mut Features,
) {
    use PropertyValue::{Array, Asset, Null, Object};

    match (value.map(PropertyValue::plain), object_names(shape)) {
        // An unset input or an asset matches any state, so it requires no features.
        (None | Some(Null | Asset(_)), _) if side == MatchSide::Input => return,
        (Some(Object(entries)), Some(names)) => {
            // Write-only values never reach the state.
            for field in names.fields().filter(|field| !field.write_only) {
                let value = entries.get(&*field.pulumi);
                add_input_features(side, value, &field.shape, at.child(&field.pulumi), features);
            }
        }
        (Some(Object(entries)), None) => {
            let element = element_shape(shape, 0);
            for (key, value) in entries {
                // The state may omit a blank map entry, so the input must not require that entry.
                if side == MatchSide::State || !is_zero(value, element) {
                    add_input_features(side, Some(value), element, at.child(key), features);
                }
            }
        }
        (Some(Array(items)), _) => {
            for (index, item) in items.iter().enumerate() {
                let position = element_position(at, shape, index);
                add_input_features(side, Some(item), element_shape(shape, index), position, features);
            }
        }
        _ => {}
    }

    features.add(at, summarize(value, shape));
}

/// Returns the features for matching planned values to prior values.
///
/// A prior value has all features of a planned value that leaves it unchanged. Only the planned value has an `input`.
pub(super) fn unchanged_features(value: &PropertyValue, input: Option<&PropertyValue>, shape: &Shape) -> Features {
    Features::of(|features| add_stable_features(value, input, shape, Position::ROOT, features))
}

fn add_stable_features(
    value: &PropertyValue,
    input: Option<&PropertyValue>,
    shape: &Shape,
    at: Position,
    features: &mut Features,
) {
    use PropertyValue::{Array, Object, Unknown};

    match (value, object_names(shape)) {
        // A block whose input is unknown may change, so it matches no prior value.
        (Object(_), Some(_)) if matches!(input, Some(Unknown)) => features.match_nothing(),
        (Object(entries), Some(names)) => {
            for field in names.fields().filter(|field| field.is_input()) {
                let input = object_entry(input, &field.pulumi).filter(|input| !input.is_null());
                match entries.get(&*field.pulumi) {
                    // An unknown field is a change if the program sets it. Otherwise, it is only computed again.
                    Some(Unknown) if input.is_some() => features.match_nothing(),
                    Some(Unknown) => {}
                    Some(value) => add_stable_features(value, input, &field.shape, at.child(&field.pulumi), features),
                    None => features.add(at.child(&field.pulumi), ValueSummary::Blank),
                }
            }
        }
        (Array(elements), Some(_)) => {
            let element = element_shape(shape, 0);
            let inputs = array_items(input);
            let sources: Vec<_> = match shape {
                // Inputs only matter where the plan is unknown.
                Shape::Set(_) if !value.contains_unknown() => vec![None; elements.len()],
                Shape::Set(_) => Pairing::with_similar_inputs(elements, inputs, element).partners,
                _ => (0..elements.len()).map(Some).collect(),
            };

            for (index, (item, source)) in elements.iter().zip(sources).enumerate() {
                let input = source.and_then(|source| inputs.get(source));
                add_stable_features(item, input, element, element_position(at, shape, index), features);
            }
        }
        // Any other value must equal the prior one, so all of its features count.
        _ => return add_input_features(MatchSide::State, Some(value), shape, at, features),
    }

    features.add(at, summarize(Some(value), shape));
}
