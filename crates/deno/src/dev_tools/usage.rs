//! Reduces the permission checks of a run to the rules that allow the same run again.

use std::collections::BTreeSet;
use std::env;
use std::path::{Path, PathBuf};

use denobridge_process::files::without_dots;

use crate::dependencies::is_in_deno_cache;
use crate::permission::temp_dir::{DENO_TEMP_TARGET, TEMP_PLACEHOLDER, TEMP_VARIABLES, temp_dir};
use crate::permission::{DEFAULT_IMPORT_HOSTS, PermissionDenial, PermissionRule};

/// The target that Deno reports in place of the working directory.
const WORKING_DIR_TARGET: &str = "<CWD>";

/// The permission checks of one script.
pub(super) struct PermissionUsage {
    working_dir: PathBuf,
    temp_dir: PathBuf,
    /// Whether the script asked the system for the temporary folder, whose path differs between machines.
    finds_temp_dir: bool,
    /// The kind and target of each check, except those of `paths`.
    checks: BTreeSet<(String, Option<String>)>,
    /// The kind and path of each check of a file. The paths are as the script wrote them.
    paths: BTreeSet<(String, PathBuf)>,
    /// The absolute paths that did not exist when the script wrote to them.
    created: BTreeSet<PathBuf>,
    /// The number of refused checks of the unrestricted `run` permission that no check of a program followed.
    pub(super) refused_runs: usize,
    /// The grants for the files of npm packages, which need no request.
    pub(super) dependency_grants: Vec<PermissionRule>,
}

impl PermissionUsage {
    pub(super) fn new(working_dir: &Path) -> Self {
        Self {
            working_dir: working_dir.to_owned(),
            temp_dir: temp_dir(),
            finds_temp_dir: false,
            checks: BTreeSet::new(),
            paths: BTreeSet::new(),
            created: BTreeSet::new(),
            refused_runs: 0,
            dependency_grants: Vec::new(),
        }
    }

    /// Adds a check. The script must not have performed the operation yet.
    pub(super) fn add(&mut self, check: PermissionRule) {
        if self.dependency_grants.iter().any(|grant| grant.covers(&check, &self.working_dir)) {
            return;
        }

        let PermissionRule { kind, target } = check;
        let path = match target.as_deref() {
            Some(DENO_TEMP_TARGET) => {
                self.finds_temp_dir = true;
                self.temp_dir.clone()
            }
            Some(WORKING_DIR_TARGET) => PathBuf::from("."),
            // Deno hides this path or keeps it in its cache, so only the unrestricted permission is known to cover it.
            Some(hidden) if (hidden.starts_with('<') && hidden.ends_with('>')) || is_in_deno_cache(hidden.as_ref()) => {
                self.checks.insert((kind, None));
                return;
            }
            Some(path) if matches!(kind.as_str(), "read" | "write") => PathBuf::from(path),
            // The command has its own directory, which Deno does not report.
            Some(program) if kind == "run" && program.contains('/') && !self.working_dir.join(program).exists() => {
                self.checks.insert((kind, None));
                return;
            }
            _ => {
                self.finds_temp_dir |= is_temp_variable(&kind, target.as_deref());
                self.checks.insert((kind, target));
                return;
            }
        };

        let absolute = self.resolve(&path);
        if kind == "write" && absolute.symlink_metadata().is_err() {
            self.created.insert(absolute);
        }
        self.paths.insert((kind, path));
    }

