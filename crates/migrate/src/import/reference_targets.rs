//! The resources that generated code can refer to: the new ones, and those that the project already manages.

use std::collections::HashMap;

use denobridge_core::cty::Value;
use denobridge_hosts::tool::Tool;

use super::managed::{LocalResource, ManagedObject, ManagedObjects};
use super::project::Project;
use super::{VerifiedObject, text_attribute};
use crate::address::Address;
use crate::terraform::sensitivity::is_sensitive;
use crate::to_pulumi::ImportedResources;

#[derive(Clone)]
pub(super) struct ReferenceTarget<'a> {
    pub address: Address,
    pub state: &'a Value,
    planned: &'a Value,
    /// The top-level strings that the resource's code sets.
    pub arguments: Vec<&'a str>,
}

impl<'a> ReferenceTarget<'a> {
    pub(super) fn from_new(resource: &'a VerifiedObject) -> Self {
        Self {
            address: resource.address.clone(),
            state: &resource.state.value,
            planned: &resource.verification.planned,
            arguments: resource.verification.config.children().filter_map(Value::as_str).collect(),
        }
    }

    fn from_managed(address: Address, object: &'a ManagedObject) -> Self {
        let state = &object.value;
        let arguments = object.arguments.iter().flatten().filter_map(|name| text_attribute(state, name)).collect();
        Self { address, state, planned: state, arguments }
    }

    pub(super) fn type_name(&self) -> &str {
        &self.address.type_name
    }

    pub(super) fn text(&self, attribute: &str) -> Option<&'a str> {
        text_attribute(self.state, attribute)
    }

    /// Returns a string attribute if the first plan leaves it unchanged. A reference to an unknown value could replace
    /// the referring resource, and a reference to a sensitive value would update it.
    pub(super) fn stable_text(&self, attribute: &str) -> Option<&'a str> {
        let planned = self.planned.attribute(attribute).filter(|value| !is_sensitive(value))?;
        self.text(attribute).filter(|text| planned.as_str() == Some(text))
    }
}

/// Returns the project's resources that are in scope for new code.
pub(super) fn managed_targets<'a>(project: &Project<'_>, managed: &'a ManagedObjects) -> Vec<ReferenceTarget<'a>> {
    match project.options.target {
        Tool::Terraform | Tool::OpenTofu => root_module_targets(project, managed),
        Tool::Pulumi => program_targets(project, managed),
    }
}

fn program_targets<'a>(project: &Project<'_>, managed: &'a ManagedObjects) -> Vec<ReferenceTarget<'a>> {
    let Some(deployment) = &project.states.deployment else { return Vec::new() };
    let entries = ImportedResources::referable_entries(&project.options.folder, deployment);
    let names: HashMap<_, _> = entries.iter().map(|entry| (&entry.urn, entry.name())).collect();

    let mut targets = Vec::new();
    for object in managed.objects() {
        let Some(LocalResource::Pulumi { urn }) = &object.local else { continue };
        let Some(name) = names.get(urn) else { continue };

        if let Some(address) = Address::from_pulumi_name(name, &object.type_name)
            && address.module.is_root()
            && address.resource.key.is_none()
        {
            targets.push(ReferenceTarget::from_managed(address, object));
        }
    }
    targets
}

fn root_module_targets<'a>(project: &Project<'_>, managed: &'a ManagedObjects) -> Vec<ReferenceTarget<'a>> {
    let mut targets = Vec::new();
    for object in managed.objects() {
        let Some(LocalResource::Terraform(address)) = &object.local else { continue };

        if address.module.is_root() && project.states.configuration.declares(address) {
            targets.push(ReferenceTarget::from_managed(address.clone(), object));
        }
    }
    targets
}
