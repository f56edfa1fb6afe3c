//! The proposed new state: the configuration merged into the prior state, as the starting point of every plan.
//!
//! The behaviour matches Terraform 1.17's `objchange.ProposedNew`, including its quirks, because providers depend on
//! them.

use super::compare::{get_field, keyed_elements, same_value, with_elements};
use super::empty::empty_block;
use super::set_index::prior_candidates;
use crate::cty::{PathStep, Type, Value, ValueKind};
use crate::schema::{Attribute, AttributeType, Block, NestedBlock, NestedObject, Nesting};

/// Merges a configuration into a prior state. Both are values of `block`.
///
/// - A configured attribute takes the configured value, even if unknown.
/// - An omitted computed attribute keeps its prior value. The exception is an optional nested attribute whose prior
///   value contains non-computed values: the user removed it, so it becomes null.
/// - Any other omitted attribute is null.
/// - Nested lists merge by index and maps by key. A set element merges with the first prior element that differs only
///   in computed attributes.
///
/// The result is null if both inputs are null. Otherwise, a null prior state counts as an empty block. The caller
/// handles computed blocks with [`super::unset_computed_blocks`]. Configured values keep their marks.
#[must_use]
pub fn proposed_new_state(block: &Block, prior: &Value, config: &Value) -> Value {
    if config.is_null() && prior.is_null() {
        return prior.clone();
    }

    let prior = if prior.is_null() { &empty_block(block) } else { prior };
    if config.is_null() || !config.is_known() {
        return prior.clone();
    }

    let attributes = proposed_attributes(&block.attributes, prior, config);
    let blocks = block.blocks.iter().map(|nested| {
        let prior = get_field(prior, &nested.name, || nested.implied_type());
        let config = get_field(config, &nested.name, || nested.implied_type());
        (nested.name.clone(), proposed_nested_block(nested, &prior, &config))
    });

    Value::object(attributes.into_iter().chain(blocks)).with_marks(config.marks())
}

fn proposed_attributes(attributes: &[Attribute], prior: &Value, config: &Value) -> Vec<(std::sync::Arc<str>, Value)> {
    attributes
        .iter()
        .map(|attribute| {
            let prior = get_field(prior, &attribute.name, || attribute.implied_type());
            let config = get_field(config, &attribute.name, || attribute.implied_type());
            (attribute.name.clone(), proposed_attribute(attribute, prior, config))
        })
        .collect()
}

fn proposed_attribute(attribute: &Attribute, prior: Value, config: Value) -> Value {
    if attribute.computed && config.is_null() {
        // An omitted computed attribute keeps its prior value, unless the user set that value and has now removed it.
        return if was_configured(attribute, &prior) { config } else { prior };
    }

    match &attribute.ty {
        AttributeType::Plain(_) => config,
        AttributeType::Nested(nested) => proposed_nested_attribute(nested, &prior, &config),
    }
}

/// Returns `true` if the prior value of an optional nested attribute holds anything that the provider cannot have
/// computed.
fn was_configured(attribute: &Attribute, prior: &Value) -> bool {
    let AttributeType::Nested(nested) = &attribute.ty else { return false };
    attribute.optional && has_configured_value(nested, prior)
}

fn has_configured_value(nested: &NestedObject, value: &Value) -> bool {
    for object in nested_objects(nested.nesting, value) {
        for attribute in &nested.attributes {
            let Some(value) = object.attribute(&attribute.name) else { continue };
            if value.is_null() {
                continue;
            }

            if !attribute.computed {
                return true;
            }
            if let AttributeType::Nested(inner) = &attribute.ty
                && has_configured_value(inner, value)
            {
                return true;
            }
        }
    }

    false
}

/// Returns the objects that a nested value consists of.
fn nested_objects(nesting: Nesting, value: &Value) -> Vec<&Value> {
    match nesting {
        Nesting::Single | Nesting::Group => vec![value],
        Nesting::List | Nesting::Set | Nesting::Map => value.children().collect(),
    }
}

fn proposed_nested_block(nested: &NestedBlock, prior: &Value, config: &Value) -> Value {
    // An unknown block represents a dynamic block with an unknown count.
    if !config.is_known() {
        return config.clone();
    }

    let schema = ElementSchema::Block(&nested.block);
    match nested.nesting {
        Nesting::Single if config.is_null() => config.clone(),
        Nesting::Single | Nesting::Group => proposed_new_state(&nested.block, prior, config),
        Nesting::List => proposed_list(schema, prior, config),
        Nesting::Map => proposed_map(schema, prior, config),
        Nesting::Set => proposed_set(schema, prior, config),
    }
}

fn proposed_nested_attribute(nested: &NestedObject, prior: &Value, config: &Value) -> Value {
    if !config.is_known() || config.is_null() {
        return config.clone();
    }

    let schema = ElementSchema::Object(nested);
    match nested.nesting {
        Nesting::Single | Nesting::Group => schema.proposed_value(prior, config),
        Nesting::List => proposed_list(schema, prior, config),
        Nesting::Map => proposed_map(schema, prior, config),
        Nesting::Set => proposed_set(schema, prior, config),
    }
}

