//! The Terraform workspace that resources move from.

use std::collections::{BTreeSet, HashMap, HashSet};

use denobridge_hosts::terraform_backend::Backend;

use crate::address::{Address, Target};
use crate::names::NameMap;
use crate::partial::Exclusions;
use crate::pulumi::project::Project;
use crate::terraform::Workspace;
use crate::terraform::configuration::Configuration;
use crate::terraform::evaluation::{Assignment, Assignments, Evaluation, Repository, StoredObject, read_assignments};
use crate::terraform::lifecycle::Lifecycle;
use crate::terraform::origins::Tracer;
use crate::terraform::state::{Instance, Resource, State, instance_provider, managed_instances, parse_address};
use crate::terraform::variables::VariableSources;
use crate::{Error, Host, Options, Result};

type StoredInstance<'a> = (Address, &'a Resource, &'a Instance);

/// The state, configuration and options that are needed to convert the instances of a workspace.
pub(super) struct SourceWorkspace<'a> {
    pub host: &'a dyn Host,
    pub options: &'a Options,
    pub workspace: Workspace<'a>,
    pub project: Option<&'a Project>,
    pub state: &'a State,
    pub configuration: Configuration,
    pub variables: VariableSources,
    pub names: NameMap,
    /// The managed instances, deduplicated by address.
    pub instances: Vec<StoredInstance<'a>>,
    pub addresses: Vec<Address>,
    pub deposed: HashSet<Address>,
    /// The blocks with `create_before_destroy`, which Terraform extends to their dependencies.
    pub created_first: HashSet<String>,
    pub data_instances: HashMap<Address, (&'a Resource, &'a Instance)>,
    pub evaluation: Evaluation,
    /// The evaluation under the rules of version 0.6.0, if a project exists already.
    pub released_evaluation: Option<Evaluation>,
    pub exclusions: &'a Exclusions,
    assignments: Assignments,
    workspace_name: String,
}

impl<'a> SourceWorkspace<'a> {
    pub(super) async fn read(
        host: &'a dyn Host,
        options: &'a Options,
        state: &'a State,
        project: Option<&'a Project>,
        exclusions: &'a Exclusions,
    ) -> Result<Self> {
        let workspace = Workspace::new(options)?;
        let mut instances = managed_instances(state)?;
        let configuration = Configuration::read(workspace.dir, options.flavor)?;

        // A deposed object shares its address with the current object, so record those addresses before deduplicating.
        let deposed = instances
            .iter()
            .filter(|(.., instance)| instance.deposed.is_some())
            .map(|(address, ..)| address.clone())
            .collect();
        let mut seen = HashSet::new();
        instances.retain(|(address, ..)| seen.insert(address.clone()));

        // Terraform extends `create_before_destroy` to the dependencies of a resource.
        let creates_first = |body| Lifecycle::from_resource(body).create_before_destroy;
        let mut created_first = HashSet::new();
        for (address, _, instance) in &instances {
            if instance.create_before_destroy || configuration.resource_body(address).is_some_and(creates_first) {
                created_first.insert(address.block_address());
                created_first.extend(instance.dependencies.iter().cloned());
            }
        }

        // A variable is undecided if it is set by a file that the user's own commands may or may not pass.
        let variables = VariableSources::discover(&workspace)?;
        let mut assignments = read_assignments(workspace.dir, workspace.variable_files)?;
        assignments.values.extend(variables.undecided.keys().map(|name| (name.clone(), Assignment::Undecided)));

        let name = workspace.name().await?;
        if variables.has_other_files || name != "default" {
            assignments.per_workspace.clone_from(&variables.selectable);
        }

        let data = data_instances(state)?;
        let objects: Vec<_> = instances.iter().chain(&data).filter_map(stored_object).collect();
        let evaluate = |repository| {
            let assignments = assignments.clone();
            Evaluation::for_repository(repository, &configuration, workspace.dir, Some(&name), assignments, &objects)
        };
        let evaluation = evaluate(Repository::new(&options.pulumi_folder, workspace.dir, &options.overrides.readable)?);
        let released_evaluation = project.map(|_| evaluate(Repository::with_released_rules(&options.pulumi_folder)));

        Ok(Self {
            variables,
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
            data_instances: data
                .into_iter()
                .map(|(address, resource, instance)| (address, (resource, instance)))
                .collect(),
            evaluation,
            released_evaluation,
            exclusions,
            assignments,
            workspace_name: name,
        })
    }

