//! Builds the new entries of the stack's state, with the URNs and parents that the program declares.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::Path;

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use denobridge_hosts::pulumi_state::{
    Deployment, MASKED_SECRET, ResourceEntry, STACK_TYPE, is_default_provider, urn_name,
};
use denobridge_pulumi::property_value::{Output, PropertyMap, PropertyValue, json, wire};
use serde_json::{Map, Value as Json, json};

use super::plan::{MigrationPlan, Provider, Resource, index_by_name};
use super::variables::ConfigVariable;
use crate::package::{Plugin, StoredParameter};
use crate::program::ConfigType;
use crate::pulumi::{PreviewStep, StackConfig, default_provider_settings, random_uuid};
use crate::toposort;
use crate::{Error, Result};

pub(super) struct EntryBuilder<'a> {
    pub plan: &'a MigrationPlan,
    pub plugins: &'a [Plugin],
    pub dir: &'a Path,
    pub project: &'a str,
    pub stack: &'a str,
    pub settings: &'a StackConfig,
    pub variables: &'a [ConfigVariable],
    /// Whether the program is known to export the plan's outputs.
    pub exports_outputs: bool,
    /// The resources that the program declares. Without a preview, all resources are children of the stack.
    pub declared: Vec<ResourceEntry>,
}

/// The new state entries that have been collected so far.
struct PendingEntries<'a> {
    existing: HashMap<&'a str, &'a ResourceEntry>,
    declared: HashMap<&'a str, &'a ResourceEntry>,
    variables: HashMap<&'a str, &'a ConfigVariable>,
    entries: Vec<ResourceEntry>,
    positions: HashMap<String, usize>,
    warnings: BTreeSet<String>,
    unmatched: BTreeSet<String>,
}

pub(super) struct NewEntries {
    /// The new entries, in dependency order.
    pub entries: Vec<ResourceEntry>,
    /// The URN of each resource of the plan.
    pub urns: Vec<String>,
    pub warnings: BTreeSet<String>,
    /// The configuration keys of default providers that differ from the `provider` blocks.
    pub unmatched: BTreeSet<String>,
    /// The new parameters of existing providers, by URN. A refresh or destroy starts a provider with its stored
    /// parameter, which must therefore include the new types.
    parameters: HashMap<String, String>,
}

impl NewEntries {
    pub(super) fn add_to(&self, deployment: &mut Deployment) -> Result<()> {
        deployment.set_provider_parameters(&self.parameters);
        deployment.add_entries(&self.entries).map_err(Error::new)
    }
}

impl PendingEntries<'_> {
    fn get(&self, urn: &str) -> Option<&ResourceEntry> {
        if let Some(entry) = self.existing.get(urn) {
            return Some(entry);
        }

        let position = *self.positions.get(urn)?;
        self.entries.get(position)
    }

    fn add(&mut self, entry: ResourceEntry) {
        self.positions.insert(entry.urn.clone(), self.entries.len());
        self.entries.push(entry);
    }
}

