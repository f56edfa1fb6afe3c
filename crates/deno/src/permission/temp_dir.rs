//! The placeholder `{tmp}`, which stands for the temporary folder of the machine that runs a script.

use std::path::{Path, PathBuf};

use denobridge_process::files::without_dots;

use super::rule::PermissionRule;

/// The placeholder, which can start the path of a `read` or `write` permission.
pub const TEMP_PLACEHOLDER: &str = "{tmp}";

/// The target that Deno reports in place of the temporary folder.
pub(crate) const DENO_TEMP_TARGET: &str = "<TMP>";

/// The variables from which libraries read the folder's path.
pub(crate) const TEMP_VARIABLES: [&str; 3] = ["TMPDIR", "TMP", "TEMP"];

/// Returns this machine's temporary folder.
pub(crate) fn temp_dir() -> PathBuf {
    without_dots(&std::env::temp_dir())
}

impl PermissionRule {
    /// Returns the path in the temporary folder if the target starts with the placeholder.
    pub fn temp_path(&self) -> Option<&Path> {
        let rest = self.target.as_deref()?.strip_prefix(TEMP_PLACEHOLDER)?;
        let path = if rest.is_empty() { rest } else { rest.strip_prefix('/')? };

        // A path that leaves the folder would look like a temporary file to the user who grants it.
        let stays_inside = !path.starts_with(['/', '\\']) && !path.split(['/', '\\']).any(|part| part == "..");
        (matches!(self.kind.as_str(), "read" | "write") && stays_inside).then(|| Path::new(path))
    }

    /// Returns the rule with `dir` in place of the placeholder, or `None` if it has none.
    pub(super) fn in_temp_dir(&self, dir: &Path) -> Option<Self> {
        let path = without_dots(&dir.join(self.temp_path()?));
        Some(Self::new(&self.kind, Some(&path.to_string_lossy())))
    }
}

/// Replaces the placeholder with `dir`. A grant of that folder includes the variables that name it.
pub(super) fn expand(allow: &mut Vec<PermissionRule>, deny: &mut [PermissionRule], dir: &Path) {
    // Deno would split a path at its comma. Validation reports such a folder.
    let is_usable = |dir: &Path| !dir.to_string_lossy().contains(',');
    if !is_usable(dir) {
        return;
    }

    // On macOS the folder is behind a symbolic link, which libraries often resolve.
    let real_dir = dir.canonicalize().ok().filter(|real| cfg!(unix) && real != dir && is_usable(real));

    let mut additions = Vec::new();
    for grant in allow.iter().filter(|grant| grant.temp_path().is_some()) {
        additions.extend(TEMP_VARIABLES.map(|name| PermissionRule::new("env", Some(name))));

        // A denial names only one of the two paths, so the other would bypass it.
        if !deny.iter().any(|denial| denial.kind == grant.kind) {
            additions.extend(real_dir.as_deref().and_then(|real| grant.in_temp_dir(real)));
        }
    }

    for rule in allow.iter_mut().chain(deny) {
        if let Some(expanded) = rule.in_temp_dir(dir) {
            *rule = expanded;
        }
    }
    allow.extend(additions);
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    fn expanded(allow: &str, deny: &str, dir: &Path) -> String {
        let parse =
            |entries: &str| PermissionRule::parse(&Vec::from_iter(entries.split_whitespace().map(str::to_owned)));
        let mut allow = parse(allow);
        let mut deny = parse(deny);

        expand(&mut allow, &mut deny, dir);

        let rules: Vec<_> = allow.iter().chain(&deny).map(PermissionRule::to_string).collect();
        rules.join(" ")
    }

    #[test]
    fn replaces_only_paths_inside_the_folder() {
        let dir = Path::new("/scratch");
        let variables = "env=TMPDIR env=TMP env=TEMP";

        assert_eq!(expanded("write={tmp}", "", dir), format!("write=/scratch {variables}"));
        assert_eq!(expanded("read={tmp}/cache", "", dir), format!("read=/scratch/cache {variables}"));
        assert_eq!(expanded("read", "read={tmp}", dir), "read read=/scratch");

        for entry in ["read={tmp}/../etc", "read={tmp}//etc", "read={tmp}s", "run={tmp}/tool", "write=/scratch"] {
            assert_eq!(expanded(entry, "", dir), entry);
        }
        assert_eq!(expanded("write={tmp}", "", Path::new("/a,b")), "write={tmp}");
    }

    #[test]
    fn real_path_bypasses_no_denial() {
        let root = tempfile::tempdir().unwrap();
        let real = root.path().canonicalize().unwrap();
        let link = real.join("link");
        std::os::unix::fs::symlink(&real, &link).unwrap();
        let real_grant = format!("read={}", real.display());

        assert!(expanded("read={tmp}", "write=a", &link).split(' ').any(|rule| rule == real_grant));
        assert!(!expanded("read={tmp}", "read={tmp}/key", &link).split(' ').any(|rule| rule == real_grant));
    }
}
