//! Merges the result of `read` into a stored object, so that only real differences become drift.

use std::collections::HashSet;

use denobridge_core::cty::{Path, Value};

use super::compare::is_unordered;
use super::defaults::with_static_defaults;
use super::equality::is_empty;
use super::tree::{ABSENT, ChildKey, child_keys, elements, insert_if_missing, map_children};
use super::{Comparator, SchemaNode};
use crate::client::values;
use crate::package::schema::{OnMissing, Shape, from_script};

/// Replaces the null and missing fields of `value`, at any depth, with those of `fallback`.
///
/// This is needed because scripts may return a field in the props, in the state or in both.
pub(in crate::package) fn with_fallback(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    value: &Value,
    fallback: &Value,
) -> Value {
    if fallback.is_null() {
        return value.clone();
    }
    if value.is_null() {
        return fallback.clone();
    }

    let counterpart = comparator.match_children(node, fallback, value);
    map_children(value, node.keys(&[value]), |key, child| {
        with_fallback(comparator, &node.child(key, &[value]), child, counterpart(key))
    })
}

/// Returns the remote value, keeping the prior form of every nested value that the schema considers unchanged.
///
/// `prior` is null after an import.
pub(in crate::package) fn merge_remote(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    remote: &Value,
) -> Value {
    let matches_shape = |shape: &Shape| !from_script(shape, remote, OnMissing::UseNull, &mut Vec::new()).is_null();
    if remote.is_null() || !node.shape.is_none_or(matches_shape) {
        return missing_field_value(comparator, node, prior, remote);
    }

    let remote = &sort_like_prior(comparator, node, prior, remote);
    let counterpart = comparator.match_children(node, prior, remote);
    let branch = node.for_value(remote);

    let merged = map_children(remote, branch.keys(&[remote]), |key, child| {
        let prior_child = counterpart(key);
        let node = branch.child_with_values(key, &[prior_child, child]);

        // An array element must not inherit the outputs of a different object that it happens to resemble.
        let is_other_element = matches!(key, ChildKey::Index(_))
            && !branch.is_tuple()
            && !comparator.is_same_object(&node, prior_child, child);
        let baseline = if is_other_element { &readable_props(&node, prior_child) } else { prior_child };

        // Some APIs return a placeholder for an unreadable value, so keep the stored value. The exception is an output
        // that has no stored value yet.
        let is_first_output = !node.is_prop && baseline.is_null() && !is_empty(child);
        if node.is_unreadable() && !is_first_output {
            return prior_child.clone();
        }

        // Without a prior value, as after an import, there is nothing to compare a missing or empty field with.
        if prior.is_null() {
            if child.is_null() {
                return import_default(&node);
            }
            if node.treats_as_absent(child) {
                return child.clone();
            }
        }

        // An immutable prop cannot drift, so a value that appears for an omitted one must be the server's default.
        let is_omitted = !prior.is_null() && baseline.is_null() && node.is_plain_optional();
        if is_omitted && comparator.requires_replace(&node, child, &ABSENT) {
            return ABSENT.clone();
        }

        merge_remote(comparator, &node, baseline, child)
    });

    // Attributes store their defaults explicitly, so a prior null must not be kept in place of the default.
    let lacks_default = prior.is_null() && node.attribute.is_some() && node.default_value().is_some();
    let may_keep = (node.has_own_equality() || !node.has_nested_attributes()) && !lacks_default;
    if may_keep && comparator.equal(node, prior, &merged) { prior.clone() } else { merged }
}

/// Removes the outputs and unreadable props from a stored element, so that a different element does not inherit them.
fn readable_props(node: &SchemaNode<'_>, value: &Value) -> Value {
    if node.is_unreadable() || (node.is_output && !node.is_prop) {
        return ABSENT.clone();
    }
    map_children(value, node.keys(&[value]), |key, child| readable_props(&node.child(key, &[value]), child))
}

/// Returns the value for a field that `read` omitted or returned with the wrong type.
fn missing_field_value(comparator: Comparator<'_>, node: &SchemaNode<'_>, prior: &Value, remote: &Value) -> Value {
    // Many APIs never return a value that can only be set once. Dropping it from the state would force a replacement.
    let was_chosen_once = node.is_preserved_on_update() && node.is_chosen_at_apply();
    let cannot_change = node.replaces || was_chosen_once || comparator.requires_replace(node, prior, &ABSENT);

    // The stored value is also kept if it is equivalent to an absent one, or if the schema does not let it be absent.
    let is_equal = remote.is_null() && (comparator.equal(node, prior, remote) || node.treats_as_absent(prior));
    let is_required = node.is_required_output() || (remote.is_null() && node.is_required && !node.allows_null());

    if !prior.is_null() && (cannot_change || is_equal || is_required) {
        prior.clone()
    } else if remote.is_null() && node.attribute.is_some() {
        with_static_defaults(node, &ABSENT)
    } else {
        ABSENT.clone()
    }
}

/// Returns the props that a refresh resets from another value to their default, because `read` omitted them.
pub(in crate::package) fn find_reset_props(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    remote: &Value,
) -> Vec<Path> {
    if prior.is_null() || node.is_unreadable() {
        return Vec::new();
    }
    if remote.is_null() {
        let is_reset = node.default_value().is_some() && missing_field_value(comparator, node, prior, remote) != *prior;
        return if is_reset { vec![node.path.clone()] } else { Vec::new() };
    }

    let counterpart = comparator.match_children(node, prior, remote);
    let mut paths = Vec::new();
    for key in node.keys(&[remote]) {
        let child = node.child(&key, &[remote]);
        paths.extend(find_reset_props(comparator, &child, counterpart(&key), key.get_or_null(remote)));
    }
    paths
}

