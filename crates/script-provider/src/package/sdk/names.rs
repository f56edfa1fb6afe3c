//! The names that a package's author chooses for its Pulumi SDKs.
//!
//! Like the [edition](crate::package::edition), the names are copied into the schemas as a keyword. An SDK therefore has
//! the same name whether it comes from a folder, a Git repository or a release.

use std::collections::BTreeMap;

use denobridge_sdk_gen::SdkNames;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::package::{PackageScript, ScriptPackage};

const KEYWORD: &str = "x-sdk-names";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum Language {
    Nodejs,
    Python,
    Go,
}

/// The field `sdk` of `denobridge.json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "BTreeMap<Language, String>")]
pub struct DeclaredSdkNames(BTreeMap<Language, String>);

impl TryFrom<BTreeMap<Language, String>> for DeclaredSdkNames {
    type Error = String;

    fn try_from(names: BTreeMap<Language, String>) -> Result<Self, String> {
        for (language, name) in &names {
            let (is_valid, expected) = match language {
                Language::Nodejs => (is_npm_name(name), "a lowercase npm package name, such as @acme/infra"),
                Language::Python => (is_identifier(name), "a Python module name, such as acme_infra"),
                Language::Go => (is_go_path(name), "a Go import path, such as github.com/acme/infra/sdk/go/infra"),
            };
            if !is_valid {
                return Err(format!("invalid SDK name {name:?}: expected {expected}"));
            }
        }
        Ok(Self(names))
    }
}

impl DeclaredSdkNames {
    /// Stores the names in one schema of each script.
    pub fn store(&self, package: &mut ScriptPackage) {
        if self.0.is_empty() {
            return;
        }

        for PackageScript { description, .. } in &mut package.scripts {
            let schema = match description.functions.values_mut().next() {
                Some(function) => &mut function.returns,
                None => description.props.get_or_insert_with(|| json!({ "type": "object", "properties": {} })),
            };
            if let Json::Object(keywords) = schema {
                keywords.insert(KEYWORD.to_owned(), json!(self));
            }
        }
    }
}

/// Returns the names that [`DeclaredSdkNames::store`] recorded.
pub(super) fn of_package(package: &ScriptPackage) -> SdkNames {
    let mut schemas = package.scripts.iter().flat_map(|PackageScript { description, .. }| {
        description.props.iter().chain(description.functions.values().map(|function| &function.returns))
    });
    let declared = schemas.find_map(|schema| DeclaredSdkNames::deserialize(schema.get(KEYWORD)?).ok());

    let mut names = SdkNames::default();
    for (language, name) in declared.unwrap_or_default().0 {
        names = match language {
            Language::Nodejs => names.nodejs(name),
            Language::Python => names.python(name),
            Language::Go => names.go(name),
        };
    }
    names
}

fn is_npm_name(name: &str) -> bool {
    let has_valid_segments = match name.strip_prefix('@').and_then(|scoped| scoped.split_once('/')) {
        Some((scope, package)) => is_path_segment(scope) && is_path_segment(package),
        None => is_path_segment(name),
    };
    has_valid_segments && name == name.to_lowercase()
}

fn is_go_path(path: &str) -> bool {
    path.contains('/') && path.split('/').all(is_path_segment)
}

fn is_path_segment(text: &str) -> bool {
    text.starts_with(|first: char| first != '.')
        && text.chars().all(|character| character.is_ascii_alphanumeric() || "-._~".contains(character))
}

fn is_identifier(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(|character| character.is_ascii_alphanumeric() || character == '_')
}
