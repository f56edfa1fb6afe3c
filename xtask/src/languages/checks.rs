//! Compiling or type-checking SDKs.

pub(super) mod golang;
mod java;
pub(super) mod python;
pub(super) mod typescript;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;

use super::packages::Package;
use super::{Language, Workspace};

/// The result for one SDK.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum CheckOutcome {
    /// It compiles.
    Compiles,
    /// It was generated, and no further check is available.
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
    let mut found: BTreeMap<Language, ErrorsByPackage> = BTreeMap::new();
    let made = |language| packages.iter().filter(move |package| package.has_sdk(language));
    found.insert(Language::Nodejs, typescript::check(workspace, made(Language::Nodejs))?);
    found.insert(Language::Python, python::check(workspace, made(Language::Python))?);
    found.insert(Language::Go, golang::check(workspace, made(Language::Go))?);
    found.insert(Language::Java, java::check(workspace, made(Language::Java))?);
    let checked = packages.iter().map(|package| {
        let outcome = |language: Language| (language, sdk_outcome(package, language, found.get(&language)));
        PackageResults { package, outcomes: Language::ALL.into_iter().map(outcome).collect() }
    });
    Ok(checked.collect())
}

fn sdk_outcome(package: &Package, language: Language, found: Option<&ErrorsByPackage>) -> CheckOutcome {
    if let Some((_, words)) = package.refused.iter().find(|(refused, _)| *refused == language) {
        return CheckOutcome::Rejected(words.clone());
    }
    match found.and_then(|found| found.get(&package.name)) {
        Some(errors) => CheckOutcome::Errors(errors.clone()),
        None if language == Language::Yaml => CheckOutcome::Generated,
        None => CheckOutcome::Compiles,
    }
}

/// Assigns an error to the package whose SDK contains it.
fn assign_error(errors: &mut ErrorsByPackage, sdks: &Path, path: &Path, error: String) {
    let inside = path.strip_prefix(sdks).ok().and_then(|inside| inside.components().next());
    let package =
        inside.map_or_else(|| "(elsewhere)".to_owned(), |name| name.as_os_str().to_string_lossy().into_owned());
    errors.entry(package).or_default().push(error);
}
