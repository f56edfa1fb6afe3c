//! Corrects the guesses about secrets: a name that the user chooses is public, and a variable's value is not.

use std::collections::HashMap;

use super::{Attribute, Resource};
use crate::names::{fold, is_credential, is_plain_key, is_variable};
use crate::operation::path_key;

const VALUE_SYNONYMS: [&str; 3] = ["content", "contents", "data"];

/// Corrects the guesses about the secrets of all resources.
pub(crate) fn revise_secrets(resources: &mut [Resource<'_>]) {
    // A child's reference to its parent is as secret as the parent's own ID.
    let has_public_id: HashMap<_, _> = resources
        .iter()
        .filter(|resource| resource.identity.own_part().is_some())
        .map(|resource| (path_key(resource.operations.path), resource.has_chosen_name()))
        .collect();

    for resource in resources {
        let mut names = resource.parent_names(&has_public_id);
        names.extend(resource.own_names());
        resource.reveal(&names);
        resource.hide_values();
    }
}

impl Resource<'_> {
    /// Whether the user chooses the last part of the ID, in a field that is not itself a credential such as `token`.
    fn has_chosen_name(&self) -> bool {
        let Some(part) = self.identity.own_part().filter(|part| !part.is_chosen_by_server) else { return false };

        // Beside a value, even `secret_key` only names the object.
        let name = part.field.unwrap_or(part.parameter);
        !is_credential(name) || is_plain_key(name) || self.props.iter().any(Attribute::is_value)
    }

    /// The props that name the object: its ID, and the key of a key and value pair.
    fn own_names(&self) -> Vec<String> {
        let id = self.identity.own_part().filter(|_| self.has_chosen_name());
        let mut names = Vec::from_iter(id.map(|part| part.name.clone()));

        if self.props.iter().any(|prop| fold(prop.field.name) == "value") {
            let spellings = ["key".to_owned(), format!("{}key", self.identity.noun)];
            let is_key = |name: &str| is_plain_key(name) && spellings.contains(&fold(name));

            let keys = self.props.iter().filter(|prop| !prop.is_id_part && is_key(prop.field.name));
            names.extend(keys.map(|prop| prop.name.clone()));
        }
        names
    }

    /// The props that refer to a parent by its name.
    fn parent_names(&self, has_public_id: &HashMap<String, bool>) -> Vec<String> {
        let path = self.operations.create.path;
        let parent_paths = path.match_indices('}').map(|(end, _)| path_key(&path[..=end]));
        let parents = &self.identity.parts[..self.identity.parents.len()];

        parents
            .iter()
            .zip(parent_paths)
            .filter(|(part, path)| has_public_id.get(path).copied().unwrap_or_else(|| is_plain_key(part.parameter)))
            .map(|(part, _)| part.name.clone())
            .collect()
    }

    fn reveal(&mut self, names: &[String]) {
        for part in self.identity.parts.iter_mut().filter(|part| names.contains(&part.name)) {
            part.is_suspicious = false;
        }

        for prop in self.props.iter_mut().filter(|prop| names.contains(&prop.name)) {
            prop.is_secret = false;
            prop.field.schema.mark_as_name();
        }
    }

    fn hide_values(&mut self) {
        let holds_secret_value = is_variable(&self.name) || is_credential(&self.name);

        for attribute in self.props.iter_mut().chain(&mut self.outputs) {
            attribute.is_secret |= holds_secret_value && !attribute.is_id_part && attribute.field.may_hold_value();
            attribute.field.schema.hide_secret_values();
        }

        // Some APIs accept the value under one name and return it under another.
        if holds_secret_value && self.props.iter().any(Attribute::is_value) {
            for output in &mut self.outputs {
                output.is_secret |= VALUE_SYNONYMS.contains(&fold(output.field.name).as_str());
            }
        }
    }
}

impl Attribute<'_> {
    fn is_value(&self) -> bool {
        !self.is_id_part && self.field.is_value()
    }
}
