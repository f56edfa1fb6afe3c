//! Describes set elements to [`crate::matching`], so that the planning rules compare only those that may correspond.

mod compatible;
mod prior;

use std::hash::{BuildHasher, Hash, Hasher};

pub(super) use compatible::compatible_candidates;
pub(super) use prior::prior_candidates;
use rustc_hash::FxBuildHasher;

use crate::cty::{Value, ValueKind};
use crate::matching::Position;

/// Hashes a value without its marks, types and refinements.
struct ContentKey<'v>(&'v Value);

impl Hash for ContentKey<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self(value) = self;
        std::mem::discriminant(value.kind()).hash(state);

        match value.kind() {
            ValueKind::Null(_) | ValueKind::Unknown(..) => {}
            ValueKind::Bool(value) => value.hash(state),
            ValueKind::Number(number) => number.hash(state),
            ValueKind::String(string) => string.hash(state),
            // Refinements affect the order of a set, so the hash must not depend on that order.
            _ => {
                let mut hashes: Vec<_> = children_with_positions(value, Position::ROOT)
                    .map(|(position, child)| FxBuildHasher.hash_one((position, ContentKey(child))))
                    .collect();
                hashes.sort_unstable();
                hashes.hash(state);
            }
        }
    }
}

/// Iterates over the children of `value`, each with its position below `parent`.
fn children_with_positions(value: &Value, parent: Position) -> impl Iterator<Item = (Position, &Value)> {
    let is_set = matches!(value.kind(), ValueKind::Set(..));
    let items = value.as_elements().unwrap_or_default().iter().enumerate().map(move |(index, item)| {
        let position = if is_set { parent.any_element() } else { parent.child(index) };
        (position, item)
    });

    let entries = value.as_entries().into_iter().flatten().map(move |(key, entry)| (parent.child(key), entry));
    items.chain(entries)
}
