//! Integrations selected in the embedded provider's configuration.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use denobridge_core::cty::{Path as ValuePath, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::{ConfigureProviderRequest, ConfigureProviderResponse, GetProviderSchemaRequest, Layer};
use denobridge_core::{Call, CallError, Diagnostic, Provider};
use denobridge_integrations::configuration::VARIABLE;
use denobridge_integrations::protocol::HostKind;
use denobridge_script_provider::generic::INTEGRATIONS_SETTING as SETTING;
use parking_lot::Mutex;

use super::Integrations;

/// The loaded integrations, by configuration file.
pub(crate) struct IntegrationCache {
    kind: HostKind,
    /// Whether the environment selects or disables integrations, which overrides the provider's setting.
    is_overridden: bool,
    opened: Mutex<BTreeMap<PathBuf, Arc<Integrations>>>,
}

impl IntegrationCache {
    pub(crate) fn new(kind: HostKind) -> Self {
        Self { kind, is_overridden: std::env::var_os(VARIABLE).is_some(), opened: Mutex::default() }
    }

    fn get_or_load(&self, file: &Path) -> Arc<Integrations> {
        let file = std::env::current_dir().unwrap_or_default().join(file);

        let mut cache = self.opened.lock();
        let integrations = cache.entry(file.clone()).or_insert_with(|| Integrations::from_file(self.kind, Ok(file)));
        Arc::clone(integrations)
    }

    /// Returns the integrations loaded so far.
    pub(crate) fn all(&self) -> Vec<Arc<Integrations>> {
        self.opened.lock().values().cloned().collect()
    }
}

/// A provider layer that uses the integrations from its configuration, falling back to those of the process.
pub(crate) struct IntegrationLayer {
    files: Arc<IntegrationCache>,
    address: String,
    /// The provider without any integrations.
    provider: Arc<dyn Provider>,
    /// The provider with the process-wide integrations, if any.
    fallback: Arc<dyn Provider>,
    /// The first configured file, and the provider with that file's integrations.
    selected: OnceLock<(String, Arc<dyn Provider>)>,
}

impl IntegrationLayer {
    pub(crate) fn new(
        files: Arc<IntegrationCache>,
        address: &str,
        provider: Arc<dyn Provider>,
        fallback: Arc<dyn Provider>,
    ) -> Self {
        Self { files, address: address.to_owned(), provider, fallback, selected: OnceLock::new() }
    }

    /// Activates the file that `config` selects.
    fn activate(&self, config: &Value) -> Result<(), Diagnostic> {
        let Some(value) = config.attribute(SETTING).filter(|value| !value.is_null()) else { return Ok(()) };
        let error =
            |summary: &str, detail: String| Diagnostic::error(summary, detail).at(ValuePath::root().attribute(SETTING));

        let Some(file) = value.as_str() else {
            let message = "The path to the integration configuration file must be known before planning.";
            let detail = Hinted::new(message).or_hint("use the path of an existing file");
            return Err(error("Unknown integration configuration path", detail.to_string()));
        };

        // The environment can select or disable integrations, which takes precedence over this setting.
        if self.files.is_overridden {
            return Ok(());
        }

        // The first call wraps the provider. Later calls must name the same file.
        let (selected, _) = self.selected.get_or_init(|| {
            let integrations = self.files.get_or_load(Path::new(file));
            // A recorder only receives secrets under `denobridge run`, which always overrides this setting.
            let provider = integrations.wrap_provider(Arc::clone(&self.provider), &self.address, None);
            (file.to_owned(), provider)
        });

        if selected != file {
            let detail = format!(
                "The provider is already configured with {selected}. The path cannot change while the \
                 provider is running."
            );
            return Err(error("Integration configuration path changed", detail));
        }

        Ok(())
    }
}

#[async_trait]
impl Layer for IntegrationLayer {
    fn inner(&self) -> &dyn Provider {
        match self.selected.get() {
            Some((_, provider)) => provider.as_ref(),
            None => self.fallback.as_ref(),
        }
    }

    async fn configure_provider(
        &self,
        call: &Call,
        request: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        let schema = self.provider.get_provider_schema(call, GetProviderSchemaRequest {}).await?.schema;

        // Ignore a decoding error here, because the provider reports it below.
        if let Ok(config) = request.config.decode(&schema.provider.implied_type())
            && let Err(diagnostic) = self.activate(&config)
        {
            return Ok(ConfigureProviderResponse { diagnostics: diagnostic.into() });
        }

        self.inner().configure_provider(call, request).await
    }
}
