//! Empty block values: null attributes and no nested blocks.

use std::sync::Arc;

use super::compare::{keyed_elements, with_elements};
use crate::cty::{Type, Value};
use crate::schema::{Block, NestedBlock, Nesting};

/// Returns the value of an empty block.
///
/// Repeated nested blocks become empty collections, a single block becomes null, and a group becomes an empty block.
#[must_use]
pub fn empty_block(block: &Block) -> Value {
    let attributes =
        block.attributes.iter().map(|attribute| (Arc::clone(&attribute.name), Value::null(attribute.implied_type())));
    let blocks = block.blocks.iter().map(|nested| (Arc::clone(&nested.name), empty_nested_block(nested)));
    Value::object(attributes.chain(blocks))
}

/// Returns the value of an omitted nested block.
pub(super) fn empty_nested_block(nested: &NestedBlock) -> Value {
    let content = nested.block.implied_type();
    match nested.nesting {
        Nesting::Single => Value::null(content),
        Nesting::Group => empty_block(&nested.block),
        Nesting::Set => Value::set(content, []),
        // Blocks with dynamic attributes can differ in type, so they need a tuple or object instead of a list or map.
        Nesting::List if content.has_dynamic() => Value::tuple([]),
        Nesting::List => Value::list(content, []),
        Nesting::Map if content.has_dynamic() => Value::object::<Arc<str>>([]),
        Nesting::Map => Value::map::<Arc<str>>(content, []),
    }
}

/// Sets omitted computed blocks to null instead of empty, which allows the provider to set them (protocol 6.11).
#[must_use]
pub fn unset_computed_blocks(block: &Block, config: &Value) -> Value {
    if !has_computed_blocks(block) || config.is_null() || !config.is_known() {
        return config.clone();
    }

    let mut config = config.clone();
    for nested in &block.blocks {
        let Some(value) = config.attribute(&nested.name).cloned() else { continue };
        if value.is_null() || !value.is_known() {
            continue;
        }

        let value = if matches!(nested.nesting, Nesting::Single | Nesting::Group) {
            unset_computed_blocks(&nested.block, &value)
        } else if !keyed_elements(&value).is_empty() {
            // The configured blocks stay, but may omit computed blocks of their own.
            let elements = value.children().map(|element| unset_computed_blocks(&nested.block, element)).collect();
            with_elements(&value, elements)
        } else if nested.block.computed {
            // An empty collection means that the configuration omits the block.
            Value::null(concrete_block_type(&value, nested))
        } else {
            value
        };
        config = config.with_attribute(Arc::clone(&nested.name), value);
    }

    config
}

fn concrete_block_type(value: &Value, nested: &NestedBlock) -> Type {
    // Use the schema's type if it is concrete. Blocks with dynamic attributes are typed by their value.
    match nested.implied_type() {
        Type::Dynamic => value.ty(),
        ty => ty,
    }
}

fn has_computed_blocks(block: &Block) -> bool {
    block.blocks.iter().any(|nested| nested.block.computed || has_computed_blocks(&nested.block))
}
