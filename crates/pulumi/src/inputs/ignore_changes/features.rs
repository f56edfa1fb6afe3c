//! Extracts the features of set elements for [`denobridge_core::matching`].
//!
//! If [`matches_stored`](super::matches_stored) accepts a pair, the stored element has every feature of the input.

use denobridge_core::matching::{Features, Position};
use denobridge_sdk_gen::Shape;

use super::{
    EntrySchema, PathSteps, entry_schema, is_empty, paths_under_index, paths_under_key, primitive_to_string,
    selects_all,
};
use crate::changes::element_position;
use crate::property_value::PropertyValue;
use crate::translate::outputs::element_shape;

/// Returns the features of an input outside the ignored `paths`.
pub(super) fn input_features(value: &PropertyValue, paths: &[PathSteps<'_>], shape: &Shape) -> Features {
    Features::of(|features| FeatureCollector { is_input: true, features }.add(value, paths, shape, Position::ROOT))
}

pub(super) fn stored_features(value: &PropertyValue, shape: &Shape) -> Features {
    Features::of(|features| FeatureCollector { is_input: false, features }.add(value, &[], shape, Position::ROOT))
}

struct FeatureCollector<'f> {
    is_input: bool,
    features: &'f mut Features,
}

impl FeatureCollector<'_> {
    fn add(&mut self, value: &PropertyValue, paths: &[PathSteps<'_>], shape: &Shape, at: Position) {
        // An ignored or null input matches any stored value, so it requires no features.
        if self.is_input && (selects_all(paths) || value.is_null()) {
            return;
        }

        match (value.plain(), shape) {
            // A flattened list or set is represented by its single element.
            (PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
                self.add(value, paths, element, at);
            }
            (PropertyValue::Object(entries), _) => {
                let schema = entry_schema(shape);
                for (name, value) in entries {
                    // The state may omit an empty map entry, so the input must not require that entry.
                    let is_empty_map_entry = matches!(schema, EntrySchema::All(_)) && is_empty(value);
                    if self.is_input && is_empty_map_entry {
                        continue;
                    }
                    if let Some(shape) = schema.shape(name) {
                        self.add(value, &paths_under_key(paths, name), shape, at.child(name.as_str()));
                    }
                }

                // A field that the state omits matches an empty input.
                if !self.is_input
                    && let EntrySchema::Fields(names) = schema
                {
                    for field in names.fields().filter(|field| !entries.contains_key(&*field.pulumi)) {
                        self.features.add(at.child(&*field.pulumi), None::<String>);
                    }
                }
            }
            (PropertyValue::Array(items), _) if !items.is_empty() => {
                self.features.add(at, ("length", items.len()));
                for (index, item) in items.iter().enumerate() {
                    let position = element_position(at, shape, index);
                    self.add(item, &paths_under_index(paths, index), element_shape(shape, index), position);
                }
            }
            _ => self.features.add(at, primitive_to_string(value)),
        }
    }
}
