//! Converts the selected Terraform instances, and compares them with the destination.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::Path;
use denobridge_core::mask::Secrets;
use denobridge_pulumi::conversion::{PulumiObject, ResourceConverter, TerraformObject};
use denobridge_pulumi::property_value::PropertyMap;
use denobridge_pulumi::state::Kept;
use denobridge_pulumi::translate::inputs::{Origin, root};
use denobridge_sdk_gen::{ComponentKind, PropertyPath};

use super::dependencies::{self, Node};
use super::destination::Destination;
use super::inputs;
use super::packages::Packages;
use crate::address::{Address, Target};
use crate::console::Console;
use crate::names::NameMap;
use crate::portability::{inexact_number, stranded_path};
use crate::pulumi::deployment::{Deployment, Entry, name_in};
use crate::pulumi::project::Project;
use crate::report::{Report, Row};
use crate::terraform::configuration::{Configuration, Lifecycle};
use crate::terraform::sensitivity;
use crate::terraform::state::{self, Instance, ProviderBlock, State, TAINTED};
use crate::{Error, Host, Options, Result};

/// The resources to move.
#[derive(Default)]
pub(super) struct Plan {
    pub packages: Packages,
    pub providers: Vec<Provider>,
    /// In dependency order.
    pub resources: Vec<Resource>,
}

pub(super) struct Provider {
    pub package: usize,
    pub block: ProviderBlock,
    pub settings: PropertyMap,
}

pub(super) struct Resource {
    pub address: Address,
    /// The Pulumi name, or a URN from the name map.
    pub destination: String,
    pub token: Arc<str>,
    pub converter: ResourceConverter,
    pub provider: usize,
    pub terraform: TerraformObject,
    pub pulumi: PulumiObject,
    pub lifecycle: Lifecycle,
    pub ignore_changes: Vec<PropertyPath>,
    /// Ascending indexes of earlier resources.
    pub dependencies: Vec<usize>,
    pub is_moved: bool,
}

impl Resource {
    pub fn name(&self) -> &str {
        name_in(&self.destination)
    }

    /// Derives the Pulumi state, in which copies of `secrets` are encrypted too.
    async fn convert(
        &mut self,
        source: &Source<'_>,
        instance: &Instance,
        secrets: &Secrets,
        report: &mut Report,
        console: &mut Console,
    ) -> Result<()> {
        let Self { address, converter, terraform, pulumi, lifecycle, .. } = self;
        let (names, body) = (converter.names(), source.configuration.resource(address));
        terraform.value = sensitivity::mark_copies(&terraform.value, secrets);
        let configured = body.map(|body| inputs::configured(names, &[body], &converter.settable(&terraform.value)));
        *pulumi = converter.to_pulumi(terraform, configured).await?;
        let config = root(&pulumi.inputs, names, Origin::Program).0;
        console.secrets.add_marked(&config);
        let implied = sensitivity::sensitive_paths(converter.block()?, &terraform.value, &config);
        pulumi.inputs.extend(sensitivity::record(&instance.sensitive_attributes, &implied));

        let block = address.block_address();
        if body.is_none() {
            report.warn(format!("{block} is not in the configuration, so its inputs are inferred from its state"));
        }
        for setting in &lifecycle.unsupported {
            report.warn(format!("`{setting}` of {block} is not carried over"));
        }
        for field in names.fields().filter(|field| pulumi.inputs.contains_key(&*field.pulumi)) {
            let Some(value) = terraform.value.attribute(&field.terraform) else { continue };
            let stranded = || stranded_path(value, &source.options.terraform_folder, &source.options.pulumi_folder);
            let problem = inexact_number(value).or_else(stranded);
            report.warnings.extend(problem.map(|problem| format!("`{}` of {block} {problem}", field.terraform)));
        }
        Ok(())
    }

    /// The one entry in `entries` that stands for this resource.
    pub fn find_in<'e>(&self, entries: &ByName<'e>) -> Result<Option<&'e Entry>> {
        let candidates = entries.get(&(&*self.token, self.name())).into_iter().flatten();
        let mut found = candidates.filter(|entry| self.destination == self.name() || self.destination == entry.urn);
        match (found.next(), found.next()) {
            (Some(one), Some(other)) => Err(Error::new(format!("its name matches both {} and {}", one.urn, other.urn))
                .hint("specify its URN in the name map")),
            (only, _) => Ok(only.copied()),
        }
    }
}

