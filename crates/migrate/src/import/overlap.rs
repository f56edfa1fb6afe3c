//! Gives each object one owner. Some objects are both a resource and a part of their parent, such as the rules of a
//! security group. If code had both, each apply would undo the other's changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::hinted::Hinted;

use super::inline_children::find_overlaps;
use super::managed::ManagedObjects;
use super::provider::Provider;
use super::report::ImportReport;
use super::verify::Defaults;
use super::{VerifiedObject, has_content};
use crate::Result;
use crate::console::Console;

/// Chooses one owner for each object. Separate resources win over inline attributes, unless a managed parent sets the
/// attribute or a new parent needs it.
pub(super) async fn resolve(
    resources: &mut Vec<VerifiedObject>,
    managed: &ManagedObjects,
    provider: &mut Provider<'_>,
    defaults: &Defaults,
    report: &mut ImportReport,
    console: &mut Console,
) -> Result<()> {
    // The new objects come first in `nodes`, so an index of `new_count` or above refers to a managed object.
    let new_count = resources.len();
    let managed = Vec::from_iter(managed.objects());
    let mut nodes: Vec<_> = resources.iter().map(|resource| (resource.type_name(), &resource.state.value)).collect();
    nodes.extend(managed.iter().map(|object| (&*object.type_name, &object.value)));
    let (overlaps, embedded) = find_overlaps(&nodes, provider.converter());

    let mut omitted = BTreeMap::<usize, Vec<Arc<str>>>::new();
    let mut left_out = BTreeMap::new();
    for ((parent, attribute), children) in &overlaps {
        let managed_parent = parent.checked_sub(new_count).map(|index| managed[index]);
        let has_only_new_children = children.iter().all(|child| *child < new_count);

        // A single block is an inseparable part of its parent, such as an instance's root volume.
        let (parent_type, _) = nodes[*parent];
        let field = provider.converter().resource_type(parent_type)?.names().by_terraform(attribute).cloned();
        let is_part =
            field.is_some_and(|field| field.flattened) && embedded.contains(&(*parent, Arc::clone(attribute)));
        if is_part && has_only_new_children {
            let owner = match managed_parent {
                Some(object) => object.owner.clone(),
                None => resources[*parent].address.to_string(),
            };
            left_out.extend(children.iter().map(|child| (*child, format!("`{attribute}` of {owner} manages it"))));
            continue;
        }

        // For a new parent, try to omit the attribute so that the children can be separate resources.
        let Some(object) = managed_parent else {
            if resources[*parent].sets(attribute) {
                omitted.entry(*parent).or_default().push(Arc::clone(attribute));
            }
            continue;
        };

        // A managed child shows that the parent's code does not set the attribute.
        let may_be_set = object.value.attribute(attribute).is_some_and(has_content) && has_only_new_children;
        let owner = &object.owner;
        for child in children.iter().filter(|child| **child < new_count) {
            let reason = match &object.arguments {
                Some(arguments) if arguments.contains(&**attribute) => format!("`{attribute}` of {owner} manages it"),
                // The parent's code is not available, so skip the child unless the user explicitly specified it.
                None if may_be_set && !resources[*child].candidate.is_explicit => {
                    let hint = "pass that project's folder to --state, or the object's ID to --ids";
                    Hinted::new(format!("`{attribute}` of {owner} may manage it")).or_hint(hint).to_string()
                }
                _ => continue,
            };
            left_out.insert(*child, reason);
        }
    }

    // Check that each new parent plans no additional changes without its omitted attributes.
    let omitted = Vec::from_iter(omitted);
    let verify = async |provider: &Provider<'_>, (parent, attributes): &(usize, Vec<Arc<str>>)| {
        let resource = provider.converter().resource_type(resources[*parent].type_name())?;
        defaults.verify(&resource, &resources[*parent].state, attributes).await
    };
    let results = provider.run_all(&omitted, ("Verified", "parents"), console, verify).await?;

    for ((parent, attributes), result) in omitted.iter().zip(results) {
        let VerifiedObject { verification, address, .. } = &mut resources[*parent];
        if let Ok(reduced) = result
            && !reduced.replaces
            && reduced.changes.iter().all(|name| verification.changes.contains(name))
        {
            *verification = reduced;
            continue;
        }

        // The parent needs the attributes. Skip the parent if a child is already managed, and the children otherwise.
        for attribute in attributes {
            let children = &overlaps[&(*parent, Arc::clone(attribute))];
            if let Some(child) = children.iter().find_map(|child| child.checked_sub(new_count)) {
                let reason = format!("it needs `{attribute}`, which would also manage {}", managed[child].owner);
                left_out.insert(*parent, reason);
            } else {
                for child in children {
                    left_out.insert(*child, format!("`{attribute}` of {address} manages it"));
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
