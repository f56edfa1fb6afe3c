//! Names the resources after their tags and display names. A name does not depend on the order of the results.

use std::collections::{HashMap, HashSet};

use ring::digest::{SHA256, digest};

use super::report::{ImportReport, format_key, key_text};
use super::{VerifiedObject, root_address};
use crate::address::Address;
use crate::console::Console;
use crate::names::snake_case;

const MAX_NAME_LENGTH: usize = 60;

/// Assigns each resource an address that is not in `used`. Objects that would share a name get a hash of their key as
/// a suffix.
pub(super) fn assign(
    resources: &mut Vec<VerifiedObject>,
    used: &HashSet<Address>,
    report: &mut ImportReport,
    console: &Console,
) {
    // Names appear in the code and the report, so a label that contains a secret cannot be used.
    let secrets = console.secrets.long();
    let is_usable = |label: &String| label.contains(|c: char| c.is_ascii_alphanumeric()) && !secrets.contains(label);

    let mut counts = HashMap::<Address, usize>::new();
    for resource in resources.iter_mut() {
        let label = labels(resource).into_iter().find(is_usable).unwrap_or_default();
        let name = resource.candidate.name.clone().unwrap_or_else(|| to_name(&label, resource.type_name()));
        resource.address = root_address(resource.type_name(), &name);
        *counts.entry(resource.address.clone()).or_default() += 1;
    }

    let mut taken = HashSet::new();
    resources.retain_mut(|VerifiedObject { candidate, address, .. }| {
        if candidate.name.is_none() && (counts[&*address] > 1 || used.contains(address)) {
            // Disambiguate the name with the first eight hex digits of the key's hash.
            let hash = digest(&SHA256, key_text(&candidate.key).as_bytes());
            address.resource.name.push('_');
            address.resource.name.extend(hash.as_ref()[..4].iter().map(|byte| format!("{byte:02x}")));
        }

        // A name that the user chose never gets a suffix, so it can still collide.
        let is_free = !used.contains(address) && taken.insert(address.clone());
        if !is_free {
            report.add_left_out(candidate, format!("the name {address} is taken"));
        }
        is_free
    });
}

/// Returns the candidate labels for an object, from best to worst.
fn labels(resource: &VerifiedObject) -> Vec<String> {
    let entry = |map: &str, key: &str| resource.state.value.attribute(map)?.as_entries()?.get(key)?.as_str();
    let labels = [
        entry("tags", "Name"),
        entry("tags", "name"),
        entry("labels", "name"),
        resource.text("display_name"),
        resource.text("name"),
        Some(resource.candidate.display_name.as_str()),
    ];

    labels.into_iter().flatten().map(str::to_owned).chain([format_key(&resource.candidate.key)]).collect()
}

fn to_name(label: &str, type_name: &str) -> String {
    // Use only the last segment of an ARN or a URL.
    let is_locator = label.starts_with("arn:") || label.contains("://");
    let label =
        if is_locator { label.rsplit([':', '/']).find(|part| !part.is_empty()).unwrap_or(label) } else { label };

    // An identifier cannot be empty or start with a digit, so prefix such a label with the last word of the type.
    let starts_with_letter = label.chars().find(char::is_ascii_alphanumeric).is_some_and(|c| c.is_ascii_alphabetic());
    let prefix = if starts_with_letter { "" } else { type_name.rsplit('_').next().unwrap_or_default() };

    let mut name = snake_case(&format!("{prefix} {label}")).to_lowercase();
    name.truncate(MAX_NAME_LENGTH);
    name.trim_end_matches('_').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_become_identifiers() {
        let labels = ["/app/key", "Main (vpc-1)", "http://host/1/jobs", "arn:aws:sns:r:1:events", "10.0.0.0/8", "é"];
        assert_eq!(
            labels.map(|label| to_name(label, "aws_route")),
            ["app_key", "main_vpc_1", "jobs", "events", "route_10_0_0_0_8", "route"]
        );
    }
}
