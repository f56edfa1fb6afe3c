//! Selects and loads the provider: the one that the project uses, or else the one from the command line.

use std::path::Path;

use denobridge_core::well_known::{DEFAULT_VERSION, LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_process::files::without_dots;
use denobridge_pulumi::conversion::Converter;
use denobridge_pulumi::{Conventions, Parameter};

use super::ImportOptions;
use super::project::ProjectStates;
use crate::hcl_generator::Requirement;
use crate::program::Language;
use crate::pulumi::project::PackageEntry;
use crate::terraform::evaluation::{Evaluation, read_assignments};
use crate::terraform::state::provider_type;
use crate::work_dir::WorkDir;
use crate::{Error, Host, Result, package};

/// The first version of Terraform with `import` blocks.
const IMPORT_BLOCKS_VERSION: (u64, u64) = (1, 5);

/// The first version of Terraform and OpenTofu that imports by identity.
const IDENTITY_VERSION: (u64, u64) = (1, 12);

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
    /// The entry to add to `required_providers`, or `None` if the root module already has one.
    pub requirement: Option<Requirement>,
    /// The provider is a script package that the project does not have.
    pub installs_scripts: bool,
    pub needs_init: bool,
    pub supports_identity: bool,
}

pub(super) struct Selection {
    /// The arguments for `pulumi package add`.
    pub arguments: Vec<String>,
    pub converter: Converter,
    /// The provider's source address, or the name of the Pulumi package.
    pub source: String,
    pub target: Target,
}

async fn load(host: &dyn Host, arguments: &[String], dir: &Path) -> Result<Converter> {
    package::load(host, Parameter::Arguments(without_includes(arguments)), dir).await
}

pub(super) async fn select_for_terraform(
    host: &dyn Host,
    options: &ImportOptions,
    states: &ProjectStates<'_>,
) -> Result<Selection> {
    let ProjectStates { workspace, configuration, .. } = states;
    let version = workspace.version().await?;
    if version < IMPORT_BLOCKS_VERSION {
        return Err(Error::new("`import` blocks need Terraform 1.5 or later"));
    }

    // Load a local provider first, since only the loaded package knows its name.
    let provider = &options.provider;
    let is_local = package::is_path(provider);
    let local = if is_local { Some(load(host, std::slice::from_ref(provider), &options.folder).await?) } else { None };
    let is_scripts = local.as_ref().is_some_and(|local| local.package().conventions == Conventions::Own);
    let name = local.as_ref().map_or(provider_type(provider), |local| &local.package().name).to_owned();

    // Expand `NAME` or `NAMESPACE/NAME` to a full `HOST/NAMESPACE/NAME` source address.
    let qualify = |source: &str| match source.matches('/').count() {
        0 => format!("{}/hashicorp/{source}", workspace.flavor.default_registry()),
        1 => format!("{}/{source}", workspace.flavor.default_registry()),
        _ => source.to_owned(),
    };

    // The project's `required_providers` entry decides the source, and an explicit source must agree with it. Without
    // an entry, derive the source from the argument.
    let required = configuration.provider_requirement(&name);
    let source = match &required {
        Some(required) => {
            if !is_local && provider.contains('/') && qualify(&required.source) != qualify(&provider.to_lowercase()) {
                return Err(Error::new(format!("the project uses {}, not {provider}", required.source)));
            }
            required.source.clone()
        }
        None if is_scripts => format!("{LOCAL_REGISTRY_HOST}/{LOCAL_NAMESPACE}/{name}"),
        None if is_local => {
            return Err(Error::new("a local executable has no source address")
                .hint(format!("add {name} to `required_providers` in {}", options.folder.display())));
        }
        None if provider.contains('/') => provider.to_lowercase(),
        None => format!("hashicorp/{provider}"),
    };

    // Prefer the locked version. Without one, combine the requested version with the project's constraints.
    let locked = host.locked_package(&options.folder, &qualify(&source))?;
    let needs_init = locked.is_none() && (!is_local || is_scripts);
    let arguments = if is_local {
        vec![provider.clone()]
    } else if let Some(locked) = locked {
        locked
    } else {
        let constraint = version_constraint(options, states, &name)?;
        if constraint.is_empty() { vec![qualify(&source)] } else { vec![qualify(&source), constraint] }
    };

    let converter = match local {
        Some(converter) => converter,
        None => load(host, &arguments, &options.folder).await?,
    };

    // Pin the loaded version in the generated requirement, unless the provider is local or has only the default
    // version.
    let provider_version = &converter.package().version;
    let pinned = (!is_local && provider_version != DEFAULT_VERSION).then(|| provider_version.clone());

    let is_required_in_root = required.as_ref().is_some_and(|required| required.is_in_root);
    let target = TerraformTarget {
        local_name: required.as_ref().map_or(name, |required| required.local_name.clone()),
        requirement: if is_required_in_root { None } else { Some((source.clone(), pinned)) },
        installs_scripts: is_scripts && required.is_none(),
        needs_init,
        supports_identity: version >= IDENTITY_VERSION,
    };
    Ok(Selection { arguments, converter, source: qualify(&source), target: Target::Terraform(target) })
}

