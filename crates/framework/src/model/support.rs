//! Helpers for macro-generated code. Do not call them directly.

use denobridge_core::cty::{PathStep, Type, Value, ValueKind, convert};
use denobridge_core::schema::Nesting;

use super::{FieldKind, ModelError, ModelProblem, ModelValue, Shape, ToValue};
use crate::documentation::code_span;
use crate::schema::{AttributeDefinition, BlockDefinition, NestedBlockDefinition};

pub use super::field_checks::{
    Collection, Relation, ValidatorResult, check_elements, check_field, check_keys, check_one_of,
};
pub use super::flatten::{FieldNames, Flatten, write_flattened};
pub use denobridge_core;

/// Overrides the nesting mode of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum As {
    /// Use the Rust type's own mode.
    Itself,
    /// Use the given kind of collection.
    Nesting(Nesting),
    /// Use a plain object type, whose attributes have no flags.
    Plain,
}

/// The definition of an attribute for a field of type `F`.
#[must_use]
pub fn attribute<F: ModelValue>(name: &'static str, held: As) -> AttributeDefinition {
    let shape = match held {
        As::Itself => F::shape(),
        As::Nesting(nesting) => F::shape().nested_as(nesting),
        As::Plain => F::shape().plain(),
    };
    let rules = F::rules();

    // The fields of a plain type have no flags, so one sensitive field makes the whole attribute sensitive.
    let sensitive = F::SENSITIVE || (matches!(shape, Shape::Plain(_)) && rules.contains_sensitive());
    let mut definition =
        AttributeDefinition { sensitive, ..AttributeDefinition::new(name, shape.into_attribute_type()) };

    match rules.innermost_kind() {
        FieldKind::Integer => definition.annotations.whole_number = true,
        FieldKind::Enum(values) => definition.annotations.enum_values = values.iter().map(Value::string).collect(),
        _ => {}
    }
    definition
}

/// Converts the expression of a `default` option to a value.
#[allow(clippy::needless_pass_by_value)] // accepts any expression, such as a string literal
pub fn value(default: impl ToValue) -> Value {
    default.to_value()
}

/// Sets an attribute's default, converting an array literal to the attribute's collection type.
#[must_use]
pub fn with_default(definition: AttributeDefinition, default: Value) -> AttributeDefinition {
    let ty = definition.clone().build().implied_type();
    let converted = match default.as_elements() {
        // `default = []` also denotes an empty map.
        Some([]) if matches!(ty, Type::Map(_)) => ty.element().map(|element| Value::map::<&str>(element.clone(), [])),
        Some(_) => convert::convert(&default, &ty).ok(),
        None => None,
    };

    // Keep a default that cannot be converted, so that the schema check reports its type.
    definition.default(converted.unwrap_or(default))
}

/// Makes a setting optional if it has environment variables, and mentions them in its description.
///
/// The default is removed from the schema, because a Pulumi SDK would send it and thereby override the variables.
#[must_use]
pub fn with_environment(mut definition: AttributeDefinition, variables: &[&str]) -> AttributeDefinition {
    if variables.is_empty() {
        return definition;
    }

    let mut text = format!("Defaults to the environment variable `{}`", variables.join("` or `"));
    if let Some(default) = definition.default.take()
        && !definition.sensitive
    {
        text += &format!(", then to {}", code_span(&format!("{default:?}")));
    }
    text += if definition.required { ". Required if that is not set." } else { "." };

    definition.description.text = format!("{} {text}", definition.description.text).trim_start().to_owned();
    AttributeDefinition { required: false, ..definition }
}

/// The definition of a nested block for a field of type `F`. The derive makes sure that `F` holds models.
#[must_use]
pub fn block<F: ModelValue>(name: &'static str, nesting: Nesting) -> NestedBlockDefinition {
    let mut content = match F::shape() {
        Shape::Models(_, content) => *content,
        Shape::Plain(_) => BlockDefinition::default(),
    };
    if F::SENSITIVE {
        mark_sensitive(&mut content);
    }
    NestedBlockDefinition::new(name, nesting, content)
}

/// Builder methods for the code that `#[derive(Model)]` generates.
#[doc(hidden)]
impl BlockDefinition {
    /// Appends an attribute.
    #[must_use]
    pub fn with_attribute(mut self, attribute: AttributeDefinition) -> Self {
        self.attributes.push(attribute);
        self
    }

