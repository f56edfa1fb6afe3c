//! Interprets the addresses and metadata in a Terraform state.

use std::collections::HashSet;
use std::fmt::{self, Display};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_hosts::terraform_state::{self, StateError};
use denobridge_pulumi::state::{StateMetadata, StoredIdentity};
use serde_json::Value as Json;

use crate::address::{Address, AddressStep, InstanceKey, ModulePath};
use crate::{Error, Result};

pub(crate) const TAINTED: &str = "tainted";

pub(crate) type State = terraform_state::State<Json>;
pub(crate) type Resource = terraform_state::Resource<Json>;
pub(crate) type Instance = terraform_state::Instance<Json>;

/// Parses the output of `terraform state pull`. Without a state, this starts a new lineage.
pub(crate) fn parse_state(text: &str) -> Result<State> {
    let mut state = State::from_slice(text.as_bytes()).map_err(|error| match error {
        StateError::Invalid(error) => Error::invalid_json("the Terraform state", &error),
        StateError::UnsupportedVersion(_) => Error::new(error),
    })?;

    if state.lineage.is_empty() {
        state.lineage = crate::pulumi::random_uuid();
    }
    Ok(state)
}

/// Returns the lineage and serial, which identify a revision of the state. The text itself cannot be compared,
/// since it has no stable order.
pub(crate) fn state_revision(text: &str) -> Result<Option<(String, u64)>> {
    let state = parse_state(text)?;

    // A state that was never written has no revision, even if Terraform reports a newly generated lineage for it.
    if state.serial == 0 && state.resources.is_empty() {
        return Ok(None);
    }
    Ok(Some((state.lineage, state.serial)))
}

/// Serializes a state without the `removed` instances.
pub(crate) fn serialize_without(state: &State, removed: &HashSet<Address>) -> Result<String> {
    // Copy the state by serializing and parsing it.
    let text = serde_json::to_string(state).map_err(Error::new)?;
    let mut state = parse_state(&text)?;

    for resource in state.resources.iter_mut().filter(|resource| resource.is_managed()) {
        let mut address = parse_address(resource)?;
        resource.instances.retain(|instance| {
            address.resource.key.clone_from(&instance.index_key);
            !removed.contains(&address)
        });
    }

    serde_json::to_string(&state).map_err(Error::new)
}

/// Returns every instance of a managed resource, including deposed objects.
pub(crate) fn managed_instances(state: &State) -> Result<Vec<(Address, &Resource, &Instance)>> {
    let mut instances = Vec::new();
    for resource in state.resources.iter().filter(|resource| resource.is_managed()) {
        let mut address = parse_address(resource)?;
        for instance in &resource.instances {
            address.resource.key.clone_from(&instance.index_key);
            instances.push((address.clone(), resource, instance));
        }
    }
    Ok(instances)
}

/// Creates a managed resource without instances.
pub(crate) fn new_resource(address: &Address) -> Resource {
    Resource {
        module: address.module.to_state_string(),
        mode: "managed".to_owned(),
        type_name: address.type_name.clone(),
        name: address.resource.name.clone(),
        ..Resource::default()
    }
}

pub(crate) fn add_instance(resource: &mut Resource, mut instance: Instance, provider: &ProviderAddress) {
    // A provider with `for_each` is recorded on each instance. Any other provider is recorded once, on the
    // resource.
    if provider.key.is_some() || resource.instances.iter().any(|other| other.provider.is_some()) {
        instance.provider = Some(provider.to_string());
    } else {
        resource.provider.get_or_insert_with(|| provider.to_string());
    }
    resource.instances.push(instance);
}

pub(crate) fn instance_provider(resource: &Resource, instance: &Instance) -> Option<ProviderAddress> {
    ProviderAddress::parse(instance.provider.as_ref().or(resource.provider.as_ref())?)
}

pub(crate) fn parse_address(resource: &Resource) -> Result<Address> {
    let module = match &resource.module {
        Some(path) => {
            let (module, _) =
                ModulePath::parse_prefix(path).ok_or_else(|| Error::new(format!("invalid module address {path}")))?;
            module
        }
        None => ModulePath::default(),
    };
    Ok(Address { module, type_name: resource.type_name.clone(), resource: AddressStep::without_key(&resource.name) })
}

/// Returns the schema version, private data and identity.
pub(crate) fn instance_metadata(instance: &Instance) -> Result<StateMetadata> {
    let private = STANDARD.decode(&instance.private).map_err(|_| Error::new("its private data is not base64"))?;
    let identity =
        instance.identity.clone().map(|raw| StoredIdentity { schema_version: instance.identity_schema_version, raw });

    Ok(StateMetadata {
        schema_version: instance.schema_version,
        private: private.into(),
        private_is_secret: false,
        identity,
    })
}

