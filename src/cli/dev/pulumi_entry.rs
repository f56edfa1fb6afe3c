//! Chooses the arguments of `pulumi package add`, keeping the options that a project already has.

use std::path::{Path, PathBuf};

use denobridge_bridge::parameters_command;
use denobridge_build::PackageOptions;
use denobridge_core::hinted::Hinted;
use denobridge_process::files::{relative, without_dots};
use denobridge_process::shell;
use denobridge_pulumi::Parameter;
use denobridge_registry::Environment;
use denobridge_script_package::ScriptParameter;
use denobridge_script_package::folder::{MANIFEST, is_absent};
use denobridge_script_provider::generic::PROVIDER_NAME;
use denobridge_script_provider::package::location::{is_local, local};
use semver::Version;

use crate::cli::hosts::pulumi_project::{DeclaredPackage, Project};
use crate::cli::hosts::{SystemEnv, terraform_env};

/// An entry of `packages` in the project file.
pub(super) struct Entry {
    /// The value of `--provider-name`.
    pub name: Option<String>,
    /// The values of `--request`.
    pub allow: Vec<String>,
    /// The plugin version that the project requires.
    pub version: Option<Version>,
    pub arguments: Vec<String>,
    /// Whether the project file already has exactly these arguments.
    pub is_recorded: bool,
    location: String,
}

/// Returns the entries to generate for the package `name`. A project can add one folder under several names.
pub(super) fn select(
    system: &SystemEnv,
    project: &Project,
    package: &PackageOptions,
    name: &str,
) -> Result<Vec<Entry>, Hinted> {
    let path = without_dots(&system.working_dir.join(&package.path));
    let location = location_in_project(&path, package.path.is_relative(), project.file.dir())
        .ok_or_else(|| Hinted::new(format!("the path {} is not valid Unicode", path.display())))?;

    // Recorded paths are relative to the project.
    let environment = terraform_env(&SystemEnv { working_dir: project.file.dir().to_owned(), ..system.clone() });

    // The project file takes precedence, as in `pulumi install`. An SDK can also exist without an entry.
    let mut declared = project.listed_packages();
    let mut sdks = project.declared_packages();
    sdks.retain(|sdk| sdk.name == name);

    let is_taken = project.file.has_package(name) || !sdks.is_empty();
    if !project.file.has_package(name) && sdks.len() == 1 {
        declared.extend(sdks);
    }

    let mut entries = Vec::new();
    let mut moved = None;
    for declared in &declared {
        let Some(entry) = Entry::parse(declared, &environment) else { continue };

        // An SDK of a folder that has an entry is left over from an earlier name.
        if !entry.is_recorded && !entries.is_empty() {
            continue;
        }

        match local(&entry.location, &environment).ok().filter(|existing| !is_absent(existing)) {
            Some(existing) if identity(&existing) == identity(&path) => entries.push(entry),
            None if declared.name == name => moved = Some(entry),
            _ => {}
        }
    }

    if entries.is_empty() {
        entries.push(match moved {
            Some(entry) => entry.moved_to(location),
            None if is_taken => return Err(name_conflict(name, &location)),
            None => Entry::new(location),
        });
    }

    for entry in &mut entries {
        entry.request(&package.allow);
    }
    Ok(entries)
}

impl Entry {
    fn new(location: String) -> Self {
        let arguments = vec![location.clone()];
        Self { name: None, version: None, arguments, is_recorded: false, location, allow: Vec::new() }
    }

    /// Returns `None` unless denobridge serves the package from a local path.
    fn parse(declared: &DeclaredPackage, environment: &Environment) -> Option<Self> {
        if declared.plugin != PROVIDER_NAME {
            return None;
        }

        let arguments = match &declared.parameter {
            Parameter::Arguments(arguments) => arguments.clone(),
            Parameter::Value { value, .. } => ScriptParameter::read(value).ok()?.to_arguments(),
            Parameter::None => return None,
        };

        let matches = parameters_command(PROVIDER_NAME, true, environment).try_get_matches_from(&arguments).ok()?;
        let location = matches.get_one::<String>("provider")?.clone();
        if !is_script_path(&location) {
            return None;
        }

        Some(Self {
            name: matches.get_one::<String>("provider_name").filter(|name| !name.is_empty()).cloned(),
            version: declared.version.clone(),
            is_recorded: matches!(declared.parameter, Parameter::Arguments(_)),
            allow: matches.get_many::<String>("request").into_iter().flatten().cloned().collect(),
            arguments,
            location,
        })
    }

    fn moved_to(mut self, location: String) -> Self {
        if let Some(argument) = self.arguments.iter_mut().find(|argument| **argument == self.location) {
            argument.clone_from(&location);
        }
        Self { location, is_recorded: false, ..self }
    }

    /// Adds the permissions that the entry does not request yet.
    fn request(&mut self, permissions: &[String]) {
        for permission in permissions {
            if !self.allow.contains(permission) {
                self.allow.push(permission.clone());
                self.arguments.extend(["--request".to_owned(), permission.clone()]);
                self.is_recorded = false;
            }
        }
    }
}

/// Distinguishes the path of scripts from a URL, and from the address or executable of a Terraform provider.
fn is_script_path(location: &str) -> bool {
    let is_path = location.starts_with(['.', '/', '~']) || location.starts_with("file://") || location.contains('\\');
    is_local(location)
        && (is_path || Path::new(location).is_absolute())
        && !denobridge_registry::is_local_path(location)
}

/// The path to record. A relative one is valid in every checkout.
fn location_in_project(path: &Path, was_relative: bool, project: &Path) -> Option<String> {
    if was_relative || path.starts_with(project) {
        return relative(path, project);
    }
    path.to_str().map(str::to_owned)
}

/// A path that is equal for every spelling of a package's location.
fn identity(path: &Path) -> PathBuf {
    let mut real = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    if real.ends_with(MANIFEST) {
        real.pop();
    }
    real
}

fn name_conflict(name: &str, location: &str) -> Hinted {
    Hinted::new(format!("the project already has a package named {name}, which does not come from {location}")).or_hint(
        format!(
            "to replace it, run `pulumi package add {PROVIDER_NAME} -- {}`. To use both, append `--provider-name NAME`",
            shell::quote(location)
        ),
    )
}
