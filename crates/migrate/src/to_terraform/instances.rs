//! Adds the converted resources to a Terraform state.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::plan::MigrationPlan;
use crate::Result;
use crate::names::snake_case;
use crate::terraform::configuration::Configuration;
use crate::terraform::lifecycle::Lifecycle;
use crate::terraform::sensitivity;
use crate::terraform::state::{Instance, State, TAINTED, add_instance, new_instance, new_resource, parse_address};

/// Adds the new resources of `plan` to `state` and increments its serial. Existing instances are unchanged.
pub(super) fn add_to_state(mut state: State, plan: &MigrationPlan<'_>, configuration: &Configuration) -> Result<State> {
    let dependencies = transitive_dependencies(plan);

    // Terraform extends `create_before_destroy` to the dependencies of a resource.
    let mut created_first = HashSet::new();
    for (resource, dependencies) in plan.resources.iter().zip(&dependencies) {
        let body = configuration.resource_body(&resource.address);
        if body.is_some_and(|body| Lifecycle::from_resource(body).create_before_destroy) {
            created_first.insert(resource.address.block_address());
            created_first.extend(dependencies.iter().cloned());
        }
    }

    let mut positions = HashMap::new();
    for (position, resource) in state.resources.iter().enumerate().filter(|(_, resource)| resource.is_managed()) {
        positions.insert(parse_address(resource)?.resource_address(), position);
    }

    for (resource, dependencies) in plan.resources.iter().zip(dependencies).filter(|(resource, _)| !resource.is_moved) {
        let address = &resource.address;
        let position = *positions.entry(address.resource_address()).or_insert_with(|| {
            state.resources.push(new_resource(address));
            state.resources.len() - 1
        });

        // Generated code makes every secret input sensitive, but the user's original block may not, so restore the
        // original paths for such a block. A generated block is recognized by its variables, which are named after the
        // address.
        let variable = format!("var.{}_", snake_case(&address.to_string()));
        let is_original =
            configuration.resource_body(address).is_some_and(|body| !body.to_string().contains(&variable));
        let sensitive_attributes = match sensitivity::decode_sensitive_paths(&resource.entry.inputs) {
            Some(paths) if is_original => paths,
            _ => resource.sensitive.iter().map(sensitivity::path_to_json).collect(),
        };

        let instance = Instance {
            index_key: address.resource.key.clone(),
            status: resource.object.tainted.then(|| TAINTED.to_owned()),
            sensitive_attributes,
            dependencies: dependencies.into_iter().collect(),
            create_before_destroy: created_first.contains(&address.block_address()),
            ..new_instance(resource.attributes.clone(), resource.object.kept.clone())
        };
        add_instance(&mut state.resources[position], instance, &plan.providers.all[resource.provider].block);
    }

    state.serial += 1;
    Ok(state)
}

/// Returns the blocks that each resource depends on. Terraform records indirect dependencies too.
fn transitive_dependencies(plan: &MigrationPlan<'_>) -> Vec<BTreeSet<String>> {
    let mut closures: Vec<BTreeSet<String>> = Vec::new();
    for resource in &plan.resources {
        let mut blocks = BTreeSet::new();
        // Iterate in reverse, since a later dependency usually includes the earlier ones, which can then be skipped.
        for &index in resource.dependencies.iter().rev() {
            if blocks.insert(plan.resources[index].address.block_address()) {
                blocks.extend(closures[index].iter().cloned());
            }
        }

        blocks.remove(&resource.address.block_address());
        closures.push(blocks);
    }
    closures
}
