//! Supplies the keys of a program that an earlier version generated, for its further workspaces.

use std::collections::{BTreeMap, VecDeque};

use denobridge_core::mask::is_long;
use denobridge_pulumi::property_value::json;
use denobridge_sdk_gen::Shape;
use serde_json::Value as Json;

use super::existing_program::ExistingProgram;
use super::expressions::{ConfigKeys, format_step, variable_words};
use super::variables::ConfigVariable;
use crate::names::{IdentifierAllocator, kebab_case};
use crate::secret_copies::SecretCopies;
use crate::terraform::evaluation::{Exposure, Inputs, RootVariable};
use crate::terraform::origins::Selector;

type Variables = BTreeMap<String, RootVariable>;

/// The rules that divide frozen values into keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyLayout {
    /// Each value of the source has one key.
    Sources,
    /// Version 0.6.0 has a key for each variable, and for each argument with frozen values.
    Arguments,
    /// Version 0.5.0 has a key for each part of a variable that the program reads, or in YAML for each use. Every frozen
    /// value from a variable file has a key too.
    Parts,
}

/// A variable, or a value inside one.
struct Part<'v> {
    variable: &'v RootVariable,
    /// The reference without `var.`, such as `site.zone`.
    reference: String,
    path: Vec<Selector>,
    value: &'v Json,
}

/// Returns the keys that the program reads. `frozen` has the keys of a pass with [`KeyLayout::Parts`].
pub(super) fn find(
    frozen: ConfigKeys,
    variables: &Variables,
    secrets: &SecretCopies,
    program: &ExistingProgram,
) -> Vec<ConfigVariable> {
    let mut found = Vec::new();
    for mut key in frozen.entries.into_iter().filter(|key| key.source.is_none()).map(|key| key.variable) {
        let mut sources = key.sources.iter().filter_map(|name| variables.get(name.strip_prefix("var.")?));
        key.is_secret |= sources.any(|variable| variable.exposure == Exposure::Private);
        if program.keys().any(|read| read == key.key) {
            found.push(key);
        }
    }

    for (name, Part { variable, reference, path, value }) in name_parts(variables, &mut IdentifierAllocator::default())
    {
        let per_use = format!("{}-for-", kebab_case(&reference));
        for key in program.keys().filter(|key| *key == name || key.starts_with(&per_use)) {
            let Some(value) = json::decode_value(value.clone()).ok().filter(|value| !value.is_null()) else { continue };
            let is_secret = variable.is_sensitive || variable.has_credential_at(&path);
            let value = if is_secret { value.into_secret() } else { value };

            let mut part = ConfigVariable::new(key.to_owned(), &value, &Shape::Dynamic, format!("var.{reference}"));
            part.encrypt_if_copy(secrets);
            part.is_secret |= variable.exposure == Exposure::Private;

            let guard = format!("{key}-frozen");
            if program.reads_key(&guard) {
                found.push(ConfigVariable { key: guard, ..part.clone() });
            }
            found.push(part);
        }
    }
    found
}

/// Adds the `released` keys, if one of them shows that the program has that layout.
pub(super) fn merge(current: &mut Vec<ConfigVariable>, mut released: Vec<ConfigVariable>) {
    let has_key = |keys: &[ConfigVariable], wanted: &ConfigVariable| keys.iter().any(|other| other.key == wanted.key);
    if released.iter().all(|key| has_key(current, key)) {
        return;
    }

    released.retain(|key| !current.iter().any(|other| other.key == key.key && other.value == key.value));

    // Earlier versions joined the literals of an ignored `.tf` file with plaintext values.
    for private in current.iter().filter(|key| key.is_secret && !key.sources.is_empty()) {
        let Some(text) = private.value.as_deref().filter(|text| is_long(text)) else { continue };
        let encoded = Json::from(text).to_string();

        for key in &mut released {
            key.is_secret |= key.value.as_ref().is_some_and(|value| value.contains(text) || value.contains(&encoded));
        }
    }

    current.retain(|key| !has_key(&released, key));
    current.extend(released);
}

/// Returns the names that the keys of frozen values had to avoid.
pub(super) fn reserved_names(variables: &Variables) -> IdentifierAllocator {
    let mut names = IdentifierAllocator::default();
    name_parts(variables, &mut names);
    names
}

/// Returns [`Exposure::PerWorkspace`] for a frozen value that shared a plaintext key. [`find`] still encrypts that key
/// if its variable file is not committed.
pub(super) fn exposure(current: Exposure, inputs: &Inputs, variables: &Variables) -> Exposure {
    let parts: Vec<_> = inputs.variable_parts().filter_map(|(name, path)| Some((variables.get(name)?, path))).collect();
    let is_plain = |(variable, path): &(&RootVariable, &[Selector])| {
        (variable.is_from_file || !variable.is_external) && !variable.has_credential_at(path)
    };

    let had_plaintext_key = match current {
        Exposure::Code => false,
        Exposure::Committed | Exposure::PerWorkspace => parts.iter().any(|(variable, _)| variable.is_from_file),
        Exposure::Private => {
            parts.iter().any(|(variable, _)| variable.exposure == Exposure::Private)
                && parts.iter().all(is_plain)
                && inputs.names.iter().all(|name| name.starts_with("var."))
        }
    };
    if had_plaintext_key { Exposure::PerWorkspace } else { current }
}

/// Returns every variable and nested value with the name of its key.
fn name_parts<'v>(variables: &'v Variables, names: &mut IdentifierAllocator) -> Vec<(String, Part<'v>)> {
    let mut pending: VecDeque<_> = variables
        .iter()
        .map(|(name, variable)| Part { variable, reference: name.clone(), path: Vec::new(), value: &variable.value })
        .collect();

    let mut named = Vec::new();
    while let Some(part) = pending.pop_front() {
        let children: Vec<_> = match part.value {
            Json::Array(items) => (0..).map(Selector::Index).zip(items).collect(),
            Json::Object(entries) => entries.iter().map(|(key, entry)| (Selector::Name(key.clone()), entry)).collect(),
            _ => Vec::new(),
        };
        for (step, value) in children {
            let reference = format!("{}{}", part.reference, format_step(&step));
            pending.push_back(Part {
                variable: part.variable,
                reference,
                path: [&part.path[..], &[step]].concat(),
                value,
            });
        }

        named.push((names.allocate(&kebab_case(&variable_words(&part.reference))), part));
    }
    named
}
