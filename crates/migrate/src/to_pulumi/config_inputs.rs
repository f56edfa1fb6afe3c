//! Declares the configuration keys in the program, with their defaults, descriptions and guards.

use std::collections::BTreeMap;

use denobridge_core::mask::Secrets;
use serde_json::Value as Json;

use super::expressions::{ConfigKey, ConfigKeys};
use super::frozen_uses::FrozenVariables;
use super::variables::ConfigVariable;
use crate::program::{ConfigInput, ConfigType, Expression, Guard, Language, is_identifier};
use crate::report::MigrationReport;
use crate::secret_copies::SecretCopies;
use crate::terraform::evaluation::{Exposure, RootVariable};
use crate::terraform::origins::Selector;

#[derive(Default)]
pub(super) struct DeclaredKeys {
    pub inputs: Vec<ConfigInput>,
    pub guards: Vec<Guard>,
    /// The values for the stack's configuration.
    pub variables: Vec<ConfigVariable>,
}

pub(super) struct KeyDeclarer<'a> {
    pub language: &'a Language,
    pub variables: &'a BTreeMap<String, RootVariable>,
    pub secrets: &'a SecretCopies,
}

impl KeyDeclarer<'_> {
    /// Declares the keys, with a guard for each variable that also has `frozen` uses.
    pub(super) fn declare(
        &self,
        keys: ConfigKeys,
        frozen: &FrozenVariables,
        report: &mut MigrationReport,
    ) -> DeclaredKeys {
        let ConfigKeys { entries, mut names, .. } = keys;
        for name in self.variables.keys().filter(|name| entries.iter().all(|key| key.source.as_ref() != Some(name))) {
            report.add_dropped("variables that the generated code does not read", format!("var.{name}"));
        }

        let mut declared = DeclaredKeys::default();
        for key in entries {
            let description = key.source.as_ref().and_then(|name| self.variables.get(name)?.description.as_deref());
            declared.inputs.push(ConfigInput {
                identifier: key.identifier.clone(),
                key: key.variable.key.clone(),
                kind: key.variable.kind,
                is_secret: key.variable.is_secret,
                default: self.default(&key, report),
                comments: description_lines(description, &self.secrets.parts),
            });

            let variable = key.variable;
            declared.variables.push(variable.clone());
            let Some(places) = key.source.and_then(|name| frozen.get(&name)) else { continue };

            let frozen_key = names.allocate(&format!("{}-frozen", variable.key));
            declared.guards.push(Guard {
                key: variable.key.clone(),
                frozen_key: frozen_key.clone(),
                places: places.iter().cloned().collect(),
            });

            let origin = format!("the value of {} that frozen values used", variable.key);
            declared.variables.push(ConfigVariable { key: frozen_key, origin, ..variable });
        }
        declared
    }

    /// Returns the default of a key. Reports a default that the program cannot have.
    fn default(&self, key: &ConfigKey, report: &mut MigrationReport) -> Option<Expression> {
        let name = key.source.as_ref()?;
        let default = self.variables.get(name)?.default.as_ref()?;

        let ConfigVariable { kind, is_secret, is_credential, value, .. } = &key.variable;
        let current = value.as_deref().and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();

        // YAML derives an object's type from its default, and only lets a program read those fields by name.
        let is_declared = |field: &Vec<_>| match field.as_slice() {
            [Selector::Name(name)] => is_identifier(name) && default.get(name).is_some(),
            _ => false,
        };
        let has_fields = *self.language != Language::Yaml || key.fields.iter().all(is_declared);

        let reason = if *is_credential || self.secrets.is_in_json(default, Exposure::Code) {
            "defaults of secrets"
        } else if !has_fields
            || !has_kind(default, *kind)
            || !self.language.supports_default(default, &current, *is_secret)
        {
            "defaults that the program cannot declare"
        } else {
            return Some(Expression::from_json(default.clone()));
        };

        report.add_dropped(reason, format!("var.{name}"));
        None
    }
}

/// Returns the description of a variable or an output as comments.
pub(super) fn description_lines(description: Option<&str>, secrets: &Secrets) -> Vec<String> {
    let text = secrets.mask(description.unwrap_or_default());
    text.trim().lines().map(str::to_owned).collect()
}

fn has_kind(value: &Json, kind: ConfigType) -> bool {
    match kind {
        ConfigType::String => value.is_string(),
        ConfigType::Integer => value.is_i64(),
        ConfigType::Number => value.is_number(),
        ConfigType::Bool => value.is_boolean(),
        ConfigType::Json => value.is_array() || value.is_object(),
    }
}
