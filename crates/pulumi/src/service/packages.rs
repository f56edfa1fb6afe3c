//! The packages of one provider instance, by name.
//!
//! These are the base package and any loaded by Parameterize.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use crate::deployment::EngineEnvironment;
use crate::errors::RequestError;
use crate::package::{LoadedPackage, PackageSource, Parameter};

pub(crate) struct PackageRegistry {
    source: Arc<dyn PackageSource>,
    is_recorded: bool,
    host: EngineEnvironment,
    parameterized: Mutex<ParameterizedPackages>,
    /// The base package, which needs no parameter.
    base: OnceCell<Arc<LoadedPackage>>,
}

#[derive(Default)]
struct ParameterizedPackages {
    by_name: BTreeMap<String, (Parameter, Arc<LoadedPackage>)>,
    latest: Option<String>,
}

impl PackageRegistry {
    pub(crate) fn new(source: Arc<dyn PackageSource>, is_recorded: bool, host: EngineEnvironment) -> Self {
        Self { source, is_recorded, host, parameterized: Mutex::default(), base: OnceCell::new() }
    }

    /// Loads and registers the package for a parameter.
    pub(crate) async fn parameterize(
        &self,
        call: &Call,
        parameter: Parameter,
    ) -> Result<Arc<LoadedPackage>, RequestError> {
        // A repeated parameter reuses the provider and its running processes.
        let cached = self
            .lock()
            .by_name
            .values()
            .find(|(served, _)| *served == parameter)
            .map(|(_, package)| Arc::clone(package));
        let package = match cached {
            Some(package) => package,
            None => self.load(call, parameter.clone()).await?,
        };

        let name = package.served.name.clone();
        let mut parameterized = self.lock();
        parameterized.by_name.insert(name.clone(), (parameter, Arc::clone(&package)));
        parameterized.latest = Some(name);

        Ok(package)
    }

    /// Returns the named package, or the base package if no name is given.
    pub(crate) async fn get(&self, call: &Call, name: Option<&str>) -> Result<Arc<LoadedPackage>, RequestError> {
        if let Some(name) = name
            && let Some((_, package)) = self.lock().by_name.get(name)
        {
            return Ok(Arc::clone(package));
        }

        let base = self.base_package(call).await?;
        match name {
            Some(name) if name != base.served.name => Err(RequestError::InvalidRequest(Hinted::new(format!(
                "package {name} is not loaded in this plugin process (available: {})",
                self.format_names(&base.served.name)
            )))),
            _ => Ok(base),
        }
    }

    /// Returns the most recently parameterized package.
    pub(crate) fn latest_parameterized(&self) -> Option<Arc<LoadedPackage>> {
        let parameterized = self.lock();
        let name = parameterized.latest.as_ref()?;
        let (_, package) = parameterized.by_name.get(name)?;
        Some(Arc::clone(package))
    }

    /// Returns the most recently parameterized package, or the base package.
    pub(crate) async fn latest(&self, call: &Call) -> Result<Arc<LoadedPackage>, RequestError> {
        match self.latest_parameterized() {
            Some(package) => Ok(package),
            None => self.base_package(call).await,
        }
    }

    /// All loaded packages.
    pub(crate) fn loaded_packages(&self) -> Vec<Arc<LoadedPackage>> {
        self.lock().by_name.values().map(|(_, package)| package).chain(self.base.get()).cloned().collect()
    }

    async fn base_package(&self, call: &Call) -> Result<Arc<LoadedPackage>, RequestError> {
        self.base.get_or_try_init(|| self.load(call, Parameter::None)).await.cloned()
    }

    async fn load(&self, call: &Call, parameter: Parameter) -> Result<Arc<LoadedPackage>, RequestError> {
        let served = self.source.resolve(call, parameter.clone()).await?;
        let mut package = LoadedPackage::load(call, served, self.is_recorded).await?;
        package.options = self.host.apply_variables(self.source.lifecycle_options(&parameter))?;
        Ok(Arc::new(package))
    }

    fn format_names(&self, base: &str) -> String {
        let parameterized = self.lock();
        let mut names: Vec<_> = parameterized.by_name.keys().map(String::as_str).collect();
        names.push(base);
        names.join(", ")
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, ParameterizedPackages> {
        self.parameterized.lock()
    }
}
