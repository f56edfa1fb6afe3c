//! Gives each object one owner. Some objects are both a resource and a part of their parent, such as the rules of a
//! security group. If code had both, each apply would undo the other's changes.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_pulumi::conversion::{Converter, ResourceConverter, Verification};
use denobridge_sdk_gen::{Field, ObjectNames, Shape};

use super::managed::ManagedObjects;
use super::parents::parent_type;
use super::provider::Provider;
use super::report::ImportReport;
use super::verify::Defaults;
use super::{Resource, has_content, text_attribute};
use crate::Result;
use crate::console::Console;
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;

/// The words that a type and its inline attribute do not always share, as in `ingress` and `…_ingress_rule`.
const FILLER_WORDS: [&str; 4] = ["configuration", "inline", "rule", "rules"];

/// The type and the state of an object.
type Node<'a> = (&'a str, &'a Value);

/// For a parent and one of its attributes, the children that the attribute can hold. All are indexes of nodes.
type Overlaps = BTreeMap<(usize, Arc<str>), BTreeSet<usize>>;

/// Prefers separate resources to inline attributes, unless a managed parent has the attribute or a new one needs it.
pub(super) async fn resolve(
    resources: &mut Vec<Resource>,
    managed: &ManagedObjects,
    provider: &mut Provider<'_>,
    defaults: &Defaults,
    report: &mut ImportReport,
    console: &mut Console,
) -> Result<()> {
    let (new, managed) = (resources.len(), Vec::from_iter(managed.objects()));
    let nodes = resources.iter().map(|it| (it.type_name(), &it.state.value));
    let nodes: Vec<_> = nodes.chain(managed.iter().map(|it| (&*it.type_name, &it.value))).collect();
    let (overlaps, embedded) = find_overlaps(&nodes, provider.converter());
    let (mut omitted, mut left_out) = (BTreeMap::<usize, Vec<Arc<str>>>::new(), BTreeMap::new());
    for ((parent, attribute), children) in &overlaps {
        // A single block is an inseparable part of its parent, such as an instance's root volume.
        let field = provider.converter().resource_type(nodes[*parent].0)?.names().by_terraform(attribute).cloned();
        let is_part = field.is_some_and(|it| it.flattened) && embedded.contains(&(*parent, Arc::clone(attribute)));
        if is_part && children.iter().all(|child| *child < new) {
            let owner = parent
                .checked_sub(new)
                .map_or_else(|| resources[*parent].address.to_string(), |it| managed[it].owner.clone());
            left_out.extend(children.iter().map(|child| (*child, format!("`{attribute}` of {owner} manages it"))));
            continue;
        }
        let Some(owner) = parent.checked_sub(new).map(|index| managed[index]) else {
            if resources[*parent].sets(attribute) {
                omitted.entry(*parent).or_default().push(Arc::clone(attribute));
            }
            continue;
        };
        // A managed child shows that the parent's code does not set the attribute.
        let may_be_set =
            owner.value.attribute(attribute).is_some_and(has_content) && children.iter().all(|it| *it < new);
        for child in children.iter().filter(|child| **child < new) {
            let reason = match &owner.arguments {
                Some(arguments) if arguments.contains(&**attribute) => {
                    format!("`{attribute}` of {} manages it", owner.owner)
                }
                None if may_be_set && !resources[*child].candidate.is_explicit => format!(
                    "`{attribute}` of {} may manage it\nhint: pass that project's folder to --state, or the object's ID to --ids",
                    owner.owner
                ),
                _ => continue,
            };
            left_out.insert(*child, reason);
        }
    }

    let omitted = Vec::from_iter(omitted);
    let verify = async |provider: &Provider<'_>, (parent, attributes): &(usize, Vec<Arc<str>>)| {
        let resource = provider.converter().resource_type(resources[*parent].type_name())?;
        defaults.verify(&resource, &resources[*parent].state, attributes).await
    };
    let results = provider.run_all(&omitted, ("Verified", "parents"), console, verify).await?;
    for ((parent, attributes), result) in omitted.iter().zip(results) {
        let Resource { verification, address, .. } = &mut resources[*parent];
        let is_no_worse =
            |it: &Verification| !it.replaces && it.changes.iter().all(|name| verification.changes.contains(name));
        if let Some(without) = result.ok().filter(is_no_worse) {
            *verification = without;
            continue;
        }
        for attribute in attributes {
            let children = &overlaps[&(*parent, Arc::clone(attribute))];
            match children.iter().find_map(|child| child.checked_sub(new)) {
                Some(child) => {
                    let reason = format!("it needs `{attribute}`, which would also manage {}", managed[child].owner);
                    left_out.insert(*parent, reason);
                }
                None => {
                    left_out.extend(children.iter().map(|it| (*it, format!("`{attribute}` of {address} manages it"))))
                }
            }
        }
    }
    for (index, resource) in std::mem::take(resources).into_iter().enumerate() {
        match left_out.get(&index) {
            Some(reason) => report.add_left_out(&resource.candidate, reason),
            None => resources.push(resource),
        }
    }
    Ok(())
}

