//! Finds the objects that a resource of another type may manage under another ID. For example, one
//! `aws_security_group_rule` stands for several `aws_vpc_security_group_ingress_rule` objects.

use std::collections::{HashMap, HashSet};

use denobridge_core::cty::{Value, ValueKind};
use denobridge_pulumi::conversion::Converter;

use super::Resource;
use super::managed::{ManagedObject, ManagedObjects};
use super::parents::parent_type;
use super::report::ImportReport;
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;

/// Leaves out each object whose arguments a managed resource of a similar type has too, unless the user has named it.
pub(super) fn leave_out(
    resources: &mut Vec<Resource>,
    managed: &ManagedObjects,
    converter: &Converter,
    report: &mut ImportReport,
) {
    // By the last word of the type and a distinctive value, and then by type.
    let mut index = HashMap::<(&str, String), HashMap<&str, Vec<&ManagedObject>>>::new();
    for object in managed.objects() {
        for value in scalars(&object.value).into_iter().filter(|value| value.len() >= MIN_DISTINCTIVE_LENGTH) {
            let by_type = index.entry((last_word(&object.type_name), value)).or_default();
            by_type.entry(&object.type_name).or_default().push(object);
        }
    }
    resources.retain(|resource| {
        let (type_name, own) = (resource.type_name(), scalars(&resource.verification.config));
        let similar = own.iter().filter_map(|value| index.get(&(last_word(type_name), value.clone()))).flatten();
        let mut candidates = similar.filter(|(other, _)| **other != type_name).flat_map(|(_, objects)| objects);
        // A role and a user can have the same name and the same policy.
        let has_same_parents = |other: &ManagedObject| {
            let arguments = resource.verification.config.as_entries().into_iter().flatten().map(|(name, _)| name);
            let required = converter.resource_type(type_name).ok();
            let is_required =
                |name: &str| required.iter().any(|it| it.names().by_terraform(name).is_some_and(|it| it.required));
            arguments
                .filter(|name| is_required(name) && parent_type(type_name, name, converter.resource_types()).is_some())
                .all(|name| other.value.as_entries().into_iter().flatten().any(|(it, _)| it.starts_with(&**name)))
        };
        let found = candidates.find(|other| own.is_subset(&scalars(&other.value)) && has_same_parents(other));
        let Some(other) = found.filter(|_| own.len() > 1 && !resource.candidate.is_explicit) else { return true };
        let reason = format!("{} has the same values, so it may manage this object", other.owner);
        report.add_left_out(
            &resource.candidate,
            format!("{reason}\nhint: if it does not, pass the object's ID to --ids"),
        );
        false
    });
}

fn last_word(type_name: &str) -> &str {
    type_name.rsplit('_').next().unwrap_or(type_name)
}

/// The strings and numbers in a value, except those in maps such as tags.
fn scalars(value: &Value) -> HashSet<String> {
    match value.kind() {
        ValueKind::String(text) if !text.is_empty() => HashSet::from([text.to_string()]),
        ValueKind::Number(number) => HashSet::from([number.to_string()]),
        ValueKind::Map(..) => HashSet::new(),
        _ => value.children().flat_map(scalars).collect(),
    }
}
