//! Finds the attributes that manage child objects inline, such as a security group's `ingress`, where the children
//! can also be separate resources. Provider schemas do not declare this relationship.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_pulumi::conversion::{Converter, ResourceConverter};
use denobridge_sdk_gen::{Field, ObjectNames, Shape};

use super::fingerprint::base_type;
use super::parents::parent_type;
use super::{nested_strings, text_attribute};
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;

/// The words that a type and its inline attribute do not always share, as in `ingress` and `…_ingress_rule`.
const FILLER_WORDS: [&str; 4] = ["configuration", "inline", "rule", "rules"];

/// The type and the state of an object.
type Node<'a> = (&'a str, &'a Value);

/// Maps a parent and one of its attributes to the children that the attribute can hold, as node indexes.
type Overlaps = BTreeMap<(usize, Arc<str>), BTreeSet<usize>>;

/// Finds the attributes that can hold other nodes. Also returns the attributes that contain their children's IDs.
pub(super) fn find_overlaps(nodes: &[Node<'_>], converter: &Converter) -> (Overlaps, HashSet<(usize, Arc<str>)>) {
    let type_names: HashSet<_> = nodes.iter().map(|(type_name, _)| *type_name).collect();
    let types: HashMap<_, ResourceConverter> =
        type_names.into_iter().filter_map(|name| Some((name, converter.resource_type(name).ok()?))).collect();

    // Index the nodes by each value that another object can use to refer to them.
    let mut by_id = HashMap::<&str, BTreeSet<usize>>::new();
    for (index, (type_name, value)) in nodes.iter().enumerate() {
        if !types.contains_key(type_name) {
            continue;
        }
        for id in ["id", "arn", "name"].into_iter().filter_map(|name| text_attribute(value, name)) {
            by_id.entry(id).or_default().insert(index);
        }
    }

    // First, find the nested blocks that report a child's ID and also configure that child. `embedded` maps the parent
    // and the child's ID to the attribute that holds the block.
    let mut overlaps = Overlaps::new();
    let mut embedded = HashMap::new();
    for (parent, (type_name, value)) in nodes.iter().enumerate() {
        let Some(resource) = types.get(type_name) else { continue };
        for field in resource.names().fields().filter(|field| field.optional) {
            let Some(Shape::Object(names)) = field.shape.element() else { continue };

            for block in value.attribute(&field.terraform).into_iter().flat_map(Value::children) {
                let outputs = names.fields().filter(|field| !field.is_input());
                for id in outputs.filter_map(|output| text_attribute(block, &output.terraform)) {
                    for &child in by_id.get(id).into_iter().flatten() {
                        if child != parent && configures(block, names, nodes[child].1) {
                            overlaps.entry((parent, Arc::clone(&field.terraform))).or_default().insert(child);
                            embedded.insert((parent, id), Arc::clone(&field.terraform));
                        }
                    }
                }
            }
        }
    }

    // Then, find the children that name their parent in a required argument.
    let mut parent_types = HashMap::new();
    for (child, node @ (type_name, value)) in nodes.iter().enumerate() {
        let Some(resource) = types.get(type_name) else { continue };
        for argument in resource.names().fields().filter(|field| field.required).map(|field| &field.terraform) {
            let Some(id) = text_attribute(value, argument) else { continue };

            // The argument's name usually implies the parent's type. If it does not, require a distinctive ID on an
            // object of another type, since a short value or a shared name can match by chance.
            let expected_type = *parent_types
                .entry((type_name, argument))
                .or_insert_with(|| parent_type(type_name, argument, converter.resource_types()));
            let is_parent = |(other, _): Node<'_>| match expected_type {
                Some(expected) => base_type(expected) == base_type(other),
                None => other != *type_name && id.len() >= MIN_DISTINCTIVE_LENGTH && &**argument != "name",
            };

            for parent in by_id.get(id).into_iter().flatten().copied().filter(|parent| is_parent(nodes[*parent])) {
                for field in types[nodes[parent].0].names().fields() {
                    if field.optional && holds_child(nodes[parent], field, *node) {
                        overlaps.entry((parent, Arc::clone(&field.terraform))).or_default().insert(child);
                    }
                }

                // An attachment that links the parent to an embedded child overlaps with the same attribute as that
                // child.
                for attribute in value.children().filter_map(|id| embedded.get(&(parent, id.as_str()?))) {
                    let children = overlaps.entry((parent, Arc::clone(attribute))).or_default();
                    if matches!(type_name.rsplit('_').next(), Some("attachment" | "association")) {
                        children.insert(child);
                    }
                }
            }
        }
    }

    (overlaps, embedded.into_iter().map(|((parent, _), attribute)| (parent, attribute)).collect())
}

