//! Stores the frozen parts of an argument. A part that repeats a value of the source gets a
//! [shared key](super::shared_keys). The others get one key, or two if only some of them are encrypted.
//!
//! While an argument is converted, a placeholder stands for each part.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_sdk_gen::Shape;

use super::secrecy::is_separator;
use super::shared_keys::PartSource;
use super::{ExpressionBuilder, InputPath};
use crate::names::camel_case;
use crate::program::{Accessor, Expression, OutputReference, is_identifier};
use crate::report::redact_input;
use crate::terraform::evaluation::Term;
use crate::terraform::origins::Selector;
use crate::to_pulumi::released_keys::KeyLayout;

pub(in crate::to_pulumi) struct FrozenPart {
    placeholder: String,
    pub(super) value: PropertyValue,
    pub(super) at: InputPath,
    /// The names of the inputs that the value was computed from.
    pub(super) sources: BTreeSet<Arc<str>>,
    pub(super) shared: Option<PartSource>,
    pub(super) is_encrypted: bool,
}

impl FrozenPart {
    /// Returns the part's name in a shared key, such as `host2`.
    fn field_name(&self, number: usize, layout: KeyLayout) -> String {
        let spell = |name: &str| {
            let is_capitalized = layout != KeyLayout::Parts && !name.contains(char::is_lowercase);
            if is_capitalized { camel_case(&name.to_lowercase()) } else { camel_case(name) }
        };
        let name = self.at.selectors.iter().skip(1).rev().find_map(|step| match step {
            Selector::Name(name) => Some(spell(name)).filter(|name| is_identifier(name)),
            _ => None,
        });

        let stem = name.as_deref().unwrap_or("part").trim_end_matches(|last: char| last.is_ascii_digit());
        format!("{stem}{number}")
    }

    /// Returns `true` if the part's key is named after a value of the source.
    fn is_named(&self) -> bool {
        self.shared.as_ref().is_some_and(|source| source.path().is_some()) && self.can_stand_alone()
    }

    /// Returns `false` for a plaintext value with a leading line break, which Pulumi only keeps inside JSON.
    fn can_stand_alone(&self) -> bool {
        self.is_encrypted || !matches!(&self.value, PropertyValue::String(text) if text.starts_with('\n'))
    }
}

