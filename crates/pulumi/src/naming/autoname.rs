//! Auto-naming for resources whose program sets no name.
//!
//! A generated name is stable because Check receives the previous inputs. For a replacement, Check receives none, so
//! the new object gets a new name.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;

use denobridge_sdk_gen::{Field, ObjectNames};
use sha2::{Digest as _, Sha256};

use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::check_request::autonaming_options::Mode;
use crate::proto::pulumirpc::{CheckFailure, CheckRequest};
use crate::resource::Subject;

/// The maximum length of a generated name. Providers enforce any lower limit themselves.
const MAX_NAME_LENGTH: usize = 255;

/// The number of hex digits in the random suffix.
const SUFFIX_LENGTH: usize = 7;

/// The auto-naming parameters of a Check request.
#[derive(Clone, Debug, Default)]
pub(crate) struct AutonamingOptions {
    pub(crate) old_inputs: PropertyMap,
    pub(crate) old_outputs: PropertyMap,
    seed: Vec<u8>,
    mode: AutonamingMode,
}

/// The user's `pulumi:autonaming` setting.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum AutonamingMode {
    /// Not configured.
    #[default]
    Unspecified,
    /// Use this name.
    Name(String),
    /// Do not generate a name.
    Disabled,
}

impl AutonamingOptions {
    pub(crate) fn new(request: &CheckRequest, old_inputs: PropertyMap, old_outputs: PropertyMap) -> Self {
        let mode = match &request.autonaming {
            None => AutonamingMode::Unspecified,
            Some(options) => match options.mode() {
                Mode::Disable => AutonamingMode::Disabled,
                Mode::Propose | Mode::Enforce => AutonamingMode::Name(options.proposed_name.clone()),
            },
        };

        Self { old_inputs, old_outputs, seed: request.random_seed.clone(), mode }
    }

    /// Returns `true` if a new object gets a generated name.
    pub(crate) fn is_enabled(&self) -> bool {
        self.mode != AutonamingMode::Disabled
    }

    /// Returns `true` if the inputs are for an object that does not exist yet: a new resource or a replacement.
    pub(crate) fn is_new(&self) -> bool {
        self.old_inputs.is_empty() && self.old_outputs.is_empty()
    }

    /// Adds generated names to the inputs and returns the properties that received one.
    ///
    /// # Errors
    /// A name is required, but auto-naming is disabled or impossible.
    pub(crate) fn apply(
        &self,
        subject: &Subject,
        fields: &ObjectNames,
        inputs: &mut PropertyMap,
    ) -> Result<Vec<Arc<str>>, CheckFailure> {
        let mut auto_named = Vec::new();
        for field in fields.fields().filter(|field| field.is_autonamed()) {
            if inputs.get(&*field.pulumi).is_some_and(|input| !input.is_null()) {
                continue;
            }

            match self.generate_name(subject, field) {
                Ok(name) => {
                    inputs.insert(field.pulumi.to_string(), name);
                    auto_named.push(Arc::clone(&field.pulumi));
                }
                // The provider may not need a name, or may generate one itself.
                Err(_) if !field.required => {}
                Err(reason) => return Err(CheckFailure { property: field.pulumi.to_string(), reason }),
            }
        }

        Ok(auto_named)
    }

    fn generate_name(&self, subject: &Subject, field: &Field) -> Result<PropertyValue, String> {
        // Reuse the previous name, so that it stays stable across updates.
        if let Some(previous) = self.old_inputs.get(&*field.pulumi)
            && matches!(previous.plain(), PropertyValue::String(_))
        {
            return Ok(previous.clone());
        }

        // A generated name would rename or replace an existing object.
        if !self.is_new() {
            return match self.old_outputs.get(&*field.pulumi) {
                Some(current) if field.required => Ok(current.clone()),
                _ => Err("a name is required because an existing resource cannot be auto-named".to_owned()),
            };
        }

        let name = match &self.mode {
            AutonamingMode::Disabled => {
                return Err("a name is required because auto-naming is disabled by `pulumi:autonaming`".to_owned());
            }
            AutonamingMode::Name(name) => name.clone(),
            AutonamingMode::Unspecified => format!("{}-{}", subject.name, name_suffix(&self.seed, &subject.urn)),
        };

        let length = name.len();
        if length > MAX_NAME_LENGTH {
            return Err(format!(
                "a name is required because the auto-generated name is too long ({length} characters, maximum \
                 {MAX_NAME_LENGTH})"
            ));
        }

        Ok(PropertyValue::String(name))
    }
}

/// Returns `true` if the name of `resource` looks auto-generated, in which case a replacement gets a different one.
pub(crate) fn has_generated_name(resource: &str, fields: &ObjectNames, inputs: &PropertyMap) -> bool {
    let is_hex_digit = |byte: u8| byte.is_ascii_digit() || matches!(byte, b'a'..=b'f');
    let is_generated = |name: &str| {
        let suffix = name.strip_prefix(resource).and_then(|rest| rest.strip_prefix('-'));
        suffix.is_some_and(|suffix| suffix.len() == SUFFIX_LENGTH && suffix.bytes().all(is_hex_digit))
    };

    fields
        .fields()
        .filter(|field| field.is_autonamed())
        .filter_map(|field| inputs.get(&*field.pulumi))
        .any(|name| matches!(name.plain(), PropertyValue::String(name) if is_generated(name)))
}

/// Generates a name suffix from `seed`, so that a saved update plan reproduces it. An empty seed gives a random suffix.
fn name_suffix(seed: &[u8], urn: &str) -> String {
    let digest = match seed {
        [] => format!("{:016x}", RandomState::new().hash_one(urn)),
        seed => hex::encode(Sha256::new().chain_update(seed).chain_update(urn).finalize()),
    };
    digest.chars().take(SUFFIX_LENGTH).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suffix_is_deterministic_with_seed() {
        assert_eq!(name_suffix(b"seed", "urn:a"), name_suffix(b"seed", "urn:a"));
        assert_ne!(name_suffix(b"seed", "urn:a"), name_suffix(b"seed", "urn:b"));
        assert_ne!(name_suffix(b"seed", "urn:a"), name_suffix(b"other", "urn:a"));
        assert_eq!(name_suffix(&[], "urn:a").len(), SUFFIX_LENGTH);
    }
}
