//! Finds the CLI configuration as OpenTofu does: its own files first, then Terraform's.

use std::path::PathBuf;

use crate::environment::Environment;
use crate::platform::Platform;

/// The locations of the CLI configuration files.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ConfigPaths {
    /// The explicitly specified file, which replaces all others and is expected to exist.
    pub(super) explicit: Option<PathBuf>,
    /// The user's configuration file, such as `~/.terraformrc`.
    pub(super) file: Option<PathBuf>,
    /// The folder whose `*.tfrc` and `*.tfrc.json` are read.
    pub(super) dir: Option<PathBuf>,
}

pub(super) fn config_paths(environment: &Environment) -> ConfigPaths {
    let explicit =
        environment.path_variable("TF_CLI_CONFIG_FILE").or_else(|| environment.path_variable("TERRAFORM_CONFIG"));
    if explicit.is_some() {
        return ConfigPaths { explicit, ..ConfigPaths::default() };
    }

    let (file, dir) = if cfg!(windows) { windows_config_paths(environment) } else { unix_config_paths(environment) };
    ConfigPaths { explicit: None, file, dir }
}

fn windows_config_paths(environment: &Environment) -> (Option<PathBuf>, Option<PathBuf>) {
    let Some(dir) = environment.path_variable("APPDATA") else { return (None, None) };
    let file = [dir.join("tofu.rc"), dir.join("terraform.rc")].into_iter().find(|file| file.exists());
    (file, Some(dir.join("terraform.d")))
}

fn unix_config_paths(environment: &Environment) -> (Option<PathBuf>, Option<PathBuf>) {
    let Some(home) = environment.home() else { return (None, None) };
    let xdg_dir = environment.path_variable("XDG_CONFIG_HOME").map(|dir| dir.join("opentofu"));

    let mut candidates = vec![home.join(".tofurc"), home.join(".terraformrc")];
    if let Some(xdg_dir) = &xdg_dir {
        candidates.push(xdg_dir.join("tofurc"));
    }
    let file = candidates.into_iter().find(|file| file.exists());

    let terraform_dir = home.join(".terraform.d");
    let dir = match xdg_dir {
        Some(xdg_dir) if !terraform_dir.exists() => xdg_dir,
        _ => terraform_dir,
    };

    (file, Some(dir))
}

/// Returns the local mirror directories that Terraform searches when there is no `provider_installation` block.
pub(crate) fn implied_mirrors(environment: &Environment) -> Vec<PathBuf> {
    let mut dirs = vec![environment.resolve("terraform.d/plugins")];

    if cfg!(windows) {
        if let Some(data) = environment.path_variable("APPDATA") {
            dirs.push(data.join("terraform.d/plugins"));
            dirs.push(data.join("HashiCorp/Terraform/plugins"));
        }
        return dirs;
    }

    let home = environment.home();
    let data_home = environment.path_variable("XDG_DATA_HOME");
    if let Some(home) = &home {
        dirs.push(home.join(".terraform.d/plugins"));
    }
    if let Some(data_home) = &data_home {
        dirs.push(data_home.join("opentofu/plugins"));
    }

    if cfg!(target_os = "macos") {
        let library = "Library/Application Support/io.terraform/plugins";
        if let Some(home) = home {
            dirs.push(home.join(library));
        }
        dirs.push(PathBuf::from("/").join(library));
        return dirs;
    }

    if let Some(data_home) = data_home {
        dirs.push(data_home.join("terraform/plugins"));
    } else if let Some(home) = home {
        dirs.push(home.join(".local/share/terraform/plugins"));
    }

    let data_dirs = environment.variable("XDG_DATA_DIRS").unwrap_or("/usr/local/share:/usr/share");
    dirs.extend(std::env::split_paths(data_dirs).map(|dir| dir.join("terraform/plugins")));
    dirs
}

/// Returns the plugin folders that Terraform searches for credentials helpers.
pub(super) fn plugin_dirs(environment: &Environment) -> Vec<PathBuf> {
    let roots = if cfg!(windows) {
        vec![environment.path_variable("APPDATA").map(|data| data.join("terraform.d"))]
    } else {
        let xdg = environment.path_variable("XDG_DATA_HOME").map(|data| data.join("opentofu"));
        vec![environment.home().map(|home| home.join(".terraform.d")), xdg]
    };

    let platform = Platform::current().to_string();
    roots.into_iter().flatten().map(|root| root.join("plugins")).flat_map(|dir| [dir.join(&platform), dir]).collect()
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn search_order_matches_opentofu() {
        let home = tempfile::tempdir().unwrap();
        let path = |name: &str| home.path().join(name);
        let home_folder = home.path();
        let variables = |more: &[(&str, &str)]| {
            let home = ("HOME".to_owned(), home.path().to_str().unwrap().to_owned());
            let xdg = ("XDG_CONFIG_HOME".to_owned(), path("xdg").to_str().unwrap().to_owned());
            let more = more.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
            Environment::new([home, xdg].into_iter().chain(more), home_folder)
        };
        std::fs::create_dir_all(path("xdg/opentofu")).unwrap();
        assert_eq!(config_paths(&variables(&[])).file, None);
        assert_eq!(config_paths(&variables(&[])).dir, Some(path("xdg/opentofu")));
        for name in ["xdg/opentofu/tofurc", ".terraformrc", ".tofurc"] {
            std::fs::write(path(name), "").unwrap();
            assert_eq!(config_paths(&variables(&[])).file, Some(path(name)));
        }
        std::fs::create_dir(path(".terraform.d")).unwrap();
        assert_eq!(config_paths(&variables(&[])).dir, Some(path(".terraform.d")));
        let named = config_paths(&variables(&[("TF_CLI_CONFIG_FILE", "my.tfrc")]));
        assert_eq!(named, ConfigPaths { explicit: Some(path("my.tfrc")), ..ConfigPaths::default() });
    }
}
