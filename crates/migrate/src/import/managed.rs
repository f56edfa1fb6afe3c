//! The objects that the project and the other named states already manage.

mod instances;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_hosts::pulumi_state::{Deployment, ResourceEntry, is_default_provider, urn_name};
use denobridge_process::user_file;
use denobridge_pulumi::conversion::{Converter, ImportKey, PulumiObject, ResourceConverter, TerraformObject};
use denobridge_pulumi::property_value::{PropertyValue, json};
use serde_json::Value as Json;

use super::fingerprint::{Fingerprint, FingerprintIndex};
use super::project::{Project, ProjectStates};
use super::project_options;
use super::provider::Provider;
use crate::address::Address;
use crate::console::Console;
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;
use crate::program::token_class;
use crate::pulumi::parse_deployment;
use crate::terraform::Workspace;
use crate::terraform::configuration::Configuration;
use crate::terraform::sensitivity::mark_without_schema;
use crate::terraform::state::{State, instance_provider, managed_instances, parse_state};
use crate::terraform::syntax::{argument_names, argument_source, literal_string, strip_interpolation};
use crate::{Error, Result};

/// A resource of the project that receives the import.
pub(super) enum LocalResource {
    Terraform(Address),
    Pulumi { urn: String },
}

pub(super) struct ManagedObject {
    pub type_name: Arc<str>,
    /// The resource that manages the object, for messages.
    pub owner: String,
    /// `None` if another project manages the object.
    pub local: Option<LocalResource>,
    pub value: Value,
    /// The arguments that the resource sets, if its code is available.
    pub arguments: Option<HashSet<String>>,
}

#[derive(Default)]
pub(super) struct ManagedObjects {
    index: FingerprintIndex<ManagedObject>,
    /// The alias of the provider instance that reads the objects.
    alias: Option<String>,
    /// The objects of other provider instances that have yet to be compared with the selected instance's objects.
    other_instances: Vec<(Fingerprint, ManagedObject)>,
    /// The class and the owner of each Pulumi resource that the package cannot read, by ID.
    foreign: HashMap<String, Vec<(String, String)>>,
    /// The secrets of the resources in `foreign`.
    pub secrets: BTreeSet<String>,
}

impl ManagedObjects {
    pub(super) async fn read(
        project: &Project<'_>,
        provider: &mut Provider<'_>,
        console: &mut Console,
    ) -> Result<Self> {
        let mut managed = Self { alias: project.provider.alias.clone(), ..Self::default() };
        managed.add_project(&project.states, None, provider, console).await?;

        // Each `--state` path is either an exported state file or the folder of another project.
        for (path, flavor) in &provider.options().states {
            if !path.is_dir() {
                managed.add_file(path, provider.converter()).await?;
                continue;
            }

            let options = project_options(path, *flavor, None);
            let states = ProjectStates::read(&options, project.options.write).await?;

            // An empty project suggests the wrong workspace or stack, whose real objects would then appear unmanaged.
            if states.deployment.is_none()
                && states.state.resources.is_empty()
                && states.configuration.imports().is_empty()
            {
                return Err(Error::new(format!("found no state in {}", path.display()))
                    .hint("select its workspace or stack, or pass an exported state file to --state"));
            }

            managed.add_project(&states, Some(path), provider, console).await?;
        }

        managed.add_other_instances(provider, console).await?;
        Ok(managed)
    }

    fn insert(&mut self, fingerprint: Fingerprint, object: ManagedObject, is_selected_instance: bool) {
        if is_selected_instance {
            self.index.insert(fingerprint, object);
        } else {
            self.other_instances.push((fingerprint, object));
        }
    }

    /// Adds the objects of other provider instances, except those that would hide another object with the same ID.
    async fn add_other_instances(&mut self, provider: &mut Provider<'_>, console: &mut Console) -> Result<()> {
        let objects = std::mem::take(&mut self.other_instances);
        let compare = async |provider: &Provider<'_>, (_, object): &(Fingerprint, ManagedObject)| {
            Ok(instances::has_namesake(provider.converter(), object).await)
        };
        let results = provider.run_all(&objects, ("Compared", "objects of other providers"), console, compare).await?;