/// The schema of a collection's elements.
#[derive(Clone, Copy)]
pub(super) enum ElementSchema<'s> {
    Block(&'s Block),
    Object(&'s NestedObject),
}

impl<'s> ElementSchema<'s> {
    fn proposed_value(self, prior: &Value, config: &Value) -> Value {
        match self {
            Self::Block(block) => proposed_new_state(block, prior, config),
            Self::Object(_) if config.is_null() => config.clone(),
            Self::Object(nested) => {
                Value::object(proposed_attributes(&nested.attributes, prior, config)).with_marks(config.marks())
            }
        }
    }

    pub(super) fn attributes(self) -> &'s [Attribute] {
        match self {
            Self::Block(block) => &block.attributes,
            Self::Object(nested) => &nested.attributes,
        }
    }

    pub(super) fn blocks(self) -> &'s [NestedBlock] {
        match self {
            Self::Block(block) => &block.blocks,
            Self::Object(_) => &[],
        }
    }
}

/// Merges list elements by index. Elements that have no prior value are left unchanged.
fn proposed_list(schema: ElementSchema<'_>, prior: &Value, config: &Value) -> Value {
    let proposed = keyed_elements(config)
        .into_iter()
        .map(|(step, element)| {
            if !prior.is_known() {
                return schema.proposed_value(&Value::unknown(element.ty()), element);
            }

            match prior.step(&step) {
                Some(prior) => schema.proposed_value(prior, element),
                None => element.clone(),
            }
        })
        .collect();
    with_elements(config, proposed)
}

/// Merges the elements of a map with the prior elements that have the same keys. Also accepts objects, which represent
/// maps of blocks with dynamic attributes.
fn proposed_map(schema: ElementSchema<'_>, prior: &Value, config: &Value) -> Value {
    let prior_of = |step: &PathStep, element: &Value| {
        if !prior.is_known() {
            return Value::unknown(element.ty());
        }

        let (PathStep::Key(key) | PathStep::Attribute(key)) = step else { return Value::null(element.ty()) };
        let entry = prior.as_entries().and_then(|entries| entries.get(key));
        entry.cloned().unwrap_or_else(|| Value::null(element.ty()))
    };

    let proposed = keyed_elements(config)
        .into_iter()
        .map(|(step, element)| schema.proposed_value(&prior_of(&step, element), element))
        .collect();
    with_elements(config, proposed)
}

/// Merges matching elements in set order, using each prior element at most once.
fn proposed_set(schema: ElementSchema<'_>, prior: &Value, config: &Value) -> Value {
    let configured: Vec<_> = config.children().collect();
    let prior: Vec<_> = prior.children().collect();

    let mut unused = prior_candidates(schema, &configured, &prior);
    let mut proposed = Vec::with_capacity(configured.len());
    for (index, element) in configured.iter().enumerate() {
        let prior_index = unused.take(index, |candidate| matches_prior(schema, element, prior[candidate]));
        let prior_element = match prior_index {
            Some(prior_index) => prior[prior_index],
            None => &Value::null(element.ty()),
        };
        proposed.push(schema.proposed_value(prior_element, element));
    }

    with_elements(config, proposed)
}

/// Returns `true` if `prior` equals `config` apart from omitted computed attributes. Only values in `prior` are
/// compared. Nested sets must be equal, because their elements cannot be correlated.
pub(super) fn matches_prior(schema: ElementSchema<'_>, config: &Value, prior: &Value) -> bool {
    #[cfg(test)]
    super::tests::sets::count_comparison();

    if same_value(config, prior) || prior.is_null() || !prior.is_known() {
        return true;
    }

    let attribute_matches = |attribute: &Attribute| {
        let Some(prior) = prior.attribute(&attribute.name) else { return true };
        let step = PathStep::Attribute(attribute.name.clone());
        let Some(config) = config_child(config, &step, prior) else { return false };

        if same_value(&config, prior) {
            return true;
        }

        // Set elements cannot be paired, so any difference in a set is a mismatch.
        if is_set(&config) {
            return false;
        }

        match &attribute.ty {
            AttributeType::Nested(nested) => {
                nested_matches_prior(nested.nesting, ElementSchema::Object(nested), &config, prior)
            }
            // A plain value may differ only if the configuration leaves it to the provider.
            AttributeType::Plain(_) => attribute.computed && config.is_null(),
        }
    };

    // Nested blocks follow the same rules as nested attributes.
    let block_matches = |nested: &NestedBlock| {
        let Some(prior) = prior.attribute(&nested.name) else { return true };
        let step = PathStep::Attribute(nested.name.clone());
        let Some(config) = config_child(config, &step, prior) else { return false };

        if same_value(&config, prior) {
            return true;
        }
        !is_set(&config) && nested_matches_prior(nested.nesting, ElementSchema::Block(&nested.block), &config, prior)
    };

    schema.attributes().iter().all(attribute_matches) && schema.blocks().iter().all(block_matches)
}

fn nested_matches_prior(nesting: Nesting, schema: ElementSchema<'_>, config: &Value, prior: &Value) -> bool {
    match nesting {
        Nesting::Single | Nesting::Group => matches_prior(schema, config, prior),
        Nesting::List | Nesting::Set | Nesting::Map => keyed_elements(prior).into_iter().all(|(step, prior)| {
            config_child(config, &step, prior).is_some_and(|config| matches_prior(schema, &config, prior))
        }),
    }
}

/// Returns the child of `config` at `step`. If `config` is unknown, the child is an unknown value of `prior`'s type.
fn config_child(config: &Value, step: &PathStep, prior: &Value) -> Option<Value> {
    if config.is_known() { config.step(step).cloned() } else { Some(Value::unknown(prior.ty())) }
}

pub(super) fn is_set(value: &Value) -> bool {
    match value.kind() {
        ValueKind::Null(ty) | ValueKind::Unknown(ty, _) => matches!(ty, Type::Set(_)),
        ValueKind::Set(..) => true,
        _ => false,
    }
}
