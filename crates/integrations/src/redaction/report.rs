//! Redacts an event for a report, which outlives the run and makes no decision.

use denobridge_core::cty::Path;
use denobridge_core::mask::MASK;
use serde_json::{Map, Value as Json};

use super::lookup::{SecretLookup, unique_name};
use super::secrets::SecrecyLevel;
use super::{KnownSecrets, View, path_text};

/// The fields of an event that hold attribute values.
pub(super) const STATE_FIELDS: [&str; 5] = ["prior_state", "proposed_state", "planned_state", "new_state", "config"];

/// Masks the values that integrations may see, but that equal or contain a part of another resource's secret.
pub(crate) fn for_report(mut event: Json, view: &View<'_>, known: &KnownSecrets) -> Json {
    let known = known.lookup();
    let mut masker = PartMasker { known: &known, level: view.min_hidden_level(), paths: Vec::new() };

    for field in STATE_FIELDS {
        let Some(state) = event.get_mut(field) else { continue };
        masker.mask(state, &Path::root());

        let masked = std::mem::take(&mut masker.paths);
        if let Some(paths) = masker.mask_paths(&mut event, "redacted", field) {
            paths.extend(masked.into_iter().map(Json::from));
        }
        masker.mask_paths(&mut event, "unknown", field);
    }

    // As in events, the ID and the identity hold no secret in any view.
    masker.level = SecrecyLevel::Full;
    if let Some(identity) = event.pointer_mut("/resource/identity") {
        masker.mask(identity, &Path::root());
    }
    if let Some(id) = event.pointer_mut("/resource/id")
        && id.as_str().is_some_and(|id| known.contains_secret(id, masker.level))
    {
        *id = Json::Null;
    }

    event
}

struct PartMasker<'k> {
    known: &'k SecretLookup<'k>,
    level: SecrecyLevel,
    /// The paths of the masked values.
    paths: Vec<String>,
}

impl PartMasker<'_> {
    fn mask(&mut self, value: &mut Json, path: &Path) {
        let is_secret = match value {
            Json::String(text) => text != MASK && self.known.contains_secret(text, self.level),
            Json::Number(number) => self.known.is_secret(&number.to_string(), self.level),
            _ => false,
        };

        match value {
            _ if is_secret => {
                *value = MASK.into();
                self.paths.push(path_text(path));
            }
            Json::Array(items) => {
                for (index, item) in (0..).zip(items) {
                    self.mask(item, &path.clone().index(index));
                }
            }
            Json::Object(fields) => *fields = self.mask_fields(std::mem::take(fields), path),
            _ => {}
        }
    }

    fn mask_fields(&mut self, fields: Map<String, Json>, path: &Path) -> Map<String, Json> {
        let mut masked = Map::new();
        for (name, mut field) in fields {
            let name = unique_name(&masked, self.mask_name(name));
            self.mask(&mut field, &path.clone().attribute(name.as_str()));
            masked.insert(name, field);
        }
        masked
    }

    /// Masks the keys in the `redacted` or `unknown` paths of a state, and returns the paths.
    fn mask_paths<'e>(&self, event: &'e mut Json, list: &str, field: &str) -> Option<&'e mut Vec<Json>> {
        let paths = event.get_mut(list)?.get_mut(field)?.as_array_mut()?;
        for path in paths.iter_mut() {
            if let Json::String(text) = path {
                *text = self.mask_name(std::mem::take(text));
            }
        }
        Some(paths)
    }

    fn mask_name(&self, name: String) -> String {
        // A full store matches every name, but then the event has no values and lists only attribute names.
        let is_secret = !self.known.is_full() && self.known.contains_secret(&name, self.level);
        if is_secret { self.known.scrub_name(&name).into_owned() } else { name }
    }
}
