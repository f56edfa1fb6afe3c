//! Fills in the default values of props.

use denobridge_core::cty::{Path, Value};

use super::tree::{ABSENT, ChildKey, child_keys, insert_if_missing, map_children};
use super::{Comparator, SchemaNode};

/// Represents each missing field as either null or omitted, whichever its schema accepts.
///
/// Terraform users do not distinguish between the two.
pub(in crate::package) fn with_valid_nulls(node: &SchemaNode<'_>, value: &Value) -> Value {
    // Drop the null fields whose schema rejects null.
    let mut keys = child_keys(&[value]);
    keys.retain(|key| {
        let child = node.child(key, &[value]);
        !key.get_or_null(value).is_null() || !child.is_prop || child.allows_null()
    });
    let mut result = map_children(value, keys, |key, child| with_valid_nulls(&node.child(key, &[value]), child));

    // Add the missing fields that are required but nullable.
    for key in node.keys(&[]) {
        let child = node.child(&key, &[]);
        if child.is_required && child.allows_null() {
            result = insert_if_missing(result, &key, &ABSENT);
        }
    }
    result
}

/// Fills in constant defaults.
pub(in crate::package) fn with_static_defaults(node: &SchemaNode<'_>, value: &Value) -> Value {
    with_defaults(node, value, |_| true)
}

/// Like [`with_static_defaults`], but skips unreadable props.
///
/// If the state lacks such a prop, its real value is unknown.
pub(super) fn with_readable_defaults(node: &SchemaNode<'_>, value: &Value) -> Value {
    with_defaults(node, value, |node| !node.is_unreadable())
}

fn with_defaults(node: &SchemaNode<'_>, value: &Value, applies: fn(&SchemaNode<'_>) -> bool) -> Value {
    let node = &node.for_value(value);
    if value.is_null() {
        return match node.default_value() {
            Some(default) if applies(node) => with_defaults(node, &default, applies),
            _ => value.clone(),
        };
    }

    map_children(value, node.keys(&[value]), |key, child| {
        let node = node.child(key, &[value]);
        if is_explicit_null(&node, key, value) { child.clone() } else { with_defaults(&node, child, applies) }
    })
}

/// Fills in the constant defaults of unreadable props and of fields inside dynamic attributes.
///
/// All other defaults are already part of the plan.
pub(in crate::package) fn with_nested_defaults(node: &SchemaNode<'_>, value: &Value) -> Value {
    let lacks_defaults = if value.is_null() { node.is_unreadable() } else { !node.has_nested_attributes() };
    if lacks_defaults {
        return with_static_defaults(node, value);
    }

    map_children(value, node.keys(&[value]), |key, child| with_nested_defaults(&node.child(key, &[value]), child))
}

/// Like [`with_nested_defaults`], but skips unreadable props.
pub(in crate::package) fn with_readable_nested_defaults(node: &SchemaNode<'_>, value: &Value) -> Value {
    if value.is_null() {
        return value.clone();
    }
    if !node.has_nested_attributes() {
        return with_readable_defaults(node, value);
    }

    map_children(value, node.keys(&[value]), |key, child| {
        with_readable_nested_defaults(&node.child(key, &[value]), child)
    })
}

/// Returns the unreadable attributes that have a default, and a value in neither `prior` nor `config`.
pub(in crate::package) fn find_unrecorded_defaults(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    config: &Value,
) -> Vec<Path> {
    if prior.is_null() && config.is_null() {
        let has_default = node.default_value().is_some() || node.default_function().is_some();
        return Vec::from_iter((node.is_unreadable() && has_default).then(|| node.path.clone()));
    }
    if prior.is_null() || config.is_null() || !config.is_known() || !node.has_nested_attributes() {
        return Vec::new();
    }

    let counterpart = comparator.match_prior_elements(node, prior, config);
    let mut paths = Vec::new();
    for key in node.keys(&[config]) {
        let child = node.child(&key, &[config]);
        paths.extend(find_unrecorded_defaults(comparator, &child, counterpart(&key), key.get_or_null(config)));
    }
    paths
}

/// Returns `true` if the field is set to null rather than omitted. Only a dynamic attribute can distinguish the two.
fn is_explicit_null(child: &SchemaNode<'_>, key: &ChildKey, parent: &Value) -> bool {
    child.attribute.is_none() && key.find(parent).is_some_and(Value::is_null) && child.allows_null()
}

/// Copies values from `prior` that an update preserves but that are missing from `planned`.
///
/// Such values occur inside dynamic attributes, whose planned value must equal the configuration.
pub(in crate::package) fn with_preserved_values(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    planned: &Value,
) -> Value {
    fill_missing(comparator, node, prior, planned, &|_, _| None)
}

/// Like [`with_preserved_values`], and calls the default functions of the fields that are still missing.
///
/// With `omits_unreadable`, an unreadable field stays null if the plan has left it so.
pub(in crate::package) fn with_generated_defaults(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    planned: &Value,
    omits_unreadable: bool,
) -> Value {
    fill_missing(comparator, node, prior, planned, &|node, planned| {
        if omits_unreadable && node.is_unreadable() && planned.is_null() {
            return None;
        }

        let value = comparator.functions.generate_default(node.default_function()?, &node.path)?;
        Some(with_static_defaults(node, value))
    })
}

fn fill_missing(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    planned: &Value,
    generate: &dyn Fn(&SchemaNode<'_>, &Value) -> Option<Value>,
) -> Value {
    // Inside a dynamic attribute, the plan cannot show a value that was chosen during an earlier apply.
    let is_hidden = planned.is_null() && node.shape.is_none() && node.is_chosen_at_apply();
    if is_hidden && node.is_preserved_on_update() && !prior.is_null() {
        return prior.clone();
    }
    if planned.is_null() || !planned.is_known() {
        return generate(node, planned).unwrap_or_else(|| planned.clone());
    }

    let counterpart = comparator.match_prior_elements(node, prior, planned);
    map_children(planned, node.keys(&[planned]), |key, child| {
        let node = node.child(key, &[planned]);
        if is_explicit_null(&node, key, planned) {
            return child.clone();
        }
        fill_missing(comparator, &node, counterpart(key), child, generate)
    })
}
