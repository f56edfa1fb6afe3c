//! Allocates the configuration keys: one for each root variable, and others for frozen, secret and unknown values.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use denobridge_pulumi::property_value::{Output, PropertyValue};
use denobridge_sdk_gen::Shape;

use super::shared_keys::PartSource;
use super::{ExpressionBuilder, InputPath};
use crate::names::{IdentifierAllocator, kebab_case, path_suffix};
use crate::program::Expression;
use crate::terraform::evaluation::{Exposure, RootVariable};
use crate::terraform::origins::Selector;
use crate::to_pulumi::variables::ConfigVariable;

#[derive(Default)]
pub(in crate::to_pulumi) struct ConfigKeys {
    pub entries: Vec<ConfigKey>,
    pub names: IdentifierAllocator,
    /// The name of each variable's key.
    pub reserved: HashMap<String, String>,
}

pub(in crate::to_pulumi) struct ConfigKey {
    pub identifier: String,
    pub variable: ConfigVariable,
    /// The name of the root variable that the key holds.
    pub source: Option<String>,
    /// The parts of the variable that the program reads on their own.
    pub fields: Vec<Vec<Selector>>,
    /// Whether the program also reads the variable as a whole.
    pub is_read_whole: bool,
    /// The source and the value of a frozen part that other arguments can read too.
    pub(super) shared: Option<(PartSource, PropertyValue)>,
}

/// What an earlier pass has learned from all uses of the root variables.
#[derive(Clone, Default, PartialEq)]
pub(in crate::to_pulumi) struct VariableModes {
    /// The variables that the program must not read from a key.
    pub frozen: BTreeSet<String>,
    /// The variables that hold a secret.
    pub secret: BTreeSet<String>,
}

impl ConfigKeys {
    /// Reserves a key for every variable. Doing so up front gives colliding names the same suffixes in each run of a
    /// staged migration. `needs_suffix` selects the single words that cannot be the key of their variable.
    pub(in crate::to_pulumi) fn new(
        variables: &BTreeMap<String, RootVariable>,
        mut needs_suffix: impl FnMut(&str, &RootVariable) -> bool,
    ) -> Self {
        let mut keys = Self::default();
        for (name, variable) in variables {
            let mut key = kebab_case(name);
            if !key.contains('-') && needs_suffix(&key, variable) {
                key.push_str("-value");
            }
            keys.reserved.insert(name.clone(), keys.names.allocate(&key));
        }
        keys
    }

    /// Returns `true` if a frozen value has a key of its own, and is `variable` or a part of it.
    pub(in crate::to_pulumi) fn has_part_of(&self, variable: &str) -> bool {
        let mut paths = self.entries.iter().filter_map(|key| key.shared.as_ref()?.0.path());
        paths.any(|path| path.variable_name() == Some(variable))
    }
}

impl ConfigKey {
    /// Replaces `value` with a placeholder for the value that the key will have.
    pub(super) fn supply(&self, value: &mut PropertyValue) -> Expression {
        let dependencies = vec![self.variable.key.clone()];
        *value = PropertyValue::Output(Output { value: None, secret: self.variable.is_secret, dependencies });

        Expression::Identifier(self.identifier.clone())
    }
}

impl ExpressionBuilder<'_> {
    /// Returns the key of a root variable, and adds it on first use. `value` is secret if this use shows that the
    /// variable holds a secret, and unknown if it cannot confirm the variable's value.
    pub(super) fn variable_key(&mut self, name: &str, value: &PropertyValue, shape: &Shape) -> &mut ConfigKey {
        let known = self.configuration.entries.iter().position(|key| key.source.as_deref() == Some(name));
        let position = known.unwrap_or_else(|| {
            let reserved = self.configuration.reserved.get(name).cloned();
            let key = reserved.unwrap_or_else(|| self.configuration.names.allocate(&kebab_case(name)));
            self.add_key(key, &variable_words(name), value, shape, format!("var.{name}"))
        });

        let key = &mut self.configuration.entries[position];
        key.source = Some(name.to_owned());
        key.variable.sources.insert(format!("var.{name}").into());
        key.variable.is_credential |= value.contains_secret() || self.modes.secret.contains(name);

        let variable = self.source.evaluation.variables.get(name);
        if key.variable.is_credential || variable.is_some_and(|variable| variable.exposure == Exposure::Private) {
            self.encrypt_key(position);
        }
        &mut self.configuration.entries[position]
    }

    /// Adds a key for `value`, which is named after its place in the program.
    pub(super) fn extract_to_config(
        &mut self,
        value: &PropertyValue,
        shape: &Shape,
        at: &InputPath,
        is_encrypted: bool,
    ) -> &mut ConfigKey {
        let words = format!("{} {}", self.owner.identifier, path_suffix(&at.text));
        let key = self.configuration.names.allocate(&kebab_case(&words));
        let origin = format!("`{}` of {}", at.text, self.owner.title);
        let config_value = if at.is_secret { value.clone().into_secret() } else { value.clone() };

        let position = self.add_key(key, &words, &config_value, shape, origin);
        if is_encrypted || self.configuration.entries[position].variable.is_credential {
            self.encrypt_key(position);
        }
        &mut self.configuration.entries[position]
    }

    pub(super) fn add_key(
        &mut self,
        key: String,
        words: &str,
        value: &PropertyValue,
        shape: &Shape,
        origin: String,
    ) -> usize {
        let identifier = self.identifiers.allocate(&self.language.to_identifier(words));

        let mut variable = ConfigVariable::new(key, value, shape, origin);
        variable.is_provider_setting = self.owner.resource.is_none();
        variable.encrypt_if_copy(&self.secrets);

        let key =
            ConfigKey { identifier, variable, source: None, fields: Vec::new(), is_read_whole: false, shared: None };
        self.configuration.entries.push(key);
        self.configuration.entries.len() - 1
    }

    pub(super) fn encrypt_key(&mut self, position: usize) {
        let key = &mut self.configuration.entries[position];
        key.variable.is_secret = true;
        self.secret_results.insert(key.identifier.clone());
    }
}

/// Returns the words of a variable's identifier. A single word gets the suffix `value`, since the identifier must be
/// spelled differently from the key.
pub(in crate::to_pulumi) fn variable_words(name: &str) -> String {
    if kebab_case(name).contains('-') { name.to_owned() } else { format!("{name} value") }
}

pub(in crate::to_pulumi) fn format_step(step: &Selector) -> String {
    match step {
        Selector::Name(name) if hcl_edit::Ident::try_new(name).is_ok() => format!(".{name}"),
        Selector::Name(key) => format!("[{key:?}]"),
        Selector::Index(index) => format!("[{index}]"),
        _ => "[*]".to_owned(),
    }
}