    /// Appends a nested block.
    #[must_use]
    pub fn with_block(mut self, block: NestedBlockDefinition) -> Self {
        self.blocks.push(block);
        self
    }

    /// Appends the attributes and blocks of another model.
    #[must_use]
    pub fn with_flattened<M: Flatten>(mut self) -> Self {
        let flattened = M::definition();
        self.attributes.extend(flattened.attributes);
        self.blocks.extend(flattened.blocks);
        self
    }
}

/// Recursively marks every attribute in `block` as sensitive, since a block has no sensitive flag of its own.
fn mark_sensitive(block: &mut BlockDefinition) {
    for attribute in &mut block.attributes {
        attribute.sensitive = true;
    }
    for nested in &mut block.blocks {
        mark_sensitive(&mut nested.content);
    }
}

/// Returns the object to read fields from.
///
/// # Errors
/// Fails if the value is not a known object.
pub fn object(value: &Value, ty: impl FnOnce() -> Type) -> Result<&Value, ModelError> {
    match value.kind() {
        ValueKind::Object(_) => Ok(value),
        _ => Err(ModelError::mismatch(value, ty())),
    }
}

/// Reads one field of an object.
///
/// # Errors
/// Fails if the attribute is missing or cannot be converted.
pub fn field<F: ModelValue>(object: &Value, name: &'static str) -> Result<F, ModelError> {
    let result = match object.attribute(name) {
        Some(value) => F::from_value(value),
        None => Err(ModelError::new(ModelProblem::Missing)),
    };
    result.map_err(|error| error.within(PathStep::Attribute(name.into())))
}

/// Like [`field`], but falls back to `default` if the attribute is null and `F` cannot represent null.
///
/// # Errors
/// Fails if the attribute is missing or cannot be converted.
pub fn field_or<F: ModelValue>(
    object: &Value,
    name: &'static str,
    default: impl FnOnce() -> Value,
) -> Result<F, ModelError> {
    if F::HOLDS_NULL || !object.attribute(name).is_some_and(Value::is_null) {
        return field(object, name);
    }

    // Convert the default to the attribute's type, then read it like a configured value so that errors have a path.
    let definition = with_default(attribute::<F>(name, As::Itself), default());
    let defaults = Value::object(definition.default.map(|default| (name, default)));
    field(&defaults, name)
}

/// Converts a field to a value with the schema's collection kind.
pub fn write<F: ModelValue>(field: &F, held: As) -> Value {
    let value = field.to_value();
    let As::Nesting(nesting) = held else { return value };

    // The schema can declare a different collection than the Rust type, such as a set for a `Vec`.
    let schema_type = |ty: &Type| match ty.element() {
        Some(element) => nesting.wrap(element.clone()),
        None => ty.clone(),
    };
    let converted = match (nesting, value.kind()) {
        (_, ValueKind::Null(ty)) => Value::null(schema_type(ty)),
        (_, ValueKind::Unknown(ty, None)) => Value::unknown(schema_type(ty)),
        (_, ValueKind::Unknown(ty, Some(refinement))) => {
            Value::unknown_refined(schema_type(ty), (**refinement).clone())
        }
        (Nesting::Set, ValueKind::List(element, items)) => Value::set(element.clone(), items.iter().cloned()),
        (Nesting::List, ValueKind::Set(element, items)) => Value::list(element.clone(), items.iter().cloned()),
        _ => return value,
    };

    converted.with_marks(value.marks())
}

/// Compares two values as the field's type. Returns `None` if a conversion fails.
pub fn compare<F: ModelValue>(
    left: &Value,
    right: &Value,
    compare: impl FnOnce(Option<&F::Known>, Option<&F::Known>) -> bool,
) -> Option<bool> {
    let left = Option::<F>::from_value(left).ok()?;
    let right = Option::<F>::from_value(right).ok()?;
    Some(compare(ModelValue::known(&left), ModelValue::known(&right)))
}

/// The error for a string that matches no variant of an enum.
#[must_use]
pub fn unknown_variant(values: &[&str]) -> ModelError {
    let values: Vec<Value> = values.iter().map(Value::string).collect();
    let reason = crate::validate::describe_allowed(&values, &Value::string(""));
    ModelError::invalid_string(format!("the value {reason}"))
}
