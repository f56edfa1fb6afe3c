//! Typed provider configuration.

use std::future::Future;
use std::sync::Arc;

use denobridge_core::Call;
use denobridge_core::cty::Value;
use denobridge_core::provider::ClientCapabilities;

use super::capability::Capability;
use super::failure::Failure;
use crate::context::UnknownSettings;
use crate::model::{Model, ModelError, ModelValue};
use crate::provider::{ConfigModel, ConfigureContext, Configured, ProviderBuilder};

/// The request for [`ProviderBuilder::configured_by`].
#[derive(Clone, Debug)]
pub struct ConfigureRequest<M> {
    whole: Value,
    /// The configuration.
    pub config: M,
    /// Cancellation, deadline and log.
    pub call: Call,
    /// The client's Terraform version.
    pub terraform_version: String,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

impl<M> ConfigureRequest<M> {
    /// Returns a capability's settings from the provider configuration.
    ///
    /// # Errors
    /// Fails if the settings cannot be converted to their model.
    pub fn settings<C: Capability>(&self) -> Result<C::Settings, ModelError> {
        C::Settings::from_value(&self.whole)
    }
}

impl ProviderBuilder {
    /// Declares the `provider_meta` schema from a model. Components read it with [`crate::Context::meta`].
    #[must_use]
    pub fn meta<M: Model>(self) -> Self {
        self.meta_schema(M::schema(0))
    }

    /// Declares the provider configuration as model `M` and sets the function that handles it.
    ///
    /// `configure` runs after validation and returns shared data, such as an API client, that components get from
    /// [`crate::Context::data`]. While a setting is unknown and `M` cannot represent that, `configure` is skipped, and
    /// [`crate::Context::data`] returns an error that names the setting.
    #[must_use]
    pub fn configured_by<M, T, F, R>(mut self, configure: F) -> Self
    where
        M: Model,
        T: Send + Sync + 'static,
        F: Fn(ConfigureRequest<M>) -> R + Send + Sync + 'static,
        R: Future<Output = Result<T, Failure>> + Send + 'static,
    {
        let configure = Arc::new(configure);
        self.config_model = Some(ConfigModel { rules: M::rules(), check: M::check_all });

        self.config_schema(M::schema(0)).configure(move |context| {
            let configure = Arc::clone(&configure);
            async move {
                let ConfigureContext { call, config: whole, terraform_version, client_capabilities } = context;
                let unknown_settings = UnknownSettings::find(&whole);

                let result = match M::from_value(&whole) {
                    Ok(config) => {
                        let request = ConfigureRequest { whole, config, call, terraform_version, client_capabilities };
                        configure(request).await
                    }
                    Err(error) => Err(error.into()),
                };

                match (result, unknown_settings) {
                    (Ok(data), _) => Configured { data: Some(Arc::new(data)), ..Configured::default() },
                    // The host configures the provider again before it applies, and most plans need no client.
                    (Err(failure), Some(settings)) if failure.is_unknown_value() => {
                        Configured { data: Some(Arc::new(settings)), ..Configured::default() }
                    }
                    (Err(failure), _) => Configured { data: None, diagnostics: failure.into_diagnostics() },
                }
            }
        })
    }
}
