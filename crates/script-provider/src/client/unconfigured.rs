//! Runs scripts that cannot wait for the provider's configuration: functions, early validation and state moves.
//!
//! They run with the Deno from the environment, no permissions and no configuration.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_framework::Context;

use super::runtime::{HintProvider, Runtime};
use super::{ScriptRunner, Settings, SharedScript, configuration};

/// A [`ScriptRunner`] with default settings, which is created on first use.
pub(crate) struct UnconfiguredRunner {
    runtime: Runtime,
    deno: Option<PathBuf>,
    owner: Option<Arc<dyn HintProvider>>,
    shared: Vec<SharedScript>,
    runner: OnceLock<Arc<ScriptRunner>>,
    validates_only: bool,
}

impl UnconfiguredRunner {
    /// `deno` overrides the Deno executable from the environment.
    pub(crate) fn new(runtime: Runtime, deno: Option<PathBuf>) -> Self {
        Self { runtime, deno, owner: None, shared: Vec::new(), runner: OnceLock::new(), validates_only: false }
    }

    /// Returns a copy whose scripts skip their own `configure`.
    pub(crate) fn for_validation(&self) -> Self {
        Self { validates_only: true, ..Self::new(self.runtime.clone(), self.deno.clone()) }
    }

    /// Lets `owner` supply the hints for script errors.
    pub(crate) fn with_hints(self, owner: Arc<dyn HintProvider>) -> Self {
        Self { owner: Some(owner), ..self }
    }

    /// Lets the `shared` scripts use one process.
    pub(crate) fn with_sharing(self, shared: Vec<SharedScript>) -> Self {
        Self { shared, ..self }
    }

    pub(crate) fn get(&self, context: &Context) -> Result<Arc<ScriptRunner>, Diagnostic> {
        if let Some(runner) = self.runner.get() {
            return Ok(Arc::clone(runner));
        }

        let deno = self.deno.as_ref().map(|path| ("deno_binary_path", Value::string(path.to_string_lossy())));
        let mut settings = Settings::from_config(&Value::object(deno))?;
        if self.validates_only {
            settings.configuration = configuration::for_validation();
        }

        let runner = self.runner.get_or_init(|| {
            let mut runner = self.runtime.create_runner(settings, context.call().log_sink());
            runner.owner.clone_from(&self.owner);
            runner.allow_sharing(self.shared.clone());
            Arc::new(runner)
        });
        Ok(Arc::clone(runner))
    }
}