impl EntryBuilder<'_> {
    /// Records the resources that a preview declares. Returns the new resources that the program does not declare.
    pub(super) fn apply_preview(&mut self, steps: &[PreviewStep]) -> Vec<String> {
        self.declared = steps
            .iter()
            .filter(|step| matches!(step.op.as_str(), "create" | "same" | "update" | "replace"))
            .filter_map(|step| step.new_state.clone())
            .collect();

        let declared = index_by_name(&self.declared);
        self.plan
            .new_resources()
            .filter(|resource| matches!(resource.find_entry(&declared), Ok(None)))
            .map(|resource| format!("{} {} ({})", resource.token, resource.destination, resource.address))
            .collect()
    }

    fn urn(&self, token: &str, name: &str) -> String {
        format!("urn:pulumi:{}::{}::{token}::{name}", self.stack, self.project)
    }

    /// Returns the entries to append to `deployment`.
    pub(super) fn build(&self, deployment: &Deployment) -> Result<NewEntries> {
        let live = || deployment.resources.iter().filter(|entry| !entry.delete);
        let mut additions = PendingEntries {
            existing: live().map(|entry| (entry.urn.as_str(), entry)).collect(),
            declared: self.declared.iter().map(|entry| (entry.urn.as_str(), entry)).collect(),
            variables: self.variables.iter().map(|variable| (variable.key.as_str(), variable)).collect(),
            entries: Vec::new(),
            positions: HashMap::new(),
            warnings: BTreeSet::new(),
            unmatched: BTreeSet::new(),
        };

        // A stack that was never deployed lacks the root resource, which is the default parent.
        let root = self.urn(STACK_TYPE, &format!("{}-{}", self.project, self.stack));
        let mut outputs: PropertyMap =
            self.plan.outputs.iter().map(|output| (output.name.clone(), output.value.clone())).collect();
        if additions.get(&root).is_none() {
            let mut entry =
                ResourceEntry { urn: root.clone(), token: STACK_TYPE.to_owned(), ..ResourceEntry::default() };
            if self.exports_outputs {
                entry.outputs = json::encode(&std::mem::take(&mut outputs));
            }
            additions.add(entry);
        }

        if !outputs.is_empty() {
            let names = outputs.keys().cloned().collect::<Vec<_>>().join(", ");
            additions.warnings.insert(format!(
                "other stacks cannot read these outputs until you run `pulumi up` with a program that exports \
                 them: {names}"
            ));
        }

        let existing = index_by_name(live());
        let declared = index_by_name(&self.declared);
        let mut urns = Vec::new();
        let mut parameters = HashMap::new();
        for resource in &self.plan.resources {
            let failed = |error| Error::new(format!("cannot move {}: {error}", resource.address));

            // Prefer the URN from the stack or the preview, which reflects the resource's parent. A resource that has
            // already moved needs no new entry, but its dependents need its URN.
            let candidates = if resource.is_moved { &existing } else { &declared };
            let declaration = resource.find_entry(candidates).map_err(failed)?;
            urns.push(match declaration {
                Some(entry) => entry.urn.clone(),
                None => self.urn(&resource.token, resource.name()),
            });
            if resource.is_moved {
                continue;
            }

            let entry = self.resource_entry(resource, declaration, &urns, &root, &mut additions).map_err(failed)?;

            // An existing provider needs a new parameter if its stored one excludes this resource's type.
            if let Some(provider) = additions.existing.get(entry.provider_urn())
                && let Some(parameter) = self.extended_parameter(provider, resource)
            {
                parameters.insert(provider.urn.clone(), parameter);
            }
            additions.add(entry);
        }

        self.add_function_providers(&root, &mut additions)?;
        add_parents(&mut additions)?;

        let PendingEntries { entries, positions, existing, warnings, unmatched, .. } = additions;
        let entries = sort_entries(entries, &positions, existing.into_keys());
        Ok(NewEntries { entries, urns, warnings, unmatched, parameters })
    }

    /// Adds the providers of function calls, so that the first preview does not create them.
    fn add_function_providers(&self, root: &str, additions: &mut PendingEntries<'_>) -> Result<()> {
        let mut indexes: BTreeSet<_> = self.plan.data_sources.values().map(|data| data.provider).collect();
        indexes.retain(|index| self.plan.new_resources().all(|resource| resource.provider != *index));

        for index in indexes {
            let provider = &self.plan.providers[index];

            // Skip an explicit provider that the previewed program does not declare.
            if let Some(name) = provider.block.pulumi_name()
                && !self.declared.is_empty()
                && self.declared.iter().all(|entry| entry.name() != name)
            {
                continue;
            }
            self.ensure_provider(provider, None, root, additions)?;
        }
        Ok(())
    }

    /// Returns a new parameter for an existing provider if its stored parameter excludes the resource's type.
    fn extended_parameter(&self, provider: &ResourceEntry, resource: &Resource) -> Option<String> {
        let internal = provider.inputs.get("__internal")?;
        let stored = StoredParameter::decode(internal["parameterization"].as_str()?)?;

        let package = self.plan.providers[resource.provider].package;
        let current = self.plugins[package].parameter.as_ref()?;

        let extended = stored.including(&resource.address.type_name, current)?;
        Some(extended.encode())
    }

    /// Returns the entry for a resource, whose URN is the last of `urns`.
    fn resource_entry(
        &self,
        resource: &Resource,
        declaration: Option<&ResourceEntry>,
        urns: &[String],
        root: &str,
        additions: &mut PendingEntries<'_>,
    ) -> Result<ResourceEntry> {
        let urn = urns.last().cloned().unwrap_or_default();
        if additions.get(&urn).is_some() {
            return Err(Error::new(format!("{urn} is already taken")).hint("change the name map"));
        }

        // The name map can specify a full URN, which includes the types of the resource's parents.
        if resource.destination != resource.name() && resource.destination != urn {
            return Err(Error::new("only a preview can supply the parent for its URN").hint("omit --no-verify"));
        }

        let protect = resource.lifecycle.prevent_destroy;
        let retain_on_delete = resource.lifecycle.retains;
        if let Some(declared) = declaration {
            // The next update takes these options from the program, so warn about those that would be lost.
            let options = [
                ("protect", protect && !declared.protect),
                ("retainOnDelete", retain_on_delete && !declared.retain_on_delete),
                ("ignoreChanges", !resource.ignore_changes.is_empty() && declared.ignore_changes.is_empty()),
            ];
            for (option, is_missing) in options {
                if is_missing {
                    additions.warnings.insert(format!("the program does not set `{option}` on {urn}"));
                }
            }
        }

        let provider = self.ensure_provider(&self.plan.providers[resource.provider], declaration, root, additions)?;

        // For a delete-before-replace, the engine only considers dependents that have a property dependency.
        let to_urns = |indexes: &BTreeSet<usize>| indexes.iter().map(|index| urns[*index].clone()).collect();
        let mut property_dependencies: BTreeMap<_, _> = match declaration {
            Some(declared) => declared.property_dependencies.clone(),
            None => resource.references.iter().map(|(name, indexes)| (name.clone(), Some(to_urns(indexes)))).collect(),
        };
        property_dependencies.retain(|_, urns| urns.as_ref().is_some_and(|urns| !urns.is_empty()));

        // Combine the dependencies from Terraform's state, the program and the individual properties.
        let recorded = resource.dependencies.iter().map(|index| &urns[*index]);
        let declared = declaration.into_iter().flat_map(|entry| &entry.dependencies);
        let referenced = property_dependencies.values().flatten().flatten();
        let dependencies: BTreeSet<_> = recorded.chain(declared).chain(referenced).cloned().collect();

        Ok(ResourceEntry {
            custom: true,
            id: resource.pulumi.id.clone(),
            token: resource.token.to_string(),
            inputs: json::encode(&self.resolve_unknowns(&resource.pulumi.inputs, additions)),
            outputs: json::encode(&resource.pulumi.outputs),
            parent: declaration.map_or(root, |entry| &entry.parent).to_owned(),
            provider,
            dependencies: dependencies.into_iter().collect(),
            property_dependencies,
            protect,
            retain_on_delete,
            ignore_changes: resource.ignore_changes.iter().map(ToString::to_string).collect(),
            urn,
            ..ResourceEntry::default()
        })
    }

    /// Adds a resource's provider unless the stack has it, and returns the reference to it.
    fn ensure_provider(
        &self,
        provider: &Provider,
        declaration: Option<&ResourceEntry>,
        root: &str,
        additions: &mut PendingEntries<'_>,
    ) -> Result<String> {
        let package = &self.plan.packages.all[provider.package];
        let token = format!("{PROVIDER_TOKEN_PREFIX}{}", package.name());
        let default_name = || format!("default_{}", package.version().replace(['.', '+'], "_"));
        let urn = match declaration {
            Some(entry) => entry.provider_urn().to_owned(),
            None => self.urn(&token, &provider.block.pulumi_name().unwrap_or_else(default_name)),
        };

        // A default provider takes its inputs from the stack's configuration. Record the keys that are missing there or
        // conflict with the Terraform settings, even if the provider already exists.
        let is_default = is_default_provider(urn_name(&urn));
        let mut inputs = PropertyMap::new();
        if is_default {
            inputs = default_provider_settings(self.settings, package.name());
            for variable in self.variables.iter().filter(|variable| variable.package() == Some(package.name())) {
                if self.settings.get(&variable.key).is_none_or(|setting| variable.conflicts_with(&setting.value)) {
                    additions.unmatched.insert(variable.key.clone());
                }
            }
        }

        if let Some(known) = additions.get(&urn) {
            return Ok(known.provider_reference());
        }

        let mut entry = ResourceEntry { urn, token, custom: true, id: random_uuid(), ..ResourceEntry::default() };
        if !is_default {
            // An explicit provider takes its inputs from the Terraform block instead of the stack's configuration.
            inputs = self.resolve_unknowns(&provider.settings.values, additions);
            for value in inputs.values_mut() {
                encode_secret_structure(value);
            }
            root.clone_into(&mut entry.parent);
        }
        inputs.insert("version".to_owned(), package.version().into());
        entry.inputs = json::encode(&inputs);

        // Pulumi stores the plugin and its parameter under `__internal`, to start the provider without the program.
        let plugin = &self.plugins[provider.package];
        if let Some(mut parameter) = plugin.parameter.clone() {
            if let Some(location) = package.relative_location(self.dir) {
                parameter = parameter.with_location(&location);
            }
            let internal =
                json!({"name": plugin.name, "version": plugin.version, "parameterization": parameter.encode()});
            entry.inputs.insert("__internal".to_owned(), internal);
        }

        // If the preview declares this explicit provider, its parent and inputs take precedence.
        if !is_default && let Some(declared) = additions.declared.get(entry.urn.as_str()) {
            entry.parent.clone_from(&declared.parent);
            entry.inputs = unmask_inputs(declared, &inputs, &mut additions.warnings)?;
        }

        entry.outputs.clone_from(&entry.inputs);
        entry.outputs.shift_remove("__internal");

        let reference = entry.provider_reference();
        additions.add(entry);
        Ok(reference)
    }

    /// Replaces unknown values with those of their variables, and omits the properties that remain unknown.
    fn resolve_unknowns(&self, properties: &PropertyMap, additions: &PendingEntries<'_>) -> PropertyMap {
        properties
            .iter()
            .filter_map(|(name, value)| Some((name.clone(), self.resolve_value(value, additions)?)))
            .collect()
    }

    fn resolve_value(&self, value: &PropertyValue, additions: &PendingEntries<'_>) -> Option<PropertyValue> {
        Some(match value {
            PropertyValue::Secret(inner) => self.resolve_value(inner, additions)?.into_secret(),
            PropertyValue::Object(entries) => PropertyValue::Object(self.resolve_unknowns(entries, additions)),
            PropertyValue::Array(items) => {
                let resolved = items.iter().map(|item| self.resolve_value(item, additions));
                PropertyValue::Array(resolved.collect::<Option<_>>()?)
            }
            PropertyValue::Output(Output { dependencies, .. }) => {
                // The output is a placeholder whose only dependency is the configuration key that supplies the value.
                let variable = additions.variables.get(dependencies.first()?.as_str())?;
                let setting = self.settings.get(&variable.qualified_key(self.project));
                let text = setting.map(|setting| &setting.value).or(variable.value.as_ref())?;

                // Configuration stores a string verbatim, and any other type as JSON.
                let encoded = match serde_json::from_str(text) {
                    Ok(parsed) if variable.kind != ConfigType::String => parsed,
                    _ => text.as_str().into(),
                };
                let value = json::decode_value(encoded).ok()?;

                let is_secret = variable.is_secret || setting.is_some_and(|setting| setting.secret);
                if is_secret { value.into_secret() } else { value }
            }
            PropertyValue::Unknown => return None,
            known => known.clone(),
        })
    }
}