pub(crate) fn new_instance(attributes: Json, metadata: StateMetadata) -> Instance {
    Instance {
        schema_version: metadata.schema_version,
        attributes: Some(attributes),
        identity_schema_version: metadata.identity.as_ref().map_or(0, |identity| identity.schema_version),
        identity: metadata.identity.map(|identity| identity.raw),
        private: STANDARD.encode(metadata.private),
        ..Instance::default()
    }
}

/// The address of a provider configuration: `module.m.provider["HOST/NAMESPACE/TYPE"].ALIAS["KEY"]`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ProviderAddress {
    pub module: ModulePath,
    pub source: String,
    pub alias: Option<String>,
    /// The instance of a block with OpenTofu's `for_each`.
    pub key: Option<InstanceKey>,
}

impl ProviderAddress {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (module, steps) = ModulePath::parse_prefix(text)?;
        let (provider, rest) = steps.split_first()?;
        let Some(InstanceKey::Name(source)) = provider.key.clone() else { return None };
        if rest.len() > 1 {
            return None;
        }

        Some(Self::new(module, source, rest.first()))
    }

    pub(crate) fn new(module: ModulePath, source: String, alias: Option<&AddressStep>) -> Self {
        Self {
            module,
            source,
            alias: alias.map(|step| step.name.clone()),
            key: alias.and_then(|step| step.key.clone()),
        }
    }

    /// Returns the text that follows the provider's name in a reference, such as `.site["eu"]`.
    pub(crate) fn alias_suffix(&self) -> String {
        let Some(alias) = &self.alias else { return String::new() };
        let step = AddressStep { name: alias.clone(), key: self.key.clone() };
        format!(".{step}")
    }

    /// Returns the name of the explicit Pulumi provider that stands for this block, or `None` for the default provider.
    pub(crate) fn pulumi_name(&self) -> Option<String> {
        let is_default = self.module.is_root() && self.alias.is_none();
        if is_default { None } else { Some(self.display_name()) }
    }

    pub(crate) fn display_name(&self) -> String {
        format!("{}{}{}", self.module, provider_type(&self.source), self.alias_suffix())
    }

    /// The inverse of [`Self::pulumi_name`].
    pub(crate) fn from_pulumi_name(name: &str, source: &str) -> Option<Self> {
        let (module, steps) = ModulePath::parse_prefix(name)?;
        let block = Self::new(module, source.to_owned(), steps.get(1));
        (block.pulumi_name()? == name).then_some(block)
    }
}

impl Display for ProviderAddress {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}provider[\"{}\"]{}", self.module, self.source, self.alias_suffix())
    }
}

/// Returns the last part of a source address.
pub(crate) fn provider_type(source: &str) -> &str {
    source.rsplit('/').next().unwrap_or(source)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_state_errors_omit_content() {
        for (text, expected) in [
            (r#"{"version": 4, "resources": [{"mode": "hunter2"#, "is truncated"),
            (r#"{"version": 4, "serial": "hunter2"}"#, "has an unknown format"),
            (r#"{"version": 5}"#, "has version 5"),
            ("{}", "has version 0"),
        ] {
            let error = parse_state(text).err().unwrap().to_string();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{error}");
        }
    }

    #[test]
    fn preserves_unknown_fields_and_exact_numbers() {
        let text = r#"{"version": 4, "later": [1.10], "resources": [{"mode": "managed", "type": "t", "name": "n",
            "instances": [{"attributes": {"n": 12345678901234567890123}, "skip_destroy": true}]}]}"#;
        let written = serde_json::to_string(&parse_state(text).unwrap()).unwrap();
        for part in [r#""later":[1.10]"#, "12345678901234567890123", r#""skip_destroy":true"#] {
            assert!(written.contains(part), "{written}");
        }
    }

    #[test]
    fn provider_addresses_round_trip() {
        for text in
            [r#"provider["h/n/aws"].west"#, r#"module.m.provider["h/n/aws"]"#, r#"provider["h/n/aws"].by_region["eu"]"#]
        {
            let block = ProviderAddress::parse(text).unwrap();
            let back = ProviderAddress::from_pulumi_name(&block.pulumi_name().unwrap(), "h/n/aws").unwrap();
            assert_eq!(back.to_string(), text);
        }
    }
}
