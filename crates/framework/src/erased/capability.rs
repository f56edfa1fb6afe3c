//! The untyped capability trait.

use std::sync::Arc;

use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Block;

use crate::model::FieldRules;

/// An optional group of components whose settings are merged into the provider configuration. If the capability is not
/// configured, its components remain in the schema but fail with an error that names the missing settings.
pub trait ErasedCapability: Send + Sync {
    /// Returns the attributes and blocks to add to the provider configuration.
    fn settings(&self) -> Block;

    /// Returns the field rules that `#[derive(Model)]` generates for the component's model, if it has one.
    #[doc(hidden)]
    fn field_rules(&self) -> FieldRules {
        FieldRules::default()
    }

    /// Validates the provider configuration after schema validation succeeds. Values may be unknown.
    fn validate(&self, config: &Value) -> Diagnostics {
        let _ = config;
        Diagnostics::new()
    }

    /// Returns the settings that the components require and `config` omits. Called when the provider is configured. By
    /// default, all of [`ErasedCapability::settings`] are required.
    fn missing_settings(&self, config: &Value) -> Vec<Arc<str>> {
        unset_settings(&self.settings(), config)
    }

    /// Returns whether the capability's components can be used. By default, true if no settings are missing.
    fn is_configured(&self, config: &Value) -> bool {
        self.missing_settings(config).is_empty()
    }
}

/// Returns the settings that the provider configuration omits.
pub(crate) fn unset_settings(settings: &Block, config: &Value) -> Vec<Arc<str>> {
    let attributes = settings.attributes.iter().map(|attribute| &attribute.name);
    let blocks = settings.blocks.iter().map(|nested| &nested.name);
    attributes.chain(blocks).filter(|name| is_unset(config.attribute(name))).cloned().collect()
}

/// Returns `true` if the setting is missing, null, or an empty sequence such as a list of zero blocks.
fn is_unset(value: Option<&Value>) -> bool {
    value.is_none_or(|value| value.is_null() || value.as_elements().is_some_and(<[Value]>::is_empty))
}
