//! `generator.json`: the resources of a package, and the author's corrections to their operations.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::Error;
use crate::format::{self, FORMAT};
use crate::names::is_valid_resource_name;
use crate::update::read_json;

/// The name of the file in the package.
pub(crate) const SETTINGS_FILE: &str = "generator.json";

/// The choices that must stay the same when a package is generated again.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Settings {
    /// The version of the generator's rules.
    format: u64,
    /// Patterns for the names of new resources. Without any, all resources are generated.
    pub(crate) include: Vec<String>,
    /// Whether `_api.ts` sets `naming: "snake_case"`.
    pub(crate) snake_case: Option<bool>,
    /// The security schemes that get the plain settings, such as `token`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) security: Vec<String>,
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
    /// Reads the settings of the package in `dir`. A missing file counts as empty.
    ///
    /// Fails for a package that other rules generated, unless its author has accepted the current ones.
    pub fn read(dir: &Path) -> Result<Self, Error> {
        let path = dir.join(SETTINGS_FILE);
        let invalid = |reason: String| Error::Read { location: path.display().to_string(), reason };

        let text = read_json(&path)?.unwrap_or_else(|| "{}".to_owned());
        let mut fields: Map<String, Json> = serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;
        format::ensure_current(dir, &fields)?;

        // Prefer the text, because its errors have a line number.
        let settings: serde_json::Result<Self> = if format::remove_switches(&mut fields) {
            serde_json::from_value(Json::Object(fields))
        } else {
            serde_json::from_str(&text)
        };
        let settings = settings.map_err(|error| invalid(error.to_string()))?;

        match settings.resources.keys().find(|name| !is_valid_resource_name(name)) {
            Some(name) => Err(invalid(format!(
                "{name:?} cannot name a resource; use snake case, without the prefix `get_` or the suffix `_test`"
            ))),
            None => Ok(Self { format: FORMAT, ..settings }),
        }
    }

    /// Whether the file in `dir` has exactly these settings, in any layout.
    pub(crate) fn is_stored_in(&self, dir: &Path) -> Result<bool, Error> {
        let text = read_json(&dir.join(SETTINGS_FILE))?.unwrap_or_default();
        Ok(serde_json::from_str::<Self>(&text).is_ok_and(|stored| stored == *self))
    }
}