/// Encodes a secret list or object as JSON text, which the plugin compares by value. Each language marks different
/// parts of such a value as secret, which the engine would report as an update.
fn encode_secret_structure(value: &mut PropertyValue) {
    if value.is_secret() && matches!(value.plain(), PropertyValue::Array(_) | PropertyValue::Object(_)) {
        let encoded = json::encode_value(&value.without_secrets());
        *value = PropertyValue::String(encoded.to_string()).into_secret();
    }
}

/// Returns the inputs that the program gives an explicit provider. A preview masks secrets, so those come from `known`.
fn unmask_inputs(
    declared: &ResourceEntry,
    known: &PropertyMap,
    warnings: &mut BTreeSet<String>,
) -> Result<Map<String, Json>> {
    let urn = &declared.urn;

    let mut inputs = Map::new();
    let mut secrets = PropertyMap::new();
    for (name, value) in &declared.inputs {
        let text = value.to_string();
        if text.contains(wire::UNKNOWN) {
            return Err(Error::new(format!("`{name}` of {urn} depends on a resource that is not in the stack yet"))
                .hint("move that resource first, with --target"));
        }

        if !text.contains(MASKED_SECRET) {
            inputs.insert(name.clone(), value.clone());
        } else if let Some(known) = known.get(name).cloned() {
            // Mark the whole value as secret, unless only a nested value was masked and `known` has its own marks.
            let is_fully_secret = value == MASKED_SECRET || !known.contains_secret();
            secrets.insert(name.clone(), if is_fully_secret { known.into_secret() } else { known });
        } else {
            warnings.insert(format!(
                "the state lacks the secret `{name}` of {urn}; run `pulumi up` before any refresh or destroy"
            ));
        }
    }

    inputs.extend(json::encode(&secrets));
    Ok(inputs)
}

