//! Assembles a package from its manifest and collected schemas.

use std::collections::BTreeMap;

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::well_known::DEFAULT_VERSION;
use denobridge_script_provider::package::{Description, Kind, PackageScript, ScriptPackage};

use super::{FolderError, LOG_MODULE, LoadOptions, LoadedPackage, Manifest, check_name, name_of};
use crate::collect::{CollectedScript, Outcome};

/// The inputs of a package other than its script schemas.
pub(crate) struct PackageBuilder<'a> {
    /// The package's location, for messages.
    pub location: &'a str,
    pub manifest: Manifest,
    /// The fallback for the package name.
    pub stem: &'a str,
    /// The absolute path or URL of each script, by its path in the package.
    pub locations: BTreeMap<String, String>,
    /// The Deno configuration file for the scripts.
    pub config_file: Option<String>,
    /// Explicitly listed files, which must declare a schema.
    pub explicit: Vec<String>,
}

impl PackageBuilder<'_> {
    /// Builds the package from collected schemas.
    pub(crate) fn build(
        self,
        call: &Call,
        collected: Vec<CollectedScript>,
        options: &LoadOptions,
    ) -> Result<LoadedPackage, FolderError> {
        let scripts = self.build_scripts(call, collected, options)?;
        self.build_with_scripts(scripts, options)
    }

    /// Builds the package from scripts that are already loaded.
    pub(super) fn build_with_scripts(
        self,
        scripts: Vec<PackageScript>,
        options: &LoadOptions,
    ) -> Result<LoadedPackage, FolderError> {
        let own_name = self.resolve_name(None);
        let mut package = ScriptPackage {
            name: self.resolve_name(options.name.as_deref())?,
            version: self.manifest.version.clone().unwrap_or_else(|| DEFAULT_VERSION.to_owned()),
            description: self.manifest.description.clone(),
            config: self.manifest.config.clone(),
            config_file: self.config_file,
            scripts,
        };
        self.manifest.edition.apply(&mut package, options.is_stored)?;
        self.manifest.process.store(&mut package);

        // A project may add a package twice under different names, and those SDKs must not collide.
        if own_name.is_ok_and(|name| name == package.name) {
            self.manifest.sdk.store(&mut package);
        }

        Ok(LoadedPackage { package, manifest: self.manifest })
    }

    /// Returns the name from the command line, the manifest or the directory, in that order.
    fn resolve_name(&self, override_name: Option<&str>) -> Result<String, FolderError> {
        let name = match override_name.or(self.manifest.name.as_deref()) {
            Some(name) => name.to_owned(),
            None => name_of(self.stem),
        };

        check_name(&name).map_err(|problem| FolderError::NoName { problem })?;
        Ok(name)
    }

    /// Returns the scripts that declare a schema, with their requested permissions.
    fn build_scripts(
        &self,
        call: &Call,
        collected: Vec<CollectedScript>,
        options: &LoadOptions,
    ) -> Result<Vec<PackageScript>, FolderError> {
        let level = if options.is_known { LogLevel::Debug } else { LogLevel::Info };
        let mut scripts = Vec::new();
        let mut problems = Vec::new();
        let mut skipped = Vec::new();

        for CollectedScript { file, outcome } in collected {
            let reason = match outcome {
                Outcome::Described(description) => {
                    scripts.push(self.build_script(file, *description, &options.allow));
                    continue;
                }
                Outcome::Failed(error) => {
                    problems.push(format!("{file}: {error}"));
                    continue;
                }
                Outcome::Undescribed => "does not implement the `schema` method",
                Outcome::NotAScript => "is not a provider script",
            };

            // A discovered file may be a helper module, but an explicitly listed file must declare a schema.
            if self.explicit.contains(&file) {
                problems.push(format!("{file} {reason}, so it cannot be part of a package"));
            } else {
                call.log(level, LOG_MODULE, &format!("{file} {reason}; skipping"));
                skipped.push(format!("\n{file} {reason}"));
            }
        }

        if !problems.is_empty() {
            return Err(FolderError::Scripts { problems });
        }
        if scripts.is_empty() {
            return Err(FolderError::Nothing { place: self.location.to_owned(), others: skipped });
        }

        scripts.sort_by(|left, right| left.file.cmp(&right.file));
        self.check_permissions(&scripts)?;
        Ok(scripts)
    }

    pub(super) fn build_script(&self, file: String, description: Description, allow: &[String]) -> PackageScript {
        let location = self.locations.get(&file).cloned().unwrap_or_default();

        // Functions run without any permission.
        if description.kind == Kind::Function {
            return PackageScript { location, description, asks: Vec::new(), file };
        }

        let mut requested = self.manifest.requests(&file);
        for entry in allow {
            if !requested.contains(entry) {
                requested.push(entry.clone());
            }
        }

        PackageScript { location, description, asks: requested, file }
    }

    fn check_permissions(&self, scripts: &[PackageScript]) -> Result<(), FolderError> {
        for file in self.manifest.files_with_permissions() {
            if !scripts.iter().any(|script| script.file == *file) {
                return Err(FolderError::PermissionsForNothing {
                    file: file.clone(),
                    scripts: scripts.iter().map(|script| script.file.clone()).collect(),
                });
            }
        }
        Ok(())
    }
}
