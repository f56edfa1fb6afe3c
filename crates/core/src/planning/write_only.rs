//! Write-only attributes: given to the provider in the configuration, null everywhere else.

use std::sync::Arc;

use super::compare::{keyed_elements, with_elements};
use crate::cty::{Path, Value};
use crate::schema::{Attribute, AttributeType, Block, NestedObject, Nesting};

/// Returns the paths of all write-only attributes in `value`.
#[must_use]
pub fn write_only_paths(block: &Block, value: &Value) -> Vec<Path> {
    let mut paths = Vec::new();
    collect_block_paths(block, value, &mut Path::root(), &mut paths);
    paths
}

fn collect_block_paths(block: &Block, value: &Value, path: &mut Path, paths: &mut Vec<Path>) {
    collect_attribute_paths(&block.attributes, value, path, paths);

    for nested in &block.blocks {
        let Some(content) = value.attribute(&nested.name) else { continue };

        path.push(crate::cty::PathStep::Attribute(Arc::clone(&nested.name)));
        for_each_object(nested.nesting, content, path, &mut |object, path| {
            collect_block_paths(&nested.block, object, path, paths)
        });
        path.pop();
    }
}

fn collect_attribute_paths(attributes: &[Attribute], object: &Value, path: &mut Path, paths: &mut Vec<Path>) {
    for attribute in attributes {
        let Some(value) = object.attribute(&attribute.name) else { continue };

        path.push(crate::cty::PathStep::Attribute(Arc::clone(&attribute.name)));
        if attribute.write_only {
            paths.push(path.clone());
        } else if let AttributeType::Nested(nested) = &attribute.ty {
            for_each_object(nested.nesting, value, path, &mut |object, path| {
                collect_attribute_paths(&nested.attributes, object, path, paths);
            });
        }
        path.pop();
    }
}

fn for_each_object(nesting: Nesting, value: &Value, path: &mut Path, visit: &mut impl FnMut(&Value, &mut Path)) {
    match nesting {
        Nesting::Single | Nesting::Group => visit(value, path),
        Nesting::List | Nesting::Set | Nesting::Map => {
            for (step, element) in keyed_elements(value) {
                path.push(step);
                visit(element, path);
                path.pop();
            }
        }
    }
}

/// Sets all write-only attributes to null for plan and state. Existing nulls are preserved, because OpenTofu rejects a
/// plan that changes their type.
#[must_use]
pub fn write_only_nulled(block: &Block, value: &Value) -> Value {
    let mut result = nullify_attributes(&block.attributes, value);
    for nested in &block.blocks {
        let Some(content) = result.attribute(&nested.name) else { continue };
        let nulled = map_objects(nested.nesting, content, |object| write_only_nulled(&nested.block, object));
        result = result.with_attribute(Arc::clone(&nested.name), nulled);
    }

    result
}

fn nullify_attributes(attributes: &[Attribute], object: &Value) -> Value {
    let mut result = object.clone();
    for attribute in attributes {
        let Some(value) = result.attribute(&attribute.name) else { continue };
        if attribute.write_only && value.is_null() {
            continue;
        }

        let nulled = if attribute.write_only {
            Value::null(attribute.implied_type())
        } else if let AttributeType::Nested(nested) = &attribute.ty {
            nullify_nested(nested, value)
        } else {
            continue;
        };
        result = result.with_attribute(Arc::clone(&attribute.name), nulled);
    }

    result
}

fn nullify_nested(nested: &NestedObject, value: &Value) -> Value {
    map_objects(nested.nesting, value, |object| nullify_attributes(&nested.attributes, object))
}

fn map_objects(nesting: Nesting, value: &Value, change: impl Fn(&Value) -> Value) -> Value {
    match nesting {
        Nesting::Single | Nesting::Group => change(value),
        Nesting::List | Nesting::Set | Nesting::Map => with_elements(value, value.children().map(change).collect()),
    }
}
