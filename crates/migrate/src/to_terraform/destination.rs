//! Chooses Terraform addresses, and compares converted resources with those that the state already has.

use std::collections::HashMap;

use denobridge_core::planning::same_value;
use denobridge_hosts::pulumi_state::{Deployment, ResourceEntry};
use denobridge_pulumi::conversion::{ResourceConverter, TerraformObject};
use serde_json::Value as Json;

use crate::address::{Address, AddressStep, ModulePath};
use crate::hcl_writer::is_identifier;
use crate::names::{IdentifierAllocator, NameMap, snake_case};
use crate::terraform::configuration::Configuration;
use crate::terraform::state::{Instance, State, managed_instances};
use crate::{Error, Result};

/// The instances that the workspace has, or will have.
pub(super) struct Destination<'a> {
    configuration: &'a Configuration,
    pub names: NameMap,
    existing: HashMap<Address, &'a Instance>,
    by_attributes: HashMap<(String, String), Address>,
    /// The generated Terraform name of each URN. It does not depend on the targets, so that a rerun finds the resource.
    flat_names: HashMap<&'a str, String>,
    claimed: HashMap<Address, &'a str>,
}

impl<'a> Destination<'a> {
    pub(super) fn new(
        state: &'a State,
        deployment: &'a Deployment,
        configuration: &'a Configuration,
        names: NameMap,
    ) -> Result<Self> {
        let existing: HashMap<_, _> =
            managed_instances(state)?.into_iter().map(|(address, _, instance)| (address, instance)).collect();

        let mut by_attributes = HashMap::new();
        for (address, instance) in &existing {
            if let Some(attributes) = &instance.attributes {
                by_attributes.insert((address.type_name.clone(), attributes.to_string()), address.clone());
            }
        }

        // Allocate the names that are already valid identifiers first, so that a converted name cannot take one of
        // them.
        let is_valid = |name: &str| is_identifier(&name.replace('-', "_")) && !name.starts_with('-');
        let mut entries: Vec<_> = deployment.resources.iter().filter(|entry| entry.custom && !entry.delete).collect();
        entries.sort_by_key(|entry| (!is_valid(entry.name()), &entry.urn));

        let mut allocators = HashMap::<&str, IdentifierAllocator>::new();
        let mut flat_names = HashMap::new();
        for entry in entries {
            let name = if is_valid(entry.name()) { entry.name().to_owned() } else { snake_case(entry.name()) };
            flat_names.insert(entry.urn.as_str(), allocators.entry(&entry.token).or_default().allocate(&name));
        }

        Ok(Self { configuration, names, by_attributes, flat_names, existing, claimed: HashMap::new() })
    }

    /// Chooses the address for `entry`. Prefers the name map, then a declared address that matches the Pulumi name, and
    /// finally a generated name.
    pub(super) fn assign_address(&mut self, entry: &ResourceEntry, type_name: &str) -> Result<Address> {
        let (urn, name) =
            self.flat_names.get_key_value(entry.urn.as_str()).ok_or_else(|| Error::new("it has no name"))?;
        let is_flat = |address: &Address| address.module.is_root() && address.resource.key.is_none();

        let address = if let Some(mapped) = self.names.address(type_name, &entry.urn, entry.name()) {
            mapped.clone()
        } else if let Some(original) = Address::from_pulumi_name(entry.name(), type_name)
            && self.configuration.declares(&original)
            && !is_flat(&original)
        {
            original
        } else {
            Address {
                module: ModulePath::default(),
                type_name: type_name.to_owned(),
                resource: AddressStep::without_key(name),
            }
        };

        // Only blocks in the root module without `count` or `for_each` can be generated. Any others must already exist.
        let hint = "choose its address with --names";
        let can_generate = is_flat(&address) && self.configuration.resource_body(&address).is_none();
        if !can_generate && !self.configuration.declares(&address) {
            return Err(Error::new(format!("the configuration does not declare the instance {address}")).hint(hint));
        }

        if let Some(other) = self.claimed.insert(address.clone(), urn) {
            return Err(Error::new(format!("it has the same address as {other}")).hint(hint));
        }
        Ok(address)
    }

    /// Returns `true` if the state has this object at `address`. Returns an error if the address holds a different
    /// object, or if this object is at a different address.
    pub(super) async fn contains_object(
        &self,
        address: &Address,
        attributes: &Json,
        converter: &ResourceConverter,
        object: &TerraformObject,
    ) -> Result<bool> {
        let Some(instance) = self.existing.get(address) else {
            if let Some(other) = self.by_attributes.get(&(address.type_name.clone(), attributes.to_string())) {
                return Err(Error::new(format!("the state already manages this object as {other}")));
            }
            return Ok(false);
        };

        let stored = instance.attributes.as_ref().unwrap_or(&Json::Null);
        let decoded = converter.decode(instance.schema_version, stored).await;
        if decoded.is_ok_and(|(value, _)| same_value(&value, &object.value)) {
            return Ok(true);
        }

        Err(Error::new(format!("the state already has {address}, with different attributes"))
            .hint("if that is another object, choose a different address with --names"))
    }
}