/// Returns `true` if a block sets an attribute of the child, as `volume_size` sets `size`. Other blocks only report a
/// related ID.
fn configures(block: &Value, names: &ObjectNames, child: &Value) -> bool {
    names.fields().filter(|field| field.is_input()).any(|field| {
        let Some(value) = block.attribute(&field.terraform) else { return false };
        if value.as_number().is_none() && text_attribute(block, &field.terraform).is_none() {
            return false;
        }

        let unprefixed = field.terraform.split_once('_').map(|(_, rest)| rest);
        std::iter::once(&*field.terraform)
            .chain(unprefixed)
            .filter_map(|name| child.attribute(name))
            .any(|child_value| same_value(value, child_value))
    })
}

/// Returns `true` if an attribute of the parent stands for objects like `child`, by its name or by its content.
fn holds_child((parent_type, parent): Node<'_>, field: &Field, (child_type, child): Node<'_>) -> bool {
    let parent_type = base_type(parent_type);
    let suffix = child_type.strip_prefix(&parent_type).and_then(|rest| rest.strip_prefix('_'));
    let element = match field.shape.element() {
        Some(element) if !matches!(field.shape, Shape::Map(_)) => element,
        _ => return suffix == Some(&field.terraform),
    };

    // An `aws_security_group_rule` has the attribute's name as its `type`.
    let has_name = suffix.is_some() && text_attribute(child, "type") == Some(&field.terraform);
    if matches!(element, Shape::Object(_)) && (has_name || names_type(&field.terraform, child_type)) {
        return true;
    }

    // Otherwise, compare the content: the child must contain every string of one of the attribute's items.
    let items = parent.attribute(&field.terraform).and_then(Value::as_elements).unwrap_or_default();
    if suffix.is_none() || items.is_empty() {
        return false;
    }

    let child_strings = nested_strings(child);
    items.iter().map(nested_strings).any(|item| !item.is_empty() && item.is_subset(&child_strings))
}

/// Returns `true` if `type_name` ends with the words of `attribute`, ignoring filler words.
fn names_type(attribute: &str, type_name: &str) -> bool {
    fn words(name: &str) -> Vec<&str> {
        name.split('_').filter(|word| !FILLER_WORDS.contains(word)).collect()
    }

    let attribute_words = words(attribute);
    if attribute_words.is_empty() {
        // The attribute has only filler words, as in `rules`, so compare its singular form with the type's last word.
        return type_name.rsplit('_').next() == Some(attribute.trim_end_matches('s'));
    }
    words(type_name).ends_with(&attribute_words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inline_attribute_names_its_type() {
        for (attribute, type_name, expected) in [
            ("ingress", "aws_vpc_security_group_ingress_rule", true),
            ("route", "aws_route", true),
            ("inline_policy", "aws_iam_role_policy", true),
            ("cors_rule", "aws_s3_bucket_cors_configuration", true),
            ("rule", "aws_wafv2_web_acl_rule", true),
            ("egress", "aws_vpc_security_group_ingress_rule", false),
            ("route", "aws_route_table_association", false),
            ("inline_policy", "aws_iam_role_policy_attachment", false),
        ] {
            assert_eq!(names_type(attribute, type_name), expected, "{attribute} {type_name}");
        }
    }
}
