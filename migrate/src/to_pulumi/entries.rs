//! Builds the new entries of the stack's state, at the places where the program declares the resources.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use denobridge_pulumi::property_value::{Output, PropertyMap, PropertyValue, json, wire};
use serde_json::{Map, Value as Json, json};

use super::plan::{Plan, Provider, Resource, by_name};
use super::program::Variable;
use super::setup::Settings;
use crate::order;
use crate::package::Plugin;
use crate::pulumi::deployment::{Deployment, Entry, PROVIDER_PREFIX, STACK_TYPE, is_default_provider, name_in};
use crate::pulumi::{Step, random_uuid};
use crate::{Error, Result};

/// The text that stands for a secret in a preview.
const MASKED: &str = "[secret]";

pub(super) struct Placement<'a> {
    pub plan: &'a Plan,
    pub plugins: &'a [Plugin],
    pub folder: &'a Path,
    pub project: &'a str,
    pub stack: &'a str,
    pub settings: &'a Settings,
    pub variables: &'a [Variable],
    /// The resources that the program declares. Without a preview, all resources are children of the stack.
    pub declared: Vec<Entry>,
}

/// The entries to add, while they are collected.
struct Additions<'a> {
    existing: HashMap<&'a str, &'a Entry>,
    declared: HashMap<&'a str, &'a Entry>,
    variables: HashMap<&'a str, &'a Variable>,
    entries: Vec<Entry>,
    positions: HashMap<String, usize>,
    warnings: BTreeSet<String>,
}

impl Additions<'_> {
    fn get(&self, urn: &str) -> Option<&Entry> {
        self.existing.get(urn).copied().or_else(|| self.entries.get(*self.positions.get(urn)?))
    }

    fn add(&mut self, entry: Entry) {
        self.positions.insert(entry.urn.clone(), self.entries.len());
        self.entries.push(entry);
    }
}