    /// Returns sorted rules that cover every check, without redundant ones.
    pub(super) fn rules(&self, package_dir: Option<&Path>) -> Vec<PermissionRule> {
        let mut checks = self.checks.clone();
        let mut placeholders = BTreeSet::new();
        for (kind, path) in &self.paths {
            // The locations of a package and of temporary files depend on the machine, so they need a placeholder.
            let in_package = package_dir.filter(|_| kind == "read").and_then(|dir| self.package_target(path, dir));
            match in_package.or_else(|| self.temp_target(path)) {
                Some(target) => placeholders.insert((kind, target)),
                None => checks.insert((kind.clone(), Some(display(&self.portable_path(path))))),
            };
        }

        // A grant of the temporary folder includes its variables.
        if placeholders.iter().any(|(_, target)| target.starts_with(TEMP_PLACEHOLDER)) {
            checks.retain(|(kind, target)| !is_temp_variable(kind, target.as_deref()));
        }

        // The hint for a denial already handles the targets that an entry cannot express.
        let entries: BTreeSet<_> = checks
            .into_iter()
            .map(|(permission, target)| PermissionDenial { permission, target }.allow_entry())
            .collect();

        let mut rules: Vec<PermissionRule> = Vec::new();
        for rule in PermissionRule::parse(&Vec::from_iter(entries)) {
            if !rules.iter().any(|other| other.covers(&rule, &self.working_dir)) {
                rules.retain(|other| !rule.covers(other, &self.working_dir));
                rules.push(rule);
            }
        }

        // A path that covers a placeholder on this machine may not cover it on another.
        for (kind, target) in &placeholders {
            let is_covered = |rule: &PermissionRule| {
                rule.kind == **kind && rule.target.as_ref().is_none_or(|outer| Path::new(target).starts_with(outer))
            };
            if !rules.iter().any(is_covered) {
                rules.push(PermissionRule::new(kind, Some(target)));
            }
        }

        // The default hosts need no grant, unless a grant for another host replaces them.
        let is_default_import = |rule: &PermissionRule| {
            rule.kind == "import" && rule.target.as_deref().is_some_and(|host| DEFAULT_IMPORT_HOSTS.contains(&host))
        };
        if rules.iter().filter(|rule| rule.kind == "import").all(is_default_import) {
            rules.retain(|rule| !is_default_import(rule));
        }
        rules
    }

    /// Returns the package's top-level file or folder that contains `path`, such as `{package}/migrations`, if the script
    /// seems to have derived `path` from its own location.
    fn package_target(&self, path: &Path, package_dir: &Path) -> Option<String> {
        // A project inside the package's directory, such as an example, is not part of the package.
        let is_project_inside = self.working_dir != package_dir && self.working_dir.starts_with(package_dir);
        if path.is_relative() || (is_project_inside && path.starts_with(&self.working_dir)) {
            return None;
        }

        let path = if path.starts_with(package_dir) { path.to_owned() } else { path.canonicalize().ok()? };
        let first = path.strip_prefix(package_dir).ok()?.iter().next().and_then(|name| name.to_str());

        // An entry cannot contain a comma.
        Some(match first.filter(|name| !name.contains(',')) {
            Some(name) => format!("{{package}}/{name}"),
            None => "{package}".to_owned(),
        })
    }

    /// Returns a target such as `{tmp}/cache` if the script seems to have derived `path` from the temporary folder.
    fn temp_target(&self, path: &Path) -> Option<String> {
        let is_project_inside = self.working_dir != self.temp_dir && self.working_dir.starts_with(&self.temp_dir);
        if !self.finds_temp_dir || path.is_relative() || (is_project_inside && path.starts_with(&self.working_dir)) {
            return None;
        }

        let stable = self.resolve(&self.stable_path(path));
        let real_dir = self.temp_dir.canonicalize().unwrap_or_else(|_| self.temp_dir.clone());
        let inside = stable.strip_prefix(&self.temp_dir).or_else(|_| stable.strip_prefix(real_dir)).ok()?;

        // An entry cannot contain a comma.
        let name = inside.iter().next().and_then(|name| name.to_str()).filter(|name| !name.contains(','));
        Some(name.map_or_else(|| TEMP_PLACEHOLDER.to_owned(), |name| format!("{TEMP_PLACEHOLDER}/{name}")))
    }

    /// Returns the path to list for `path`, relative to the working directory if it is inside.
    fn portable_path(&self, path: &Path) -> PathBuf {
        let stable = self.stable_path(path);
        self.resolve(&stable).strip_prefix(&self.working_dir).map_or(stable, Path::to_owned)
    }

