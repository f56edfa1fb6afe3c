//! Extracts the settings of a resource's provider from a plan.

use denobridge_core::cty::{Marks, Type, Value};
use denobridge_core::mask::names_a_secret;
use denobridge_core::schema::{Attribute, Block};
use serde_json::Value as Json;

use super::values::EncodedValue;

pub(crate) struct ProviderSettings {
    pub(crate) block: Block,
    pub(crate) value: Value,
}

impl ProviderSettings {
    /// Creates settings whose values are all unknown.
    ///
    /// These apply to a resource that was removed from the configuration, since the plan does not name its provider.
    pub(crate) fn unknown() -> Self {
        Self::new(Value::unknown(Type::Dynamic))
    }

    /// Infers a schema for the settings in `value`.
    ///
    /// A plan does not mark credentials, so a setting is treated as sensitive if its name suggests a secret.
    pub(super) fn new(value: Value) -> Self {
        let mut block = Block::default();
        for (name, setting) in value.as_entries().into_iter().flatten() {
            let sensitive = has_secret_name(name) && setting.as_bool().is_none();
            block.attributes.push(Attribute { sensitive, ..Attribute::new(&**name, Type::Dynamic) });
        }

        Self { block, value }
    }

    /// Decodes the `expressions` of a `provider` block.
    pub(super) fn from_expressions(expressions: &Json, schema: Option<&Block>) -> Self {
        Self::new(evaluate_block(expressions, schema))
    }
}

/// Returns `true` if the name of a setting suggests a secret.
fn has_secret_name(name: &str) -> bool {
    names_a_secret(name) || name.to_lowercase().ends_with("key")
}

fn evaluate_block(expressions: &Json, schema: Option<&Block>) -> Value {
    let mut fields = Vec::new();

    for (name, expression) in expressions.as_object().into_iter().flatten() {
        let nested = schema.and_then(|schema| schema.blocks.iter().find(|nested| *nested.name == **name));
        let mut value = evaluate(expression, nested.map(|nested| &nested.block));

        if let Some(schema) = schema
            && let Some(attribute) = schema.attribute(name)
            && attribute.sensitive
        {
            value = value.with_marks(Marks::SENSITIVE);
        }
        fields.push((name.as_str(), value));
    }

    Value::object(fields)
}

/// Evaluates a literal or a nested block. Any other expression is unknown.
///
/// References cannot be resolved, because a plan lists the same ones for `var.region` as for `"${var.region}-2"`.
fn evaluate(expression: &Json, schema: Option<&Block>) -> Value {
    if let Json::Array(blocks) = expression {
        return Value::tuple(blocks.iter().map(|block| evaluate_block(block, schema)));
    }
    if let Some(known) = expression.get("constant_value") {
        return EncodedValue { known, unknown: &Json::Null, sensitive: [&Json::Null; 2] }.decode(&Type::Dynamic);
    }

    // An expression that is not a literal has only a `references` key. Any other key is an attribute of a nested block.
    let is_block = expression.as_object().is_some_and(|fields| fields.keys().any(|name| name != "references"));
    if is_block { evaluate_block(expression, schema) } else { Value::unknown(Type::Dynamic) }
}
