//! Typed capabilities.

use std::sync::Arc;

use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Block;

use super::failure::Failure;
use super::values;
use crate::erased::{ErasedCapability, unset_settings};
use crate::model::{FieldRules, Model, ModelValue};

/// An optional group of components whose settings are merged into the provider configuration. The components work only
/// when the capability is configured. Add them with [`crate::ProviderBuilder::component_of`], and read the settings
/// with [`super::ConfigureRequest::settings`].
pub trait Capability: Send + Sync + 'static {
    /// The settings. Prefer optional fields: `required` ones must be set even if the capability is unused.
    type Settings: Model;

    /// Validates the settings whenever the provider configuration is validated. It must be fast and must not do IO.
    /// Skipped while the settings have unknown values that the model cannot represent.
    ///
    /// # Errors
    /// Return an error to reject the settings.
    fn validate(&self, settings: &Self::Settings) -> Result<(), Failure> {
        let _ = settings;
        Ok(())
    }

    /// Returns the settings that must be set to enable the capability. The default, an empty list, requires all of
    /// them.
    fn needed(&self) -> Vec<&'static str> {
        Vec::new()
    }
}

/// Adapts the typed component to its erased trait.
pub(super) struct Adapter<C>(pub C);

impl<C: Capability> ErasedCapability for Adapter<C> {
    fn settings(&self) -> Block {
        C::Settings::definition().build()
    }

    fn field_rules(&self) -> FieldRules {
        C::Settings::rules()
    }

    fn validate(&self, config: &Value) -> Diagnostics {
        values::validate_model(config, |settings| self.0.validate(settings))
    }

    fn missing_settings(&self, config: &Value) -> Vec<Arc<str>> {
        let needed = self.0.needed();
        let mut missing = unset_settings(&self.settings(), config);

        // An empty list means that the capability needs all of its settings.
        if !needed.is_empty() {
            missing.retain(|name| needed.contains(&&**name));
        }
        missing
    }
}
