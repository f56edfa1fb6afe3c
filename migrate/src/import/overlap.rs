//! Gives each object one owner. Some objects are both a resource and a part of their parent, such as the rules of a
//! security group. If code had both, each apply would undo the other's changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_pulumi::conversion::Verification;

use super::inline_children::find_overlaps;
use super::managed::ManagedObjects;
use super::provider::Provider;
use super::report::ImportReport;
use super::verify::Defaults;
use super::{Resource, has_content};
use crate::Result;
use crate::console::Console;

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