/// Adds the components that contain the new entries.
fn add_parents(additions: &mut PendingEntries<'_>) -> Result<()> {
    // Iterate by index, since each appended component may need its own parent.
    let mut next = 0;
    while let Some(ResourceEntry { urn, parent, .. }) = additions.entries.get(next) {
        next += 1;
        if parent.is_empty() || additions.get(parent).is_some() {
            continue;
        }

        let Some(component) = additions.declared.get(parent.as_str()).filter(|entry| !entry.custom) else {
            return Err(Error::new(format!("the parent of {urn} is a resource that does not exist yet: {parent}"))
                .hint("create or move the parent first"));
        };

        let ResourceEntry { urn, token, parent, .. } = ResourceEntry::clone(component);
        additions.add(ResourceEntry { urn, token, parent, ..ResourceEntry::default() });
    }

    Ok(())
}

/// Puts each entry after its parent, its provider and its dependencies, as Pulumi requires. Removes the dependencies on
/// resources that the stack will not have.
fn sort_entries<'e>(
    mut entries: Vec<ResourceEntry>,
    positions: &HashMap<String, usize>,
    existing: impl Iterator<Item = &'e str>,
) -> Vec<ResourceEntry> {
    let mut edges = Vec::with_capacity(entries.len());
    for entry in &entries {
        let predecessors: Vec<_> = [entry.parent.as_str(), entry.provider_urn()]
            .into_iter()
            .chain(entry.dependencies.iter().map(String::as_str))
            .filter_map(|urn| positions.get(urn).copied())
            .collect();
        edges.push(predecessors);
    }
    toposort::sort_by_dependencies(&mut entries, &edges);

    // An entry may only depend on earlier entries. This also drops any dependency that closes a cycle.
    let mut earlier: HashSet<_> = existing.map(str::to_owned).collect();
    for entry in &mut entries {
        entry.dependencies.retain(|urn| earlier.contains(urn));
        for urns in entry.property_dependencies.values_mut().flatten() {
            urns.retain(|urn| earlier.contains(urn));
        }
        earlier.insert(entry.urn.clone());
    }

    entries
}
