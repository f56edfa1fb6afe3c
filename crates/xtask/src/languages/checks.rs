//! Compiling or type-checking SDKs.

pub(super) mod golang;
mod java;
pub(super) mod python;
pub(super) mod typescript;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Result, bail};

use super::packages::Package;
use super::{Language, Workspace};

/// The key in [`ErrorsByPackage`] for errors that belong to no SDK, such as an invalid compiler configuration.
const NO_PACKAGE: &str = "(no package)";

/// The result for one SDK.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum CheckOutcome {
    /// The SDK compiles.
    Compiles,
    /// The SDK was generated, and no further check is available.
    Generated,
    /// The generator rejected the package.
    Rejected(String),
    /// The compiler or type checker rejected the SDK.
    Errors(Vec<String>),
}

pub(super) struct PackageResults<'a> {
    pub package: &'a Package,
    pub outcomes: BTreeMap<Language, CheckOutcome>,
}

/// Lines of a checker's errors, by package.
type ErrorsByPackage = BTreeMap<String, Vec<String>>;

/// Checks every generated SDK.
pub(super) fn check<'a>(workspace: &Workspace<'_>, packages: &'a [Package]) -> Result<Vec<PackageResults<'a>>> {
    let with_sdk = |language| packages.iter().filter(move |package| package.has_sdk(language));
    let errors = BTreeMap::from([
        (Language::Nodejs, typescript::check(workspace, with_sdk(Language::Nodejs))?),
        (Language::Python, python::check(workspace, with_sdk(Language::Python))?),
        (Language::Go, golang::check(workspace, with_sdk(Language::Go))?),
        (Language::Java, java::check(workspace, with_sdk(Language::Java))?),
    ]);

    for (language, by_package) in &errors {
        if let Some(lines) = by_package.get(NO_PACKAGE) {
            bail!("the {} check failed outside the SDKs:\n{}", language.name(), lines.join("\n"));
        }
    }

    let mut results = Vec::new();
    for package in packages {
        let outcomes = Language::ALL
            .into_iter()
            .map(|language| (language, sdk_outcome(package, language, errors.get(&language))))
            .collect();
        results.push(PackageResults { package, outcomes });
    }
    Ok(results)
}

fn sdk_outcome(package: &Package, language: Language, errors: Option<&ErrorsByPackage>) -> CheckOutcome {
    if let Some((_, message)) = package.refused.iter().find(|(refused, _)| *refused == language) {
        return CheckOutcome::Rejected(message.clone());
    }

    match errors.and_then(|errors| errors.get(&package.name)) {
        Some(errors) => CheckOutcome::Errors(errors.clone()),
        None if language == Language::Yaml => CheckOutcome::Generated,
        None => CheckOutcome::Compiles,
    }
}

/// Assigns an error to the package whose SDK contains it.
fn assign_error(errors: &mut ErrorsByPackage, sdks: &Path, path: &Path, error: String) {
    let package = if let Ok(relative) = path.strip_prefix(sdks)
        && let Some(name) = relative.iter().next()
    {
        name.to_string_lossy().into_owned()
    } else {
        NO_PACKAGE.to_owned()
    };
    errors.entry(package).or_default().push(error);
}
