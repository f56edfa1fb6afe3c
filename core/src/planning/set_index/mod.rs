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
        std::mem::discriminant(self.0.kind()).hash(state);
        match self.0.kind() {
            ValueKind::Null(_) | ValueKind::Unknown(..) => {}
            ValueKind::Bool(value) => value.hash(state),
            ValueKind::Number(number) => number.hash(state),
            ValueKind::String(string) => string.hash(state),
            // Refinements affect the order of a set, so the hash must not depend on that order.
            _ => {
                let hashes = children_with_positions(self.0, Position::ROOT)
                    .map(|(position, child)| FxBuildHasher.hash_one((position, ContentKey(child))));
                let mut hashes: Vec<_> = hashes.collect();
                hashes.sort_unstable();
                hashes.hash(state);
            }
        }
    }
}

/// The children of the value at a position, with their own positions.
fn children_with_positions(value: &Value, at: Position) -> impl Iterator<Item = (Position, &Value)> {
    let is_set = matches!(value.kind(), ValueKind::Set(..));
    let items = value.as_elements().unwrap_or_default().iter().enumerate();
    let items = items.map(move |(index, item)| (if is_set { at.any_element() } else { at.child(index) }, item));
    items.chain(value.as_entries().into_iter().flatten().map(move |(key, entry)| (at.child(key), entry)))
}
