//! Imports and reads each object, and finds a configuration whose plan does not replace it.

use std::collections::HashMap;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_pulumi::conversion::{ImportKey, ResourceConverter, TerraformObject, Verification};
use tokio::sync::OnceCell;
use unicode_normalization::UnicodeNormalization;

use super::fingerprint::{Fingerprint, FingerprintIndex};
use super::import_id::{IdFormats, IdPolicy};
use super::managed::ManagedObjects;
use super::provider::Provider;
use super::report::{ImportReport, key_text};
use super::secrets::find_in_import_id;
use super::{Candidate, VerifiedObject, root_address, text_attribute};
use crate::console::Console;
use crate::portability::any_nested;
use crate::{Error, Result};

/// A cache of the provider's default values for each type.
pub(super) struct Defaults(HashMap<Arc<str>, OnceCell<Value>>);

impl Defaults {
    /// Plans a minimal configuration that does not set the `omitted` attributes.
    pub(super) async fn verify(
        &self,
        resource: &ResourceConverter,
        state: &TerraformObject,
        omitted: &[Arc<str>],
    ) -> Result<Verification> {
        // Verification also works without defaults. A failed lookup is not cached, so the next object retries it.
        let find = async || resource.defaults(&state.value).await.ok_or(());
        let defaults = self.0[resource.type_name()].get_or_try_init(find).await.ok();
        Ok(resource.verify(state, defaults, omitted).await?)
    }
}

enum Outcome {
    Verified(Box<Attempt>),
    /// The resource that manages the object.
    Managed(String),
    /// The secret that the import ID contains.
    SecretId(String),
}

/// The result of an import with one key.
struct Attempt {
    key: ImportKey,
    state: TerraformObject,
    verification: Result<Verification>,
}

impl Attempt {
    /// Ranks the attempt by whether its plan replaces the object, then by its number of changes. Lower is better.
    fn cost(&self) -> (bool, usize) {
        match &self.verification {
            Ok(verification) => (verification.replaces, verification.changes.len()),
            Err(_) => (true, usize::MAX),
        }
    }
}

struct Verifier<'a> {
    managed: &'a ManagedObjects,
    defaults: &'a Defaults,
    id_policy: IdPolicy,
    id_formats: IdFormats,
}

/// Returns the objects that can be imported, without names. Reports the others.
pub(super) async fn run(
    provider: &mut Provider<'_>,
    candidates: Vec<Candidate>,
    managed: &ManagedObjects,
    id_policy: IdPolicy,
    report: &mut ImportReport,
    console: &mut Console,
) -> Result<(Vec<VerifiedObject>, Defaults)> {
    let defaults =
        Defaults(candidates.iter().map(|candidate| (Arc::clone(&candidate.type_name), OnceCell::new())).collect());
    let verifier = Verifier { managed, defaults: &defaults, id_policy, id_formats: IdFormats::default() };
    let verify = async |provider: &Provider<'_>, candidate: &Candidate| verifier.verify(provider, candidate).await;
    let outcomes = provider.run_all(&candidates, ("Verified", "objects"), console, verify).await?;

    let mut resources = Vec::new();
    // Maps each accepted object to whether the user explicitly specified it.
    let mut seen = FingerprintIndex::<bool>::default();
    for (candidate, outcome) in candidates.into_iter().zip(outcomes) {
        match outcome {
            Ok(Outcome::Managed(owner)) => report.add_managed(&candidate, &owner),
            Ok(Outcome::SecretId(secret)) => {
                console.secrets.add_text(&secret);
                report.add_left_out(&candidate, "its import ID contains a secret");
            }
            Ok(Outcome::Verified(attempt)) => {
                let Attempt { key, state, verification } = *attempt;
                let verification = verification?;

                // Skip duplicates. It is normal for a list to repeat an object from `--ids`, so that case is not
                // reported.
                let fingerprint = Fingerprint::from_object(provider.converter(), &candidate.type_name, &state);
                if let Some(&was_explicit) = seen.get(&fingerprint) {
                    if candidate.is_explicit || !was_explicit {
                        report.add_left_out(&candidate, "another object of this import has the same identity or `id`");
                    }
                    continue;
                }
                seen.insert(fingerprint, candidate.is_explicit);

                // `naming::assign` fills in the name later.
                let address = root_address(&candidate.type_name, "");
                resources.push(VerifiedObject {
                    candidate,
                    address,
                    key,
                    state,
                    verification,
                    is_cloud_default: false,
                });
            }
            Err(reason) => report.add_left_out(&candidate, reason),
        }
    }

    Ok((resources, defaults))
}

