//! The Terraform workspace that resources move from.

use std::collections::{BTreeSet, HashSet};

use crate::address::{Address, AddressStep, Target};
use crate::names::NameMap;
use crate::pulumi::project::Project;
use crate::terraform::Workspace;
use crate::terraform::configuration::Configuration;
use crate::terraform::lifecycle::Lifecycle;
use crate::terraform::origins::Tracer;
use crate::terraform::state::{Instance, Resource, State};
use crate::terraform::variables::VariableSources;
use crate::{Error, Host, Options, Result};

type StoredInstance<'a> = (Address, &'a Resource, &'a Instance);

/// Everything that the conversion of an instance reads.
pub(super) struct SourceWorkspace<'a> {
    pub host: &'a dyn Host,
    pub options: &'a Options,
    pub workspace: Workspace<'a>,
    pub project: Option<&'a Project>,
    pub state: &'a State,
    pub configuration: Configuration,
    pub variables: VariableSources,
    pub names: NameMap,
    /// One object for each address.
    pub instances: Vec<StoredInstance<'a>>,
    pub addresses: Vec<Address>,
    pub deposed: HashSet<Address>,
    /// The blocks with `create_before_destroy`, which Terraform extends to their dependencies.
    pub created_first: HashSet<String>,
    /// The blocks of the data sources with a sensitive argument. Terraform does not mark their results.
    pub secret_data: HashSet<String>,
}

impl<'a> SourceWorkspace<'a> {
    pub(super) fn read(
        host: &'a dyn Host,
        options: &'a Options,
        workspace: Workspace<'a>,
        state: &'a State,
        project: Option<&'a Project>,
    ) -> Result<Self> {
        let (mut instances, configuration) = (state.instances()?, Configuration::read(workspace.dir, options.flavor)?);
        let deposed =
            instances.iter().filter(|(.., it)| it.deposed.is_some()).map(|(address, ..)| address.clone()).collect();
        let mut seen = HashSet::new();
        instances.retain(|(address, ..)| seen.insert(address.clone()));
        let mut created_first = HashSet::new();
        for (address, _, instance) in &instances {
            let is_written = || {
                configuration
                    .resource_body(address)
                    .is_some_and(|it| Lifecycle::from_resource(it).create_before_destroy)
            };
            if instance.create_before_destroy || is_written() {
                created_first.extend(instance.dependencies.iter().cloned().chain([address.block_address()]));
            }
        }
        let mut secret_data = HashSet::new();
        for resource in state.resources.iter().filter(|resource| !resource.is_managed()) {
            let Address { module, type_name, resource: AddressStep { name, .. } } = resource.address()?;
            let name = format!("data.{type_name}.{name}");
            let paths = resource.instances.iter().flat_map(|instance| &instance.sensitive_attributes);
            let mut attributes = paths.filter_map(|path| path[0]["value"].as_str());
            if configuration.block(&module, &name).is_some_and(|block| attributes.any(|it| block.has_argument(it))) {
                secret_data.insert(format!("{}{name}", module.without_keys()));
            }
        }
        Ok(Self {
            variables: VariableSources::discover(&workspace)?,
            names: NameMap::read(options.names.as_deref())?,
            addresses: instances.iter().map(|(address, ..)| address.clone()).collect(),
            host,
            options,
            workspace,
            project,
            state,
            configuration,
            instances,
            deposed,
            created_first,
            secret_data,
        })
    }

    pub(super) fn tracer(&self) -> Tracer<'_> {
        Tracer { configuration: &self.configuration, assigned: &self.variables.assigned }
    }

    /// The Pulumi name of an instance, or a URN from the name map.
    pub(super) fn destination_name(&self, address: &Address) -> String {
        self.names.pulumi_name(address).cloned().unwrap_or_else(|| address.pulumi_name())
    }

    /// The instances that the targets select.
    pub(super) fn selected_instances(&self) -> Result<Vec<&StoredInstance<'a>>> {
        if self.instances.is_empty() {
            return Err(Error::new(format!(
                "the Terraform workspace in {} has no resources",
                self.workspace.dir.display()
            ))
            .hint("specify the root module with --from, and check which workspace is selected"));
        }
        let target = |text: &String| {
            let target = Target::parse(text).filter(|it| self.addresses.iter().any(|address| it.matches(address)));
            target.ok_or_else(|| Error::new(format!("--target {text} matches no managed resource")))
        };
        let targets = self.options.targets.iter().map(target).collect::<Result<Vec<_>>>()?;
        let is_selected = |address| targets.is_empty() || targets.iter().any(|target| target.matches(address));
        Ok(self.instances.iter().filter(|(address, ..)| is_selected(address)).collect())
    }

    /// The resource types of a provider in the whole workspace, which later stages need too.
    pub(super) fn resource_types(&self, provider: &str) -> BTreeSet<&str> {
        let uses = |(_, resource, instance): &&StoredInstance<'_>| {
            resource.instance_provider(instance).is_some_and(|it| it.source == provider)
        };
        let firsts = self.instances.chunk_by(|(_, a, _), (_, b, _)| std::ptr::eq(*a, *b)).map(|all| &all[0]);
        firsts.filter(uses).map(|(address, ..)| address.type_name.as_str()).collect()
    }
}