        for ((fingerprint, object), has_namesake) in objects.into_iter().zip(results) {
            if has_namesake == Ok(true) {
                let reason =
                    "belongs to another provider instance, and differs from this instance's object with that ID";
                console.print_step(&format!("warning: {} {reason}, which counts as unmanaged", object.owner));
            } else {
                self.index.insert(fingerprint, object);
            }
        }
        Ok(())
    }

    pub(super) fn objects(&self) -> impl Iterator<Item = &ManagedObject> {
        self.index.values()
    }

    /// Returns the resource that manages an object. `id` is its `id` attribute, once it has been read.
    pub(super) fn find_owner(&self, type_name: &str, fingerprint: &Fingerprint, id: Option<&str>) -> Option<&str> {
        if let Some(object) = self.index.get(fingerprint) {
            return Some(&object.owner);
        }

        // Fall back to the resources of other Pulumi packages. A short ID can match by chance, so the class must match
        // too.
        let id = id?;
        let compact_type = type_name.replace('_', "");
        let is_distinctive = id.len() >= MIN_DISTINCTIVE_LENGTH;
        let (_, owner) =
            self.foreign.get(id)?.iter().find(|(class, _)| is_distinctive || compact_type.ends_with(class))?;
        Some(owner)
    }

    async fn add_file(&mut self, path: &Path, converter: &Converter) -> Result<()> {
        let text = user_file::read_text(path).map_err(Error::io("read", path))?;
        // Invalid JSON becomes `null`, which is reported below as not being a state.
        let document: Json = serde_json::from_str(&text).unwrap_or_default();

        if document["deployment"].is_object() {
            let deployment = parse_deployment(&text).map_err(Error::io("read", path))?;
            self.add_stack(&deployment, Some(path), converter).await;
            return Ok(());
        }

        if document.get("resources").is_none() {
            return Err(Error::io("read", path)("it is not a state, or it is encrypted")
                .hint("pass the output of `terraform state pull` or `pulumi stack export`, or the project's folder"));
        }

        let state = parse_state(&text).map_err(Error::io("read", path))?;
        self.add_state(&state, None, Some(path), converter)
    }

    async fn add_project(
        &mut self,
        ProjectStates { workspace, configuration, state, deployment, .. }: &ProjectStates<'_>,
        location: Option<&Path>,
        provider: &mut Provider<'_>,
        console: &mut Console,
    ) -> Result<()> {
        self.add_state(state, Some(configuration), location, provider.converter())?;
        if let Some(deployment) = deployment {
            self.add_stack(deployment, location, provider.converter()).await;
        }

        // Only the provider knows which object an ID or a partial identity stands for.
        let pending = pending_imports(workspace, configuration, state, provider.converter()).await?;
        let read = async |provider: &Provider<'_>, (address, key): &(Address, ImportKey)| {
            Ok(provider.converter().resource_type(&address.type_name)?.import(key).await?)
        };
        let objects = provider.run_all(&pending, ("Read", "`import` blocks"), console, read).await?;

        let converter = provider.converter();
        for ((address, key), object) in pending.iter().zip(objects) {
            let owner = describe_owner(address, location);
            let object = object
                .map_err(|error| Error::new(format!("failed to read the `import` block for {owner}: {error}")))?;

            let type_name = address.type_name.as_str();
            let (fingerprint, value) = match object {
                Some(object) => (Fingerprint::from_object(converter, type_name, &object), object.value),
                // The provider found no object, so record the block by its key alone, with a placeholder value.
                None => (Fingerprint::from_key(converter, type_name, key), Value::tuple([])),
            };
            let arguments = block_arguments(configuration, address);
            let local = location.is_none().then(|| LocalResource::Terraform(address.clone()));
            self.index
                .insert(fingerprint, ManagedObject { type_name: type_name.into(), owner, local, value, arguments });
        }

        Ok(())
    }

    fn add_state(
        &mut self,
        state: &State,
        configuration: Option<&Configuration>,
        location: Option<&Path>,
        converter: &Converter,
    ) -> Result<()> {
        for (address, resource, instance) in managed_instances(state)? {
            let value = mark_without_schema(instance);
            let fingerprint =
                Fingerprint::from_state(converter, &address.type_name, &value, instance.identity.as_ref());
            let object = ManagedObject {
                type_name: address.type_name.as_str().into(),
                owner: describe_owner(&address, location),
                local: location.is_none().then(|| LocalResource::Terraform(address.clone())),
                value,
                arguments: configuration.and_then(|configuration| block_arguments(configuration, &address)),
            };

            let block = instance_provider(resource, instance);
            let is_selected = block.is_none_or(|block| block.module.is_root() && block.alias == self.alias);
            self.insert(fingerprint, object, is_selected);
        }

        Ok(())
    }

    async fn add_stack(&mut self, deployment: &Deployment, location: Option<&Path>, converter: &Converter) {
        for entry in &deployment.resources {
            // Components, resources that the stack only reads, and providers manage no object.
            if !entry.custom || entry.external || entry.provided_package().is_some() {
                continue;
            }

            let owner = describe_owner(format!("{} {}", entry.token, entry.name()), location);
            // If this package cannot read the resource, record only its secrets and its ID.
            let Ok(Some(resource)) = converter.resource(&entry.token, entry.name()) else {
                for output in json::decode(&entry.outputs).iter().flat_map(|outputs| outputs.values()) {
                    if output.is_secret()
                        && let PropertyValue::String(secret) = output.plain()
                    {
                        self.secrets.insert(secret.clone());
                    }
                }

                let class = token_class(&entry.token).to_lowercase();
                self.foreign.entry(entry.id.clone()).or_default().push((class, owner));
                continue;
            };

            let type_name = Arc::clone(resource.type_name());
            let arguments = Some(input_names(entry, &resource));
            let local = location.is_none().then(|| LocalResource::Pulumi { urn: entry.urn.clone() });
            let (fingerprint, value) = if let Some(object) = convert_entry(entry, &resource).await {
                (Fingerprint::from_object(converter, &type_name, &object), object.value)
            } else {
                // The outputs of an exported stack may be encrypted, so identify the object by its ID alone.
                let key = ImportKey::Id(entry.id.clone());
                (Fingerprint::from_key(converter, &type_name, &key), Value::object([("id", Value::string(&entry.id))]))
            };

            // Another provider instance can use the same ID for a different object, so its objects are compared later.
            let is_selected = self.alias.is_none() && is_default_provider(urn_name(entry.provider_urn()));
            self.insert(fingerprint, ManagedObject { type_name, owner, local, value, arguments }, is_selected);
        }
    }
}