impl Verifier<'_> {
    async fn verify(&self, provider: &Provider<'_>, candidate: &Candidate) -> Result<Outcome> {
        let Candidate { type_name, key, .. } = candidate;
        let converter = provider.converter();
        let find_owner = |fingerprint: &Fingerprint, state: Option<&TerraformObject>| {
            let id = state.and_then(|state| text_attribute(&state.value, "id"));
            self.managed.find_owner(type_name, fingerprint, id).map(|owner| Outcome::Managed(owner.to_owned()))
        };

        // An ID has no region or account, so only an identity is enough to skip the read.
        if matches!(key, ImportKey::Identity(_))
            && let Some(managed) = find_owner(&Fingerprint::from_key(converter, type_name, key), None)
        {
            return Ok(managed);
        }

        let resource = converter.resource_type(type_name)?;
        let (key, state) = import_first(&resource, key).await?;
        if let Some(secret) = find_in_import_id(&key, resource.block()?, &state.value) {
            return Ok(Outcome::SecretId(secret));
        }

        let fingerprint = Fingerprint::from_object(converter, type_name, &state);
        if let Some(managed) = find_owner(&fingerprint, Some(&state)) {
            return Ok(managed);
        }

        let mut best = Attempt { verification: self.defaults.verify(&resource, &state, &[]).await, key, state };
        let is_clean_plan = best.verification.as_ref().is_ok_and(|plan| !plan.replaces && plan.changes.is_empty());

        // Also try to import by ID if the policy calls for IDs, or if the identity did not give a clean plan.
        if let ImportKey::Identity(identity) = &best.key
            && (self.id_policy != IdPolicy::Fallback || !is_clean_plan)
        {
            // A guessed ID counts only if it imports the same object as the identity.
            let import = async |id: &str| {
                let state = resource.import(&ImportKey::Id(id.to_owned())).await.ok()??;
                Fingerprint::from_object(converter, type_name, &state).matches(&fingerprint).then_some(state)
            };

            let state = &best.state.value;
            let imported_by_id = match (self.id_policy, text_attribute(state, "id")) {
                (IdPolicy::Required, _) => Some(self.id_formats.find(&resource, identity, state, import).await?),
                (IdPolicy::Preferred, _) => self.id_formats.find(&resource, identity, state, import).await.ok(),
                (IdPolicy::Fallback, Some(id)) => import(id).await.map(|state| (id.to_owned(), state)),
                (IdPolicy::Fallback, None) => None,
            };

            if let Some((id, state)) = imported_by_id {
                // The same state gives the same plan, so skip the second verification.
                let verification = if same_value(&state.value, &best.state.value) {
                    best.verification.clone()
                } else {
                    self.defaults.verify(&resource, &state, &[]).await
                };
                let other = Attempt { key: ImportKey::Id(id), state, verification };

                // Unless an ID is required, the cleaner plan wins and the policy breaks a tie.
                let is_better = match self.id_policy {
                    IdPolicy::Required => true,
                    IdPolicy::Preferred => other.cost() <= best.cost(),
                    IdPolicy::Fallback => other.cost() < best.cost(),
                };
                if is_better {
                    best = other;
                }
            }
        }

        // Reject the object if applying the generated code could damage it.
        let Verification { replaces, changes, config, rejected, ignored, .. } =
            best.verification.as_ref().map_err(Error::clone)?;
        if *replaces {
            return Err(Error::new(format!("the first plan would replace it, because of {}", changes.join(", "))));
        }

        let binary = binary_attributes(config);
        if !binary.is_empty() {
            let names = binary.join("`, `");
            return Err(Error::new(format!("`{names}` is not valid UTF-8, so an update would corrupt it")));
        }

        // Without the rejected name, the code would describe a different object.
        if rejected.iter().any(|name| is_id(&best.state.value, name)) {
            return Err(Error::new("the provider rejects the name that it read, which may be reserved or misspelled"));
        }
        if rejected.iter().any(|name| changes.contains(name)) {
            let names = rejected.join("`, `");
            return Err(Error::new(format!(
                "the first plan would remove a value in `{names}` that the provider rejects"
            )));
        }

        if !changes.is_empty() && ignored.iter().any(|argument| argument.is_secret) {
            let names = changes.join(", ");
            return Err(Error::new(format!(
                "the first plan would update {names}, which may erase an unreadable secret"
            )));
        }

        Ok(Outcome::Verified(Box::new(best)))
    }
}

/// Returns the attributes that contained binary data, which decoding has turned into replacement characters.
fn binary_attributes(config: &Value) -> Vec<&str> {
    let is_damaged = |part: &Value| part.as_str().is_some_and(|text| text.contains(char::REPLACEMENT_CHARACTER));
    config
        .as_entries()
        .into_iter()
        .flatten()
        .filter(|(_, value)| any_nested(value, &is_damaged))
        .map(|(name, _)| &**name)
        .collect()
}

fn is_id(state: &Value, attribute: &str) -> bool {
    text_attribute(state, attribute).is_some_and(|text| text_attribute(state, "id") == Some(text))
}

/// Imports an object by `key`. If that fails for an identity that only contains an `id`, retries with that ID.
async fn import_first(resource: &ResourceConverter, key: &ImportKey) -> Result<(ImportKey, TerraformObject)> {
    let result = resource.import(key).await;
    if result.is_err()
        && let ImportKey::Identity(fields) = key
        && fields.len() == 1
        && let Some(id) = fields.get("id").and_then(|id| id.as_str())
    {
        let key = ImportKey::Id(id.to_owned());
        if let Ok(Some(state)) = resource.import(&key).await {
            return Ok((key, state));
        }
    }

    match result? {
        Some(state) => Ok((key.clone(), state)),
        None if has_accent(&key_text(key)) => Err(Error::new(
            "the provider finds no such object; denobridge converts names to Unicode NFC, as Terraform does, \
             so rename the object if its stored name has a decomposed accent",
        )),
        None => Err(Error::new("the provider finds no such object")),
    }
}

/// Returns `true` if `text` has both a composed and a decomposed spelling.
fn has_accent(text: &str) -> bool {
    !text.nfc().eq(text.nfd())
}
