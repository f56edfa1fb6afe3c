//! Finds the elements of a result that may be compatible with a planned element.

use rustc_hash::FxHashSet;

use super::{ContentKey, children_with_positions};
use crate::cty::{Type, Value, ValueKind};
use crate::matching::{Candidates, Features, Position};
use crate::planning::compare::get_field;
use crate::schema::{Block, NestedBlock, Nesting};

/// Finds the actual elements that may be compatible with each planned element.
///
/// For a set of blocks, `block` is the schema of the elements.
pub(in crate::planning) fn compatible_candidates(
    block: Option<&Block>,
    planned: &[&Value],
    actual: &[&Value],
) -> Candidates {
    // Visit the actual elements first, since they determine which positions the planned elements must skip.
    let mut collector = FeatureCollector::default();
    let subjects: Vec<_> = actual.iter().map(|element| collector.element_features(block, element)).collect();

    collector.is_plan = true;
    let patterns = planned.iter().map(|element| collector.element_features(block, element));
    Candidates::new(patterns, subjects.into_iter())
}

#[derive(Default)]
struct FeatureCollector {
    is_plan: bool,
    /// The positions that cannot be compared in at least one actual element. Planned elements get no features there.
    unchecked: FxHashSet<Position>,
    features: Features,
}

impl FeatureCollector {
    fn element_features(&mut self, block: Option<&Block>, element: &Value) -> Features {
        match block {
            Some(block) => self.visit_block(block, element, Position::ROOT),
            None => self.visit_value(element, Position::ROOT),
        }
        std::mem::take(&mut self.features)
    }

    fn visit_block(&mut self, block: &Block, object: &Value, position: Position) {
        self.features.add(position, object.is_null());
        if object.is_null() {
            return;
        }

        for attribute in &block.attributes {
            let value = get_field(object, &attribute.name, || attribute.implied_type());
            self.visit_value(&value, position.child(&attribute.name));
        }

        for nested in &block.blocks {
            let value = get_field(object, &nested.name, || nested.implied_type());
            self.visit_nested_block(nested, &value, position.child(&nested.name));
        }
    }

    fn visit_nested_block(&mut self, nested: &NestedBlock, value: &Value, position: Position) {
        if self.is_plan && (!value.is_known() || self.unchecked.contains(&position)) {
            return;
        }

        match (nested.nesting, value.kind()) {
            (Nesting::Single | Nesting::Group, _) => self.visit_block(&nested.block, value, position),
            (Nesting::List, ValueKind::List(..) | ValueKind::Tuple(_)) | (Nesting::Set, ValueKind::Set(..)) => {
                // Set elements can merge once they are known, so record only whether a set is empty.
                let length = value.children().count();
                self.features.add(position, if nested.nesting == Nesting::Set { length.min(1) } else { length });

                for (child_position, object) in children_with_positions(value, position) {
                    self.visit_block(&nested.block, object, child_position);
                }
            }
            _ if self.is_plan => {}
            // Terraform accepts null and unknown collections of blocks, and maps of blocks whose keys changed.
            _ => {
                self.unchecked.insert(position);
            }
        }
    }

    fn visit_value(&mut self, value: &Value, position: Position) {
        match value.kind() {
            // A planned value that is not final may differ from the actual value, so it must not become a feature.
            ValueKind::Unknown(..) | ValueKind::Null(Type::Dynamic) if self.is_plan => {}
            ValueKind::Set(ty, _) if self.is_plan && (ty.has_dynamic() || !value.is_wholly_known()) => {}
            ValueKind::List(..) | ValueKind::Tuple(_) | ValueKind::Map(..) | ValueKind::Object(_) => {
                self.features.add(position, ("length", value.children().count()));
            }
            _ => self.features.add(position, ContentKey(value)),
        }

        for (child_position, child) in children_with_positions(value, position) {
            self.visit_value(child, child_position);
        }
    }
}
