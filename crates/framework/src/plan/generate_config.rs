//! Generates a configuration from state.

use denobridge_core::cty::Value;
use denobridge_core::schema::{Attribute, AttributeType, Block, Nesting};

use super::traversal::map_children;

/// Derives a configuration from state by clearing read-only, write-only and optional deprecated attributes.
#[must_use]
pub fn config_of(block: &Block, state: &Value) -> Value {
    let mut config = clear_unconfigurable(&block.attributes, state);

    for nested in &block.blocks {
        let Some(content) = config.attribute(&nested.name) else { continue };
        let content = map_objects(nested.nesting, content, &|object| config_of(&nested.block, object));
        config = config.with_attribute(nested.name.clone(), content);
    }

    config
}

fn clear_unconfigurable(attributes: &[Attribute], object: &Value) -> Value {
    let mut object = object.clone();
    // A null or unknown object has no attributes to clear.
    if object.as_entries().is_none() {
        return object;
    }

    for attribute in attributes {
        let Some(value) = object.attribute(&attribute.name) else { continue };

        // Users cannot set read-only attributes, and state holds no write-only values. A deprecated attribute stays
        // only if the configuration would be invalid without it.
        let read_only = attribute.computed && !attribute.optional && !attribute.required;
        let omitted = read_only || attribute.write_only || (attribute.deprecation.is_some() && !attribute.required);

        let value = if omitted {
            Value::null(attribute.implied_type())
        } else if let AttributeType::Nested(nested) = &attribute.ty {
            map_objects(nested.nesting, value, &|object| clear_unconfigurable(&nested.attributes, object))
        } else {
            continue;
        };
        object = object.with_attribute(attribute.name.clone(), value);
    }

    object
}

fn map_objects(nesting: Nesting, value: &Value, change: &dyn Fn(&Value) -> Value) -> Value {
    match nesting {
        Nesting::Single | Nesting::Group => change(value),
        _ => map_children(value, |_, child| change(child)),
    }
}
