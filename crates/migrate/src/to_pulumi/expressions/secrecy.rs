//! Decides which values are encrypted although neither the schema nor the state marks them.
//!
//! A frozen value has the [`Exposure`] of its inputs, provided that they account for the stored value and that it does
//! not look like a credential.

use denobridge_pulumi::property_value::{PropertyMap, PropertyValue, json};
use denobridge_sdk_gen::Shape;

use super::{ExpressionBuilder, InputPath};
use crate::credentials::{can_be_credential, find_in_text, has_secret_suffix, is_credential_label, is_pair_value};
use crate::program::{Accessor, Expression, FileFunction, OutputReference};
use crate::terraform::evaluation::{Exposure, Form, Inputs, KeyAccess, MapKeys, Read, SourceKind, Term};
use crate::terraform::origins::Selector;
use crate::to_pulumi::matching::agrees;
use crate::to_pulumi::released_keys::KeyLayout;

/// The maximum length of a punctuation-only separator, which is never treated as a secret.
const MAX_PUNCTUATION: usize = 3;

impl ExpressionBuilder<'_> {
    /// Decides where the frozen `value` of `term` may be written.
    pub(super) fn exposure(&self, term: &Term, value: &PropertyValue, shape: &Shape, at: &InputPath) -> Exposure {
        let inputs = term.inputs();
        let text = match value {
            PropertyValue::Null | PropertyValue::Unknown => return Exposure::Code,
            // The resource's name already shows its instance keys.
            PropertyValue::String(text) if self.owner.instance_keys.contains(text) => return Exposure::Code,
            PropertyValue::Bool(_) => return self.trivial_exposure(term, &inputs),
            PropertyValue::String(text) if is_separator(text) => return self.trivial_exposure(term, &inputs),
            PropertyValue::String(text) => text.as_str(),
            _ => "",
        };

        // Without a block, there is no origin to go by.
        let has_no_origin = term.is_unknown() && term.origin.is_none() && inputs.names.is_empty();
        let is_data = inputs.exposure != Exposure::Code;
        let has_secret_name = matches!(at.selectors.last(), Some(Selector::Name(name)) if has_secret_suffix(name));
        let is_named = (at.is_credential || (is_data && has_secret_name)) && can_be_credential(text);
        if (is_data || has_no_origin) && (is_named || !find_in_text(text).is_empty()) {
            return Exposure::Private;
        }

        // A frozen variable is as secret as its key would have been.
        if matches!(&term.form, Form::Read(read) if read.path.is_empty())
            && inputs.variable_parts().any(|(name, _)| self.modes.secret.contains(name))
        {
            return Exposure::Private;
        }

        if let Some(exposure) = self.variable_exposure(&inputs, value) {
            return exposure;
        }

        // The last apply may have had other inputs. Without a value to compare, a plan must rule that out.
        let is_explained = if term.is_null() || term.value().is_none() {
            let is_confirmed = self.owner.is_confirmed && !self.owner.ignored.contains(&at.property);
            is_confirmed || !inputs.may_be_outdated()
        } else {
            agrees(term, Some(value), shape)
        };
        if is_explained { inputs.exposure } else { Exposure::Private }
    }

    /// Returns the exposure of a boolean or a separator, which only needs a key if another workspace can change it.
    fn trivial_exposure(&self, term: &Term, inputs: &Inputs) -> Exposure {
        let can_differ = !matches!(term.form, Form::Constant(_)) && self.differs_by_workspace(inputs.variable_parts());
        if can_differ { inputs.exposure } else { Exposure::Code }
    }

    /// Returns `true` if another workspace can give a map other keys, as in `merge(var.tags, { ... })`.
    pub(super) fn has_workspace_keys(&self, term: &Term) -> bool {
        match term.form {
            Form::Map(_) => self.differs_by_workspace(term.structure.variable_uses()),
            _ => self.differs_by_workspace(term.inputs().variable_uses()),
        }
    }

    pub(super) fn differs_by_workspace<'i>(&self, uses: impl Iterator<Item = (&'i String, &'i [Selector])>) -> bool {
        let mut variables = uses.filter_map(|(name, _)| self.source.evaluation.variables.get(name));
        self.layout != KeyLayout::Parts && variables.any(|variable| variable.is_per_workspace)
    }

    /// Returns the exposure of a value if the current values of its variables decide it.
    fn variable_exposure(&self, inputs: &Inputs, value: &PropertyValue) -> Option<Exposure> {
        if inputs.exposure == Exposure::Code {
            return None;
        }
        if inputs.is_secret {
            return Some(Exposure::Private);
        }

        let encoded = json::encode_value(value);
        let mut uses_secret = false;
        for (name, path) in inputs.variable_parts() {
            let Some(variable) = self.source.evaluation.variables.get(name) else { continue };

            // A value that arrives unchanged has no text from the other inputs.
            if variable.has_plain_value(path, &encoded) {
                return Some(variable.exposure);
            }
            uses_secret |= variable.value_at(path).is_some_and(|part| self.secrets.is_in_json(part, variable.exposure));
        }
        uses_secret.then_some(Exposure::Private)
    }

    /// Returns `true` if the program must not spell out the keys of a stored map.
    pub(super) fn has_private_keys(&self, term: &Term, map: &PropertyValue, shape: &Shape, at: &InputPath) -> bool {
        let (keys, access) = match &term.form {
            Form::Map(_) => (MapKeys::Computed, KeyAccess::Given(term.structure.exposure)),
            Form::Read(read) => match &read.source.kind {
                SourceKind::Data(address) if !self.data_sources.contains_key(address) => {
                    (MapKeys::Private, KeyAccess::Listed)
                }
                _ => (read.source.keys, KeyAccess::Listed),
            },
            _ => return !MapKeys::Computed.are_readable(KeyAccess::Given(self.exposure(term, map, shape, at))),
        };

        // A key that only the state has comes from other variables than the current ones.
        let known = term.entries().unwrap_or_default();
        let has_other_keys =
            matches!(map, PropertyValue::Object(map) if map.keys().any(|key| !known.contains_key(key)));
        !keys.are_readable(access) || has_other_keys
    }

    /// Returns `true` if a variable's value, or the place where it is used, suggests a credential.
    pub(super) fn is_credential(&self, name: &str, read: &Read, at: &InputPath) -> bool {
        let Some(variable) = self.source.evaluation.variables.get(name) else { return false };

        let is_named = at.is_credential && read.value().and_then(|value| value.as_str()).is_some_and(can_be_credential);
        (is_named && variable.is_external) || !variable.credentials.is_empty()
    }

    /// Returns `true` if Pulumi treats the result of an expression as secret.
    pub(in crate::to_pulumi) fn is_secret_result(&self, expression: &Expression) -> bool {
        expression.contains(&|part| match part {
            Expression::Secret(_) => true,
            Expression::Identifier(name) | Expression::Result(OutputReference { resource: name, .. }) => {
                self.secret_results.contains(name)
            }
            Expression::Output(OutputReference { resource, path, .. }) => match path.first() {
                Some(Accessor::Property(name)) => self.secret_results.contains(&format!("{resource}.{name}")),
                _ => false,
            },
            _ => false,
        })
    }

    /// Records which outputs of a resource are secret. A secret input also makes the output of the same name secret.
    pub(in crate::to_pulumi) fn add_secret_outputs(&mut self, index: usize, inputs: &PropertyMap) {
        for (name, value) in inputs.iter().chain(&self.resources[index].pulumi.outputs) {
            if value.contains_secret() {
                self.secret_results.insert(format!("{}.{name}", self.names[index]));
            }
        }
    }

    /// Marks a value for the state, if the program will pass it as a secret.
    pub(super) fn mark_if_secret(&self, value: &mut PropertyValue, expression: &Expression) {
        if !value.contains_secret() && !value.contains_unknown() && self.is_secret_result(expression) {
            *value = value.clone().into_secret();
        }
    }
}

/// Returns `true` if a term has the content of a file that is uncommitted or looks like a credential.
pub(super) fn has_private_file(term: &Term) -> bool {
    match &term.form {
        Form::File(FileFunction::Base64Sha256 | FileFunction::Sha256 | FileFunction::Md5, ..) => false,
        Form::File(..) => term.frozen.exposure == Exposure::Private,
        _ => term.children().into_iter().any(has_private_file),
    }
}

pub(super) fn is_separator(text: &str) -> bool {
    text.len() <= MAX_PUNCTUATION && !text.contains(char::is_alphanumeric)
}

/// Returns `true` if `field` is the value in a pair such as `{ name = "API_TOKEN", value = "..." }`.
pub(super) fn is_labeled_credential(field: &str, siblings: &PropertyMap) -> bool {
    is_pair_value(field)
        && siblings.iter().any(|(name, label)| match label.plain() {
            PropertyValue::String(label) => is_credential_label(name, Some(label)),
            _ => false,
        })
}
