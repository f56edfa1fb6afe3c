//! The project that receives the objects, and its states.

use std::collections::HashSet;

use denobridge_hosts::pulumi_state::Deployment;
use denobridge_hosts::tool::Tool;
use denobridge_pulumi::conversion::Converter;
use denobridge_pulumi::property_value::PropertyMap;

use super::selection::{Selection, Target, select_for_pulumi, select_for_terraform, without_includes};
use super::{ImportOptions, root_address};
use crate::address::{Address, ModulePath};
use crate::console::Console;
use crate::pulumi::project::Project as PulumiProject;
use crate::pulumi::{ResolvedStack, Stack};
use crate::terraform::Workspace;
use crate::terraform::configuration::{Configuration, configuration_files};
use crate::terraform::state::{ProviderAddress, State, managed_instances, parse_state};
use crate::{Error, Host, Options, Result};

/// The Terraform workspace and the Pulumi stack of a folder. Either can be empty.
pub(super) struct ProjectStates<'a> {
    pub workspace: Workspace<'a>,
    pub configuration: Configuration,
    pub state: State,
    pub pulumi: Option<PulumiProject>,
    pub stack: Stack<'a>,
    pub deployment: Option<Deployment>,
}

impl<'a> ProjectStates<'a> {
    pub(super) async fn read(options: &'a Options, may_lock: bool) -> Result<Self> {
        let mut workspace = Workspace::new(options)?;
        workspace.may_lock = may_lock;

        let has_state = !configuration_files(workspace.dir, workspace.flavor).is_empty()
            || workspace.dir.join("terraform.tfstate").exists();
        let text = if has_state { workspace.pull_state().await? } else { String::new() };
        let state = parse_state(&text)?;

        let ResolvedStack { project: pulumi, stack, deployment } = ResolvedStack::read(options).await?;
        let configuration = Configuration::read(workspace.dir, workspace.flavor)?;
        Ok(Self { workspace, configuration, state, pulumi, stack, deployment })
    }

    /// Returns a warning if the project has workspaces or stacks that were not read.
    pub(super) async fn other_states_warning(&self) -> Option<String> {
        let files = std::fs::read_dir(self.workspace.dir).into_iter().flatten().flatten();
        let is_stack_file = |name: &str| name.starts_with("Pulumi.") && name.matches('.').count() > 1;
        let stacks = files.filter(|file| file.file_name().to_str().is_some_and(is_stack_file)).count();

        let has_terraform = !configuration_files(self.workspace.dir, self.workspace.flavor).is_empty();
        let has_other_states = stacks > 1 || (has_terraform && self.workspace.count().await > 1);
        if !has_other_states {
            return None;
        }

        let warning = "the project has other stacks or workspaces, which share the new code. \
                       To skip their objects, pass their states to --state";
        Some(warning.to_owned())
    }
}

pub(super) struct Project<'a> {
    pub host: &'a dyn Host,
    pub options: &'a ImportOptions,
    pub paths: &'a Options,
    pub states: ProjectStates<'a>,
    /// The arguments for `pulumi package add` that select the provider.
    pub arguments: Vec<String>,
    pub provider: ProviderAddress,
    /// The settings from the command line that the project lacks.
    pub new_settings: PropertyMap,
    pub target: Target,
}

impl<'a> Project<'a> {
    /// Reads the project and loads its provider.
    pub(super) async fn open(
        host: &'a dyn Host,
        options: &'a ImportOptions,
        paths: &'a Options,
        console: &mut Console,
    ) -> Result<(Self, Converter)> {
        let states = ProjectStates::read(paths, options.write).await?;
        match options.target {
            Tool::Terraform | Tool::OpenTofu => states.workspace.print(console).await?,
            Tool::Pulumi => {
                states.stack.enter_environment().await?;
                states.stack.print(states.pulumi.as_ref(), states.deployment.is_some(), console);
            }
        }

        console.print_step(&format!("Loading the provider {}", options.provider));
        let Selection { arguments, converter, source, target } = match options.target {
            Tool::Terraform | Tool::OpenTofu => select_for_terraform(host, options, &states).await?,
            Tool::Pulumi => select_for_pulumi(host, options, &states).await?,
        };

        let actual = &converter.package().version;
        if let Some(requested) = &options.version
            && is_exact_version(requested)
            && requested != actual
        {
            return Err(Error::new(format!("the project uses version {actual} of the provider, not {requested}"))
                .hint("omit the version, or upgrade the project first"));
        }

        let provider =
            ProviderAddress { module: ModulePath::default(), source, alias: options.alias.clone(), key: None };
        let instance = options.alias.as_deref().unwrap_or("default");
        console.print_step(&format!("Provider: {} {actual} ({instance} instance)", provider.source));

        let project =
            Self { host, options, paths, states, arguments, provider, new_settings: PropertyMap::new(), target };
        Ok((project, converter))
    }

    pub(super) fn scan_arguments(&self) -> Vec<String> {
        without_includes(&self.arguments)
    }

    pub(super) fn needs_import_ids(&self) -> bool {
        matches!(&self.target, Target::Terraform(target) if self.options.by_id || !target.supports_identity)
    }

    /// Returns the addresses that are already taken. For Pulumi, only the stack's resources count, since the program
    /// may already declare the new resources from an earlier run.
    pub(super) fn used_addresses(&self, converter: &Converter) -> Result<HashSet<Address>> {
        let ProjectStates { configuration, state, deployment, .. } = &self.states;
        if let Target::Terraform(_) = self.target {
            return Ok(managed_instances(state)?
                .into_iter()
                .filter(|(address, ..)| address.module.is_root())
                .map(|(address, ..)| root_address(&address.type_name, &address.resource.name))
                .chain(configuration.root_resources())
                .collect());
        }

        let names = &converter.package().package.names;
        let mut addresses = HashSet::new();
        for entry in deployment.iter().flat_map(|deployment| &deployment.resources) {
            if let Some(resource) = names.resource(&entry.token) {
                addresses.insert(root_address(&resource.type_name, entry.name()));
            }
        }
        Ok(addresses)
    }
}

fn is_exact_version(text: &str) -> bool {
    text.split('.').filter(|part| part.parse::<u64>().is_ok()).count() == 3
}
