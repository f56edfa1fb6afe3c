//! Refuses a package that was written for the rules of an earlier edition, unless its user cannot edit it.
//!
//! Editions 1 and 2 kept the declared names of the fields inside dynamic values. A new spelling would silently change
//! the values that other resources use, so the author must keep the names with `x-keep-names`, or accept the change with
//! `"edition": 3`. A stored package, such as one that an SDK embeds, keeps the declared names.
//!
//! Each schema records the outcome as a keyword, which travels with it into SDKs, releases and recordings.

use std::collections::BTreeSet;

use denobridge_core::hinted::Hinted;
use schemars::{Schema, SchemaGenerator};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::Value as Json;

use super::manifest::{FolderError, MANIFEST};
use super::respelled::find_respelled_fields;
use super::rules::KEEP_NAMES;
use super::{Description, ScriptPackage};

const KEYWORD: &str = "x-edition";

const CURRENT: u64 = 3;

/// The value of [`KEYWORD`] in a package that keeps the declared names.
const DECLARED_NAMES: u64 = 1;

/// The edition that a package declares.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Edition {
    /// The package has no `edition`.
    #[default]
    Unset,
    /// The package is a single script, which has no manifest.
    SingleScript,
    Earlier(u64),
    Current,
}

impl<'de> Deserialize<'de> for Edition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Json::deserialize(deserializer)?;
        let quotes = if value.is_string() { " without quotes" } else { "" };

        match value.as_u64() {
            Some(CURRENT) => Ok(Self::Current),
            Some(number @ 1..CURRENT) => Ok(Self::Earlier(number)),
            _ => Err(D::Error::custom(format!("unknown edition {value}, expected {CURRENT}{quotes}"))),
        }
    }
}

impl Edition {
    /// Records the package's spelling in its schemas. `is_stored` is `true` if the user cannot edit the package.
    ///
    /// # Errors
    /// The package needs an upgrade step, and is not stored.
    pub fn apply(self, package: &mut ScriptPackage, is_stored: bool) -> Result<(), FolderError> {
        let fields = if self == Self::Current { BTreeSet::new() } else { find_respelled_fields(package) };
        let needs_upgrade = matches!(self, Self::Earlier(_)) || !fields.is_empty();
        if needs_upgrade && !is_stored {
            return Err(FolderError::Edition { problem: self.refusal(&package.name, &fields).to_string() });
        }

        store(package, if needs_upgrade { DECLARED_NAMES } else { CURRENT });
        Ok(())
    }

    fn refusal(self, package: &str, fields: &BTreeSet<String>) -> Hinted {
        let is_earlier = matches!(self, Self::Earlier(_));
        let mut message = match self {
            Self::Earlier(number) => {
                format!("the package {package} has edition {number}, which is no longer supported")
            }
            Self::SingleScript => format!("the single script {package} has fields whose names have changed"),
            Self::Unset | Self::Current => format!("the package {package} has fields whose names have changed"),
        };

        // Without an edition, the marks are verified, and an earlier release also keeps the names.
        if fields.is_empty() {
            let hint = format!("remove `edition` from {MANIFEST}. For Pulumi, regenerate the SDK.");
            return Hinted::new(message).or_hint(hint);
        }

        message.push_str(
            ". Since denobridge 0.10, these fields inside dynamic values are spelled in another way, which could \
             change or replace existing objects:",
        );
        message.extend(fields.iter().map(|field| format!("\n  {field}")));

        let removal = if is_earlier { "remove `edition`, and " } else { "" };
        let step = match self {
            Self::SingleScript => format!(
                "move the script into a folder with a {MANIFEST} of `{{ \"name\": \"{package}\", \"edition\": \
                 {CURRENT} }}`, and use that folder's path with the same flags"
            ),
            _ => format!("set `\"edition\": {CURRENT}` in {MANIFEST}"),
        };
        let hint = format!(
            "to keep the names that existing programs use, {removal}set the keyword `\"{KEEP_NAMES}\": true` on each \
             prop, output, setting and parameter that contains a listed field. For Pulumi, regenerate the SDK. To \
             accept the new names instead, as for a package that no program uses yet, {step}"
        );
        Hinted::new(message).or_hint(hint)
    }
}

/// Returns the JSON Schema of the manifest's `edition`.
pub(super) fn json_schema(_: &mut SchemaGenerator) -> Schema {
    schemars::json_schema!({ "enum": [CURRENT] })
}

/// Reads a package from an SDK, a release or a recording. One from before edition 3 keeps the declared names.
///
/// # Errors
/// The data is not a package.
pub fn deserialize_stored_package<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ScriptPackage, D::Error> {
    let mut package = ScriptPackage::deserialize(deserializer)?;

    // Edition 1 stored no keyword.
    if !schemas_mut(&mut package).any(|schema| schema[KEYWORD] == CURRENT) {
        store(&mut package, DECLARED_NAMES);
    }
    Ok(package)
}

/// Returns `true` if the fields inside the dynamic values of `schema` are never respelled.
pub(super) fn keeps_declared_names(schema: &Json) -> bool {
    schema[KEYWORD] == DECLARED_NAMES
}

impl ScriptPackage {
    /// Returns `true` for a stored package from before edition 3.
    #[must_use]
    pub fn keeps_declared_names(&self) -> bool {
        let script_schemas = self.scripts.iter().flat_map(|script| {
            let Description { props, write_only_props, state, sensitive_state, functions, .. } = &script.description;
            let results = functions.values().map(|function| &function.returns);
            [props, write_only_props, state, sensitive_state].into_iter().flatten().chain(results)
        });

        script_schemas.chain(&self.config).any(keeps_declared_names)
    }
}

fn store(package: &mut ScriptPackage, edition: u64) {
    for keywords in schemas_mut(package).filter_map(Json::as_object_mut) {
        keywords.insert(KEYWORD.to_owned(), edition.into());
    }
}

fn schemas_mut(package: &mut ScriptPackage) -> impl Iterator<Item = &mut Json> {
    let script_schemas = package.scripts.iter_mut().flat_map(|script| {
        let Description { props, write_only_props, state, sensitive_state, list, functions, .. } =
            &mut script.description;

        let signatures = functions.values_mut().flat_map(|function| {
            let parameters = function.parameters.iter_mut().chain(&mut function.variadic);
            parameters.map(|parameter| &mut parameter.schema).chain([&mut function.returns])
        });
        [props, write_only_props, state, sensitive_state, list].into_iter().flatten().chain(signatures)
    });

    script_schemas.chain(&mut package.config)
}