impl Placement<'_> {
    /// Takes the places from a preview. Returns the resources that the program does not declare.
    pub fn follow(&mut self, steps: Vec<Step>) -> Vec<String> {
        let is_declared = |step: &Step| matches!(step.op.as_str(), "create" | "same" | "update" | "replace");
        self.declared = steps.into_iter().filter(is_declared).filter_map(|step| step.new_state).collect();
        let declared = by_name(&self.declared);
        let undeclared = self.new_resources().filter(|resource| matches!(resource.find_in(&declared), Ok(None)));
        undeclared.map(|it| format!("{} {} ({})", it.token, it.destination, it.address)).collect()
    }

    fn new_resources(&self) -> impl Iterator<Item = &Resource> {
        self.plan.resources.iter().filter(|resource| !resource.is_moved)
    }

    fn urn(&self, token: &str, name: &str) -> String {
        format!("urn:pulumi:{}::{}::{token}::{name}", self.stack, self.project)
    }

    /// The entries to append to `deployment` in this order, and warnings about them.
    pub fn entries(&self, deployment: &Deployment) -> Result<(Vec<Entry>, BTreeSet<String>)> {
        let live = || deployment.resources.iter().filter(|entry| !entry.delete);
        let mut additions = Additions {
            existing: live().map(|entry| (entry.urn.as_str(), entry)).collect(),
            declared: self.declared.iter().map(|entry| (entry.urn.as_str(), entry)).collect(),
            variables: self.variables.iter().map(|variable| (variable.key.as_str(), variable)).collect(),
            entries: Vec::new(),
            positions: HashMap::new(),
            warnings: BTreeSet::new(),
        };
        let root = self.urn(STACK_TYPE, &format!("{}-{}", self.project, self.stack));
        if additions.get(&root).is_none() {
            additions.add(Entry { urn: root.clone(), token: STACK_TYPE.to_owned(), ..Entry::default() });
        }
        let (existing, declared) = (by_name(live()), by_name(&self.declared));
        let mut urns: Vec<String> = Vec::new();
        for resource in &self.plan.resources {
            let failed = |error| Error::new(format!("cannot move {}: {error}", resource.address));
            let place = resource.find_in(if resource.is_moved { &existing } else { &declared }).map_err(failed)?;
            urns.push(place.map_or_else(|| self.urn(&resource.token, resource.name()), |entry| entry.urn.clone()));
            if !resource.is_moved {
                let entry = self.resource(resource, place, &urns, &root, &mut additions).map_err(failed)?;
                additions.add(entry);
            }
        }
        add_parents(&mut additions)?;
        Ok((sorted(additions.entries, &additions.positions), additions.warnings))
    }

    /// The entry for a resource, whose URN is the last of `urns`.
    fn resource(
        &self,
        resource: &Resource,
        place: Option<&Entry>,
        urns: &[String],
        root: &str,
        additions: &mut Additions<'_>,
    ) -> Result<Entry> {
        let urn = urns.last().cloned().unwrap_or_default();
        if additions.get(&urn).is_some() {
            return Err(Error::new(format!("{urn} is already taken")).hint("change the name map"));
        }
        if resource.destination != resource.name() && resource.destination != urn {
            return Err(Error::new("only a preview can supply the parent for its URN").hint("omit --no-verify"));
        }
        let (protect, ignores) = (resource.lifecycle.prevent_destroy, !resource.ignore_changes.is_empty());
        if let Some(declared) = place {
            let lost = [
                (protect && !declared.protect, "protect"),
                (ignores && declared.ignore_changes.is_empty(), "ignoreChanges"),
            ];
            let lost = lost.into_iter().filter(|(is_lost, _)| *is_lost);
            additions.warnings.extend(lost.map(|(_, option)| format!("the program does not set `{option}` on {urn}")));
        }
        let provider = self.provider(&self.plan.providers[resource.provider], place, root, additions)?;
        let earlier = place
            .into_iter()
            .flat_map(|entry| &entry.dependencies)
            .filter(|it| additions.existing.contains_key(it.as_str()));
        let dependencies: BTreeSet<_> =
            resource.dependencies.iter().map(|index| &urns[*index]).chain(earlier).collect();
        Ok(Entry {
            custom: true,
            id: resource.pulumi.id.clone(),
            token: resource.token.to_string(),
            inputs: json::encode(&self.filled(&resource.pulumi.inputs, additions)),
            outputs: json::encode(&resource.pulumi.outputs),
            parent: place.map_or(root, |entry| &entry.parent).to_owned(),
            provider,
            dependencies: dependencies.into_iter().cloned().collect(),
            protect,
            ignore_changes: resource.ignore_changes.iter().map(ToString::to_string).collect(),
            urn,
            ..Entry::default()
        })
    }

    /// Adds a resource's provider unless the stack has it, and returns the reference to it.
    fn provider(
        &self,
        provider: &Provider,
        place: Option<&Entry>,
        root: &str,
        additions: &mut Additions<'_>,
    ) -> Result<String> {
        let (package, plugin) = (&self.plan.packages.all[provider.package], &self.plugins[provider.package]);
        let token = format!("{PROVIDER_PREFIX}{}", package.name());
        let default = || format!("default_{}", package.version().replace(['.', '+'], "_"));
        let urn = match place {
            Some(entry) => entry.provider_urn().to_owned(),
            None => self.urn(&token, &provider.block.pulumi_name().unwrap_or_else(default)),
        };
        let is_default = is_default_provider(name_in(&urn));
        let mut inputs = PropertyMap::new();
        if is_default {
            inputs = self.default_settings(package.name());
            for (name, value) in &provider.settings {
                let differs = |set: &PropertyValue| {
                    matches!(value.plain(), PropertyValue::String(_)) && set.plain() != value.plain()
                };
                if inputs.get(name).is_none_or(differs) {
                    let key = format!("{}:{name}", package.name());
                    additions
                        .warnings
                        .insert(format!("the configuration key {key} does not match the Terraform provider block"));
                }
            }
        }
        if let Some(known) = additions.get(&urn) {
            return Ok(known.reference());
        }
        let mut entry = Entry { urn, token, custom: true, id: random_uuid(), ..Entry::default() };
        if !is_default {
            inputs = self.filled(&provider.settings, additions);
            root.clone_into(&mut entry.parent);
        }
        inputs.insert("version".to_owned(), package.version().into());
        entry.inputs = json::encode(&inputs);
        if let Some(parameter) = plugin.parameter.clone() {
            let location = package.location_from(self.folder);
            let parameter = location.into_iter().fold(parameter, |parameter, path| parameter.located_at(&path));
            let internal =
                json!({"name": plugin.name, "version": plugin.version, "parameterization": parameter.encode()});
            entry.inputs.insert("__internal".to_owned(), internal);
        }
        if let Some(declared) = additions.declared.get(entry.urn.as_str()).filter(|_| !is_default) {
            entry.parent.clone_from(&declared.parent);
            entry.inputs = unmasked(declared, &inputs, &mut additions.warnings)?;
        }
        entry.outputs = entry
            .inputs
            .iter()
            .filter(|(name, _)| *name != "__internal")
            .map(|(k, v)| (k.clone(), v.clone()))
            .collect();
        let reference = entry.reference();
        additions.add(entry);
        Ok(reference)
    }

    /// The keys in a package's namespace, which the engine passes to its default provider.
    fn default_settings(&self, package: &str) -> PropertyMap {
        let prefix = format!("{package}:");
        let settings = self.settings.range(prefix.clone()..).map_while(|(key, setting)| {
            let name = key.strip_prefix(&prefix)?;
            let value = PropertyValue::from(setting.value.as_str());
            Some((name.to_owned(), if setting.secret { value.into_secret() } else { value }))
        });
        settings.collect()
    }

    /// Replaces unknown values with those of their variables, and omits the properties that remain unknown.
    fn filled(&self, properties: &PropertyMap, additions: &Additions<'_>) -> PropertyMap {
        properties.iter().filter_map(|(name, value)| Some((name.clone(), self.fill(value, additions)?))).collect()
    }

    fn fill(&self, value: &PropertyValue, additions: &Additions<'_>) -> Option<PropertyValue> {
        Some(match value {
            PropertyValue::Secret(inner) => self.fill(inner, additions)?.into_secret(),
            PropertyValue::Object(entries) => PropertyValue::Object(self.filled(entries, additions)),
            PropertyValue::Array(items) => {
                PropertyValue::Array(items.iter().map(|item| self.fill(item, additions)).collect::<Option<_>>()?)
            }
            PropertyValue::Output(Output { dependencies, .. }) => {
                let variable = additions.variables.get(dependencies.first()?.as_str())?;
                let setting = self.settings.get(&variable.qualified_key(self.project))?;
                let parsed = serde_json::from_str(&setting.value).ok().filter(|_| variable.kind != "string");
                let value = json::decode_value(parsed.unwrap_or_else(|| setting.value.as_str().into())).ok()?;
                if setting.secret { value.into_secret() } else { value }
            }
            PropertyValue::Unknown => return None,
            known => known.clone(),
        })
    }
}

