//! Checks that values match their schema's type.

use std::sync::Arc;

use super::compare::keyed_elements;
use crate::cty::{Path, PathStep, Type, Value, ValueKind};
use crate::schema::{Block, NestedBlock, Nesting};

/// A type mismatch at one path.
pub(super) struct Mismatch {
    pub(super) path: Path,
    pub(super) message: String,
}

/// Returns all mismatches between `value` and `block`. Null matches every block.
pub(super) fn block_mismatches(block: &Block, value: &Value) -> Vec<Mismatch> {
    let mut collector = MismatchCollector { path: Path::root(), mismatches: Vec::new() };
    if !value.is_null() {
        collector.check_block(block, value);
    }
    collector.mismatches
}

/// Returns all mismatches between `value` and `expected`.
pub(super) fn type_mismatches(value: &Value, expected: &Type) -> Vec<Mismatch> {
    let mut collector = MismatchCollector { path: Path::root(), mismatches: Vec::new() };
    if !value.is_null() {
        collector.check_value(value, expected);
    }
    collector.mismatches
}

struct MismatchCollector {
    path: Path,
    mismatches: Vec<Mismatch>,
}

impl MismatchCollector {
    fn add(&mut self, message: String) {
        self.mismatches.push(Mismatch { path: self.path.clone(), message });
    }

    fn with_step(&mut self, step: PathStep, check: impl FnOnce(&mut Self)) {
        self.path.push(step);
        check(self);
        self.path.pop();
    }

    fn check_block(&mut self, block: &Block, value: &Value) {
        let attributes = match value.kind() {
            ValueKind::Null(ty) | ValueKind::Unknown(ty, _) => return self.check_type(ty, &block.implied_type()),
            ValueKind::Object(attributes) => attributes,
            _ => return self.add(format!("an object is required, but received {}", value.ty())),
        };

        for attribute in &block.attributes {
            let Some(value) = attributes.get(&attribute.name) else {
                self.add(format!("missing attribute {:?}", attribute.name));
                continue;
            };

            let step = PathStep::Attribute(Arc::clone(&attribute.name));
            self.with_step(step, |collector| collector.check_value(value, &attribute.implied_type()));
        }

        for nested in &block.blocks {
            let Some(value) = attributes.get(&nested.name) else {
                self.add(format!("missing attribute {:?}", nested.name));
                continue;
            };

            let step = PathStep::Attribute(Arc::clone(&nested.name));
            self.with_step(step, |collector| collector.check_nested_block(nested, value));
        }

        for name in attributes.keys() {
            if block.attribute(name).is_none() && block.nested_block(name).is_none() {
                self.add(format!("unsupported attribute {name:?}"));
            }
        }
    }

    fn check_nested_block(&mut self, nested: &NestedBlock, value: &Value) {
        // Blocks with dynamic attributes are represented as a tuple or object instead of a list or map.
        let is_dynamic = || nested.block.implied_type().has_dynamic();
        let matches_nesting = match (nested.nesting, value.kind()) {
            (_, ValueKind::Null(ty) | ValueKind::Unknown(ty, _)) => return self.check_type(ty, &nested.implied_type()),
            (Nesting::Single | Nesting::Group, _) => return self.check_block(&nested.block, value),
            (Nesting::Set, ValueKind::Set(..)) => true,
            (Nesting::List, ValueKind::List(..)) | (Nesting::Map, ValueKind::Map(..)) => !is_dynamic(),
            (Nesting::List, ValueKind::Tuple(_)) | (Nesting::Map, ValueKind::Object(_)) => is_dynamic(),
            _ => false,
        };

        if !matches_nesting {
            let expected = match nested.nesting {
                Nesting::Set => "a set",
                Nesting::Map => "a map",
                _ => "a list",
            };
            return self.add(format!("{expected} of nested blocks is required, but received {}", value.ty()));
        }

        for (step, element) in keyed_elements(value) {
            self.with_step(step, |collector| collector.check_block(&nested.block, element));
        }
    }

    fn check_value(&mut self, value: &Value, expected: &Type) {
        match (value.kind(), expected) {
            (_, Type::Dynamic) => {}
            (ValueKind::Null(ty) | ValueKind::Unknown(ty, _), _) => self.check_type(ty, expected),
            (ValueKind::List(..), Type::List(element))
            | (ValueKind::Set(..), Type::Set(element))
            | (ValueKind::Map(..), Type::Map(element)) => {
                let items = keyed_elements(value);
                // An empty collection has no elements to check, but its element type can still be invalid.
                if items.is_empty() {
                    return self.check_type(&value.ty(), expected);
                }

                for (step, item) in items {
                    self.with_step(step, |collector| collector.check_value(item, element));
                }
            }
            (ValueKind::Tuple(items), Type::Tuple(types)) if items.len() == types.len() => {
                for ((step, item), ty) in keyed_elements(value).into_iter().zip(types.iter()) {
                    self.with_step(step, |collector| collector.check_value(item, ty));
                }
            }
            (ValueKind::Object(attributes), Type::Object(object)) => {
                for (name, ty) in &object.attributes {
                    let Some(attribute) = attributes.get(name) else {
                        self.add(format!("missing attribute {name:?}"));
                        continue;
                    };

                    let step = PathStep::Attribute(Arc::clone(name));
                    self.with_step(step, |collector| collector.check_value(attribute, ty));
                }

                for name in attributes.keys().filter(|name| !object.attributes.contains_key(*name)) {
                    self.add(format!("unsupported attribute {name:?}"));
                }
            }
            // For primitives and mismatched kinds, compare the types as a whole.
            _ => self.check_type(&value.ty(), expected),
        }
    }

    fn check_type(&mut self, actual: &Type, expected: &Type) {
        if !type_conforms(actual, expected) {
            self.add(format!("{expected} is required, but received {actual}"));
        }
    }
}

/// Returns `true` if every value of type `actual` is a value of type `expected`.
pub(super) fn type_conforms(actual: &Type, expected: &Type) -> bool {
    match (actual, expected) {
        (_, Type::Dynamic) => true,
        (Type::List(actual), Type::List(expected))
        | (Type::Set(actual), Type::Set(expected))
        | (Type::Map(actual), Type::Map(expected)) => type_conforms(actual, expected),
        (Type::Tuple(actual), Type::Tuple(expected)) => {
            actual.len() == expected.len()
                && actual.iter().zip(expected.iter()).all(|(actual, expected)| type_conforms(actual, expected))
        }
        (Type::Object(actual), Type::Object(expected)) => {
            actual.attributes.len() == expected.attributes.len()
                && actual.attributes.iter().zip(&expected.attributes).all(
                    |((actual_name, actual), (expected_name, expected))| {
                        actual_name == expected_name && type_conforms(actual, expected)
                    },
                )
        }
        (actual, expected) => actual == expected,
    }
}
