//! The Pulumi packages that convert resources, and the parameters that select them.

use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::Call;
use denobridge_pulumi::conversion::Converter;
use denobridge_pulumi::{Parameter, ServedPackage};
use denobridge_sdk_gen::matches_filter;
use serde_json::Value as Json;

use crate::{Error, Host, Result};

/// Loads a package as the plugin would in `dir`. If `dir` does not exist yet, uses its closest existing ancestor.
pub(crate) async fn load(host: &dyn Host, parameter: Parameter, dir: &Path) -> Result<Converter> {
    let existing_dir = dir.ancestors().find(|dir| dir.is_dir()).unwrap_or(dir);
    let package = host.load(parameter, existing_dir).await?;
    Ok(Converter::new(&Call::new(), package).await?)
}

/// Returns `true` if a package argument is a path instead of a provider's address.
pub(crate) fn is_path(argument: &str) -> bool {
    argument.starts_with('.') || Path::new(argument).is_absolute()
}

/// The parameter that SDKs and stacks store to identify a package.
#[derive(Clone)]
pub(crate) struct StoredParameter(Json);

/// JSON pointers to the fields of a stored parameter that can hold a file system path.
const PATH_POINTERS: [&str; 2] = ["/script", "/local/path"];

impl StoredParameter {
    pub(crate) fn decode(base64: &str) -> Option<Self> {
        let bytes = STANDARD.decode(base64).ok()?;
        serde_json::from_slice(&bytes).ok().map(Self)
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        self.0.to_string().into_bytes()
    }

    pub(crate) fn encode(&self) -> String {
        STANDARD.encode(self.to_bytes())
    }

    /// Returns the source address of a provider from a registry.
    pub(crate) fn provider_address(&self) -> Option<&str> {
        self.0["remote"]["url"].as_str()
    }

    /// Returns the path or URL of a script package.
    pub(crate) fn script_location(&self) -> Option<&str> {
        self.0["script"].as_str()
    }

    /// Adds the missing `--include` patterns from `other`. Returns `None` if this parameter has no patterns or already
    /// includes `type_name`.
    pub(crate) fn including(mut self, type_name: &str, other: &Self) -> Option<Self> {
        let patterns = self.0.get_mut("includes")?.as_array_mut()?;
        let is_included = patterns.iter().filter_map(Json::as_str).any(|pattern| matches_filter(pattern, type_name));
        if patterns.is_empty() || is_included {
            return None;
        }

        // A parameter without `includes` covers every type, which the pattern `*` expresses.
        let mut missing = other.0["includes"].as_array().cloned().unwrap_or_else(|| vec![Json::from("*")]);
        missing.retain(|pattern| !patterns.contains(pattern));
        patterns.extend(missing);
        Some(self)
    }

    /// Returns the same package at another path.
    pub(crate) fn with_location(mut self, path: &str) -> Self {
        for pointer in PATH_POINTERS {
            if let Some(location) = self.0.pointer_mut(pointer) {
                *location = path.into();
            }
        }
        self
    }
}

/// The plugin that serves a package, as the package's schema declares it.
#[derive(Clone)]
pub(crate) struct Plugin {
    pub name: String,
    pub version: String,
    pub package: String,
    pub package_version: String,
    /// `None` for the generic package.
    pub parameter: Option<StoredParameter>,
}

impl Plugin {
    /// Reads the plugin from the package's schema. Generating the schema takes seconds for a large provider.
    pub(crate) fn from_package(package: &ServedPackage) -> Result<Self> {
        #[derive(serde::Deserialize)]
        struct Schema {
            #[serde(default)]
            parameterization: Json,
        }

        let schema = package.package.schema.generate().map_err(Error::new)?;
        let Schema { parameterization } = serde_json::from_str(&schema).map_err(Error::new)?;
        let base = &parameterization["baseProvider"];

        Ok(Self {
            name: base["name"].as_str().unwrap_or(&package.name).to_owned(),
            version: base["version"].as_str().unwrap_or(&package.version).to_owned(),
            package: package.name.clone(),
            package_version: package.version.clone(),
            parameter: parameterization["parameter"].as_str().and_then(StoredParameter::decode),
        })
    }
}
