//! Finds the outputs that an input refers to.
//!
//! The configuration's expression names the candidates, and the stored values decide between them. Equal values alone
//! never make a reference.

use std::collections::HashMap;

use denobridge_pulumi::property_value::{PropertyValue, json};
use denobridge_sdk_gen::{Field, Shape};
use serde_json::Value as Json;

use super::data_sources::DataSource;
use super::plan::Resource;
use crate::address::{Address, Target};
use crate::program::Accessor;
use crate::terraform::origins::{Reference, Selector};

/// The location of a value in a resource's outputs.
#[derive(Clone, Default)]
pub(super) struct OutputLink {
    pub resource: usize,
    pub path: Vec<Accessor>,
    pub is_optional: bool,
    pub is_secret: bool,
}

/// The outputs that a reference can select, keyed by the JSON text of their values.
type LinksByValue = HashMap<String, Vec<OutputLink>>;

pub(super) struct ReferenceResolver<'p> {
    resources: &'p [Resource],
    by_address: HashMap<&'p Address, usize>,
    by_block: HashMap<String, Vec<usize>>,
    values: HashMap<Reference, LinksByValue>,
}

fn value_text(value: &PropertyValue) -> String {
    json::encode_value(&value.without_secrets()).to_string()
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

    /// Returns the indexes of the instances that match `pattern`, an address that may lack some keys.
    fn matching_instances(&self, pattern: &Address) -> Vec<usize> {
        if let Some(&exact) = self.by_address.get(pattern) {
            return vec![exact];
        }

        let Some(instances) = self.by_block.get(&pattern.block_address()) else { return Vec::new() };
        let target = Target::from_pattern(pattern);
        instances.iter().copied().filter(|index| target.matches(&self.resources[*index].address)).collect()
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

    /// Returns the link to the resource that is closest to `user`, among the resources that precede it.
    fn closest_link(resources: &[Resource], user: usize, links: &[OutputLink]) -> Option<OutputLink> {
        // An output comes after all resources, and has no address.
        let Some(Resource { address, .. }) = resources.get(user) else { return links.first().cloned() };

        // Prefer the same module instance, then the same instance key.
        links
            .iter()
            .filter(|link| link.resource < user)
            .min_by_key(|link| {
                let target = &resources[link.resource].address;
                (target.module != address.module, target.resource.key != address.resource.key)
            })
            .cloned()
    }

    /// Returns the output among `references` that has this value, for an input of the resource `user`.
    pub(super) fn find_exact(&mut self, user: usize, references: &[Reference], value: &Json) -> Option<OutputLink> {
        let resources = self.resources;
        let text = value_text(&json::decode_value(value.clone()).ok()?);

        references.iter().find_map(|reference| {
            let links = self.links_by_value(reference).get(&text)?;
            Self::closest_link(resources, user, links)
        })
    }
}

/// Returns the part of a function's result that `path` selects.
pub(super) fn find_in_result(data: &DataSource, path: &[Selector]) -> Option<OutputLink> {
    let [Selector::Name(name), rest @ ..] = path else { return None };
    let field = data.names.fields.by_terraform(name)?;

    let mut values = LinksByValue::new();
    collect_field(data.outputs.get(&*field.pulumi)?, field, rest, OutputLink::default(), &mut values);
    values.into_values().flatten().next()
}

fn collect_outputs(resource: &Resource, index: usize, path: &[Selector], values: &mut LinksByValue) {
    let [Selector::Name(name), rest @ ..] = path else { return };
    let object = &resource.pulumi;
    let mut link = OutputLink { resource: index, ..OutputLink::default() };

    // Pulumi stores a resource's ID separately from its outputs.
    let stored = resource.terraform.value.attribute(name).and_then(|value| value.as_str());
    if name == "id" && stored == Some(&object.id) {
        link.path.push(Accessor::Property("id".to_owned()));
        return collect_value(&object.id.as_str().into(), &Shape::String, rest, link, values);
    }

    if let Some(field) = resource.converter.names().by_terraform(name)
        && field.is_output()
        && !field.is_id
        && let Some(value) = object.outputs.get(&*field.pulumi)
    {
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

    // Pulumi flattens a list of at most one element to that element, so skip the step that selects the element.
    let flattened = if field.flattened { field.shape.element() } else { None };
    match (flattened, path) {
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
    let mut descend = |accessor, part| {
        let mut link = link.clone();
        link.path.push(accessor);
        collect_value(part, element, &path[1..], link, values);
    };

    match (value.plain(), shape, path) {
        (PropertyValue::Object(entries), Shape::Object(names), [Selector::Name(name), rest @ ..]) => {
            if let Some(field) = names.by_terraform(name)
                && let Some(value) = entries.get(&*field.pulumi)
            {
                collect_field(value, field, rest, link, values);
            }
        }
        // Whole objects cannot be referenced, because their input and output types differ.
        (PropertyValue::Null, ..) | (_, Shape::Object(_), _) => {}
        // The path ends here, so index the output by its value.
        (plain, _, [] | [Selector::Everything]) if !matches!(element, Shape::Object(_)) => {
            values.entry(value_text(plain)).or_default().push(link);
        }
        (PropertyValue::Object(entries), _, [selector, ..]) => {
            for (key, entry) in entries {
                let is_selected = *selector == Selector::Any || *selector == Selector::Name(key.clone());
                // YAML references cannot express some keys that contain a backslash.
                if is_selected && !key.contains('\\') {
                    descend(Accessor::Key(key.clone()), entry);
                }
            }
        }
        // Skip sets with several elements, whose positions can change.
        (PropertyValue::Array(items), _, [selector, ..]) if items.len() == 1 || !matches!(shape, Shape::Set(_)) => {
            for (position, item) in items.iter().enumerate() {
                let is_selected = match selector {
                    Selector::Index(index) => usize::try_from(*index) == Ok(position),
                    other => matches!(other, Selector::Element | Selector::Any),
                };
                if is_selected {
                    descend(Accessor::Index(position), item);
                }
            }
        }
        _ => {}
    }
}
