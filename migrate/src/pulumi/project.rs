//! Reads a Pulumi project file.

use std::collections::BTreeMap;
use std::path::Path;

use denobridge_process::{pulumi_project, user_file};
use serde::{Deserialize, Serialize};
use serde_yaml_ng::Value as Yaml;

use crate::package::SUPPORTED_PLUGINS;
use crate::{Error, Result};

#[derive(Deserialize)]
pub(crate) struct Project {
    pub name: String,
    #[serde(default)]
    runtime: Yaml,
    #[serde(default)]
    packages: BTreeMap<String, Yaml>,
}

/// An entry of `packages` that denobridge or the Go bridge serves.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct PackageEntry {
    pub source: String,
    pub version: Option<String>,
    pub parameters: Vec<String>,
}

impl Project {
    /// Reads the project in `dir`, if there is one.
    pub(crate) fn read(dir: &Path) -> Result<Option<Self>> {
        let Some(file) = pulumi_project::find_in_dir(dir) else { return Ok(None) };
        let text = user_file::read_text(&file).map_err(Error::io("read", &file))?;
        serde_yaml_ng::from_str(&text).map(Some).map_err(Error::io("parse", &file))
    }

    /// The name of the runtime, such as `nodejs`.
    pub(crate) fn runtime(&self) -> &str {
        self.runtime.as_str().or(self.runtime["name"].as_str()).unwrap_or_default()
    }

    /// Whether adding a package would install it into the Python on PATH.
    pub(crate) fn uses_global_python(&self, dir: &Path) -> bool {
        let options = &self.runtime["options"];
        let has_lock_file = || ["uv.lock", "poetry.lock"].iter().any(|name| dir.join(name).exists());
        let manages_environment = options["toolchain"].as_str().map_or_else(has_lock_file, |name| name != "pip");
        self.runtime() == "python" && options["virtualenv"].is_null() && !manages_environment
    }

    pub(crate) fn has_package(&self, package: &str) -> bool {
        self.packages.contains_key(package)
    }

    pub(crate) fn package(&self, name: &str) -> Option<PackageEntry> {
        let added = PackageEntry::deserialize(self.packages.get(name)?).ok()?;
        SUPPORTED_PLUGINS.contains(&added.source.as_str()).then_some(added)
    }
}
