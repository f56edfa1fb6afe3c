//! Table and property tests for the proposed new state and the response rules.

mod action;
mod apply;
mod config;
mod plan;
mod properties;
mod proposed_state;
mod results;
pub(super) mod sets;

use crate::cty::{Type, Value};
use crate::schema::{Attribute, Block, NestedBlock, Nesting};

/// An attribute with flags: `r`equired, `o`ptional, `c`omputed, `s`ensitive, `w`rite-only.
fn attribute(name: &str, ty: Type, flags: &str) -> Attribute {
    with_flags(Attribute::new(name, ty), flags)
}

fn nested_attribute(name: &str, nesting: Nesting, flags: &str, attributes: Vec<Attribute>) -> Attribute {
    with_flags(Attribute::nested(name, nesting, attributes), flags)
}

fn with_flags(mut attribute: Attribute, flags: &str) -> Attribute {
    attribute.required = flags.contains('r');
    attribute.optional = flags.contains('o');
    attribute.computed = flags.contains('c');
    attribute.sensitive = flags.contains('s');
    attribute.write_only = flags.contains('w');
    attribute
}

fn block(attributes: Vec<Attribute>, blocks: Vec<NestedBlock>) -> Block {
    Block { attributes, blocks, ..Block::default() }
}

fn nested_block(name: &str, nesting: Nesting, attributes: Vec<Attribute>) -> NestedBlock {
    NestedBlock { name: name.into(), nesting, block: block(attributes, Vec::new()), min_items: 0, max_items: 0 }
}

/// A string and a computed string: what most cases need.
fn item_attributes() -> Vec<Attribute> {
    vec![attribute("name", Type::String, "o"), attribute("id", Type::String, "oc")]
}

fn string(text: &str) -> Value {
    Value::string(text)
}

fn null_string() -> Value {
    Value::null(Type::String)
}

fn unknown_string() -> Value {
    Value::unknown(Type::String)
}

fn object<const N: usize>(attributes: [(&str, Value); N]) -> Value {
    Value::object(attributes)
}

/// An object of [`item_attributes`].
fn item(name: Value, id: Value) -> Value {
    object([("name", name), ("id", id)])
}

fn item_type() -> Type {
    Type::object([("name", Type::String), ("id", Type::String)])
}

fn items<const N: usize>(nesting: Nesting, items: [Value; N]) -> Value {
    match nesting {
        Nesting::List => Value::list(item_type(), items),
        Nesting::Set => Value::set(item_type(), items),
        Nesting::Map => Value::map(item_type(), ["a", "b", "c", "d"].into_iter().zip(items)),
        Nesting::Single | Nesting::Group => items.into_iter().next().unwrap_or_else(|| Value::null(item_type())),
    }
}

/// Violations as text with their rule's number.
fn format_violations(violations: &[super::rules::Violation]) -> Vec<String> {
    violations.iter().map(|violation| format!("{} {violation}", violation.rule.code())).collect()
}