/// Names a resource. `location` is its project or state file, unless it belongs to the current project.
fn describe_owner(resource: impl Display, location: Option<&Path>) -> String {
    match location {
        Some(path) => format!("{resource} in {}", path.display()),
        None => resource.to_string(),
    }
}

async fn convert_entry(entry: &ResourceEntry, resource: &ResourceConverter) -> Option<TerraformObject> {
    let outputs = json::decode(&entry.outputs).ok()?;
    let stored = PulumiObject { id: entry.id.clone(), outputs, ..PulumiObject::default() };

    let (object, _) = resource.to_terraform(&stored, &[]).await.ok()?;
    Some(object)
}

fn input_names(entry: &ResourceEntry, resource: &ResourceConverter) -> HashSet<String> {
    entry
        .inputs
        .keys()
        .filter_map(|name| resource.names().by_pulumi(name))
        .map(|field| field.terraform.to_string())
        .collect()
}

fn block_arguments(configuration: &Configuration, address: &Address) -> Option<HashSet<String>> {
    let body = configuration.resource_body(address)?;
    Some(argument_names(body).into_iter().cloned().collect())
}

/// Returns the address and key of each `import` block for this provider that may not have been applied yet.
///
/// If a block uses `for_each` or a non-literal key, this runs Terraform to evaluate the keys.
async fn pending_imports(
    workspace: &Workspace<'_>,
    configuration: &Configuration,
    state: &State,
    converter: &Converter,
) -> Result<Vec<(Address, ImportKey)>> {
    let applied: HashSet<_> = managed_instances(state)?.into_iter().map(|(address, ..)| address).collect();
    let types: HashSet<_> = converter.resource_types().map(|name| &**name).collect();

    let mut pending = Vec::new();
    for block in configuration.imports() {
        // An instance key can be an expression such as `each.key`, in which case the address is parsed without keys.
        let target = strip_interpolation(block["to"].as_str().unwrap_or_default());
        let address = Address::parse(target).or_else(|| Address::parse(&without_keys(target))).ok_or_else(|| {
            Error::new(format!("failed to parse `to = {target}` in an `import` block, so its objects are unknown"))
                .hint("move the key to a local value, or apply the block and delete it")
        })?;
        if !types.contains(address.type_name.as_str()) || applied.contains(&address) {
            continue;
        }

        let argument = if block.get("identity").is_some() { "identity" } else { "id" };
        let has_for_each = block.get("for_each").is_some();
        let keys = if !has_for_each && let Some(key) = literal(&block[argument]) {
            Some(Json::Array(vec![key]))
        } else {
            let key = argument_source(block, argument);
            let source = if has_for_each {
                // Name the loop variable `each`, so that the block's `each.key` and `each.value` resolve unchanged.
                let collection = argument_source(block, "for_each");
                format!("[for each in [for key, value in {collection} : {{ key = key, value = value }}] : {key}]")
            } else {
                format!("[{key}]")
            };
            workspace.evaluate(&[&source]).await?.pop().flatten().map(|evaluated| evaluated.value)
        };

        let Some(Json::Array(keys)) = keys else {
            let message = format!("failed to evaluate the `import` block for {address}, so its objects are unknown");
            return Err(Error::new(message).hint("set its variables, or apply the block and delete it"));
        };

        for key in keys {
            let key = match key {
                Json::Object(fields) => ImportKey::Identity(fields),
                Json::String(id) => ImportKey::Id(id),
                other => ImportKey::Id(other.to_string()),
            };
            pending.push((address.clone(), key));
        }
    }

    Ok(pending)
}

/// Returns the value of an argument, or `None` if the argument contains an expression.
fn literal(written: &Json) -> Option<Json> {
    match written {
        Json::String(template) => literal_string(template).map(Json::String),
        Json::Object(fields) => fields.iter().map(|(name, value)| Some((name.clone(), literal(value)?))).collect(),
        Json::Array(items) => items.iter().map(literal).collect(),
        other => Some(other.clone()),
    }
}

/// Removes the brackets from an address, whose keys can be expressions.
fn without_keys(address: &str) -> String {
    let mut depth = 0;
    let mut stripped = String::new();
    for character in address.chars() {
        match character {
            '[' => depth += 1,
            ']' => depth -= 1,
            _ => {}
        }

        if depth == 0 && character != ']' {
            stripped.push(character);
        }
    }
    stripped
}
