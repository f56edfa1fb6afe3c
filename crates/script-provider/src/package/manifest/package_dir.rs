//! The placeholder `{package}` in `read` permissions, which stands for the package's folder wherever it is installed.

use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, cty};
use denobridge_deno::permission::{PermissionRule, TEMP_PLACEHOLDER};
use denobridge_process::files::without_dots;

pub(super) const PLACEHOLDER: &str = "{package}";

/// The folder that contains a package's scripts and data files.
pub struct PackageRoot(PathBuf);

impl PackageRoot {
    /// Returns the folder of the script at `location`, whose path in the package is `file`.
    #[must_use]
    pub fn of_script(location: &str, file: &str) -> Self {
        let depth = Path::new(file).components().count();
        let location = without_dots(Path::new(location));
        Self(location.ancestors().nth(depth).unwrap_or(&location).to_owned())
    }

    /// Returns the folder's path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Replaces the placeholder in permission entries.
    ///
    /// # Errors
    /// Deno cannot be given the folder's path.
    pub fn expand(&self, entries: &[String]) -> Result<Vec<String>, Diagnostic> {
        let mut expanded = Vec::new();
        for entry in entries {
            if !entry.contains(PLACEHOLDER) {
                expanded.push(entry.clone());
                continue;
            }

            for rule in PermissionRule::parse(std::slice::from_ref(entry)) {
                match path_in_package(&rule) {
                    Some(path) => expanded.push(format!("read={}{path}", self.without_comma()?)),
                    None => expanded.push(rule.to_string()),
                }
            }
        }
        Ok(expanded)
    }

    /// Returns the request with a placeholder that covers `entry`, or else `entry`.
    ///
    /// A hint must not suggest the expanded path, which differs between machines and versions.
    #[must_use]
    pub(crate) fn portable_entry(&self, entry: &str, requests: &[String]) -> String {
        let needed = PermissionRule::parse(&[entry.to_owned()]);

        for request in PermissionRule::parse(requests) {
            let Some(path) = path_in_package(&request) else { continue };
            let target = format!("{}{path}", self.0.display());
            let expanded = PermissionRule { target: Some(target), ..request.clone() };

            if needed.iter().all(|rule| expanded.covers(rule, Path::new("."))) {
                return request.to_string();
            }
        }

        // The name of a temporary file differs in each run.
        let uses_temp_dir = PermissionRule::parse(requests).iter().any(|request| request.temp_path().is_some());
        if uses_temp_dir && let [rule] = needed.as_slice() {
            let covering = |target| PermissionRule::new(&rule.kind, Some(target));
            let temporary = covering(TEMP_PLACEHOLDER);

            if temporary.covers(rule, Path::new(".")) && !covering(".").covers(rule, Path::new(".")) {
                return temporary.to_string();
            }
        }
        entry.to_owned()
    }

    /// Returns a path of the folder that has no comma. Deno would split the path there, and grant both parts.
    fn without_comma(&self) -> Result<String, Diagnostic> {
        let working_dir = std::env::current_dir().unwrap_or_default();
        let relative = self.0.strip_prefix(working_dir).ok().map(|path| Path::new(".").join(path));

        let mut paths = [Some(self.0.clone()), relative].into_iter().flatten().map(|path| path.display().to_string());
        paths.find(|path| !path.contains(',')).ok_or_else(|| {
            let message = format!(
                "Cannot apply \"read={PLACEHOLDER}\", because Deno would split the path {} at its comma.",
                self.0.display()
            );
            let hint = "move the package, or the cache that holds it, to a path without a comma";
            let detail = Hinted::new(message).or_hint(hint).spaced();
            Diagnostic::error("Invalid permission", detail).at(cty::Path::root().attribute("permissions"))
        })
    }
}

/// Returns the text after the placeholder, which is empty or starts with `/`.
fn path_in_package(rule: &PermissionRule) -> Option<&str> {
    let path = rule.target.as_deref()?.strip_prefix(PLACEHOLDER)?;
    let is_whole_component = path.is_empty() || path.starts_with('/');

    // A path with `..` would look like a data file to the user who grants it.
    let stays_inside = !path.split(['/', '\\']).any(|part| part == "..");
    (rule.kind == "read" && is_whole_component && stays_inside).then_some(path)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn expands_only_reads_inside_the_package() {
        let root = PackageRoot::of_script("/work/../infra/db/schema.ts", "db/schema.ts");

        for (entry, expected) in [
            ("read={package}", "read=/infra"),
            ("read=/srv,{package}/sql", "read=/srv read=/infra/sql"),
            ("read={package}/../other", "read={package}/../other"),
            ("read={package}-other", "read={package}-other"),
            ("write={package}", "write={package}"),
        ] {
            assert_eq!(root.expand(&[entry.to_owned()]).unwrap().join(" "), expected);
        }
    }

    #[test]
    fn rejects_comma_in_folder() {
        let root = PackageRoot::of_script("/home,old/infra/a.ts", "a.ts");

        assert!(root.expand(&["read={package}/sql".to_owned()]).is_err());
        assert!(root.expand(&["read=/srv".to_owned()]).is_ok());
    }

    #[test]
    fn hints_use_the_placeholder() {
        let root = PackageRoot::of_script("/infra/a.ts", "a.ts");
        let requests = ["read={package}/sql".to_owned()];

        assert_eq!(root.portable_entry("read=/infra/sql/1.sql", &requests), "read={package}/sql");
        assert_eq!(root.portable_entry("read=/srv/a", &requests), "read=/srv/a");
    }
}
