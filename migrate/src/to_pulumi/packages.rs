//! Selects and loads the Pulumi package for each Terraform provider.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use denobridge_process::files::{relative, without_dots};
use denobridge_pulumi::Parameter;
use denobridge_pulumi::conversion::Converter;

use crate::console::Console;
use crate::package::{self, Plugin};
use crate::pulumi::project::{AddedPackage, Project};
use crate::report::Report;
use crate::terraform::state::provider_type;
use crate::{DENOBRIDGE, Error, Flavor, Host, Options, Result};

pub(super) struct Package {
    pub converter: Converter,
    /// The arguments for `pulumi package add`. The generic package has none.
    arguments: Vec<String>,
    /// The project's entry for the package.
    added: Option<AddedPackage>,
    /// The absolute path of local scripts or of a local provider.
    pub location: Option<PathBuf>,
}

impl Package {
    pub fn name(&self) -> &str {
        &self.converter.package().name
    }

    pub fn version(&self) -> &str {
        &self.converter.package().version
    }

    /// The location as seen from the project, so that it also works in other checkouts.
    pub fn location_from(&self, project: &Path) -> Option<String> {
        let location = self.location.as_ref()?;
        relative(location, project).filter(|_| location.iter().next() == project.iter().next())
    }

    pub fn arguments_from(&self, project: &Path) -> Vec<String> {
        let portable = |argument: &String| match self.location_from(project) {
            Some(location) if Path::new(argument).is_absolute() => location,
            _ => argument.clone(),
        };
        self.arguments.iter().map(portable).collect()
    }
}

#[derive(Default)]
pub(super) struct Packages {
    pub all: Vec<Package>,
    by_source: HashMap<String, Result<usize>>,
}

impl Packages {
    /// The index of the package for a provider's source address. Each is loaded once.
    pub async fn of(
        &mut self,
        source: &str,
        (host, options, project): (&dyn Host, &Options, Option<&Project>),
        report: &mut Report,
        console: &mut Console,
    ) -> Result<usize> {
        if let Some(known) = self.by_source.get(source) {
            return known.clone();
        }
        console.step(&format!("Loading the provider {source}"));
        let index = load(source, host, options, project, report).await.and_then(|package| {
            if self.all.iter().any(|other| other.name() == package.name()) {
                let hint = format!("rename one with --package '{source}={source} VERSION --provider-name NAME'");
                return Err(Error::new(format!("two providers have the package name {}", package.name())).hint(hint));
            }
            self.all.push(package);
            Ok(self.all.len() - 1)
        });
        self.by_source.insert(source.to_owned(), index.clone());
        index
    }

    /// The plugin of each package. A package that the project already has keeps its plugin.
    pub fn plugins(&self) -> Result<Vec<Plugin>> {
        let plugin = |package: &Package| {
            let own = Plugin::of(package.converter.package())?;
            let Some(AddedPackage { source, version, .. }) = package.added.clone() else { return Ok(own) };
            Ok(Plugin { name: source, version: version.unwrap_or(own.version), ..own })
        };
        self.all.iter().map(plugin).collect()
    }
}

async fn load(
    source: &str,
    host: &dyn Host,
    options: &Options,
    project: Option<&Project>,
    report: &mut Report,
) -> Result<Package> {
    let name = provider_type(source);
    if source == "terraform.io/builtin/terraform" {
        return Err(Error::new("it is built into Terraform, so no Pulumi package can manage it"));
    }
    let folder = &options.pulumi_folder;
    if name == DENOBRIDGE {
        let converter = package::load(host, Parameter::None, folder).await?;
        return Ok(Package { converter, arguments: Vec::new(), added: None, location: None });
    }
    let locked = host.locked_package(&options.terraform_folder, source)?;
    let given = options.packages.get(source).or(options.packages.get(name));
    let added = project.and_then(|project| project.package(name)).filter(|_| given.is_none());
    let chosen = given.cloned().or(added.as_ref().map(|added| added.parameters.clone())).or(locked.clone());
    let mut arguments = chosen.unwrap_or_else(|| {
        report.warn(format!("the lock file does not list {source}, so its version is not pinned"));
        vec![source.to_owned()]
    });
    if added.is_none() && !arguments.iter().any(|argument| argument.starts_with("--replacement-order")) {
        // The resources keep the order that their configuration was written for.
        arguments.push("--replacement-order=terraform".to_owned());
    }
    let converter =
        package::load(host, Parameter::Arguments(arguments.clone()), folder).await.map_err(|mut error| {
            if error.0.contains("`provider_installation`") && source.starts_with(Flavor::Terraform.registry()) {
                error =
                    error.hint("include the hostname in its patterns; the Pulumi plugin assumes registry.opentofu.org");
            }
            error.hint(format!(
                "to get the provider from another source, pass --package '{name}=ADDRESS VERSION' or {name}=PATH"
            ))
        })?;
    let is_path = |argument: &&String| argument.starts_with('.') || Path::new(argument).is_absolute();
    let location = arguments.iter().find(is_path).map(|path| without_dots(&folder.join(path)));
    let package = Package { converter, arguments, added, location };
    if let Some([address, version]) = locked.as_deref()
        && address == source
        && package.location.is_none()
        && version != package.version()
    {
        report.warn(format!("the package {name} has version {}, but the lock file has {version}", package.version()));
    }
    Ok(package)
}
