//! The hashes by which later requests and other processes recognise a resource or its object.

use denobridge_sdk_gen::ObjectNames;

use super::tracking::forecast::interpolated_text;
use super::tracking::live_objects::Fingerprint;
use crate::deployment::digest::{Digest, ResourceKey};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::request::EngineRequest;

/// Computes the hashes of one resource.
#[derive(Clone, Copy)]
pub(super) struct ResourceKeys<'a> {
    pub(super) urn: &'a str,
    pub(super) type_name: &'a str,
    pub(super) fields: &'a ObjectNames,
    pub(super) provider: Digest,
    pub(super) settings: Option<Digest>,
}

impl<'a> ResourceKeys<'a> {
    pub(super) fn of(request: &'a EngineRequest) -> Self {
        let provider = request.deployment.provider_progress();
        Self {
            urn: &request.subject.urn,
            type_name: &request.type_name,
            fields: request.fields(),
            provider: provider.instance,
            settings: provider.settings,
        }
    }

    /// Returns the key that identifies a stored resource within one deployment.
    pub(super) fn stored(&self, outputs: &PropertyMap) -> ResourceKey {
        self.resource_key(self.with_type(Digest::from_properties(outputs)))
    }

    /// Returns the key of an on-disk record, which omits secrets.
    ///
    /// The key also covers the inputs. Their secret marks are narrower than those of outputs, so fewer values are
    /// omitted.
    pub(super) fn record(&self, outputs: &PropertyMap, old_inputs: &PropertyMap) -> ResourceKey {
        let outputs = self.attributes(&omit_secret_properties(outputs));
        let inputs = self.attributes(&omit_secret_properties(old_inputs));
        self.resource_key(Digest::from_parts([outputs, inputs]))
    }

    pub(super) fn fingerprint(&self, outputs: &PropertyMap, inputs: &PropertyMap) -> Fingerprint {
        Fingerprint {
            settings: self.settings,
            id: self.id(outputs),
            attributes: self.attributes(outputs),
            required_inputs: self.required_inputs(inputs),
        }
    }

    /// Hashes the type and ID. An object without an ID is identified by its non-secret outputs.
    pub(super) fn id(&self, outputs: &PropertyMap) -> Digest {
        let id = self.fields.by_terraform("id").and_then(|field| outputs.get(&*field.pulumi));
        match id.and_then(|id| interpolated_text(id.plain())) {
            Some(id) => self.with_type(id),
            None => self.attributes(&omit_secret_properties(outputs)),
        }
    }

    /// Hashes the type and all properties except metadata.
    pub(super) fn attributes(&self, properties: &PropertyMap) -> Digest {
        let attributes = properties.iter().filter(|(name, _)| !name.starts_with("__"));
        self.with_type(Digest::from_properties(attributes))
    }

    /// Hashes the type and the required inputs, or the optional inputs if none is required. Lists are excluded.
    pub(super) fn required_inputs(&self, inputs: &PropertyMap) -> Digest {
        let (required, optional): (Vec<_>, Vec<_>) = inputs
            .iter()
            .filter(|(name, value)| !name.starts_with("__") && !matches!(value.plain(), PropertyValue::Array(_)))
            .partition(|(name, _)| self.fields.by_pulumi(name).is_some_and(|field| field.required));

        self.with_type(Digest::from_properties(if required.is_empty() { optional } else { required }))
    }

    /// Returns the prefix that all resource types of the provider have.
    pub(super) fn type_prefix(&self) -> &str {
        self.type_name.split('_').next().unwrap_or_default()
    }

    fn resource_key(&self, state: Digest) -> ResourceKey {
        ResourceKey { state, urn: Digest::from_parts([self.urn]), provider: self.provider }
    }

    fn with_type(&self, part: impl AsRef<[u8]>) -> Digest {
        Digest::from_parts([self.type_name.as_bytes(), part.as_ref()])
    }
}

fn omit_secret_properties(properties: &PropertyMap) -> PropertyMap {
    properties.iter().map(|(name, value)| (name.clone(), omit_secrets(value))).collect()
}

fn omit_secrets(value: &PropertyValue) -> PropertyValue {
    match value {
        PropertyValue::Array(items) => PropertyValue::Array(items.iter().map(omit_secrets).collect()),
        PropertyValue::Object(entries) => PropertyValue::Object(omit_secret_properties(entries)),
        value if value.contains_secret() => PropertyValue::Null,
        value => value.clone(),
    }
}
