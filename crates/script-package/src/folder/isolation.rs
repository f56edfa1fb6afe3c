//! Removes the scripts that make a package invalid: those with an invalid schema or a conflicting name.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::Call;
use denobridge_core::provider::schema_of;
use denobridge_hosts::tool::Tool;
use denobridge_script_provider::generic::{GenericOptions, Runtime};
use denobridge_script_provider::package::names_of_scripts;
use denobridge_script_provider::package::sdk::{SdkTarget, generate, package_options};
use denobridge_script_provider::package::{PackageScript, ScriptPackage, provider};
use serde::{Deserialize, Serialize};

use super::{Manifest, SkippedFiles};

/// The Pulumi names of the components that each script defines, by file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScriptIndex(BTreeMap<String, BTreeSet<String>>);

impl ScriptIndex {
    /// Indexes the scripts of `package`.
    pub fn from_package(package: &ScriptPackage) -> Self {
        Self(package.scripts.iter().map(|script| (script.file.clone(), pulumi_names(package, script))).collect())
    }

    /// Creates a partial index, which lists some of the package's files and no component names.
    pub fn partial(files: impl Iterator<Item = String>) -> Self {
        Self(files.map(|file| (file, BTreeSet::new())).collect())
    }

    fn is_partial(&self) -> bool {
        self.0.values().all(BTreeSet::is_empty)
    }

    /// Returns `true` if the index has no script.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns `true` if the index has the script `file`.
    pub fn contains(&self, file: &str) -> bool {
        self.0.contains_key(file)
    }

    /// Returns `true` if the index is complete and does not list `file`.
    pub fn excludes(&self, file: &str) -> bool {
        !self.is_partial() && !self.contains(file)
    }

    /// Returns the file that defines the component `name`.
    pub fn defining_file(&self, name: &str) -> Option<&String> {
        self.0.iter().find(|(_, names)| names.contains(name)).map(|(file, _)| file)
    }
}

fn pulumi_names(package: &ScriptPackage, script: &PackageScript) -> BTreeSet<String> {
    names_of_scripts(package, std::slice::from_ref(script)).unwrap_or_default().into_values().collect()
}

/// Moves invalid scripts from `package` to `skipped`.
///
/// In a conflict, the script that defined the name in `known` wins. If neither did, both are skipped: guessing could run
/// the wrong code against existing objects.
pub async fn remove_invalid_scripts(
    call: &Call,
    package: &mut ScriptPackage,
    known: &ScriptIndex,
    host: Tool,
    skipped: &mut SkippedFiles,
) {
    let scripts = std::mem::take(&mut package.scripts);
    let validator = ScriptValidator { call, package, host };

    // Validate the scripts that were already in the package first, so that they win any conflict with a new script.
    let mut established = Vec::new();
    let mut new_scripts = Vec::new();
    for script in &scripts {
        match pulumi_names(package, script).iter().find_map(|name| known.defining_file(name)) {
            Some(owner) if *owner == script.file => established.push(script),
            // A partial index has no component names, so the file name alone decides.
            None if known.is_partial() && known.contains(&script.file) => established.push(script),
            owner => new_scripts.push((script, owner)),
        }
    }
    let accepted = validator.accept_valid_scripts(Vec::new(), established, skipped).await;

    // A new script must not take over the name of a script that is currently broken.
    let mut candidates = Vec::new();
    for (script, owner) in new_scripts {
        if let Some(owner) = owner
            && skipped.contains_key(owner)
        {
            skipped.insert(script.file.clone(), format!("{}: {owner} already uses this name", script.file));
        } else {
            candidates.push(script);
        }
    }
    validator.accept_valid_scripts(accepted, candidates, skipped).await;

    package.scripts = scripts.into_iter().filter(|script| !skipped.contains_key(&script.file)).collect();
}

struct ScriptValidator<'a> {
    call: &'a Call,
    package: &'a ScriptPackage,
    host: Tool,
}

impl ScriptValidator<'_> {
    /// Adds the candidates that are valid and conflict with no other script.
    async fn accept_valid_scripts<'s>(
        &self,
        mut accepted: Vec<&'s PackageScript>,
        candidates: Vec<&'s PackageScript>,
        skipped: &mut SkippedFiles,
    ) -> Vec<&'s PackageScript> {
        // Fast path: all scripts are valid together.
        if candidates.is_empty() || self.validate(&accepted, &candidates).await.is_ok() {
            return [accepted, candidates].concat();
        }

        // Skip the candidates that are invalid or conflict with an accepted script.
        let mut valid = Vec::new();
        for script in candidates {
            if let Err(reason) = self.validate(&accepted, &[script]).await {
                skipped.insert(script.file.clone(), reason);
            } else {
                valid.push(script);
            }
        }

        // If two of the remaining candidates conflict with each other, skip both.
        if self.validate(&valid, &[]).await.is_err() {
            for (index, first) in valid.iter().enumerate() {
                for second in valid.iter().skip(index + 1) {
                    if let Err(reason) = self.validate(&[first], &[second]).await {
                        skipped.insert(first.file.clone(), reason.clone());
                        skipped.insert(second.file.clone(), reason);
                    }
                }
            }
        }

        accepted.extend(valid.into_iter().filter(|script| !skipped.contains_key(&script.file)));
        accepted
    }

    async fn validate(&self, scripts: &[&PackageScript], added: &[&PackageScript]) -> Result<(), String> {
        let package = self.package.with_scripts([scripts, added].concat());
        let options = GenericOptions { runtime: Runtime::default(), deno: None };
        let provider = provider(&package, options).map_err(|error| error.to_string())?;

        if self.host == Tool::Pulumi {
            let schema = schema_of(self.call, &*provider).await?;
            let options = package_options(&package, &Manifest::default()).map_err(|error| error.to_string())?;
            generate(&package, &schema, &options, SdkTarget::Legacy, None).map_err(|error| error.to_string())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn package(files: &[&str]) -> ScriptPackage {
        let script =
            |file| json!({ "file": file, "location": file, "asks": [], "description": { "kind": "resource" } });
        let scripts: Vec<_> = files.iter().map(script).collect();
        serde_json::from_value(json!({ "name": "infra", "version": "1.0.0", "scripts": scripts })).unwrap()
    }

    #[tokio::test]
    async fn name_conflict_keeps_previous_script() {
        for (known, remaining) in [
            (ScriptIndex::from_package(&package(&["user.ts"])), &["user.ts", "zone.ts"][..]),
            (ScriptIndex::partial(["user.ts".to_owned()].into_iter()), &["user.ts", "zone.ts"]),
            (ScriptIndex::default(), &["zone.ts"]),
        ] {
            let mut actual = package(&["old/user.ts", "user.ts", "zone.ts"]);
            remove_invalid_scripts(&Call::new(), &mut actual, &known, Tool::Pulumi, &mut SkippedFiles::new()).await;
            assert_eq!(actual, package(remaining), "{known:?}");
        }
    }
}
