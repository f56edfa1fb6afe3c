//! Infers references from the imported objects to each other and to managed objects.
//!
//! A generated ID is a reference wherever it occurs, if exactly one object has it. A name is only a reference in an
//! argument that is named after the object's type, such as `role`, because unrelated objects often share a name.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_pulumi::conversion::Converter;

use super::VerifiedObject;
use super::parents::{parent_attribute, parent_type};
use super::reference_targets::ReferenceTarget;
use crate::address::Address;
use crate::hcl_generator::References;
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;
use crate::toposort::sort_by_dependencies;

/// The minimum length of a generated ID. A shorter ID can equal a constant by chance.
const MIN_ID_LENGTH: usize = 8;

/// The maximum length of a word to search for IDs.
const MAX_ID_LENGTH: usize = 512;

/// An attribute of another resource.
#[derive(Clone)]
struct Link {
    /// The index of the resource. The managed resources follow the new ones.
    target: usize,
    code: String,
}

/// The references of one resource.
#[derive(Default)]
pub(super) struct InferredReferences {
    /// The links, keyed by generated ID.
    ids: HashMap<String, Link>,
    /// The links, keyed by the path of a top-level argument or of its element.
    arguments: HashMap<String, Link>,
}

impl References for InferredReferences {
    fn find_exact(&self, path: &str, value: &Value) -> Option<(usize, &str)> {
        let link = self.arguments.get(path).or_else(|| self.ids.get(value.as_str()?))?;
        Some((link.target, &link.code))
    }

    fn find_embedded(&self, _: &str, text: &str) -> Option<(Range<usize>, usize, &str)> {
        possible_ids(text).find_map(|range| {
            let link = self.ids.get(&text[range.clone()])?;
            Some((range, link.target, link.code.as_str()))
        })
    }
}

/// Returns the references of each resource, and sorts `resources` so that each one follows the resources it refers to.
/// A value whose reference would create a cycle stays a literal.
pub(super) fn infer(
    resources: &mut Vec<VerifiedObject>,
    managed: &[ReferenceTarget<'_>],
    converter: &Converter,
) -> Vec<InferredReferences> {
    resources
        .sort_by_cached_key(|resource| (resource.address.type_name.clone(), resource.address.resource.name.clone()));

    let new_count = resources.len();
    let mut targets: Vec<_> = resources.iter().map(ReferenceTarget::from_new).collect();
    targets.extend_from_slice(managed);

    let ids = generated_ids(&targets);
    let mut arguments = ArgumentResolver::new(&targets, converter);
    let mut references = Vec::new();
    for (index, resource) in resources.iter().enumerate() {
        // Search every string in the configuration for IDs that belong to exactly one object.
        let mut inferred = InferredReferences::default();
        let mut pending = vec![&resource.verification.config];
        while let Some(value) = pending.pop() {
            let text = value.as_str().unwrap_or_default();
            for id in [text].into_iter().chain(possible_ids(text).map(|range| &text[range])) {
                if let Some([link]) = ids.get(id).map(Vec::as_slice) {
                    inferred.ids.insert(id.to_owned(), link.clone());
                }
            }
            pending.extend(value.children());
        }

        inferred.arguments = arguments.resolve(resource);
        inferred.ids.retain(|_, link| link.target != index);
        references.push(inferred);
    }

    // Sort the new resources by their references to each other.
    let edges: Vec<_> = references
        .iter()
        .map(|inferred| {
            let links = inferred.ids.values().chain(inferred.arguments.values());
            let targets: std::collections::BTreeSet<_> = links.map(|link| link.target).collect();
            Vec::from_iter(targets.range(..new_count).copied())
        })
        .collect();
    let mut sorted: Vec<_> = resources.drain(..).zip(references).enumerate().collect();
    sort_by_dependencies(&mut sorted, &edges);

    // Update the links to the sorted positions. A link to a later resource is part of a cycle, so drop it.
    let positions: HashMap<_, _> = sorted.iter().enumerate().map(|(new, (old, _))| (*old, new)).collect();
    let mut renumbered = Vec::with_capacity(new_count);
    for (position, (_, (resource, mut inferred))) in sorted.into_iter().enumerate() {
        for links in [&mut inferred.ids, &mut inferred.arguments] {
            links.retain(|_, link| {
                // Keep links to managed resources, which cannot depend on a new resource and so cannot form a cycle.
                let Some(&target) = positions.get(&link.target) else { return true };
                link.target = target;
                target < position
            });
        }

        resources.push(resource);
        renumbered.push(inferred);
    }

    renumbered
}

fn link(target: usize, address: &Address, attribute: &str) -> Link {
    Link { target, code: format!("{address}.{attribute}") }
}

/// Maps each generated ID to the objects that have it.
fn generated_ids<'r>(resources: &[ReferenceTarget<'r>]) -> HashMap<&'r str, Vec<Link>> {
    let mut ids = HashMap::<_, Vec<Link>>::new();
    for (index, resource) in resources.iter().enumerate() {
        // An ID counts as generated if it is long, has a digit or a colon, and does not repeat one of the arguments.
        // Ordinary names could match unrelated strings.
        let own_id = format!("{}_id", resource.type_name().rsplit('_').next().unwrap_or_default());
        let is_generated = |text: &&str| {
            text.len() >= MIN_ID_LENGTH
                && text.contains(|c: char| c.is_ascii_digit() || c == ':')
                && !resource.arguments.contains(text)
        };

        for attribute in ["arn", "self_link", "id", &own_id] {
            let Some(text) = resource.stable_text(attribute).filter(is_generated) else { continue };

            // If several attributes of a resource hold the same ID, link only to the first.
            let links = ids.entry(text).or_default();
            if links.last().is_none_or(|last| last.target != index) {
                links.push(link(index, &resource.address, attribute));
            }
        }
    }

    ids
}