    /// Evaluates the configuration again, without applying `--readable` to `variables`.
    pub(super) fn conceal(&mut self, variables: HashSet<String>) -> Result<()> {
        let root = self.workspace.dir;
        let repository = Repository::new(&self.options.pulumi_folder, root, &self.options.overrides.readable)?;
        let assignments = Assignments { concealed: variables, ..self.assignments.clone() };
        let data = data_instances(self.state)?;
        let objects: Vec<_> = self.instances.iter().chain(&data).filter_map(stored_object).collect();

        let name = Some(self.workspace_name.as_str());
        self.evaluation =
            Evaluation::for_repository(repository, &self.configuration, root, name, assignments, &objects);
        Ok(())
    }

    /// Returns `true` if the backend can set variables, which override defaults without a trace in the configuration.
    pub(super) fn has_remote_variables(&self) -> bool {
        matches!(self.workspace.backend(), Backend::Cloud)
    }

    pub(super) fn tracer(&self) -> Tracer<'_> {
        Tracer { configuration: &self.configuration, assigned: &self.variables.assigned }
    }

    /// Returns the Pulumi name of an instance, or a URN from the name map.
    pub(super) fn destination_name(&self, address: &Address) -> String {
        self.names.pulumi_name(address).cloned().unwrap_or_else(|| address.pulumi_name())
    }

    /// Returns the instances that the targets select.
    pub(super) fn selected_instances(&self) -> Result<Vec<&StoredInstance<'a>>> {
        if self.instances.is_empty() {
            let message = format!("the Terraform workspace in {} has no resources", self.workspace.dir.display());
            let hint = "specify the root module with --from, and check which workspace is selected";
            return Err(Error::new(message).hint(hint));
        }

        let mut targets = Vec::new();
        for text in &self.options.targets {
            match Target::parse(text) {
                Some(target) if self.addresses.iter().any(|address| target.matches(address)) => targets.push(target),
                _ => return Err(Error::new(format!("--target {text} matches no managed resource"))),
            }
        }

        let is_selected = |address| targets.is_empty() || targets.iter().any(|target| target.matches(address));
        Ok(self.instances.iter().filter(|(address, ..)| is_selected(address)).collect())
    }

    /// Returns the resource and data source types that the workspace uses from `provider`. Unselected resources count
    /// too, since a later run may move them.
    pub(super) fn resource_types(&self, provider: &str) -> BTreeSet<&str> {
        // Only check the first instance of each managed resource.
        let managed = self
            .instances
            .chunk_by(|(_, first, _), (_, second, _)| std::ptr::eq(*first, *second))
            .filter_map(|instances| instances.first())
            .map(|(address, resource, instance)| (address, resource, instance));
        let data = self.data_instances.iter().map(|(address, (resource, instance))| (address, resource, instance));

        let mut types = BTreeSet::new();
        for (address, resource, instance) in managed.chain(data) {
            if instance_provider(resource, instance).is_some_and(|block| block.source == provider) {
                types.insert(address.type_name.as_str());
            }
        }
        types
    }
}

fn data_instances(state: &State) -> Result<Vec<StoredInstance<'_>>> {
    let mut instances = Vec::new();
    for resource in state.resources.iter().filter(|resource| !resource.is_managed()) {
        for instance in &resource.instances {
            let mut address = parse_address(resource)?;
            address.resource.key.clone_from(&instance.index_key);
            instances.push((address, resource, instance));
        }
    }
    Ok(instances)
}

fn stored_object<'a>((address, resource, instance): &StoredInstance<'a>) -> Option<StoredObject<'a>> {
    Some(StoredObject {
        address: address.clone(),
        is_data: !resource.is_managed(),
        provider: instance_provider(resource, instance),
        attributes: instance.attributes.as_ref()?,
        sensitive_attributes: &instance.sensitive_attributes,
    })
}
