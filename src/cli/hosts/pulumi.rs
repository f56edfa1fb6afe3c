//! Resolves a resource plugin as Pulumi does.
//!
//! Pulumi prefers `PULUMI_DEBUG_PROVIDERS`, then `plugins` in the project file, then `PATH`. Otherwise it requires a
//! plugin folder with exactly the requested version, and downloads the plugin if that folder is missing.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use semver::Version;

use super::pulumi_project::Project;
use super::{HostError, PluginStatus, ResolvedPlugin, SystemEnv, file_name, remove_path, sorted_entries};

/// The folder of installed plugins. Pulumi prefers the user database to `HOME`.
pub(in crate::cli) fn plugins_dir(machine: &SystemEnv) -> Result<PathBuf, HostError> {
    let default = || Some(machine.account_home.clone().or_else(|| machine.var_path("HOME"))?.join(".pulumi"));
    Ok(machine.var_path("PULUMI_HOME").or_else(default).ok_or(HostError::NoHome("PULUMI_HOME"))?.join("plugins"))
}

/// The versions of a plugin that have a folder in `plugins`.
pub(in crate::cli) fn installed_versions(plugins: &Path, name: &str) -> BTreeSet<Version> {
    let prefix = format!("resource-{name}-v");
    let folders = sorted_entries(plugins).into_iter().filter(|folder| folder.is_dir());
    folders.filter_map(|folder| file_name(&folder).strip_prefix(&prefix)?.parse().ok()).collect()
}

/// One version of a plugin in a plugins folder.
pub(in crate::cli) struct Plugin<'a> {
    pub plugins: &'a Path,
    pub name: &'a str,
    pub version: &'a Version,
}

impl Plugin<'_> {
    pub(crate) fn dir(&self) -> PathBuf {
        self.plugins.join(format!("resource-{}-v{}", self.name, self.version))
    }

    pub(crate) fn executable(&self) -> PathBuf {
        executable_path(&self.dir(), self.name)
    }

    /// The marker of an unfinished installation. While the marker exists, Pulumi ignores the folder.
    fn partial_marker(&self) -> PathBuf {
        self.plugins.join(format!("resource-{}-v{}.partial", self.name, self.version))
    }

    /// Removes an installation that Pulumi did not finish.
    pub(crate) fn remove_if_partial(&self) -> Result<(), HostError> {
        if self.partial_marker().exists() {
            remove_path(&self.dir())?;
        }
        remove_path(&self.partial_marker())
    }

    /// Removes the schemas that Pulumi cached for this version. Pulumi does not notice that the executable changed.
    pub(crate) fn clear_schema_cache(&self) -> Result<(), HostError> {
        let prefix = format!("{}-{}", self.name, self.version);
        let is_stale =
            |file: &PathBuf| file_name(file).strip_prefix(&prefix).is_some_and(|rest| rest.starts_with(['-', '.']));
        sorted_entries(&self.plugins.with_file_name("schemas"))
            .into_iter()
            .filter(is_stale)
            .try_for_each(|file| remove_path(&file))
    }
}

/// The executable of the plugin `name` in `folder`.
pub(in crate::cli) fn executable_path(folder: &Path, name: &str) -> PathBuf {
    folder.join(format!("pulumi-resource-{name}{}", std::env::consts::EXE_SUFFIX))
}

/// Resolves a plugin. Without a version, Pulumi selects the latest installed one.
pub(in crate::cli) fn resolve_plugin(
    machine: &SystemEnv,
    project: Option<&Project>,
    name: &str,
    version: Option<&Version>,
) -> Result<ResolvedPlugin, HostError> {
    let (outcome, overridden_by) = if is_attached(machine, name) {
        (PluginStatus::Attaches, Some("PULUMI_DEBUG_PROVIDERS".to_owned()))
    } else if let Some((project, folder)) = project.and_then(|one| Some((one, one.plugin_dir(name, version)?))) {
        let setting = format!("`plugins` in {}", project.file.display());
        (PluginStatus::from_file(Some(executable_path(&folder, name)), machine)?, Some(setting))
    } else if let Some(file) = find_on_path(machine, name) {
        (PluginStatus::from_file(Some(file), machine)?, Some("PATH".to_owned()))
    } else {
        (PluginStatus::from_file(find_installed(&plugins_dir(machine)?, name, version), machine)?, None)
    };
    let plugin = version.map_or_else(|| name.to_owned(), |version| format!("{name} {version}"));
    Ok(ResolvedPlugin { plugin, outcome, overridden_by })
}

fn is_attached(machine: &SystemEnv, name: &str) -> bool {
    let value = machine.var("PULUMI_DEBUG_PROVIDERS").map(|value| value.to_string_lossy()).unwrap_or_default();
    value.split(',').any(|entry| entry.split(':').next() == Some(name))
}

fn find_on_path(machine: &SystemEnv, name: &str) -> Option<PathBuf> {
    let ignored = machine.var("PULUMI_IGNORE_AMBIENT_PLUGINS");
    let is_ignored = ignored.is_some_and(|value| value == "1" || value.eq_ignore_ascii_case("true"));
    machine.find_on_path(&format!("pulumi-resource-{name}")).filter(|_| !is_ignored)
}

fn find_installed(plugins: &Path, name: &str, wanted: Option<&Version>) -> Option<PathBuf> {
    let versions = installed_versions(plugins, name);
    let matching = versions.iter().filter(|version| wanted.is_none_or(|wanted| wanted == *version));
    let complete =
        matching.map(|version| Plugin { plugins, name, version }).filter(|one| !one.partial_marker().exists());
    complete.max_by_key(|plugin| (plugin.version.pre.is_empty(), plugin.version)).map(|plugin| plugin.executable())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn home_dir_precedence() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        let mut machine = SystemEnv { account_home: None, ..SystemEnv::with_home(folder.path()) };
        assert_eq!(plugins_dir(&machine).unwrap(), path(".pulumi/plugins"));
        machine.account_home = Some(path("account"));
        assert_eq!(plugins_dir(&machine).unwrap(), path("account/.pulumi/plugins"));
        machine.variables.insert("PULUMI_HOME".to_owned(), "relative".into());
        assert_eq!(plugins_dir(&machine).unwrap(), path("relative/plugins"));
    }
}
