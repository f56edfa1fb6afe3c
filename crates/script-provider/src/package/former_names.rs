//! The names that a package's resources had before they were renamed.

use std::collections::BTreeMap;

use denobridge_core::hinted::Hinted;

use super::component::ComponentName;
use super::rules::parse_names;
use super::{Description, Kind, PackageScript, ScriptPackage, type_prefix};

/// Returns the Pulumi names of a script's component: the current name, followed by the former ones.
pub fn all_names(script: &PackageScript) -> Vec<String> {
    let current = ComponentName::new(&script.file, &script.description, "").map(|name| name.pulumi);
    current.into_iter().chain(declared_names(script)).collect()
}

/// Returns the Terraform type of each renamed resource, by its former name in Pulumi.
pub fn resource_types(package: &ScriptPackage) -> BTreeMap<String, String> {
    let prefix = type_prefix(package).unwrap_or_default();

    let mut types = BTreeMap::new();
    for script in &package.scripts {
        for name in declared_names(script) {
            if find_conflict(package, script, &name).is_none()
                && let Ok(current) = ComponentName::new(&script.file, &script.description, &prefix)
                && current.pulumi != name
            {
                types.insert(name, current.terraform);
            }
        }
    }
    types
}

/// Warns about the former names that are ignored, because they could hand an object to the wrong script.
pub(super) fn warnings(package: &ScriptPackage) -> Vec<String> {
    let mut warnings = Vec::new();
    for script in &package.scripts {
        for name in declared_names(script) {
            if let Some(other) = find_conflict(package, script, &name) {
                let message =
                    format!("{}: ignoring {name} in `renamedFrom`, because {other} uses it too.", script.file);
                let hint = "remove the name, and give each resource that moves an alias or a `moved` block";
                warnings.push(Hinted::new(message).or_hint(hint).to_string());
            }
        }
    }
    warnings
}

/// Returns the file of another script that has or had `name`.
fn find_conflict<'p>(package: &'p ScriptPackage, script: &PackageScript, name: &String) -> Option<&'p str> {
    let mut others = package.scripts.iter().filter(|other| other.file != script.file && !is_removed(other));
    others.find(|other| all_names(other).contains(name)).map(|other| other.file.as_str())
}

/// Returns `true` for the stand-in of a deleted script, which manages no objects.
fn is_removed(script: &PackageScript) -> bool {
    script.file.starts_with("removed/")
}

fn declared_names(script: &PackageScript) -> Vec<String> {
    component_names(script, "").into_iter().map(|name| name.pulumi).collect()
}

/// Returns the former names of a script's component. `prefix` is the package's Terraform type prefix.
pub(super) fn component_names(script: &PackageScript, prefix: &str) -> Vec<ComponentName> {
    let description = &script.description;
    let props = description.props.as_ref().filter(|_| description.kind == Kind::Resource && !is_removed(script));
    let names = props.and_then(|props| parse_names(&props["x-component"]["renamedFrom"]));

    let to_component_name = |name| {
        let former = Description { name: Some(name), ..description.clone() };
        ComponentName::new(&script.file, &former, prefix).ok()
    };
    names.into_iter().flatten().filter_map(to_component_name).collect()
}