/// Also returns the attributes that have their children's IDs.
fn find_overlaps(nodes: &[Node<'_>], converter: &Converter) -> (Overlaps, HashSet<(usize, Arc<str>)>) {
    let types: HashSet<_> = nodes.iter().map(|(type_name, _)| *type_name).collect();
    let types: HashMap<_, ResourceConverter> =
        types.into_iter().filter_map(|name| Some((name, converter.resource_type(name).ok()?))).collect();
    let mut by_id = HashMap::<&str, BTreeSet<usize>>::new();
    for (index, (_, value)) in nodes.iter().enumerate().filter(|(_, (type_name, _))| types.contains_key(type_name)) {
        for id in ["id", "arn", "name"].into_iter().filter_map(|name| text_attribute(value, name)) {
            by_id.entry(id).or_default().insert(index);
        }
    }
    let (mut overlaps, mut named) = (Overlaps::new(), HashMap::new());
    // The parent's attribute for the ID of each child that it configures.
    let mut embedded = HashMap::new();
    for (parent, (type_name, value)) in nodes.iter().enumerate() {
        for field in types.get(type_name).into_iter().flat_map(|it| it.names().fields()).filter(|it| it.optional) {
            let Some(Shape::Object(names)) = field.shape.element() else { continue };
            for block in value.attribute(&field.terraform).into_iter().flat_map(Value::children) {
                let ids =
                    names.fields().filter(|it| !it.is_input()).filter_map(|it| text_attribute(block, &it.terraform));
                for (id, child) in ids.flat_map(|id| by_id.get(id).into_iter().flatten().map(move |it| (id, *it))) {
                    if child != parent && configures(block, names, nodes[child].1) {
                        overlaps.entry((parent, Arc::clone(&field.terraform))).or_default().insert(child);
                        embedded.insert((parent, id), Arc::clone(&field.terraform));
                    }
                }
            }
        }
    }
    for (child, node @ (type_name, value)) in nodes.iter().enumerate() {
        let arguments = types.get(type_name).into_iter().flat_map(|it| it.names().fields()).filter(|it| it.required);
        for (argument, id) in arguments.filter_map(|it| Some((&it.terraform, text_attribute(value, &it.terraform)?))) {
            let named = *named
                .entry((type_name, argument))
                .or_insert_with(|| parent_type(type_name, argument, converter.resource_types()));
            let is_parent = |(other, _): Node<'_>| match named {
                Some(named) => **named == other.replacen("_default_", "_", 1),
                None => other != *type_name && id.len() >= MIN_DISTINCTIVE_LENGTH && &**argument != "name",
            };
            for parent in by_id.get(id).into_iter().flatten().copied().filter(|parent| is_parent(nodes[*parent])) {
                let fields = types[nodes[parent].0].names().fields();
                for field in fields.filter(|field| field.optional && holds_child(nodes[parent], field, *node)) {
                    overlaps.entry((parent, Arc::clone(&field.terraform))).or_default().insert(child);
                }
                // An attachment joins the parent and such a child.
                for attribute in value.children().filter_map(|it| embedded.get(&(parent, it.as_str()?))) {
                    let is_attachment = matches!(type_name.rsplit('_').next(), Some("attachment" | "association"));
                    overlaps.entry((parent, Arc::clone(attribute))).or_default().extend(is_attachment.then_some(child));
                }
            }
        }
    }
    (overlaps, embedded.into_iter().map(|((parent, _), attribute)| (parent, attribute)).collect())
}

/// Whether a block sets an attribute of the child, as `volume_size` sets `size`. Other blocks only report a related ID.
fn configures(block: &Value, names: &ObjectNames, child: &Value) -> bool {
    names.fields().filter(|field| field.is_input()).any(|field| {
        let value = block
            .attribute(&field.terraform)
            .filter(|it| it.as_number().is_some() || text_attribute(block, &field.terraform).is_some());
        let mut names = [&*field.terraform].into_iter().chain(field.terraform.split_once('_').map(|(_, rest)| rest));
        names.any(|name| value.zip(child.attribute(name)).is_some_and(|(own, other)| same_value(own, other)))
    })
}

/// Whether an attribute of the parent stands for objects like `child`, by its name or by its content.
fn holds_child((parent_type, parent): Node<'_>, field: &Field, (child_type, child): Node<'_>) -> bool {
    let parent_type = parent_type.replacen("_default_", "_", 1);
    let own_part = child_type.strip_prefix(&parent_type).and_then(|rest| rest.strip_prefix('_'));
    let Some(element) = field.shape.element().filter(|_| !matches!(field.shape, Shape::Map(_))) else {
        return own_part == Some(&field.terraform);
    };
    // An `aws_security_group_rule` has the attribute's name as its `type`.
    let has_name = own_part.is_some() && text_attribute(child, "type") == Some(&field.terraform);
    if matches!(element, Shape::Object(_)) && (has_name || names_type(&field.terraform, child_type)) {
        return true;
    }
    let items = parent.attribute(&field.terraform).and_then(Value::as_elements).filter(|_| own_part.is_some());
    let available = items.filter(|items| !items.is_empty()).map(|_| strings(child)).unwrap_or_default();
    items.into_iter().flatten().map(strings).any(|item| !item.is_empty() && item.is_subset(&available))
}

fn names_type(attribute: &str, type_name: &str) -> bool {
    let words =
        |name: &'_ str| Vec::from_iter(name.split('_').filter(|it| !FILLER_WORDS.contains(it)).map(str::to_owned));
    match words(attribute) {
        own if own.is_empty() => type_name.rsplit('_').next() == Some(attribute.trim_end_matches('s')),
        own => words(type_name).ends_with(&own),
    }
}

fn strings(value: &Value) -> HashSet<&str> {
    value.as_str().filter(|text| !text.is_empty()).into_iter().chain(value.children().flat_map(strings)).collect()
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
