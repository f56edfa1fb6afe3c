//! Rewrites Pulumi's unknown values to look like the unknown values that Terraform sends to providers.
//!
//! In Pulumi any value can be unknown, and an unknown has no type. In Terraform a block is never unknown inside a known
//! collection, and most unknowns have a type.

use std::sync::Arc;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Type, Value, ValueKind};
use denobridge_core::schema::{Block, NestedBlock, Nesting};
use denobridge_sdk_gen::ObjectNames;

use crate::property_value::{PropertyMap, PropertyValue};

/// Replaces each unknown block with a known block whose arguments are unknown, as a `dynamic` block produces.
pub(crate) fn expand_unknown_blocks(block: &Block, value: &Value) -> Value {
    if value.is_wholly_known() {
        return value.clone();
    }

    if !value.is_known() {
        let attributes = block.attributes.iter().map(|attribute| {
            let ty = attribute.implied_type();
            // A configuration cannot set an output-only attribute, so that attribute must be null.
            let is_input = attribute.required || attribute.optional;
            let placeholder = if is_input { Value::unknown(ty) } else { Value::null(ty) };
            (Arc::clone(&attribute.name), placeholder)
        });
        let blocks =
            block.blocks.iter().map(|nested| (Arc::clone(&nested.name), Value::unknown(nested.implied_type())));

        // The object is now known, so the recursive call goes on to expand its nested blocks.
        let object = Value::object(attributes.chain(blocks)).with_marks(value.marks());
        return expand_unknown_blocks(block, &object);
    }

    let mut object = value.clone();
    for nested in &block.blocks {
        if let Some(blocks) = value.attribute(&nested.name) {
            object = object.with_attribute(Arc::clone(&nested.name), expand_nested_block(nested, blocks));
        }
    }
    object
}

/// Replaces each single-block list whose input is unknown with an unknown list, as the Go bridge does.
///
/// This stops SDKv2 from planning a replacement because of the arguments inside the block.
pub(crate) fn collapse_unknown_blocks(mut config: Value, inputs: &PropertyMap, fields: &ObjectNames) -> Value {
    for field in fields.fields().filter(|field| field.flattened) {
        let is_unknown = matches!(inputs.get(&*field.pulumi), Some(PropertyValue::Unknown));
        // An unknown input only has a known configuration if `ignoreChanges` substituted the stored value.
        let is_ignored = config.attribute(&field.terraform).is_some_and(Value::is_wholly_known);
        if is_unknown && !is_ignored {
            config = config.with_attribute(Arc::clone(&field.terraform), Value::unknown(field.ty.clone()));
        }
    }
    config
}

fn expand_nested_block(nested: &NestedBlock, value: &Value) -> Value {
    match nested.nesting {
        // SDKv2 accepts an unknown `timeouts` block, but not unknown durations inside it.
        Nesting::Single if &*nested.name == "timeouts" => value.clone(),
        Nesting::Single | Nesting::Group => expand_unknown_blocks(&nested.block, value),
        _ => map_children(value, |element| expand_unknown_blocks(&nested.block, element)),
    }
}

/// Returns `true` if a diagnostic refers to a block whose presence or count is unknown. Some providers report errors
/// for such blocks.
pub(crate) fn refers_to_unknown_blocks(block: &Block, config: &Value, diagnostic: &Diagnostic) -> bool {
    let nested = diagnostic.attribute.first_attribute().and_then(|name| block.nested_block(name));
    nested.is_some_and(|nested| has_unknown_blocks(nested, config))
}

/// Returns the top-level blocks whose number is unknown.
pub(crate) fn blocks_with_unknown_count<'b>(block: &'b Block, config: &Value) -> impl Iterator<Item = &'b NestedBlock> {
    block
        .blocks
        .iter()
        .filter(|nested| nested.nesting != Nesting::Single)
        .filter(|nested| config.attribute(&nested.name).is_some_and(|blocks| !blocks.is_known()))
}

fn has_unknown_blocks(nested: &NestedBlock, parent: &Value) -> bool {
    let Some(value) = parent.attribute(&nested.name) else { return false };

    let is_affected = |object: &Value| {
        // `expand_unknown_blocks` turns an unknown block into one that has only null and unknown values.
        let is_expanded =
            !object.is_wholly_known() && object.children().all(|part| part.is_null() || !part.is_wholly_known());
        is_expanded || nested.block.blocks.iter().any(|inner| has_unknown_blocks(inner, object))
    };

    match nested.nesting {
        Nesting::Single | Nesting::Group => is_affected(value),
        _ => !value.is_known() || value.children().any(is_affected),
    }
}

/// Returns the configurations to try, in order, if the provider rejects an untyped unknown inside a dynamic value.
///
/// The first assumes that the unknown has the type of its siblings. The second makes the enclosing value unknown.
pub(crate) fn fallback_configs(block: &Block, config: &Value) -> Vec<Value> {
    let ty = block.implied_type();
    let mut fallbacks = vec![
        rewrite_dynamic_values(config, &ty, infer_types_from_siblings),
        rewrite_dynamic_values(config, &ty, widen_unknowns),
    ];
    fallbacks.retain(|fallback| fallback != config);
    fallbacks
}

fn rewrite_dynamic_values(value: &Value, ty: &Type, rewrite: fn(&Value) -> Value) -> Value {
    match ty {
        Type::Dynamic => rewrite(value),
        Type::Object(object) => {
            let mut result = value.clone();
            for (name, ty) in object.attributes.iter() {
                if let Some(attribute) = value.attribute(name) {
                    result = result.with_attribute(Arc::clone(name), rewrite_dynamic_values(attribute, ty, rewrite));
                }
            }
            result
        }
        _ => value.clone(),
    }
}

fn is_untyped_unknown(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::Unknown(Type::Dynamic, _))
}

fn infer_types_from_siblings(value: &Value) -> Value {
    // Only infer a type if all known, non-null siblings agree on it.
    let mut types = value.children().filter(|child| child.is_wholly_known() && !child.is_null()).map(Value::ty);
    let common = types.next().filter(|first| types.all(|ty| ty == *first));

    map_children(value, |part| match &common {
        Some(ty) if is_untyped_unknown(part) => Value::unknown(ty.clone()).with_marks(part.marks()),
        _ => infer_types_from_siblings(part),
    })
}

fn widen_unknowns(value: &Value) -> Value {
    if value.children().any(is_untyped_unknown) {
        Value::unknown(Type::Dynamic).with_marks(value.marks_deep())
    } else {
        map_children(value, widen_unknowns)
    }
}

fn map_children(value: &Value, map: impl Fn(&Value) -> Value) -> Value {
    let mapped = match value.kind() {
        ValueKind::List(ty, items) => Value::list(ty.clone(), items.iter().map(map)),
        ValueKind::Set(ty, items) => Value::set(ty.clone(), items.iter().map(map)),
        ValueKind::Tuple(items) => Value::tuple(items.iter().map(map)),
        ValueKind::Map(ty, entries) => Value::map(ty.clone(), entries.iter().map(|(key, part)| (key, map(part)))),
        ValueKind::Object(entries) => Value::object(entries.iter().map(|(key, part)| (Arc::clone(key), map(part)))),
        _ => return value.clone(),
    };
    mapped.with_marks(value.marks())
}