impl ExpressionBuilder<'_> {
    /// Adds a part to the current argument, and returns its placeholder.
    pub(super) fn add_part(
        &mut self,
        term: &Term,
        value: &PropertyValue,
        sources: BTreeSet<Arc<str>>,
        at: &InputPath,
        is_encrypted: bool,
    ) -> Expression {
        // No identifier contains a space.
        let kind = if is_encrypted { "encrypted" } else { "plaintext" };
        let placeholder = format!("{kind} {}", self.owner.parts.len());
        if is_encrypted {
            self.secret_results.insert(placeholder.clone());
        }

        let expression = Expression::Identifier(placeholder.clone());
        let value = value.without_secrets();
        let shared = self.part_source(term).filter(|_| self.layout == KeyLayout::Sources);
        self.owner.parts.push(FrozenPart { placeholder, value, at: at.clone(), sources, shared, is_encrypted });
        expression
    }

    /// Turns a list, map or template into a single part, if it consists of parts that would share a key.
    pub(super) fn join_parts(
        &mut self,
        term: &Term,
        expression: Expression,
        value: &mut PropertyValue,
        at: &InputPath,
    ) -> Expression {
        let mut children: Vec<_> = match &expression {
            Expression::Template(items) => items.iter().collect(),
            // The languages encode a collection from the configuration differently.
            _ if at.is_encoded => return expression,
            Expression::List(items) => items.iter().collect(),
            Expression::Map(entries) => entries.iter().map(|(_, entry)| entry).collect(),
            _ => return expression,
        };
        children.retain(|child| !matches!(child, Expression::String(text) if is_separator(text)));

        // A list's key also holds its literals, unless that would encrypt them.
        let is_list = matches!(expression, Expression::List(_));
        if is_list && !self.is_secret_result(&expression) {
            children.retain(|child| match child {
                Expression::String(text) => self.secrets.is_whole_in(text),
                other => !matches!(other, Expression::Bool(_) | Expression::Number(_)),
            });
        }

        // The children were converted last, so their parts are at the end.
        let Some(start) = self.owner.parts.len().checked_sub(children.len()) else { return expression };
        let parts = &self.owner.parts[start..];
        let is_encrypted = parts.iter().any(|part| part.is_encrypted);
        let is_uniform = parts.iter().zip(children).all(|(part, child)| {
            part.is_encrypted == is_encrypted
                && matches!(child, Expression::Identifier(name) if *name == part.placeholder)
        });

        // A collection can have more entries in another workspace, so its length must not decide the key.
        let is_map = matches!(expression, Expression::Map(_)) && self.layout != KeyLayout::Parts;
        let min_parts = if is_list || is_map { 1 } else { 2 };
        if parts.len() < min_parts || !is_uniform {
            return expression;
        }

        // Joining would copy the values that have their own keys. Only a collection from the source must stay whole.
        let is_whole = (is_list || is_map) && self.is_source_collection(term);
        if !is_whole && parts.iter().any(FrozenPart::is_named) {
            return expression;
        }

        let at = at.with_secrecy(parts.iter().any(|part| part.at.is_secret));
        let sources = self.owner.parts.drain(start..).flat_map(|part| part.sources).collect();
        if is_encrypted {
            *value = value.without_secrets().into_secret();
        }
        self.add_part(term, value, sources, &at, is_encrypted)
    }

    /// Adds the keys for the parts of the `argument`, and makes its `expression` read them.
    pub(super) fn store_parts(&mut self, expression: &mut Expression, argument: &InputPath) {
        let (named, mut others): (Vec<_>, Vec<_>) = self.owner.parts.drain(..).partition(FrozenPart::is_named);

        // Earlier versions stored all parts under the argument's name, so a key with only some of them needs another.
        let other = if named.is_empty() { "" } else { " (other)" };
        for part in &mut others {
            part.at = part.at.child(other, []);
        }
        let argument = &argument.child(other, []);

        let (encrypted, plaintext): (Vec<_>, Vec<_>) = others.into_iter().partition(|part| part.is_encrypted);
        let suffix = if plaintext.is_empty() { "" } else { " (secret)" };

        let mut reads = self.store_group(&plaintext, argument);
        reads.extend(self.store_group(&encrypted, &argument.child(suffix, [])));
        reads.extend(named.iter().map(|part| (part.placeholder.clone(), self.read_shared_key(part))));
        replace_placeholders(expression, &mut reads);
    }

    /// Adds one key for `parts`. Returns the expression that replaces each placeholder.
    fn store_group(&mut self, parts: &[FrozenPart], argument: &InputPath) -> HashMap<String, Expression> {
        match parts {
            [] => return HashMap::new(),
            [part] if part.can_stand_alone() => return [(part.placeholder.clone(), self.read_shared_key(part))].into(),
            _ => {}
        }

        let named: Vec<_> =
            (1..).zip(parts).map(|(number, part)| (part.field_name(number, self.layout), part)).collect();
        let fields: PropertyMap = named.iter().map(|(name, part)| (name.clone(), part.value.clone())).collect();
        let at = argument.with_secrecy(parts.iter().any(|part| part.at.is_secret));
        let position = self.add_frozen_key(&PropertyValue::Object(fields), parts, &at);
        let identifier = self.configuration.entries[position].identifier.clone();

        // A program receives an encrypted key as an `Output`, like the result of a call.
        let read = if self.secret_results.contains(&identifier) { Expression::Result } else { Expression::Field };
        let mut reads = HashMap::new();
        for (name, part) in named {
            let path = vec![Accessor::Key(name)];
            let field = OutputReference { resource: identifier.clone(), path, is_optional: false };
            reads.insert(part.placeholder.clone(), read(field));
        }
        reads
    }

    /// Adds a key whose `value` holds `parts`, and returns its position.
    pub(super) fn add_frozen_key(&mut self, value: &PropertyValue, parts: &[FrozenPart], at: &InputPath) -> usize {
        let position = self.configuration.entries.len();
        self.extract_to_config(value, &Shape::Dynamic, at, parts.iter().any(|part| part.is_encrypted));
        let key = &mut self.configuration.entries[position];

        let sources: BTreeSet<_> = parts.iter().flat_map(|part| part.sources.iter().cloned()).collect();
        if !sources.is_empty() {
            let names: Vec<_> = sources.iter().map(|name| redact_input(name, &self.secrets.parts)).collect();
            key.variable.origin = format!("{}, frozen from {}", key.variable.origin, names.join(", "));
        }
        key.variable.sources = sources;
        position
    }
}

fn replace_placeholders(expression: &mut Expression, reads: &mut HashMap<String, Expression>) {
    match expression {
        Expression::Identifier(name) => {
            if let Some(read) = reads.remove(name) {
                *expression = read;
            }
        }
        Expression::List(items) | Expression::Template(items) => {
            for item in items {
                replace_placeholders(item, reads);
            }
        }
        Expression::Object(entries) | Expression::Map(entries) => {
            for (_, entry) in entries {
                replace_placeholders(entry, reads);
            }
        }
        Expression::Digits(inner) | Expression::Json(inner) | Expression::Base64(inner) | Expression::Secret(inner) => {
            replace_placeholders(inner, reads);
        }
        _ => {}
    }
}
