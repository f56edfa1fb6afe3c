//! Resolves a resource plugin as Pulumi does.
//!
//! Pulumi prefers `PULUMI_DEBUG_PROVIDERS`, then `plugins` in the project file, then `PATH`. Otherwise it requires a
//! plugin folder with exactly the requested version, and downloads the plugin if that folder is missing.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use semver::Version;

use super::{HostError, PluginStatus, ResolvedPlugin, SystemEnv, file_name, remove_path, sorted_entries};
use crate::pulumi_project::ProjectFile;

const HOME_VARIABLE: &str = "PULUMI_HOME";

/// Returns `PULUMI_HOME`, or else `.pulumi` in `user_home`. An empty variable counts as unset.
pub fn home_dir(variable: impl Fn(&'static str) -> Option<PathBuf>, user_home: Option<PathBuf>) -> Option<PathBuf> {
    let explicit = variable(HOME_VARIABLE).filter(|dir| !dir.as_os_str().is_empty());
    explicit.or_else(|| Some(user_home?.join(".pulumi")))
}

/// Returns Pulumi's plugin folder. Like Pulumi, this prefers the home folder in the user database to `HOME`.
pub fn plugins_dir(system: &SystemEnv) -> Result<PathBuf, HostError> {
    let user_home = system.account_home.clone().or_else(|| system.var_path("HOME"));
    let home = home_dir(|name| system.var_path(name), user_home).ok_or(HostError::NoHome(HOME_VARIABLE))?;
    Ok(home.join("plugins"))
}

/// The versions of a plugin that have a folder in `plugins`.
pub fn installed_versions(plugins: &Path, name: &str) -> BTreeSet<Version> {
    let prefix = format!("resource-{name}-v");
    sorted_entries(plugins)
        .into_iter()
        .filter(|dir| dir.is_dir())
        .filter_map(|dir| file_name(&dir).strip_prefix(&prefix)?.parse().ok())
        .collect()
}

/// One version of a plugin in a plugins folder.
pub struct Plugin<'a> {
    pub plugins: &'a Path,
    pub name: &'a str,
    pub version: &'a Version,
}

impl Plugin<'_> {
    /// Returns the folder of this version.
    pub fn dir(&self) -> PathBuf {
        self.plugins.join(format!("resource-{}-v{}", self.name, self.version))
    }

    /// Returns the path of the plugin's executable.
    pub fn executable(&self) -> PathBuf {
        executable_path(&self.dir(), self.name)
    }

    /// The marker of an unfinished installation. While the marker exists, Pulumi ignores the folder.
    fn partial_marker(&self) -> PathBuf {
        self.plugins.join(format!("resource-{}-v{}.partial", self.name, self.version))
    }

    /// Removes an installation that Pulumi did not finish.
    pub fn remove_if_partial(&self) -> Result<(), HostError> {
        if self.partial_marker().exists() {
            remove_path(&self.dir())?;
        }
        remove_path(&self.partial_marker())
    }

    /// Removes the schemas that Pulumi cached for this version. Pulumi does not notice that the executable changed.
    pub fn clear_schema_cache(&self) -> Result<(), HostError> {
        let prefix = format!("{}-{}", self.name, self.version);
        let cache_dir = self.plugins.with_file_name("schemas");

        for file in sorted_entries(&cache_dir) {
            if let Some(suffix) = file_name(&file).strip_prefix(&prefix)
                && suffix.starts_with(['-', '.'])
            {
                remove_path(&file)?;
            }
        }
        Ok(())
    }
}

/// The executable of the plugin `name` in `dir`.
pub fn executable_path(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!("pulumi-resource-{name}{}", std::env::consts::EXE_SUFFIX))
}

/// Resolves a plugin. Without a version, Pulumi selects the latest installed one.
pub fn resolve_plugin(
    system: &SystemEnv,
    project: Option<&ProjectFile>,
    name: &str,
    version: Option<&Version>,
) -> Result<ResolvedPlugin, HostError> {
    let (outcome, overridden_by) = if is_attached(system, name) {
        (PluginStatus::Attaches, Some("PULUMI_DEBUG_PROVIDERS".to_owned()))
    } else if let Some(project) = project
        && let Some(dir) = project.plugin_dir(name, version)
    {
        let file = executable_path(&dir, name);
        let setting = format!("`plugins` in {}", project.path.display());
        (PluginStatus::from_file(Some(file), system)?, Some(setting))
    } else if let Some(file) = find_on_path(system, name) {
        (PluginStatus::from_file(Some(file), system)?, Some("PATH".to_owned()))
    } else {
        let file = find_installed(&plugins_dir(system)?, name, version);
        (PluginStatus::from_file(file, system)?, None)
    };

    let plugin = match version {
        Some(version) => format!("{name} {version}"),
        None => name.to_owned(),
    };
    Ok(ResolvedPlugin { plugin, outcome, overridden_by })
}

fn is_attached(system: &SystemEnv, name: &str) -> bool {
    let Some(providers) = system.var("PULUMI_DEBUG_PROVIDERS") else { return false };
    providers.to_string_lossy().split(',').any(|entry| entry.split(':').next() == Some(name))
}

fn find_on_path(system: &SystemEnv, name: &str) -> Option<PathBuf> {
    if let Some(value) = system.var("PULUMI_IGNORE_AMBIENT_PLUGINS")
        && (value == "1" || value.eq_ignore_ascii_case("true"))
    {
        return None;
    }

    system.find_on_path(&format!("pulumi-resource-{name}"))
}

fn find_installed(plugins: &Path, name: &str, wanted: Option<&Version>) -> Option<PathBuf> {
    // Select the latest complete installation, preferring stable versions to pre-releases.
    installed_versions(plugins, name)
        .iter()
        .filter(|version| wanted.is_none_or(|wanted| wanted == *version))
        .map(|version| Plugin { plugins, name, version })
        .filter(|plugin| !plugin.partial_marker().exists())
        .max_by_key(|plugin| (plugin.version.pre.is_empty(), plugin.version))
        .map(|plugin| plugin.executable())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn home_dir_precedence() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        let variables = [("HOME".to_owned(), dir.path().into())].into();
        let mut system = SystemEnv { variables, account_home: None, working_dir: path(""), program: None };
        assert_eq!(plugins_dir(&system).unwrap(), path(".pulumi/plugins"));
        system.account_home = Some(path("account"));
        assert_eq!(plugins_dir(&system).unwrap(), path("account/.pulumi/plugins"));
        system.variables.insert("PULUMI_HOME".to_owned(), "relative".into());
        assert_eq!(plugins_dir(&system).unwrap(), path("relative/plugins"));
    }
}