/// The inputs that the program gives an explicit provider. A preview masks secrets, so those come from `known`.
fn unmasked(declared: &Entry, known: &PropertyMap, warnings: &mut BTreeSet<String>) -> Result<Map<String, Json>> {
    let (mut inputs, mut secrets) = (Map::new(), PropertyMap::new());
    for (name, value) in &declared.inputs {
        let (text, urn) = (value.to_string(), &declared.urn);
        if text.contains(wire::UNKNOWN) {
            return Err(Error::new(format!("`{name}` of {urn} depends on a resource that is not in the stack yet"))
                .hint("move that resource first, with --target"));
        }
        if !text.contains(MASKED) {
            inputs.insert(name.clone(), value.clone());
        } else if let Some(known) = known.get(name).cloned() {
            let is_whole = value == MASKED || !known.contains_secret();
            secrets.insert(name.clone(), if is_whole { known.into_secret() } else { known });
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
fn add_parents(additions: &mut Additions<'_>) -> Result<()> {
    let mut next = 0;
    while let Some(Entry { urn, parent, .. }) = additions.entries.get(next) {
        next += 1;
        if parent.is_empty() || additions.get(parent).is_some() {
            continue;
        }
        let Some(component) = additions.declared.get(parent.as_str()).filter(|entry| !entry.custom) else {
            return Err(Error::new(format!("the parent of {urn} is a resource that does not exist yet: {parent}"))
                .hint("create or move the parent first"));
        };
        let Entry { urn, token, parent, .. } = Entry::clone(component);
        additions.add(Entry { urn, token, parent, ..Entry::default() });
    }
    Ok(())
}

/// Puts each entry after its parent, its provider and its dependencies, as Pulumi requires.
fn sorted(mut entries: Vec<Entry>, positions: &HashMap<String, usize>) -> Vec<Entry> {
    let edges = |entry: &Entry| -> Vec<usize> {
        let urns = [entry.parent.as_str(), entry.provider_urn()]
            .into_iter()
            .chain(entry.dependencies.iter().map(String::as_str));
        urns.filter_map(|urn| positions.get(urn).copied()).collect()
    };
    let edges: Vec<_> = entries.iter().map(edges).collect();
    order::sort(&mut entries, &edges);
    entries
}