/// Returns the ranges in `text` that can be IDs: whole words, and the prefixes of patterns such as `ARN/*`.
fn possible_ids(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_separator = |c: char| !c.is_alphanumeric() && !"-_:/.+@*".contains(c);
    let words = text.split(is_separator).filter(|word| (MIN_DISTINCTIVE_LENGTH..=MAX_ID_LENGTH).contains(&word.len()));

    words.flat_map(move |word| {
        // `word` is a slice of `text`, so the distance between the pointers is the word's offset.
        let start = word.as_ptr().addr() - text.as_ptr().addr();
        let prefixes = word.rmatch_indices(['/', ':']).map(|(end, _)| end).filter(|end| word[*end..].contains('*'));
        std::iter::once(word.len())
            .chain(prefixes)
            .filter(|end| *end >= MIN_DISTINCTIVE_LENGTH)
            .map(move |end| start..start + end)
    })
}

/// The objects of one type, indexed by the value of an attribute, along with the attribute's name.
type ParentIndex<'r> = (HashMap<&'r str, Vec<usize>>, Arc<str>);

/// Resolves the arguments that are named after a type.
struct ArgumentResolver<'r> {
    resources: &'r [ReferenceTarget<'r>],
    converter: &'r Converter,
    /// The possible parents, keyed by the child's type and argument.
    indexes: HashMap<(&'r str, &'r str), Option<ParentIndex<'r>>>,
}