    /// Returns a path that covers `path` in the next run too. The name of a new file may differ, so its directory is
    /// used instead.
    fn stable_path(&self, path: &Path) -> PathBuf {
        let absolute = self.resolve(path);

        // Deno does not report the random name of a temporary file or directory that it creates.
        let creates_temporary_files = self.paths.contains(&("write".to_owned(), self.temp_dir.clone()));
        if creates_temporary_files && absolute.starts_with(&self.temp_dir) && !absolute.starts_with(&self.working_dir) {
            return self.temp_dir.clone();
        }

        let Some(outermost) = absolute.ancestors().filter(|ancestor| self.created.contains(*ancestor)).last() else {
            return path.to_owned();
        };
        let Some(parent) = outermost.parent() else { return path.to_owned() };

        // A new directory is specific enough, unless it is a temporary one.
        let is_directory = outermost.is_dir() || self.created.iter().any(|other| other.parent() == Some(outermost));
        let is_temporary = parent == self.temp_dir;
        let is_parent_too_wide = parent.parent().is_none() || env::home_dir().is_some_and(|home| home == parent);
        let listed = if !is_temporary && (is_directory || is_parent_too_wide) { outermost } else { parent };

        // Remove the same components from `path`, so that a relative path stays relative.
        let depth = absolute.components().count() - listed.components().count();
        let shortened = path.ancestors().nth(depth).filter(|shortened| self.resolve(shortened) == listed);
        shortened.unwrap_or(listed).to_owned()
    }

    fn resolve(&self, path: &Path) -> PathBuf {
        without_dots(&self.working_dir.join(path))
    }
}

fn is_temp_variable(kind: &str, target: Option<&str>) -> bool {
    kind == "env" && target.is_some_and(|name| TEMP_VARIABLES.contains(&name))
}

/// Formats a path so that a relative one works on every platform.
fn display(path: &Path) -> String {
    let text = path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/");
    if text.is_empty() { ".".to_owned() } else { text }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn reduces_checks_to_rules() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("project");
        std::fs::create_dir_all(dir.join("data")).unwrap();
        std::fs::write(dir.join("data/old"), "").unwrap();

        for (checks, expected) in [
            ("read=./data/old read=$DIR/data/old write=data/old", "read=data/old write=data/old"),
            ("read=data/absent read=/etc/hosts", "read=/etc/hosts read=data/absent"),
            ("read=data/old read=data", "read=data"),
            ("write=data/1234 read=data/1234", "read=data write=data"),
            ("write=new write=new/1234 read=new/1234", "read=new write=new"),
            ("write=1234", "write=."),
            ("write=../1234", "write=.."),
            ("write=/absent", "write=/absent"),
            ("write=<TMP> write=/scratch/1234/a read=/scratch/1234/a", "read={tmp} write={tmp}"),
            ("env=TMPDIR env=TMP write=/scratch/1234 read=/scratch/1234", "read={tmp} write={tmp}"),
            ("env=TMPDIR read=/scratch/cache/a read=/", "read=/ read={tmp}/cache"),
            ("env=TMPDIR read=data", "env=TMPDIR read=data"),
            ("write=/scratch/1234", "write=/scratch"),
            ("read=data/a,b read=<CWD>", "read=."),
            ("read=<exec_path> read=data", "read"),
            ("read=$DIR/package/sql/1.sql read=.", "read=. read={package}/sql"),
            ("read=package/1.sql", "read=package/1.sql"),
            ("run=git run=./data/old", "run=./data/old run=git"),
            ("run=./old", "run"),
            ("env=A env=B,C", "env"),
            ("net=db:5432 net=db net=api:443", "net=api:443 net=db"),
            ("import=jsr.io:443", ""),
            ("import=jsr.io:443 import=a.test:443", "import=a.test:443 import=jsr.io:443"),
        ] {
            let mut usage = PermissionUsage { temp_dir: "/scratch".into(), ..PermissionUsage::new(&dir) };
            for check in checks.replace("$DIR", dir.to_str().unwrap()).split(' ') {
                let (kind, target) = check.split_once('=').unwrap();
                usage.add(PermissionRule::new(kind, Some(target)));
            }

            let rules: Vec<_> = usage.rules(Some(&dir.join("package"))).iter().map(PermissionRule::to_string).collect();
            assert_eq!(rules.join(" "), expected, "{checks}");
        }
    }
}
