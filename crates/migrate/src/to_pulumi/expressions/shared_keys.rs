//! Stores each frozen value of the source in one configuration key, however many arguments use it.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use denobridge_pulumi::property_value::{PropertyValue, json};
use denobridge_sdk_gen::{Field, Shape};

use super::parts::FrozenPart;
use super::reads::is_digits_of;
use super::{ConfigKey, ExpressionBuilder, InputPath, variable_words};
use crate::names::kebab_case;
use crate::program::Expression;
use crate::report::redact_input;
use crate::terraform::evaluation::{Inputs, SourcePath, Term, Use};
use crate::to_pulumi::released_keys::KeyLayout;
use crate::to_pulumi::variables::field_shape;

/// The reason why two frozen parts with equal values are the same value.
#[derive(Clone, PartialEq)]
pub(super) enum PartSource {
    Copied(SourcePath),
    /// One expression computes both parts from the same inputs.
    Computed {
        expression: String,
        names: BTreeSet<Arc<str>>,
        uses: HashSet<Arc<Use>>,
    },
}

impl PartSource {
    pub(super) fn path(&self) -> Option<&SourcePath> {
        if let Self::Copied(path) = self { Some(path) } else { None }
    }
}

impl ExpressionBuilder<'_> {
    pub(super) fn part_source(&self, term: &Term) -> Option<PartSource> {
        let inputs = term.inputs();
        if let Some(path) = term.source_path().filter(|path| !self.is_chosen_by_workspace(path, &inputs)) {
            return Some(PartSource::Copied(path));
        }

        let expression = term.origin.as_ref()?.source.clone();
        let Inputs { names, uses, .. } = inputs;
        (!names.is_empty()).then_some(PartSource::Computed { expression, names, uses })
    }

    /// Returns `true` if another workspace can choose another value than `path`, as in `var.passwords[var.stage]`.
    fn is_chosen_by_workspace(&self, path: &SourcePath, inputs: &Inputs) -> bool {
        let choices = inputs.variable_parts().filter(|(name, used)| !path.overlaps(name, used));
        inputs.names.contains("terraform.workspace") || self.differs_by_workspace(choices)
    }

    /// Returns `true` if a variable has this list or map, or decides its length in each workspace.
    pub(super) fn is_source_collection(&self, term: &Term) -> bool {
        let is_in_variable = term.source_path().is_some_and(|path| path.variable_name().is_some());
        is_in_variable || self.differs_by_workspace(term.shape_inputs().variable_uses())
    }

    /// Returns the expression that reads `part`, and adds its key on first use.
    pub(super) fn read_shared_key(&mut self, part: &FrozenPart) -> Expression {
        // Terraform converts a number for a string argument, and so can the program.
        let path = part.shared.as_ref().and_then(PartSource::path);
        let original = path.and_then(|path| path.select(self.source.evaluation.root_value(path)));
        let number = original.filter(|original| is_digits_of(original, &part.value)).cloned();
        let number = number.and_then(|number| json::decode_value(number).ok());

        let value = number.as_ref().unwrap_or(&part.value);
        let shared = part.shared.clone().map(|source| (source, value.clone()));
        let known = self.configuration.entries.iter().position(|key| shared.is_some() && key.shared == shared);
        let position = known.unwrap_or_else(|| match path {
            Some(path) => self.add_source_key(path, value),
            None => self.add_frozen_key(value, std::slice::from_ref(part), &part.at),
        });

        let key = &mut self.configuration.entries[position];
        key.shared = shared;
        key.variable.sources.extend(part.sources.iter().cloned());
        key.variable.is_credential |= part.at.is_secret;

        let read = Expression::Identifier(key.identifier.clone());
        if part.is_encrypted || key.variable.is_credential {
            self.encrypt_key(position);
        }
        if number.is_some() { Expression::Digits(Box::new(read)) } else { read }
    }

    /// Returns the key of an explicit provider's setting. A scalar from the source shares the key of its other uses.
    pub(super) fn setting_key(
        &mut self,
        field: &Field,
        value: &PropertyValue,
        at: &InputPath,
        is_encrypted: bool,
    ) -> &mut ConfigKey {
        let plain = value.without_secrets();
        let is_scalar = matches!(plain, PropertyValue::String(_) | PropertyValue::Number(_));

        let term = self.owner.settings.as_ref().map(|settings| settings.attribute(&field.terraform));
        let term = term.filter(|term| {
            is_scalar && term.value().and_then(|json| json::decode_value(json).ok()).as_ref() == Some(&plain)
        });
        let source = term.and_then(|term| self.part_source(&term)).filter(|_| self.layout == KeyLayout::Sources);
        let Some(PartSource::Copied(path)) = source else {
            return self.extract_to_config(value, field_shape(field), at, is_encrypted);
        };

        let shared = Some((PartSource::Copied(path.clone()), plain.clone()));
        let known = self.configuration.entries.iter().position(|key| key.shared == shared);
        let position = known.unwrap_or_else(|| self.add_source_key(&path, &plain));

        let key = &mut self.configuration.entries[position];
        key.shared = shared;
        key.variable.is_provider_setting = true;
        key.variable.is_credential |= value.contains_secret();

        if is_encrypted || key.variable.is_credential {
            self.encrypt_key(position);
        }
        &mut self.configuration.entries[position]
    }

    fn add_source_key(&mut self, path: &SourcePath, value: &PropertyValue) -> usize {
        let reference = path.describe(self.source.evaluation.root_value(path), &self.instance_keys);
        let reference = redact_input(&reference, &self.secrets.parts);

        let name = reference.strip_prefix("var.").unwrap_or(&reference);

        // A key with the variable's own name would suggest that changing it also changes the computed uses.
        let is_variable = path.is_whole() && path.variable_name().is_some();
        let words = if is_variable { format!("{name} copy") } else { variable_words(name) };
        let key = self.configuration.names.allocate(&kebab_case(&words));

        self.add_key(key, &words, value, &Shape::Dynamic, format!("frozen from {reference}"))
    }
}
