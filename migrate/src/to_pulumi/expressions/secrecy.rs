//! Decides which values are encrypted although neither the schema nor the state marks them.
//!
//! A frozen value is only written into the program if the Terraform code accounts for it. The single guess concerns the
//! variables that a file sets, which become plaintext keys unless they look like credentials.

use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_sdk_gen::Shape;

use super::{ExpressionBuilder, InputPath};
use crate::credentials::{can_be_credential, find_in_text, is_credential_label, is_pair_value};
use crate::program::{Accessor, Expression, OutputReference};
use crate::terraform::evaluation::{Form, Read, SourceKind, Term};
use crate::to_pulumi::matching::agrees;

/// The maximum length of a punctuation-only separator, which is never treated as a secret.
const MAX_PUNCTUATION: usize = 3;

impl ExpressionBuilder<'_> {
    /// Returns `true` if `value` may have text that the Terraform code does not spell out.
    pub(super) fn is_outside_code(&self, term: &Term, value: &PropertyValue, shape: &Shape, at: &InputPath) -> bool {
        match value {
            PropertyValue::Null | PropertyValue::Bool(_) | PropertyValue::Unknown => return false,
            // The resource's name already shows its instance keys.
            PropertyValue::String(text) if is_separator(text) || self.owner.instance_keys.contains(text) => {
                return false;
            }
            _ => {}
        }

        let inputs = term.inputs();
        if inputs.is_external {
            return true;
        }

        // Without a block, there is no origin to go by.
        if term.is_unknown() && term.origin.is_none() && inputs.names.is_empty() {
            let PropertyValue::String(text) = value else { return false };
            return (at.is_credential && can_be_credential(text)) || !find_in_text(text).is_empty();
        }

        // The last apply may have overridden a default. Without a value to compare, a plan must rule that out.
        if term.is_null() || term.value().is_none() {
            let is_confirmed = self.owner.is_confirmed && !self.owner.ignored.contains(&at.property);
            return inputs.is_uncertain && !is_confirmed;
        }
        !agrees(term, Some(value), shape)
    }

    /// Returns `true` if the keys of a map are data from outside the Terraform code, rather than names.
    pub(super) fn has_external_keys(&self, term: &Term, map: &PropertyValue, shape: &Shape, at: &InputPath) -> bool {
        let is_readable = match &term.form {
            Form::Map(_) => !term.structure.is_external,
            Form::Read(read) => match &read.source.kind {
                SourceKind::Data(address) => self.data_sources.contains_key(address),
                _ => read.source.has_readable_keys,
            },
            _ => return self.is_outside_code(term, map, shape, at),
        };

        // A key that only the state has comes from other variables than the current ones.
        let known = term.entries().unwrap_or_default();
        let has_other_keys =
            matches!(map, PropertyValue::Object(map) if map.keys().any(|key| !known.contains_key(key)));
        !is_readable || has_other_keys
    }

    /// Returns `true` if a variable's value, or the place where it is used, suggests a credential.
    pub(super) fn is_credential(&self, name: &str, read: &Read, at: &InputPath) -> bool {
        let Some(variable) = self.source.evaluation.variables.get(name) else { return false };

        let is_named = at.is_credential && read.value().and_then(|value| value.as_str()).is_some_and(can_be_credential);
        let overlaps = |path: &Vec<_>| path.starts_with(&read.path) || read.path.starts_with(path);
        (is_named && read.source.inputs.is_external) || variable.credentials.iter().any(overlaps)
    }

    /// Returns `true` if a term reads a variable's map in which only some entries look like credentials.
    pub(super) fn has_credential_entry(&self, term: &Term) -> bool {
        let Form::Read(read) = &term.form else { return false };
        let SourceKind::Variable(name) = &read.source.kind else { return false };
        let Some(variable) = self.source.evaluation.variables.get(name) else { return false };

        let is_inside = |path: &Vec<_>| path.len() > read.path.len() && path.starts_with(&read.path);
        let is_plain_map = !variable.is_from_environment && read.value().is_some_and(|value| value.is_object());
        is_plain_map && variable.credentials.iter().any(is_inside) && !term.inputs().is_secret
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
