//! Keeps the location of a local package valid in other checkouts of a Pulumi project.

use std::path::Path;

use denobridge_registry::Environment;
use denobridge_scripts::package::location::{is_local, local};

use crate::bridged::stored_path;

/// Whether `location` refers to a place on one machine, rather than a URL or a path relative to the project.
pub(super) fn is_machine_specific(location: &str) -> bool {
    is_local(location)
        && (location.starts_with("file://") || location.starts_with('~') || Path::new(location).has_root())
}

/// The location to store in an SDK. A package inside the project has a relative path, however it was specified.
pub(super) fn stored_location(given: &str, environment: &Environment) -> String {
    if !is_local(given) {
        return given.to_owned();
    }
    if !is_machine_specific(given) {
        return stored_path(given, environment);
    }
    let relative = local(given, environment).ok().and_then(|path| Some(stored_path(path.to_str()?, environment)));
    relative.filter(|path| !is_machine_specific(path)).unwrap_or_else(|| given.to_owned())
}

/// Pulumi copies the arguments of `package add` into `Pulumi.yaml`, and a plugin cannot change them.
pub(super) fn portability_warning(given: &str, stored: &str) -> Option<String> {
    let example = if is_machine_specific(stored) { "../infra" } else { stored };
    is_machine_specific(given).then(|| {
        format!(
            "the path {given} is specific to this machine, so `pulumi install` will fail in other checkouts\n\
             hint: add the package again with a path relative to the project, such as {example}"
        )
    })
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn relativizes_absolute_paths_and_warns() {
        let dir = tempfile::tempdir().unwrap();
        let home = dir.path().to_str().unwrap();
        std::fs::create_dir_all(dir.path().join("project/infra")).unwrap();
        std::fs::write(dir.path().join("project/Pulumi.yaml"), "").unwrap();
        let environment = Environment::new([("HOME".to_owned(), home.to_owned())], dir.path().join("project"));
        for (given, expected, warns) in [
            (format!("{home}/project/infra").as_str(), "./infra", true),
            (&format!("file://{home}/project/infra"), "./infra", true),
            ("~/project/infra", "./infra", true),
            (home, home, true),
            ("./infra", "./infra", false),
            ("https://example.com/infra", "https://example.com/infra", false),
        ] {
            assert_eq!(stored_location(given, &environment), expected);
            assert_eq!(portability_warning(given, expected).is_some(), warns, "{given}");
        }
    }
}
