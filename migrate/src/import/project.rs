//! The project that receives the objects: its states, its provider and that provider's settings.

use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_core::well_known::{DEFAULT_VERSION, LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_process::files::without_dots;
use denobridge_pulumi::conversion::Converter;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_pulumi::{Conventions, Parameter};

use super::arguments::{find_input, parse_value, to_properties, with_suggestion};
use super::{ImportOptions, ImportTarget, root_address};
use crate::address::{Address, ModulePath};
use crate::console::Console;
use crate::hcl_generator::Requirement;
use crate::program::Language;
use crate::pulumi::Stack;
use crate::pulumi::deployment::Deployment;
use crate::pulumi::project::{PackageEntry, Project as PulumiProject};
use crate::report::MigrationReport;
use crate::terraform::Workspace;
use crate::terraform::configuration::{Configuration, configuration_files};
use crate::terraform::origins::Tracer;
use crate::terraform::state::{ProviderAddress, State, provider_type};
use crate::terraform::variables::VariableSources;
use crate::to_pulumi::settings::{SettingsEvaluator, mark_credentials};
use crate::{Error, Host, Options, Overrides, Result, package};

/// The first version of Terraform with `import` blocks.
const IMPORT_BLOCKS_VERSION: (u64, u64) = (1, 5);

/// The first version of Terraform and OpenTofu that imports by identity.
const IDENTITY_VERSION: (u64, u64) = (1, 12);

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
    pub(super) async fn read(options: &'a Options, overrides: &'a Overrides) -> Result<Self> {
        let (workspace, pulumi) = (Workspace::new(options, overrides)?, PulumiProject::read(&options.pulumi_folder)?);
        let has_state = !configuration_files(workspace.folder, workspace.flavor).is_empty()
            || workspace.folder.join("terraform.tfstate").exists();
        let state = State::parse(&if has_state { workspace.pull_state().await? } else { String::new() })?;
        let stack = Stack::select(options, pulumi.is_some()).await?;
        let deployment = if pulumi.is_some() { stack.export().await? } else { None };
        let configuration = Configuration::read(workspace.folder, workspace.flavor)?;
        Ok(Self { workspace, configuration, state, pulumi, stack, deployment })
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

pub(super) enum Target {
    Terraform(TerraformTarget),
    Pulumi {
        /// The project's entry for the package.
        added: Option<PackageEntry>,
        language: Language,
    },
}

pub(super) struct TerraformTarget {
    pub local_name: String,
    /// `None` if the root module requires the provider.
    pub requirement: Option<Requirement>,
    /// The provider is a script package that the project does not have.
    pub installs_scripts: bool,
    pub needs_init: bool,
    supports_identity: bool,
}

impl<'a> Project<'a> {
    /// Reads the project and loads its provider.
    pub(super) async fn open(
        host: &'a dyn Host,
        options: &'a ImportOptions,
        paths: &'a Options,
        console: &mut Console,
    ) -> Result<(Self, Converter)> {
        if options.folder.exists() && !options.folder.is_dir() {
            return Err(Error::new(format!("{} is not a folder", options.folder.display())));
        }
        let states = ProjectStates::read(paths, &options.overrides).await?;
        console.print_step(&format!("Loading the provider {}", options.provider));
        let (arguments, converter, source, target) = match options.target {
            ImportTarget::Terraform => select_for_terraform(host, options, &states).await?,
            ImportTarget::Pulumi => select_for_pulumi(host, options, &states).await?,
        };
        let actual = &converter.package().version;
        if let Some(wanted) = options.version.as_ref().filter(|it| is_exact_version(it) && *it != actual) {
            return Err(Error::new(format!("the project uses version {actual} of the provider, not {wanted}"))
                .hint("omit the version, or upgrade the project first"));
        }
        let provider =
            ProviderAddress { module: ModulePath::default(), source, alias: options.alias.clone(), key: None };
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

    /// The addresses that new resources cannot have. A Pulumi program may already declare them, from an earlier run.
    pub(super) fn used_addresses(&self, converter: &Converter) -> Result<HashSet<Address>> {
        let ProjectStates { configuration, state, deployment, .. } = &self.states;
        if let Target::Terraform(_) = self.target {
            let stored = state.instances()?.into_iter().filter(|(address, ..)| address.module.is_root());
            let stored = stored.map(|(address, ..)| root_address(&address.type_name, &address.resource.name));
            return Ok(stored.chain(configuration.root_resources()).collect());
        }
        let names = &converter.package().package.names;
        let entries = deployment.iter().flat_map(|deployment| &deployment.resources);
        Ok(entries.filter_map(|it| Some(root_address(&names.resource(&it.token)?.type_name, it.name()))).collect())
    }

    /// The settings that the project's provider has, or will have. Flags supply a new provider and unknown values, but
    /// never change a setting, because the project would then look for the objects in another place.
    pub(super) async fn settings(&mut self, converter: &Converter, console: &mut Console) -> Result<PropertyMap> {
        let names = &converter.package().package.names.provider;
        let mut flags = Vec::new();
        for (name, text) in &self.options.settings {
            let unknown = || {
                let error = Error::new(format!("the provider has no setting `{name}`"));
                with_suggestion(error, name, names.fields().map(|field| &*field.terraform))
            };
            let field = find_input(names, name).ok_or_else(unknown)?;
            flags.push((
                Arc::clone(&field.terraform),
                mark_credentials(&field.terraform, parse_value(field, text)?, &field.shape),
            ));
        }
        let (mut settings, is_in_use, problems) = match self.target {
            Target::Terraform(_) => self.terraform_settings(converter, console).await?,
            Target::Pulumi { .. } => self.pulumi_settings(converter).await?,
        };
        let normalize = async |name: &String, value: &PropertyValue| {
            converter.settings(&PropertyMap::from([(name.clone(), value.clone())])).await.map(Value::without_marks_deep)
        };
        for (name, value) in to_properties(flags, names) {
            let conflicts = match settings.get(&name) {
                Some(own) if own.contains_unknown() => false,
                Some(own) => !same_value(&normalize(&name, own).await?, &normalize(&name, &value).await?),
                None => is_in_use,
            };
            if conflicts {
                let name = names.by_pulumi(&name).map_or(name.as_str(), |field| &field.terraform);
                return Err(Error::new(format!("--config {name} differs from the project's provider settings"))
                    .hint("change the setting in the project, or omit the flag"));
            }
            self.new_settings.extend((!settings.contains_key(&name)).then(|| (name.clone(), value.clone())));
            settings.insert(name, value);
        }
        let unknown = settings.iter().filter(|(_, value)| value.contains_unknown());
        let unknown: Vec<_> =
            unknown.filter_map(|(name, _)| Some(format!("`{}`", names.by_pulumi(name)?.terraform))).collect();
        if !unknown.is_empty() {
            let problems: String = problems.iter().map(|problem| format!("\n  {problem}")).collect();
            return Err(Error::new(format!("failed to evaluate the provider's {}{problems}", unknown.join(", ")))
                .hint("set the project's variables, or pass the values with --var-file or --config"));
        }
        let config = converter.settings(&settings).await?;
        let mut secrets = denobridge_core::mask::Secrets::default();
        secrets.add_marked(&config);
        console.secrets.extend(&secrets.long());
        Ok(settings)
    }

    /// The settings of the `provider` block, whether the project uses that provider, and the evaluation's problems.
    async fn terraform_settings(
        &self,
        converter: &Converter,
        console: &mut Console,
    ) -> Result<(PropertyMap, bool, Vec<String>)> {
        let ProjectStates { workspace, configuration, state, .. } = &self.states;
        let (variables, mut report) = (VariableSources::discover(workspace)?, MigrationReport::default());
        let tracer = Tracer { configuration, assigned: &variables.assigned };
        let blocks = [(&self.provider, &*converter.package().package.names.provider)];
        let evaluator = SettingsEvaluator { workspace, tracer, variables: &variables };
        let settings = evaluator.evaluate_settings(&blocks, &mut report, console).await.pop().unwrap_or_default();
        let has_block = configuration.provider_body(&self.provider).is_some();
        let types: HashSet<_> = converter.resource_types().map(|name| &**name).collect();
        let mut addresses =
            state.instances()?.into_iter().map(|(address, ..)| address).chain(configuration.root_resources());
        let has_resources = self.provider.alias.is_none() && addresses.any(|it| types.contains(it.type_name.as_str()));
        if self.provider.alias.is_some() && !has_block && self.options.settings.is_empty() {
            return Err(Error::new(format!("the project has no provider {}", self.provider.display_name()))
                .hint("check --alias, or pass the settings of a new provider with --config"));
        }
        Ok((settings.values, has_block || has_resources, Vec::from_iter(report.warnings)))
    }

    /// Like [`Self::terraform_settings`], for the stack's default provider.
    async fn pulumi_settings(&self, converter: &Converter) -> Result<(PropertyMap, bool, Vec<String>)> {
        let Some(deployment) = &self.states.deployment else { return Ok(Default::default()) };
        let (name, config) = (&converter.package().name, self.states.stack.read_config().await?);
        let settings = config.iter().filter_map(|(key, setting)| {
            let value = PropertyValue::from(setting.value.as_str());
            let key = key.strip_prefix(name)?.strip_prefix(':')?.to_owned();
            Some((key, if setting.secret { value.into_secret() } else { value }))
        });
        let is_default = |it: &&_| {
            crate::pulumi::deployment::is_default_provider(crate::pulumi::deployment::ResourceEntry::name(it))
        };
        let is_in_use = deployment.resources.iter().filter(is_default).any(|it| it.provided_package() == Some(name));
        Ok((settings.collect(), is_in_use, Vec::new()))
    }
}

/// The package's arguments, the loaded package, the provider's source address and the tool's details.
type Selection = (Vec<String>, Converter, String, Target);

async fn load(host: &dyn Host, arguments: &[String], folder: &Path) -> Result<Converter> {
    package::load(host, Parameter::Arguments(without_includes(arguments)), folder).await
}

async fn select_for_terraform(
    host: &dyn Host,
    options: &ImportOptions,
    states: &ProjectStates<'_>,
) -> Result<Selection> {
    let (ProjectStates { workspace, configuration, .. }, given) = (states, &options.provider);
    let version = workspace.version().await?;
    if version < IMPORT_BLOCKS_VERSION {
        return Err(Error::new("`import` blocks need Terraform 1.5 or later"));
    }
    let local = if package::is_path(given) {
        Some(load(host, std::slice::from_ref(given), &options.folder).await?)
    } else {
        None
    };
    let is_scripts = local.as_ref().is_some_and(|it| it.package().conventions == Conventions::Own);
    let name = local.as_ref().map_or(provider_type(given), |it| &it.package().name).to_owned();
    let required = configuration.provider_requirement(&name);
    let qualify = |source: &str| match source.matches('/').count() {
        0 => format!("{}/hashicorp/{source}", workspace.flavor.default_registry()),
        1 => format!("{}/{source}", workspace.flavor.default_registry()),
        _ => source.to_owned(),
    };
    let source = match &required {
        Some(it) if local.is_none() && given.contains('/') && qualify(&it.source) != qualify(&given.to_lowercase()) => {
            return Err(Error::new(format!("the project uses {}, not {given}", it.source)));
        }
        Some(required) => required.source.clone(),
        None if is_scripts => format!("{LOCAL_REGISTRY_HOST}/{LOCAL_NAMESPACE}/{name}"),
        None if local.is_some() => {
            return Err(Error::new("a local executable has no source address")
                .hint(format!("add {name} to `required_providers` in {}", options.folder.display())));
        }
        None if given.contains('/') => given.to_lowercase(),
        None => format!("hashicorp/{given}"),
    };
    let locked = host.locked_package(&options.folder, &qualify(&source))?;
    let constraints = options.version.iter().map(String::as_str).chain(configuration.version_constraints(&name));
    let constraint = Some(Vec::from_iter(constraints).join(", ")).filter(|it| !it.is_empty());
    let (needs_init, is_remote) = (locked.is_none() && (local.is_none() || is_scripts), local.is_none());
    let arguments = match locked {
        _ if !is_remote => vec![given.clone()],
        Some(locked) => locked,
        None => [qualify(&source)].into_iter().chain(constraint).collect(),
    };
    let converter = match local {
        Some(converter) => converter,
        None => load(host, &arguments, &options.folder).await?,
    };
    let pinned = Some(converter.package().version.clone()).filter(|it| is_remote && it != DEFAULT_VERSION);
    let target = TerraformTarget {
        local_name: required.as_ref().map_or(name, |it| it.local_name.clone()),
        requirement: (!required.as_ref().is_some_and(|it| it.is_in_root)).then(|| (source.clone(), pinned)),
        installs_scripts: is_scripts && required.is_none(),
        needs_init,
        supports_identity: version >= IDENTITY_VERSION,
    };
    Ok((arguments, converter, qualify(&source), Target::Terraform(target)))
}

async fn select_for_pulumi(host: &dyn Host, options: &ImportOptions, states: &ProjectStates<'_>) -> Result<Selection> {
    let (given, project) = (&options.provider, states.pulumi.as_ref());
    if options.write {
        host.require_plugin()?;
    }
    let wanted = Language::from_name(options.language.as_deref().unwrap_or("yaml"));
    let language = project.map_or_else(|| wanted.clone(), |project| Language::from_name(project.runtime()));
    if options.language.is_some() && language != wanted {
        return Err(Error::new("--language differs from the project's runtime").hint("omit the flag"));
    }
    let mut arguments: Vec<_> =
        [given].into_iter().chain(&options.version).chain(&options.package_arguments).cloned().collect();
    let find_entry = |name: &str| match project {
        Some(project) if project.has_package(name) => project.package(name).map(Some).ok_or_else(|| {
            Error::new(format!("the project's package {name} is a native Pulumi provider")).hint("use `pulumi import`")
        }),
        _ => Ok(None),
    };
    let mut added = if package::is_path(given) { None } else { find_entry(provider_type(given))? };
    let mut converter = load(host, added.as_ref().map_or(&arguments, |it| &it.parameters), &options.folder).await?;
    if added.is_none() {
        added = find_entry(&converter.package().name)?;
        if let Some(added) = &added {
            converter = load(host, &added.parameters, &options.folder).await?;
        }
    }
    if let Some(PackageEntry { parameters, .. }) = &added {
        if let Some(extra) = options.package_arguments.iter().find(|it| !parameters.contains(it)) {
            return Err(Error::new(format!("the project's package does not have the argument {extra}"))
                .hint("omit it, or run `pulumi package add` first"));
        }
        let absolute = |it: &String| match it.starts_with('.') {
            true => without_dots(&options.folder.join(it)).display().to_string(),
            false => it.clone(),
        };
        arguments = parameters.iter().map(absolute).collect();
    } else if !package::is_path(given) && converter.package().conventions == Conventions::GoBridge {
        // `pulumi package add` must select the version that verifies the objects.
        arguments.splice(1..=usize::from(options.version.is_some()), [converter.package().version.clone()]);
    }
    let source = converter.package().name.clone();
    Ok((arguments, converter, source, Target::Pulumi { added, language }))
}

fn is_exact_version(text: &str) -> bool {
    text.split('.').filter(|part| part.parse::<u64>().is_ok()).count() == 3
}

/// A project's package may include only the types that it uses so far.
fn without_includes(arguments: &[String]) -> Vec<String> {
    let is_value = |index: usize| index > 0 && arguments[index - 1] == "--include";
    let kept = arguments.iter().enumerate().filter(|(index, it)| !it.starts_with("--include") && !is_value(*index));
    kept.map(|(_, argument)| argument.clone()).collect()
}
