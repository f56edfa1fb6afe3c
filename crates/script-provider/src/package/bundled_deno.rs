//! Selects the Deno executable bundled with a standalone release, unless the user configures a different one.

use std::path::{Path, PathBuf};

use denobridge_core::cty::Value;
use denobridge_deno::release::ReleaseDir;
use denobridge_deno::{DenoSource, VersionRequest};
use semver::Version;

use super::ScriptPackage;

const PATH_SETTING: &str = "deno_binary_path";

pub(super) struct BundledDeno {
    program: PathBuf,
    version: Version,
}

impl BundledDeno {
    /// Returns the Deno that is bundled with the package's scripts, if any.
    pub(super) fn from_package(package: &ScriptPackage) -> Option<Self> {
        let script = package.scripts.first()?;
        let release = ReleaseDir::containing(Path::new(&script.location))?;
        let (program, version) = release.bundled_deno()?;
        Some(Self { program, version })
    }

    /// Returns the executable, unless `DENOBRIDGE_DENO` is set or `deno_version` excludes it.
    pub(super) fn select(&self, deno_version: Option<&str>) -> Option<PathBuf> {
        let request = VersionRequest::parse(deno_version).ok()?;
        if !request.accepts(&self.version) || DenoSource::from_environment(None).variable.is_some() {
            return None;
        }
        Some(self.program.clone())
    }

    /// Makes the executable the default `deno_binary_path` in a configuration of the generic provider.
    pub(super) fn apply_default(&self, config: Value) -> Value {
        let is_unset = config.attribute(PATH_SETTING).is_none_or(|path| path.is_null() || path.as_str() == Some(""));
        let deno_version = config.attribute("deno_version").and_then(Value::as_str);

        match self.select(deno_version) {
            Some(program) if is_unset => config.with_attribute(PATH_SETTING, Value::string(program.to_string_lossy())),
            _ => config,
        }
    }
}