/// Adds the stored secrets that the server chose and that `remote` omits. An explicit null removes one.
pub(in crate::package) fn with_omitted_secrets(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    remote: &Value,
) -> Value {
    if prior.is_null() || !node.holds_secret() {
        return remote.clone();
    }

    let predecessor = comparator.match_prior_elements(node, prior, remote);
    map_children(remote, node.keys(&[remote]), |key, child| {
        let node = node.child(key, &[remote]);
        let is_omitted = key.find(remote).is_none() || (is_blank_secret(&node, child) && !predecessor(key).is_null());
        if is_omitted && node.is_server_chosen() && node.holds_secret() {
            return predecessor(key).clone();
        }
        with_omitted_secrets(comparator, &node, predecessor(key), child)
    })
}

/// Returns `true` for the empty string or the mask that many APIs return for a secret that they have shown once.
pub(in crate::package) fn is_blank_secret(node: &SchemaNode<'_>, value: &Value) -> bool {
    node.holds_secret() && value.as_str().is_some_and(|text| text.trim_matches(['*', '•']).is_empty())
}

/// Restores the unreadable and the sensitive server-chosen values that an update did not return again.
pub(in crate::package) fn restore_omitted_values(
    comparator: Comparator<'_>,
    node: &SchemaNode<'_>,
    prior: &Value,
    value: &Value,
    config: &Value,
) -> Value {
    if prior.is_null() || !(node.holds_secret() || node.has_rules()) {
        return value.clone();
    }

    // Inside a dynamic attribute, which has no shape, a pending value is null instead of unknown.
    let is_pending = !value.is_known() || (value.is_null() && node.shape.is_none());
    let is_omitted =
        if node.is_unreadable() { is_pending || value.is_null() } else { is_pending && node.holds_secret() };
    let is_blank = config.is_null() && is_blank_secret(node, value);
    if (is_omitted || is_blank) && node.is_server_chosen() {
        return prior.clone();
    }

    let predecessor = comparator.match_prior_elements(node, prior, value);
    map_children(value, node.keys(&[value]), |key, child| {
        restore_omitted_values(comparator, &node.child(key, &[value]), predecessor(key), child, key.get_or_null(config))
    })
}

/// Returns the value to store for a field that an imported object lacks.
///
/// Prefers an empty value where the schema allows it, because a later plan can keep an empty value but not a null.
fn import_default(node: &SchemaNode<'_>) -> Value {
    let may_be_empty = node.treats_as_absent(&ABSENT) && node.default_value().is_none();
    match node.attribute.map(|attribute| &attribute.shape) {
        Some(Shape::String) if may_be_empty => Value::string(""),
        Some(Shape::List(_)) if may_be_empty => Value::tuple([]),
        Some(Shape::Map(_) | Shape::Object(_)) if may_be_empty => Value::object::<&str>([]),
        Some(_) => with_static_defaults(node, &ABSENT),
        None => ABSENT.clone(),
    }
}

/// Sorts an unordered array like its prior value. New elements come last.
fn sort_like_prior(comparator: Comparator<'_>, node: &SchemaNode<'_>, prior: &Value, remote: &Value) -> Value {
    if remote.as_elements().is_none() || !is_unordered(node, &[prior]) {
        return remote.clone();
    }

    let mut order: Vec<usize> = comparator.pair_elements(node, remote, prior).into_iter().flatten().collect();
    let paired: HashSet<_> = order.iter().copied().collect();
    order.extend((0..elements(remote).len()).filter(|index| !paired.contains(index)));

    let sorted = order.into_iter().map(|index| ChildKey::Index(index).get_or_null(remote).clone());
    Value::tuple(sorted)
}

/// Returns `full` without the values that cannot be stored in the host's attributes.
///
/// A dynamic attribute must equal its configuration. Inside one, this removes each value that the server or a default
/// function chose and that is missing from `shown`, the value that the host already has.
pub(in crate::package) fn visible_part(node: &SchemaNode<'_>, shown: &Value, full: &Value) -> Value {
    let is_output = node.is_output && !node.is_prop;
    if shown.is_null() || !shown.is_known() || is_output {
        return full.clone();
    }

    let mut value = map_children(full, child_keys(&[shown, full]), |key, child| {
        let node = node.child(key, &[full]);
        let shown_child = key.get_or_null(shown);
        let is_hidden = node.shape.is_none() && shown_child.is_null() && node.is_chosen_at_apply();

        // Reuse the host's null for a hidden value, because Terraform also compares the types of nulls.
        if is_hidden { shown_child.clone() } else { visible_part(&node, shown_child, child) }
    });

    // Restore the fields that the host has as explicit nulls.
    for key in child_keys(&[shown]) {
        let shown_child = key.get_or_null(shown);
        if shown_child.is_null() {
            value = insert_if_missing(value, &key, shown_child);
        }
    }

    // If the contents are unchanged, return the host's value, so that a rebuilt collection keeps its original type.
    let has_same_children = child_keys(&[&value]) == child_keys(&[shown])
        && value.children().next().is_some()
        && value.children().eq(shown.children());
    if has_same_children || (value.is_wholly_known() && values::equals_json(shown, &values::to_json(&value))) {
        return shown.clone();
    }
    value
}
