//! Loads packages for a migration, as the Pulumi plugin does.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_bridge::Bridge;
use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_migrate::{Error, Host, Result};
use denobridge_package_support::identity::PluginIdentity;
use denobridge_pulumi::{PackageSource as _, Parameter, ServedPackage};
use denobridge_script_package::{DevPackage, ScriptPackages};
use denobridge_script_provider::generic::{PROVIDER_NAME, Runtime};
use parking_lot::Mutex;

use super::list_log::ListLog;
use crate::cli::dev;
use crate::cli::hosts::lock_file::LockFile;
use crate::cli::hosts::terraform::{data_dir, package_dir};
use crate::cli::hosts::{SystemEnv, pulumi, terraform_env};
use crate::packages::{BasePackage, Packages, VERSION};
use crate::plugins::embedded;

/// Owns the processes of the loaded packages. Integrations are not started, because nothing is planned or applied.
#[derive(Default)]
pub(super) struct MigrationHost {
    runtime: Runtime,
    bridges: Mutex<Vec<Arc<Bridge>>>,
    list_log: Arc<ListLog>,
}

impl MigrationHost {
    pub(super) async fn shutdown(self) {
        for bridge in self.bridges.into_inner() {
            bridge.shutdown().await;
        }
        self.runtime.shutdown().await;
    }
}

fn env_for_dir(dir: &Path) -> SystemEnv {
    SystemEnv { working_dir: dir.to_owned(), ..SystemEnv::current() }
}

#[async_trait]
impl Host for MigrationHost {
    async fn load(&self, parameter: Parameter, dir: &Path) -> Result<ServedPackage> {
        let plugin = PluginIdentity { name: PROVIDER_NAME.to_owned(), version: VERSION.to_owned() };
        let runtime = self.runtime.clone();

        // The bridge only forwards the log levels that this variable enables.
        let mut system = env_for_dir(dir);
        system.variables.insert("TF_LOG_PROVIDER".to_owned(), "WARN".into());
        let environment = terraform_env(&system);

        let bridge = Arc::new(Bridge::new(plugin.clone(), environment.clone()));
        self.bridges.lock().push(Arc::clone(&bridge));
        let scripts = ScriptPackages::new(plugin, environment, runtime.clone());
        let packages = Packages::new(BasePackage::scripts(move || embedded(runtime.clone())), bridge, Some(scripts));

        let call = Call::new().with_log(Arc::<ListLog>::clone(&self.list_log));
        packages.resolve(&call, parameter).await.map_err(Error::new)
    }

    fn locked_package(&self, dir: &Path, address: &str) -> Result<Option<Vec<String>>> {
        let name = address.rsplit('/').next().unwrap_or(address);
        let providers = LockFile::read(dir, name).map_err(Error::new)?.providers;
        let Some(locked) = providers.iter().find(|locked| locked.address.to_string() == address) else {
            return Ok(None);
        };

        let providers_dir = data_dir(&env_for_dir(dir)).join("providers");
        let installed = package_dir(&providers_dir, locked);
        let Some(package) = DevPackage::resolve(&installed, name, dir).map_err(Error::new)? else {
            return Ok(Some(vec![address.to_owned(), locked.version.to_string()]));
        };

        // `denobridge dev` installed this provider, so refer to its scripts instead of a registry address.
        let DevPackage { source, allow, .. } = package;
        let mut arguments = vec![source.display().to_string()];
        for permission in allow {
            arguments.extend(["--request".to_owned(), permission]);
        }
        Ok(Some(arguments))
    }

    /// Fails unless denobridge is in Pulumi's plugin folder. Pulumi does not search `PATH` when it adds a package.
    fn require_plugin(&self) -> Result<()> {
        let plugins = pulumi::plugins_dir(&SystemEnv::current()).map_err(Hinted::from).map_err(Error::new)?;
        if pulumi::installed_versions(&plugins, PROVIDER_NAME).is_empty() {
            return Err(Error::new(
                Hinted::new("the denobridge plugin for Pulumi is not installed")
                    .or_hint("run `denobridge install pulumi`"),
            ));
        }
        Ok(())
    }

    fn logged_list_errors(&self, type_name: &str) -> Vec<String> {
        self.list_log.errors(type_name)
    }

    async fn install_scripts(&self, scripts: &Path, dir: &Path) -> Result<()> {
        dev::install_in_project(scripts, dir).await.map_err(Error::new)
    }
}
