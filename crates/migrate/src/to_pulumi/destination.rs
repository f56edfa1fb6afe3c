//! Compares converted resources with those that the stack already has.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use denobridge_hosts::pulumi_state::{Deployment, ResourceEntry};
use denobridge_pulumi::property_value::{PropertyMap, json};
use denobridge_sdk_gen::PackageNames;

use super::plan::{EntriesByName, Resource, index_by_name};
use crate::address::Address;
use crate::{Error, Result};

/// The resources that the stack has, or will have.
pub(super) struct Destination<'d> {
    existing: EntriesByName<'d>,
    names: HashSet<&'d str>,
    tokens: HashSet<&'d str>,
    /// The managed objects by type, ID and outputs. Some providers give all their resources the same ID.
    by_state: HashMap<(&'d str, &'d str, String), &'d ResourceEntry>,
    claimed: HashMap<(Arc<str>, String), Address>,
}

impl<'d> Destination<'d> {
    pub(super) fn new(deployment: Option<&'d Deployment>) -> Result<Self> {
        if deployment.is_some_and(|deployment| !deployment.pending_operations.is_empty()) {
            let message = "the destination stack has pending operations, which writing the state would discard";
            return Err(Error::new(message).hint("run `pulumi refresh` first"));
        }

        let entries = || deployment.into_iter().flat_map(|stack| &stack.resources).filter(|entry| !entry.delete);
        let mut by_state = HashMap::new();
        for entry in entries().filter(|entry| !entry.external) {
            let Ok(outputs) = json::decode(&entry.outputs) else { continue };
            by_state.entry((entry.token.as_str(), entry.id.as_str(), canonical_key(&outputs))).or_insert(entry);
        }

        Ok(Self {
            existing: index_by_name(entries()),
            names: entries().map(ResourceEntry::name).collect(),
            tokens: entries().map(|entry| entry.token.as_str()).collect(),
            by_state,
            claimed: HashMap::new(),
        })
    }

    pub(super) fn has_name(&self, name: &str) -> bool {
        self.names.contains(name)
    }

    /// Rejects a resource that would overwrite another one, or that would be managed twice.
    pub(super) fn claim(&mut self, mut resource: Resource, package: &PackageNames) -> Result<Resource> {
        // The stack may store this type under an old token. Those entries cannot be compared until `pulumi up` renames
        // them.
        for &token in &self.tokens {
            if *token != *resource.token && package.resource(token).is_some_and(|names| names.token == resource.token) {
                let message = format!("the stack has {token}, but the package calls that type {}", resource.token);
                return Err(Error::new(message).hint("run `pulumi up` first"));
            }
        }

        let key = (Arc::clone(&resource.token), resource.destination.clone());
        if let Some(other) = self.claimed.insert(key, resource.address.clone()) {
            return Err(Error::new(format!("it has the same Pulumi name as {other}")).hint("change the name map"));
        }

        let existing = resource.find_entry(&self.existing)?;
        if !resource.is_selected {
            let Some(entry) = existing.filter(|entry| entry.id == resource.pulumi.id) else {
                return Err(Error::new("it has not moved"));
            };

            // An earlier run moved this resource, and Pulumi may have updated it since, so use the stack's outputs.
            resource.pulumi.outputs = json::decode(&entry.outputs).map_err(Error::new)?;
            return Ok(Resource { is_moved: true, ..resource });
        }

        if let Some(entry) = existing {
            if !entry.external
                && json::decode(&entry.outputs)
                    .is_ok_and(|outputs| reveal(&outputs) == reveal(&resource.pulumi.outputs))
            {
                return Ok(Resource { is_moved: true, ..resource });
            }
            return Err(Error::new(format!("the stack already has {}, with a different state", entry.urn))
                .hint("if that is another object, choose a different name with --names"));
        }

        let outputs = canonical_key(&resource.pulumi.outputs);
        if let Some(entry) = self.by_state.get(&(&resource.token, &resource.pulumi.id, outputs)) {
            return Err(Error::new(format!("the stack already manages this object as {}", entry.urn)));
        }

        Ok(resource)
    }
}

/// Serializes `outputs` so that equal outputs produce the same map key.
fn canonical_key(outputs: &PropertyMap) -> String {
    serde_json::Value::Object(json::encode(&reveal(outputs))).to_string()
}

/// Removes the secret marks, which depend on the program and not on the object.
fn reveal(outputs: &PropertyMap) -> PropertyMap {
    outputs.iter().map(|(name, value)| (name.clone(), value.without_secrets())).collect()
}
