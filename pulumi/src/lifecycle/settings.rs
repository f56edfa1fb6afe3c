//! The effect of a provider's settings on its resources, when the settings change or come from the state.

use denobridge_sdk_gen::Field;

use super::configure::is_engine_key;
use super::{EngineRequest, Subject};
use crate::deployment::Deployment;
use crate::deployment::digest::Digest;
use crate::deployment::unverified::StaleReason;
use crate::engine::EngineLog;
use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};

impl EngineRequest {
    /// Records the settings that Configure received.
    pub(super) fn track_settings(&self, settings: &PropertyMap) {
        let own = settings.iter().filter(|(name, _)| !is_engine_key(name));
        // The `envVarMappings` option gives an instance its own environment, which can select another server.
        let mut environment: Vec<_> = std::env::vars_os().map(|(name, value)| format!("{name:?}={value:?}")).collect();
        environment.sort();
        let is_secret = |field: &&Field| {
            self.is_sensitive_setting(field) || settings.get(&*field.pulumi).is_some_and(PropertyValue::contains_secret)
        };
        let secrets = self.fields().fields().filter(is_secret).map(|field| field.pulumi.to_string());
        {
            let mut provider = self.deployment.provider_progress();
            provider.error = None;
            provider.settings =
                Some(Digest::from_parts([Digest::from_properties(own), Digest::from_parts(environment)]));
            provider.secret_settings = Some(secrets.collect());
            provider.name = instance_name(&self.subject);
        }
        mark_changed_settings(&self.deployment, &self.engine_log(), &self.subject, &[]);
    }

    /// Lets Configure succeed if an update passed it the stored settings, whose credentials may have expired.
    ///
    /// The engine does that to probe dependents and to refresh, before the program has registered the provider. Neither
    /// needs a response from the provider. Any request that does need one fails with this error.
    pub(super) fn defer_stored_settings_error(&self, failure: RequestError) -> Result<(), RequestError> {
        let mut provider = self.deployment.provider_progress();
        if provider.checked || !self.deployment.command.is_update {
            return Err(failure);
        }
        provider.error = Some(failure.to_string());
        Ok(())
    }
}

/// Arranges for a provider's resources to be read if one of the `changed` settings can affect them.
///
/// A provider notices some changes only in a refresh, such as the removal of a default tag. Secret settings are
/// credentials, which change often and affect no object. The engine only marks secrets in Configure, so the decision
/// waits for that request.
pub(crate) fn mark_changed_settings(deployment: &Deployment, log: &EngineLog, provider: &Subject, changed: &[String]) {
    let affects_objects = {
        let progress = &mut *deployment.provider_progress();
        progress.changed_settings.extend_from_slice(changed);
        let Some(secrets) = &progress.secret_settings else { return };
        // An instance that is compared without a CheckConfig is a dependent in a probe. Its server may be deleted.
        std::mem::take(&mut progress.changed_settings).iter().any(|name| !progress.checked || !secrets.contains(name))
    };
    if !affects_objects {
        return;
    }
    if let Err(error) = deployment.unverified.add(&provider.urn, StaleReason::Provider(instance_name(provider))) {
        log.warn_once(
            &provider.urn,
            format!(
                "failed to record that the resources of provider {:?} must be checked: {error}\n\
                 hint: make PULUMI_HOME writable, or run `pulumi up --refresh` after this update",
                provider.name
            ),
        );
    }
}

/// A name for a provider instance that stays the same when the provider is upgraded.
fn instance_name(provider: &Subject) -> String {
    format!("{} {}", provider.package(), if provider.is_default_provider() { "default" } else { &provider.name })
}
