//! Keeps the location of a local package valid in other checkouts of a Pulumi project.

use std::path::Path;

use denobridge_core::hinted::Hinted;
use denobridge_package_support::paths::stored_path;
use denobridge_registry::Environment;
use denobridge_script_provider::package::location::{is_local, local};

/// Returns `true` if `location` refers to a place on one machine, rather than a URL or a path relative to the project.
pub(super) fn is_machine_specific(location: &str) -> bool {
    is_local(location)
        && (location.starts_with("file://") || location.starts_with('~') || Path::new(location).has_root())
}

/// Returns the location to store in an SDK. A package inside the project has a relative path, however it was specified.
pub(super) fn stored_location(location: &str, environment: &Environment) -> String {
    if !is_local(location) {
        return location.to_owned();
    }
    if !is_machine_specific(location) {
        return stored_path(location, environment);
    }

    // An absolute path, a `~` path or a `file:` URL may still point into the project.
    if let Ok(path) = local(location, environment)
        && let Some(path) = path.to_str()
    {
        let stored = stored_path(path, environment);
        if !is_machine_specific(&stored) {
            return stored;
        }
    }
    location.to_owned()
}

/// Returns a warning if `location` only works on this machine.
///
/// Pulumi copies the arguments of `package add` into `Pulumi.yaml`, and a plugin cannot change them.
pub(super) fn portability_warning(location: &str, stored: &str) -> Option<String> {
    if !is_machine_specific(location) {
        return None;
    }

    let example = if is_machine_specific(stored) { "../infra" } else { stored };
    let message =
        format!("the path {location} is specific to this machine, so `pulumi install` will fail in other checkouts");
    let hint = format!("add the package again with a path relative to the project, such as {example}");
    Some(Hinted::new(message).or_hint(hint).to_string())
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
        for (location, expected, warns) in [
            (format!("{home}/project/infra").as_str(), "./infra", true),
            (&format!("file://{home}/project/infra"), "./infra", true),
            ("~/project/infra", "./infra", true),
            (home, home, true),
            ("./infra", "./infra", false),
            ("https://example.com/infra", "https://example.com/infra", false),
        ] {
            assert_eq!(stored_location(location, &environment), expected);
            assert_eq!(portability_warning(location, expected).is_some(), warns, "{location}");
        }
    }
}