/// Entries by type and name. Resources with different parents can share both.
pub(super) type ByName<'e> = HashMap<(&'e str, &'e str), Vec<&'e Entry>>;

pub(super) fn by_name<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> ByName<'e> {
    let mut index = ByName::new();
    entries.into_iter().for_each(|entry| index.entry((&entry.token, entry.name())).or_default().push(entry));
    index
}

/// Everything that the conversion of an instance reads.
struct Source<'a> {
    host: &'a dyn Host,
    options: &'a Options,
    project: Option<&'a Project>,
    configuration: Configuration,
    names: NameMap,
    deposed: HashSet<Address>,
}

impl Plan {
    pub async fn new(
        host: &dyn Host,
        options: &Options,
        state: &State,
        project: Option<&Project>,
        existing: Option<&Deployment>,
        report: &mut Report,
        console: &mut Console,
    ) -> Result<Self> {
        let mut instances = selected(state, options)?;
        let deposed =
            instances.iter().filter(|(.., it)| it.deposed.is_some()).map(|(address, ..)| address.clone()).collect();
        let mut seen = HashSet::new();
        instances.retain(|(address, ..)| seen.insert(address.clone()));
        let configuration = Configuration::read(&options.terraform_folder, options.flavor)?;
        let names = NameMap::read(options.names.as_deref())?;
        report.warnings.extend(names.unused(instances.iter().map(|(address, ..)| address)));
        if !state.outputs.is_empty() {
            report.warn("the outputs of the root module are not moved");
        }
        let source = Source { host, options, project, configuration, names, deposed };
        let mut destination = Destination::new(existing)?;
        let (mut plan, mut decoded, mut recorded) = (Self::default(), Vec::new(), Vec::new());
        for (address, resource, instance) in &instances {
            match plan.decode(&source, address, resource, instance, report, console).await {
                Ok(resource) => decoded.push((resource, instance)),
                Err(reason) => report.block(address, reason),
            }
        }
        // Any resource can hold a copy of another's secret, so all secrets must be known before the conversion.
        for (.., instance) in state.instances()?.into_iter().filter(|(address, ..)| !seen.contains(address)) {
            console.secrets.add_marked(&sensitivity::without_schema(instance));
        }
        let (secrets, total) = (console.secrets.long(), decoded.len());
        for (done, (mut resource, instance)) in decoded.into_iter().enumerate() {
            console.converted(done, total);
            let converted = resource.convert(&source, instance, &secrets, report, console).await;
            let address = resource.address.clone();
            match converted.and_then(|()| destination.admit(resource)) {
                Ok(resource) => {
                    plan.resources.push(resource);
                    recorded.push(instance.dependencies.as_slice());
                }
                Err(reason) => report.block(address, reason),
            }
        }
        plan.sort(&recorded, report);
        report.rows = plan.resources.iter().map(row).collect();
        Ok(plan)
    }