/// Combines the requested version with the project's constraints on the provider `name`.
fn version_constraint(options: &ImportOptions, states: &ProjectStates<'_>, name: &str) -> Result<String> {
    let ProjectStates { workspace, configuration, .. } = states;
    let root_variable = |variable: &str| {
        let assignments = read_assignments(workspace.dir, workspace.variable_files).ok()?;
        let evaluation = Evaluation::new(configuration, workspace.dir, None, assignments, &[]);
        evaluation.variables.get(variable)?.value.as_str().map(str::to_owned)
    };

    let declared = configuration.version_constraints(name, root_variable);
    if declared.is_none() && options.version.is_none() {
        let hint = format!("run `{} init` first, or pass --version", workspace.flavor.program());
        return Err(Error::new(format!("cannot evaluate the project's version constraint for {name}")).hint(hint));
    }
    Ok(Vec::from_iter(options.version.iter().cloned().chain(declared.into_iter().flatten())).join(", "))
}

pub(super) async fn select_for_pulumi(
    host: &dyn Host,
    options: &ImportOptions,
    states: &ProjectStates<'_>,
) -> Result<Selection> {
    let project = states.pulumi.as_ref();

    // The user's own project file can have provider settings too, which Pulumi only evaluates for a stack.
    if project.is_some() && states.deployment.is_none() && !WorkDir::has_unfinished_project(&options.folder) {
        return Err(Error::new(format!("the stack {} does not exist", states.stack.name))
            .hint("specify one with --stack, or run `pulumi stack init`"));
    }
    if options.write {
        host.require_plugin()?;
    }

    let requested = Language::from_name(options.language.as_deref().unwrap_or("yaml"));
    let language = match project {
        Some(project) => Language::from_name(project.runtime()),
        None => requested.clone(),
    };
    if options.language.is_some() && language != requested {
        return Err(Error::new("--language differs from the project's runtime").hint("omit the flag"));
    }

    let provider = &options.provider;
    let is_local = package::is_path(provider);
    let mut arguments: Vec<_> =
        [provider].into_iter().chain(&options.version).chain(&options.package_arguments).cloned().collect();

    let find_entry = |name: &str| -> Result<Option<PackageEntry>> {
        let Some(project) = project else { return Ok(None) };
        let hint = "use `pulumi import`, or choose another name by appending `-- --provider-name NAME`";
        project.ensure_not_native(name).map_err(|error| error.hint(hint))?;
        Ok(project.package(name))
    };

    // The name of a local or renamed package is only known once it is loaded.
    let is_renamed = options.package_arguments.iter().any(|argument| argument.starts_with("--provider-name"));
    let mut added = if is_local || is_renamed { None } else { find_entry(provider_type(provider))? };
    let parameters = added.as_ref().map_or(&arguments, |entry| &entry.parameters);
    let mut converter = load(host, parameters, &options.folder).await?;
    if added.is_none() {
        added = find_entry(&converter.package().name)?;
        if let Some(added) = &added {
            converter = load(host, &added.parameters, &options.folder).await?;
        }
    }

    if let Some(PackageEntry { parameters, .. }) = &added {
        let is_listed = |argument: &String| parameters.iter().any(|listed| is_same_argument(listed, argument));
        if let Some(extra) = options.package_arguments.iter().find(|argument| !is_listed(argument)) {
            return Err(Error::new(format!("the project's package does not have the argument {extra}"))
                .hint("omit it, or run `pulumi package add` first"));
        }

        // Use the arguments of the project's package, with relative paths made absolute.
        arguments.clone_from(parameters);
        for path in arguments.iter_mut().filter(|argument| argument.starts_with('.')) {
            *path = without_dots(&options.folder.join(&*path)).display().to_string();
        }
    } else if !is_local && converter.package().conventions == Conventions::GoBridge {
        // Pin the version, which is the second argument, so that `pulumi package add` installs the same version that
        // the objects are verified with.
        let version = converter.package().version.clone();
        if options.version.is_some() {
            arguments[1] = version;
        } else {
            arguments.insert(1, version);
        }
    }

    let source = converter.package().name.clone();
    Ok(Selection { arguments, converter, source, target: Target::Pulumi { added, language } })
}

/// Removes the `--include` flags and their values, since a project's package may include only the types used so far.
pub(super) fn without_includes(arguments: &[String]) -> Vec<String> {
    let mut remaining = Vec::new();
    let mut follows_flag = false;
    for argument in arguments {
        if !follows_flag && !argument.starts_with("--include") {
            remaining.push(argument.clone());
        }
        follows_flag = argument == "--include";
    }
    remaining
}

/// Compares two arguments of `pulumi package add`, where `--allow` is an alias of `--request`.
fn is_same_argument(left: &str, right: &str) -> bool {
    left == right || matches!((left, right), ("--allow", "--request") | ("--request", "--allow"))
}
