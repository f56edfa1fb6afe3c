//! Approximates a plan without calling the provider.

use std::sync::Arc;

use super::compare::with_elements;
use crate::cty::Value;
use crate::schema::{Attribute, AttributeType, Block, NestedObject, Nesting};

/// Marks every null computed attribute as unknown. Use this to plan when the provider cannot be called.
#[must_use]
pub fn computed_unknown(block: &Block, value: &Value) -> Value {
    if value.is_null() || !value.is_known() {
        return value.clone();
    }

    let mut planned = plan_attributes(&block.attributes, value);
    for nested in &block.blocks {
        let Some(content) = planned.attribute(&nested.name) else { continue };
        let computed = map_objects(nested.nesting, content, |object| computed_unknown(&nested.block, object));
        planned = planned.with_attribute(Arc::clone(&nested.name), computed);
    }

    planned
}

fn plan_attributes(attributes: &[Attribute], object: &Value) -> Value {
    let mut planned = object.clone();
    for attribute in attributes {
        let Some(value) = planned.attribute(&attribute.name) else { continue };

        let computed = if attribute.computed && value.is_null() {
            Value::unknown(attribute.implied_type())
        } else if let AttributeType::Nested(nested) = &attribute.ty {
            plan_nested(nested, value)
        } else {
            continue;
        };
        planned = planned.with_attribute(Arc::clone(&attribute.name), computed);
    }

    planned
}

fn plan_nested(nested: &NestedObject, value: &Value) -> Value {
    map_objects(nested.nesting, value, |object| {
        if object.is_null() || !object.is_known() {
            object.clone()
        } else {
            plan_attributes(&nested.attributes, object)
        }
    })
}

fn map_objects(nesting: Nesting, value: &Value, change: impl Fn(&Value) -> Value) -> Value {
    match nesting {
        Nesting::Single | Nesting::Group => change(value),
        Nesting::List | Nesting::Set | Nesting::Map => with_elements(value, value.children().map(change).collect()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cty::Type;
    use crate::schema::NestedBlock;

    fn block(name: &str, blocks: Vec<NestedBlock>) -> Block {
        let mut computed = Attribute::new(name, Type::String);
        (computed.computed, computed.optional) = (true, true);
        let mut plain = Attribute::new("plain", Type::String);
        plain.optional = true;
        Block { attributes: vec![computed, plain], blocks, ..Block::default() }
    }

    #[test]
    fn null_computed_values_become_unknown() {
        let inner = block("port", Vec::new());
        let nested = NestedBlock {
            name: "rule".into(),
            nesting: Nesting::List,
            block: inner.clone(),
            min_items: 0,
            max_items: 0,
        };
        let outer = block("id", vec![nested]);
        let (null, text) = (Value::null(Type::String), Value::string("x"));
        let rule = |port: &Value| Value::object([("port", port.clone()), ("plain", null.clone())]);
        let of = |id: &Value, rules: [Value; 2]| {
            let rules = Value::list(inner.implied_type(), rules);
            Value::object([("id", id.clone()), ("plain", null.clone()), ("rule", rules)])
        };
        let unknown = Value::unknown(Type::String);
        let planned = computed_unknown(&outer, &of(&null, [rule(&text), rule(&null)]));
        assert_eq!(planned, of(&unknown, [rule(&text), rule(&unknown)]));
    }
}
