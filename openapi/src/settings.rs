//! `generator.json`: the resources of a package, and the author's corrections to their operations.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use denobridge_process::user_file;
use serde::{Deserialize, Serialize};

use crate::Error;
use crate::edition::MANIFEST_FILE;
use crate::names::is_valid_resource_name;
use crate::update::base_path;

/// The name of the file in the package.
pub const SETTINGS_FILE: &str = "generator.json";

/// The choices that must stay the same when a package is generated again.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Settings {
    /// Patterns for the names of new resources. Without any, all resources are generated.
    pub(crate) include: Vec<String>,
    /// Whether `_api.ts` sets `naming: "snake_case"`.
    pub(crate) snake_case: Option<bool>,
    /// The security schemes that get the plain settings, such as `token`. Edition 2 does not use them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) security: Vec<String>,
    /// Whether editing a prop that no update accepts replaces the object. Otherwise, the update fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) replace_on_change: Option<bool>,
    /// Whether names that the user chooses are public, and the values of variables are sensitive whatever their type.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) revised_secrets: Option<bool>,
    /// Whether the rules for secrets apply at any depth, and to every output that only the create returns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) nested_secrets: Option<bool>,
    /// Whether a PATCH leaves out the unchanged props that cannot be read back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) omit_unchanged: Option<bool>,
    pub(crate) resources: BTreeMap<String, ResourceSettings>,
}

/// The settings of one resource. Each operation is written as `METHOD PATH`, and is inferred if omitted.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ResourceSettings {
    /// The object's path in the document.
    pub path: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub create: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read: Option<Step>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub update: Option<Step>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delete: Option<Step>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub list: Option<Step>,
    /// The field that holds the value for the path's last parameter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The top-level fields to leave out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
}

/// The author's choice for a step that a resource can do without.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged, expecting = "expected an operation such as \"GET /pets/{id}\", or false")]
pub(crate) enum Step {
    Operation(String),
    /// With `false`, the resource has no such step. With `true`, the operation is inferred.
    IsEnabled(bool),
}

impl Settings {
    /// Reads the settings of the package in `dir`. Only a new package gets the rules that would change existing plans.
    pub fn read(dir: &Path) -> Result<Self, Error> {
        let mut settings = Self::read_file(dir)?;

        // The author may write the settings first, so only a manifest shows that the package exists.
        let is_new = !dir.join(MANIFEST_FILE).exists() && !base_path(dir, MANIFEST_FILE).exists();
        if is_new {
            settings.replace_on_change.get_or_insert(true);
            settings.revised_secrets.get_or_insert(true);
            settings.nested_secrets.get_or_insert(true);
            settings.omit_unchanged.get_or_insert(true);
        }
        Ok(settings)
    }

    /// Reads the file as it is. A missing file counts as empty.
    pub(crate) fn read_file(dir: &Path) -> Result<Self, Error> {
        let path = dir.join(SETTINGS_FILE);
        let invalid = |reason: String| Error::Read { location: path.display().to_string(), reason };

        let text = match user_file::read_json(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Self::default()),
            text => text.map_err(|error| invalid(error.to_string()))?,
        };
        let settings: Self = serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;

        match settings.resources.keys().find(|name| !is_valid_resource_name(name)) {
            Some(name) => Err(invalid(format!(
                "{name:?} cannot name a resource; use snake case, without the prefix `get_` or the suffix `_test`"
            ))),
            None => Ok(settings),
        }
    }
}
