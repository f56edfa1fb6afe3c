//! Finds the outputs that an input refers to.
//!
//! The configuration's expression names the candidates, and the stored values decide between them. Equal values alone
//! never make a reference.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use denobridge_pulumi::property_value::{PropertyValue, json};
use denobridge_sdk_gen::{Field, Shape};

use super::plan::Resource;
use crate::address::{Address, Target};
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;
use crate::program::Accessor;
use crate::terraform::origins::{Reference, Selector, ValueOrigins};

/// The most values of one reference that a string is searched for. Beyond that, the string stays a literal.
const MAX_SEARCHED_VALUES: usize = 1000;

/// A part of a resource's outputs.
#[derive(Clone)]
pub(super) struct OutputLink {
    pub resource: usize,
    pub path: Vec<Accessor>,
    pub is_optional: bool,
    pub is_secret: bool,
    /// The output is an integer, which the input has as a string.
    pub is_digits: bool,
}

/// The parts that a reference selects, by the JSON text of their values.
type LinksByValue = HashMap<String, (PropertyValue, Vec<OutputLink>)>;

pub(super) struct ReferenceResolver<'p> {
    resources: &'p [Resource],
    by_address: HashMap<&'p Address, usize>,
    by_block: HashMap<String, Vec<usize>>,
    values: HashMap<Reference, LinksByValue>,
}

fn value_text(value: &PropertyValue) -> String {
    json::encode_value(&value.without_secrets()).to_string()
}

/// The text of an integer that every language prints in the same way.
fn integer_text(value: &PropertyValue) -> Option<String> {
    let PropertyValue::Number(number) = value else { return None };
    (number.fract() == 0.0 && number.abs() < 1e15).then(|| number.to_string())
}

impl<'p> ReferenceResolver<'p> {
    pub(super) fn new(resources: &'p [Resource]) -> Self {
        let mut by_block = HashMap::<_, Vec<_>>::new();
        for (index, resource) in resources.iter().enumerate() {
            by_block.entry(resource.address.block_address()).or_default().push(index);
        }
        let by_address = resources.iter().enumerate().map(|(index, resource)| (&resource.address, index)).collect();
        Self { resources, by_address, by_block, values: HashMap::new() }
    }

    /// The indexes of the instances that an address without some of its keys stands for.
    pub(super) fn matching_instances(&self, pattern: &Address) -> Vec<usize> {
        if let Some(&exact) = self.by_address.get(pattern) {
            return vec![exact];
        }
        let (target, block) = (Target::from_pattern(pattern), self.by_block.get(&pattern.block_address()));
        block.into_iter().flatten().copied().filter(|index| target.matches(&self.resources[*index].address)).collect()
    }

    fn links_by_value(&mut self, reference: &Reference) -> &LinksByValue {
        if !self.values.contains_key(reference) {
            let mut values = LinksByValue::new();
            for index in self.matching_instances(&reference.resource) {
                collect_outputs(&self.resources[index], index, &reference.path, &mut values);
            }
            self.values.insert(reference.clone(), values);
        }
        &self.values[reference]
    }

    /// Of several links with one value, the closest one that the resource `user` can refer to.
    fn closest_link(resources: &[Resource], user: usize, links: &[OutputLink]) -> Option<OutputLink> {
        let own = &resources[user].address;
        let distance = |link: &&OutputLink| {
            let other = &resources[link.resource].address;
            (other.module != own.module, other.resource.key != own.resource.key)
        };
        links.iter().filter(|link| link.resource < user).min_by_key(distance).cloned()
    }

    /// The output that the whole `value` of the resource `user` comes from.
    pub(super) fn find_exact(
        &mut self,
        user: usize,
        origins: &ValueOrigins,
        value: &PropertyValue,
    ) -> Option<OutputLink> {
        if origins.references.is_empty() {
            return None;
        }
        let (resources, encoded) = (self.resources, json::encode_value(&value.without_secrets()));
        if origins.constants.contains(&encoded) {
            return None;
        }
        let text = encoded.to_string();
        let link = |reference| {
            let values = self.links_by_value(reference);
            // Terraform converts a number for an argument that is a string.
            let digits = || values.get(encoded.as_str()?).filter(|(value, _)| integer_text(value).is_some());
            let (is_digits, (_, links)) =
                values.get(&text).map(|it| (false, it)).or_else(|| Some((true, digits()?)))?;
            Some(OutputLink { is_digits, ..Self::closest_link(resources, user, links)? })
        };
        origins.references.iter().find_map(link)
    }