impl<'r> ArgumentResolver<'r> {
    fn new(resources: &'r [ReferenceTarget<'r>], converter: &'r Converter) -> Self {
        Self { resources, converter, indexes: HashMap::new() }
    }

    fn resolve(&mut self, child: &'r VerifiedObject) -> HashMap<String, Link> {
        let Self { resources, converter, indexes } = self;

        let mut links = HashMap::new();
        for (path, argument, text) in string_arguments(&child.verification.config) {
            let index = indexes
                .entry((child.type_name(), argument))
                .or_insert_with(|| index_parents(resources, converter, child.type_name(), argument));
            let Some((parents, attribute)) = index else { continue };

            // Names are only unique within a scope, such as an organization or a region.
            let is_in_scope = |index: &&usize| {
                let parent = &resources[**index];
                let is_scope = |name: &str| {
                    name == "region"
                        || (name != argument
                            && parent_type(parent.type_name(), name, converter.resource_types()).is_some())
                };

                let attributes = child.state.value.as_entries().into_iter().flatten();
                let mut shared = attributes.filter_map(|(name, _)| Some((name, child.text(name)?, parent.text(name)?)));
                shared.all(|(name, child_value, parent_value)| child_value == parent_value || !is_scope(name))
            };

            // Only link the argument if exactly one parent matches.
            let mut candidates = parents.get(text).into_iter().flatten().filter(is_in_scope);
            if let Some(&parent) = candidates.next()
                && candidates.next().is_none()
            {
                let target = &resources[parent];
                let attribute = lasting_attribute(target, attribute, converter);
                links.insert(path, link(parent, &target.address, &attribute));
            }
        }

        links
    }
}

/// Returns the attribute to refer to for the value of `attribute`.
///
/// An update can plan an output as unknown, which would replace the resources that refer to it. The ID or a required
/// input stays known, so either one is preferred if it has the same value.
fn lasting_attribute(target: &ReferenceTarget<'_>, attribute: &Arc<str>, converter: &Converter) -> Arc<str> {
    let Ok(resource) = converter.resource_type(target.type_name()) else { return Arc::clone(attribute) };
    let names = resource.names();

    // Providers keep an ARN as they keep the ID.
    if &**attribute == "arn" || names.by_terraform(attribute).is_some_and(|field| field.is_input()) {
        return Arc::clone(attribute);
    }

    let inputs = names.fields().filter(|field| field.required).map(|field| Arc::clone(&field.terraform));
    let mut alternatives = std::iter::once(Arc::from("id")).chain(inputs);

    let text = target.text(attribute);
    alternatives.find(|name| target.stable_text(name) == text).unwrap_or_else(|| Arc::clone(attribute))
}

/// Returns the path, the name and the value of each top-level string. The elements of `groups` have the name `group`.
fn string_arguments(config: &Value) -> Vec<(String, &str, &str)> {
    let mut arguments = Vec::new();
    for (name, value) in config.as_entries().into_iter().flatten() {
        if let Some(text) = value.as_str() {
            arguments.push((name.to_string(), &**name, text));
        }

        let Some(singular) = name.strip_suffix('s') else { continue };
        for (index, item) in value.as_elements().into_iter().flatten().enumerate() {
            if let Some(text) = item.as_str() {
                arguments.push((format!("{name}[{index}]"), singular, text));
            }
        }
    }
    arguments
}

fn index_parents<'r>(
    resources: &'r [ReferenceTarget<'r>],
    converter: &Converter,
    child: &str,
    argument: &str,
) -> Option<ParentIndex<'r>> {
    let type_name = parent_type(child, argument, converter.resource_types())?;
    let attribute = parent_attribute(argument, converter.resource_type(type_name).ok()?.names())?;

    let mut parents = HashMap::<_, Vec<_>>::new();
    for (index, resource) in resources.iter().enumerate() {
        if resource.type_name() == &**type_name
            && let Some(text) = resource.stable_text(&attribute)
        {
            parents.entry(text).or_default().push(index);
        }
    }

    Some((parents, attribute))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_patterns_start_with_an_id() {
        let ids = |text: &'static str| possible_ids(text).map(|range| &text[range]).collect::<Vec<_>>();
        assert_eq!(ids(r#"{"é": "arn:s3:::bucket/*"}"#), ["arn:s3:::bucket/*", "arn:s3:::bucket"]);
        assert_eq!(ids("arn:ssm:parameter/app/key, vpc-1"), ["arn:ssm:parameter/app/key"]);
    }
}