    /// Reads an instance. Its Pulumi state is still empty.
    async fn decode(
        &mut self,
        source: &Source<'_>,
        address: &Address,
        resource: &state::Resource,
        instance: &Instance,
        report: &mut Report,
        console: &mut Console,
    ) -> Result<Resource> {
        if source.deposed.contains(address) {
            return Err(Error::new("it has a deposed object from an unfinished replacement").hint("run `apply` first"));
        }
        let legacy =
            || Error::new("its state has the format of Terraform 0.11").hint("run `apply -refresh-only` first");
        let attributes = instance.attributes.as_ref().ok_or_else(legacy)?;
        let provider = self.provider(source, resource, report, console).await?;
        let package = &self.packages.all[self.providers[provider].package];
        let missing = || Error::new(format!("the package {} has no such resource type", package.name()));
        let tokens = &package.converter.package().package.names;
        let token = Arc::clone(tokens.token(ComponentKind::Resource, &address.type_name).ok_or_else(missing)?);
        let destination = source.names.pulumi_name(address).cloned().unwrap_or_else(|| address.pulumi_name());
        let converter = package.converter.resource(&token, name_in(&destination))?.ok_or_else(missing)?;

        let (value, schema_version) = converter.decode(instance.schema_version, attributes).await?;
        let value = sensitivity::mark(value, &instance.sensitive_attributes);
        console.secrets.add(converter.block()?, &value);
        let tainted = instance.status.as_deref() == Some(TAINTED);
        let terraform = TerraformObject { value, kept: Kept { schema_version, ..instance.kept()? }, tainted };
        let (names, body) = (converter.names(), source.configuration.resource(address));
        let lifecycle = body.map(Lifecycle::of).unwrap_or_default();
        let all = names.fields().filter(|field| lifecycle.ignores_all && field.is_input());
        let all = all.map(|field| Path::root().attribute(Arc::clone(&field.terraform)));
        let ignored = all.chain(lifecycle.ignore_changes.iter().cloned()).map(|path| names.to_pulumi(&path));
        let ignore_changes = ignored.filter(|path| !path.is_root()).collect();

        let (address, dependencies, is_moved) = (address.clone(), Vec::new(), false);
        Ok(Resource {
            address,
            destination,
            token,
            converter,
            provider,
            terraform,
            pulumi: PulumiObject::default(),
            lifecycle,
            ignore_changes,
            dependencies,
            is_moved,
        })
    }

    /// The index of the resource's provider.
    async fn provider(
        &mut self,
        source: &Source<'_>,
        resource: &state::Resource,
        report: &mut Report,
        console: &mut Console,
    ) -> Result<usize> {
        let block = resource.provider.as_deref().and_then(ProviderBlock::parse);
        let block = block.ok_or_else(|| Error::new("its provider block uses `for_each`, which is not supported"))?;
        if let Some(known) = self.providers.iter().position(|provider| provider.block == block) {
            return Ok(known);
        }
        let context = (source.host, source.options, source.project);
        let package = self.packages.of(&block.source, context, report, console).await?;
        let names = &self.packages.all[package].converter.package().package.names.provider;
        let settings =
            source.configuration.provider(&block).map(|body| inputs::settings(names, body)).unwrap_or_default();
        console.secrets.add_marked(&root(&settings, names, Origin::Program).0);
        self.providers.push(Provider { package, block, settings });
        Ok(self.providers.len() - 1)
    }

    /// Resolves the dependencies, and puts the resources in their order.
    fn sort(&mut self, recorded: &[&[String]], report: &mut Report) {
        let nodes = self.resources.iter().zip(recorded);
        let nodes: Vec<_> =
            nodes.map(|(it, recorded)| Node { address: &it.address, state: &it.terraform.value, recorded }).collect();
        let edges = dependencies::resolve(&nodes, &mut report.warnings);
        for (index, dependencies) in crate::order::sort(&mut self.resources, &edges).into_iter().enumerate() {
            self.resources[index].dependencies = dependencies;
        }
    }
}

/// The instances that the targets select.
fn selected<'s>(state: &'s State, options: &Options) -> Result<Vec<(Address, &'s state::Resource, &'s Instance)>> {
    let mut instances = state.instances()?;
    if instances.is_empty() {
        let folder = options.terraform_folder.display();
        return Err(Error::new(format!("the Terraform workspace in {folder} has no resources"))
            .hint("specify the root module with --from, and check which workspace is selected"));
    }
    let target = |text: &String| {
        let target = Target::parse(text).filter(|it| instances.iter().any(|(address, ..)| it.selects(address)));
        target.ok_or_else(|| Error::new(format!("--target {text} matches no managed resource")))
    };
    let targets = options.targets.iter().map(target).collect::<Result<Vec<_>>>()?;
    instances.retain(|(address, ..)| targets.is_empty() || targets.iter().any(|target| target.selects(address)));
    Ok(instances)
}

fn row(resource: &Resource) -> Row {
    let options = [
        (resource.terraform.tainted, "tainted"),
        (resource.lifecycle.prevent_destroy, "protect"),
        (!resource.ignore_changes.is_empty(), "ignoreChanges"),
        (resource.lifecycle.create_before_destroy, "deleteBeforeReplace: false"),
    ];
    Row::new(resource.is_moved, &resource.address, format!("{} {}", resource.token, resource.name()), options)
}