    /// The outputs inside a computed string, in ascending order. If the string `is_ordered` like its expression, the order
    /// tells outputs with the same value apart.
    pub(super) fn find_embedded(
        &mut self,
        user: usize,
        origins: &ValueOrigins,
        text: &str,
        is_ordered: bool,
    ) -> Vec<(Range<usize>, OutputLink)> {
        let (resources, mut candidates) = (self.resources, BTreeMap::<String, Vec<OutputLink>>::new());
        for reference in &origins.parts {
            let values = self.links_by_value(reference);
            for (value, links) in values.values().filter(|_| values.len() <= MAX_SEARCHED_VALUES) {
                let digits = integer_text(value);
                let part = if let PropertyValue::String(part) = value { Some(part) } else { digits.as_ref() };
                let Some(part) = part.filter(|part| !part.is_empty() && text.contains(*part)) else { continue };
                if origins.fragments.iter().all(|fragment| find_occurrences(fragment, part).next().is_none()) {
                    let link = Self::closest_link(resources, user, links)
                        .map(|it| OutputLink { is_digits: digits.is_some(), ..it });
                    candidates.entry(part.clone()).or_default().extend(link);
                }
            }
        }
        let mut candidates = Vec::from_iter(candidates);
        candidates.sort_by_key(|(part, _)| Reverse(part.len()));
        let mut found = Vec::<(Range<usize>, OutputLink)>::new();
        for (part, links) in candidates {
            let is_free =
                |range: &Range<usize>| found.iter().all(|(it, _)| it.end <= range.start || range.end <= it.start);
            let ranges: Vec<_> = find_occurrences(text, &part).filter(is_free).collect();
            let is_one_output =
                links.windows(2).all(|it| (it[0].resource, &it[0].path) == (it[1].resource, &it[1].path));
            // Otherwise another operand has the same text, and the places of the references are not known.
            let is_placed = match is_one_output {
                true => part.len() >= MIN_DISTINCTIVE_LENGTH || ranges.len() <= links.len(),
                false => is_ordered && ranges.len() == links.len(),
            };
            if is_placed {
                found.extend(ranges.into_iter().zip(links.iter().cloned().cycle()));
            }
        }
        found.sort_by_key(|(range, _)| range.start);
        found
    }
}

/// The places of `part` in `text`, except those inside a longer number.
fn find_occurrences<'t>(text: &'t str, part: &'t str) -> impl Iterator<Item = Range<usize>> + 't {
    let is_digit = |character: char| character.is_ascii_digit();
    let ranges = text.match_indices(part).map(|(start, _)| start..start + part.len());
    let is_number = part.chars().all(is_digit);
    ranges
        .filter(move |it| !is_number || !(text[..it.start].ends_with(is_digit) || text[it.end..].starts_with(is_digit)))
}

fn collect_outputs(resource: &Resource, index: usize, path: &[Selector], values: &mut LinksByValue) {
    let [Selector::Name(name), rest @ ..] = path else { return };
    let (object, mut link) = (
        &resource.pulumi,
        OutputLink { resource: index, path: Vec::new(), is_optional: false, is_secret: false, is_digits: false },
    );
    let stored = resource.terraform.value.attribute(name).and_then(|value| value.as_str());
    if name == "id" && stored == Some(&object.id) {
        link.path.push(Accessor::Property("id".to_owned()));
        return collect_value(&object.id.as_str().into(), &Shape::String, rest, link, values);
    }
    let field = resource.converter.names().by_terraform(name).filter(|field| field.is_output() && !field.is_id);
    if let Some((field, value)) = field.and_then(|field| Some((field, object.outputs.get(&*field.pulumi)?))) {
        collect_field(value, field, rest, link, values);
    }
}

fn collect_field(
    value: &PropertyValue,
    field: &Field,
    path: &[Selector],
    mut link: OutputLink,
    values: &mut LinksByValue,
) {
    link.is_optional |= !link.path.is_empty() || !(field.required || field.computed);
    link.path.push(Accessor::Property(field.pulumi.to_string()));
    match (field.shape.element().filter(|_| field.flattened), path) {
        (Some(element), [Selector::Index(0) | Selector::Element | Selector::Any, rest @ ..]) => {
            collect_value(value, element, rest, link, values);
        }
        (element, _) => collect_value(value, element.unwrap_or(&field.shape), path, link, values),
    }
}

fn collect_value(
    value: &PropertyValue,
    shape: &Shape,
    path: &[Selector],
    mut link: OutputLink,
    values: &mut LinksByValue,
) {
    link.is_secret |= value.is_secret();
    let element = shape.element().unwrap_or(&Shape::Dynamic);
    let mut descend = |access, part| {
        let mut link = link.clone();
        link.path.push(access);
        collect_value(part, element, &path[1..], link, values);
    };
    match (value.plain(), shape, path) {
        (PropertyValue::Object(entries), Shape::Object(names), [Selector::Name(name), rest @ ..]) => {
            if let Some((field, value)) = names.by_terraform(name).and_then(|it| Some((it, entries.get(&*it.pulumi)?)))
            {
                collect_field(value, field, rest, link, values);
            }
        }
        // The input and output types of objects differ.
        (PropertyValue::Null, ..) | (_, Shape::Object(_), _) => {}
        (plain, _, [] | [Selector::Everything]) if !matches!(element, Shape::Object(_)) => {
            values.entry(value_text(plain)).or_insert_with(|| (plain.without_secrets(), Vec::new())).1.push(link);
        }
        (PropertyValue::Object(entries), _, [selector, ..]) => {
            let is_selected = |key: &String| *selector == Selector::Any || *selector == Selector::Name(key.clone());
            // A reference in YAML cannot have every key with a backslash.
            let selected = entries.iter().filter(|(key, _)| is_selected(key) && !key.contains('\\'));
            selected.for_each(|(key, entry)| descend(Accessor::Key(key.clone()), entry));
        }
        // The position of an element in a larger set can change.
        (PropertyValue::Array(items), _, [selector, ..]) if items.len() == 1 || !matches!(shape, Shape::Set(_)) => {
            let is_selected = |position: usize| match selector {
                Selector::Index(index) => usize::try_from(*index) == Ok(position),
                other => matches!(other, Selector::Element | Selector::Any),
            };
            let selected = items.iter().enumerate().filter(|(position, _)| is_selected(*position));
            selected.for_each(|(position, item)| descend(Accessor::Index(position), item));
        }
        _ => {}
    }
}
