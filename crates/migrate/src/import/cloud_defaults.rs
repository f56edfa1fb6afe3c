//! Recognizes the objects that the cloud creates by itself. No schema declares them.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use denobridge_pulumi::conversion::{Converter, ImportKey};
use denobridge_sdk_gen::matches_filter;

use super::parents::parent_type;
use super::provider::Provider;
use super::report::ImportReport;
use super::{VerifiedObject, text_attribute};
use crate::Result;
use crate::console::Console;

/// Default objects that can only be recognized by an attribute value, as `(type, attribute, pattern)`.
const KNOWN_DEFAULTS: [(&str, &str, &str); 4] = [
    ("aws_iam_role", "path", "/aws-service-role/*"),
    ("aws_route", "origin", "CreateRouteTable"),
    ("aws_route53_record", "type", "SOA"),
    ("aws_sns_topic_policy", "policy", "*\"__default_policy_ID\"*"),
];

/// Describes how to find the default children of a parent. The child's `argument` holds the ID of an object of type
/// `parent`, whose `attributes` hold the IDs of the default children.
struct DefaultChildren {
    argument: Arc<str>,
    parent: Arc<str>,
    attributes: Vec<Arc<str>>,
}

/// Sets [`VerifiedObject::is_cloud_default`].
pub(super) async fn mark(
    resources: &mut [VerifiedObject],
    provider: &mut Provider<'_>,
    report: &mut ImportReport,
    console: &mut Console,
) -> Result<()> {
    let mut rules = HashMap::new();
    for type_name in resources.iter().map(VerifiedObject::type_name).collect::<HashSet<_>>() {
        rules.insert(type_name.to_owned(), default_children(provider.converter(), type_name)?);
    }

    // A parent reports which of its children are defaults, so collect the parents that the objects refer to.
    let mut parents = BTreeSet::new();
    for resource in resources.iter() {
        for rule in &rules[resource.type_name()] {
            if let Some(id) = resource.text(&rule.argument) {
                parents.insert((&*rule.parent, id));
            }
        }
    }
    let parents = Vec::from_iter(parents);
    let by_id: HashMap<_, _> =
        resources.iter().map(|object| ((object.type_name(), object.text("id")), &object.state.value)).collect();

    // The provider's lists can omit a default parent, such as the default VPC, so import any parent that is missing.
    let read = async |provider: &Provider<'_>, (type_name, id): &(&str, &str)| {
        if let Some(value) = by_id.get(&(*type_name, Some(*id))) {
            return Ok(Some((*value).clone()));
        }
        let key = ImportKey::Id((*id).to_owned());
        Ok(provider.converter().resource_type(type_name)?.import(&key).await?.map(|object| object.value))
    };
    let results = provider.run_all(&parents, ("Read", "parents"), console, read).await?;

    // Collect the IDs that the parents report for their default children.
    let mut defaults = HashSet::new();
    for ((type_name, id), parent) in parents.iter().zip(results) {
        let Ok(Some(parent)) = parent else {
            if provider.options().excludes_defaults {
                report.warnings.insert(format!(
                    "the default objects of {type_name} {id} are not excluded, because it cannot be read"
                ));
            }
            continue;
        };

        let attributes =
            rules.values().flatten().filter(|rule| *rule.parent == **type_name).flat_map(|rule| &rule.attributes);
        defaults.extend(attributes.filter_map(|name| text_attribute(&parent, name)).map(str::to_owned));
    }

    // The NS records that a zone starts with have the name of its SOA record.
    let record = |object: &VerifiedObject, kind: &str| {
        if object.type_name() != "aws_route53_record" || object.text("type") != Some(kind) {
            return None;
        }

        let normalized = |name| object.text(name).map(|text| text.trim_end_matches('.').to_owned());
        Some((normalized("zone_id"), normalized("fqdn")))
    };
    let apexes: HashSet<_> = resources.iter().filter_map(|resource| record(resource, "SOA")).collect();

    for resource in resources {
        let is_known = KNOWN_DEFAULTS.iter().any(|(type_name, attribute, pattern)| {
            resource.type_name() == *type_name
                && resource.text(attribute).is_some_and(|text| matches_filter(pattern, text))
        });
        let is_default_child = resource.text("id").is_some_and(|id| defaults.contains(id));
        // A default security group starts with rules for all traffic.
        let is_default_rule = resource.text("ip_protocol") == Some("-1")
            && resource.text("security_group_id").is_some_and(|id| defaults.contains(id));
        let is_apex_record = record(resource, "NS").is_some_and(|name| apexes.contains(&name));

        resource.is_cloud_default = is_known || is_default_child || is_default_rule || is_apex_record;
    }

    Ok(())
}

/// Finds the parent attributes that hold the ID of a default object of this type, such as a VPC's
/// `default_security_group_id`.
fn default_children(converter: &Converter, type_name: &str) -> Result<Vec<DefaultChildren>> {
    let child = converter.resource_type(type_name)?;
    let names_child = |name: &str| {
        let noun = name.strip_prefix("default").and_then(|name| name.strip_suffix("_id"));
        noun.is_some_and(|noun| noun.starts_with('_') && type_name.ends_with(noun))
    };

    // An argument such as `vpc_id` implies the parent's type. Search that type for read-only `default_*_id` attributes.
    let mut rules = Vec::new();
    for field in child.names().fields().filter(|field| field.is_input() && field.terraform.ends_with("_id")) {
        let Some(parent) = parent_type(type_name, &field.terraform, converter.resource_types()) else { continue };
        let resource = converter.resource_type(parent)?;

        let attributes: Vec<_> = resource
            .names()
            .fields()
            .filter(|field| !field.is_input() && names_child(&field.terraform))
            .map(|field| Arc::clone(&field.terraform))
            .collect();
        if !attributes.is_empty() {
            rules.push(DefaultChildren {
                argument: Arc::clone(&field.terraform),
                parent: Arc::clone(parent),
                attributes,
            });
        }
    }

    Ok(rules)
}
