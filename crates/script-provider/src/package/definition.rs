//! A loaded script package, with everything needed to build its provider.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::Description;

/// A package of scripts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ScriptPackage {
    /// The provider and Pulumi package name: lowercase letters, digits and single hyphens.
    pub name: String,
    /// A semantic version without a `v` prefix.
    pub version: String,
    /// A description in Markdown.
    pub description: Option<String>,
    /// JSON Schema of the provider settings that scripts receive as `config`.
    pub config: Option<Json>,
    /// The Deno configuration for all scripts, in the format of the generic resource's `config_file`.
    pub config_file: Option<String>,
    /// The scripts, sorted by file.
    pub scripts: Vec<PackageScript>,
}

impl ScriptPackage {
    /// Returns a copy of the package that contains only `scripts`.
    pub fn with_scripts<'s>(&self, scripts: impl IntoIterator<Item = &'s PackageScript>) -> Self {
        Self {
            name: self.name.clone(),
            version: self.version.clone(),
            description: self.description.clone(),
            config: self.config.clone(),
            config_file: self.config_file.clone(),
            scripts: scripts.into_iter().cloned().collect(),
        }
    }
}

/// A script that declares a schema.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PackageScript {
    /// The `/`-separated path in the package.
    pub file: String,
    /// The absolute path or URL, in the format of the generic resource's `path`.
    pub location: String,
    /// The script's response to `schema`.
    pub description: Description,
    /// The requested permissions, as Deno flags without `--allow-`.
    pub asks: Vec<String>,
}
