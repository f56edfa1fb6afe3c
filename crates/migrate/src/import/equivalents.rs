//! Finds the objects that a resource may manage under another ID or type. For example, one
//! `aws_security_group_rule` stands for several `aws_vpc_security_group_ingress_rule` objects.

use std::collections::{HashMap, HashSet};

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::hinted::Hinted;
use denobridge_pulumi::conversion::Converter;

use super::managed::{ManagedObject, ManagedObjects};
use super::parents::parent_type;
use super::report::ImportReport;
use super::{VerifiedObject, text_attribute};
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;

pub(super) fn leave_out(
    resources: &mut Vec<VerifiedObject>,
    managed: &ManagedObjects,
    converter: &Converter,
    report: &mut ImportReport,
) {
    leave_out_other_spellings(resources, managed, report);
    leave_out_other_types(resources, managed, converter, report);
}

/// Skips objects whose ID differs from a known ID only in case or surrounding slashes.
///
/// Many providers return an ID as it was typed, although their servers ignore these differences. A list returns the
/// server's spelling, so a listed object only gets a warning.
fn leave_out_other_spellings(resources: &mut Vec<VerifiedObject>, managed: &ManagedObjects, report: &mut ImportReport) {
    let normalize = |type_name: &str, id: &str| (type_name.to_owned(), id.trim_matches('/').to_lowercase());

    let mut known = HashMap::new();
    for object in managed.objects() {
        if let Some(id) = text_attribute(&object.value, "id") {
            known.insert(normalize(&object.type_name, id), (id.to_owned(), object.owner.clone()));
        }
    }

    // Visit the listed objects first, so that the server's spelling wins over the user's.
    resources.sort_by_key(|resource| resource.candidate.is_explicit);
    resources.retain(|resource| {
        let Some(id) = text_attribute(&resource.state.value, "id") else { return true };
        let address = &resource.address;
        let key = normalize(resource.type_name(), id);
        let (other_id, owner) = known.entry(key).or_insert_with(|| (id.to_owned(), address.to_string()));
        if other_id == id {
            return true;
        }

        if resource.candidate.is_explicit {
            report.add_left_out(&resource.candidate, format!("{owner} has this ID in another spelling"));
            return false;
        }

        report.warnings.insert(format!("{address} and {owner} have similar IDs; check that they are two objects"));
        true
    });
}

/// Skips objects that have the same arguments as a managed resource of a similar type, unless explicitly specified.
fn leave_out_other_types(
    resources: &mut Vec<VerifiedObject>,
    managed: &ManagedObjects,
    converter: &Converter,
    report: &mut ImportReport,
) {
    // Index the managed objects by the last word of their type and a distinctive value, and then by type.
    let mut index = HashMap::<(&str, String), HashMap<&str, Vec<&ManagedObject>>>::new();
    for object in managed.objects() {
        for value in scalars(&object.value).into_iter().filter(|value| value.len() >= MIN_DISTINCTIVE_LENGTH) {
            let by_type = index.entry((last_word(&object.type_name), value)).or_default();
            by_type.entry(&object.type_name).or_default().push(object);
        }
    }

    resources.retain(|resource| {
        let type_name = resource.type_name();
        let values = scalars(&resource.verification.config);

        // A single matching value is too little evidence that two objects are the same.
        if values.len() <= 1 || resource.candidate.is_explicit {
            return true;
        }

        // Equal values are not enough, since a role and a user can have the same name and policy. The managed object
        // must also have an attribute for each required argument that names a parent.
        let has_same_parents = |other: &ManagedObject| {
            let Ok(schema) = converter.resource_type(type_name) else { return true };
            let is_required = |name: &str| schema.names().by_terraform(name).is_some_and(|field| field.required);
            let arguments = resource.verification.config.as_entries().into_iter().flatten().map(|(name, _)| name);
            arguments
                .filter(|name| is_required(name) && parent_type(type_name, name, converter.resource_types()).is_some())
                .all(|name| other.value.as_entries().into_iter().flatten().any(|(key, _)| key.starts_with(&**name)))
        };

        let equivalent = values
            .iter()
            .filter_map(|value| index.get(&(last_word(type_name), value.clone())))
            .flatten()
            .filter(|(other, _)| **other != type_name)
            .flat_map(|(_, objects)| objects)
            .find(|other| values.is_subset(&scalars(&other.value)) && has_same_parents(other));
        let Some(other) = equivalent else { return true };

        let reason = format!("{} has the same values, so it may manage this object", other.owner);
        report.add_left_out(
            &resource.candidate,
            Hinted::new(reason).or_hint("if it does not, pass the object's ID to --ids"),
        );
        false
    });
}

fn last_word(type_name: &str) -> &str {
    type_name.rsplit('_').next().unwrap_or(type_name)
}

/// Returns the strings and numbers in a value, except those in maps such as tags.
fn scalars(value: &Value) -> HashSet<String> {
    match value.kind() {
        ValueKind::String(text) if !text.is_empty() => HashSet::from([text.to_string()]),
        ValueKind::Number(number) => HashSet::from([number.to_string()]),
        ValueKind::Map(..) => HashSet::new(),
        _ => value.children().flat_map(scalars).collect(),
    }
}
