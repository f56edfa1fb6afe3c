//! Explains why a script failed to load.

use denobridge_core::hinted::Hinted;
use denobridge_deno::dependencies::DependencyGrants;
use denobridge_deno::permission::PermissionDenial;
use serde::Deserialize;

/// The collector's report of an error.
#[derive(Debug, Deserialize)]
pub(super) struct ScriptFailure {
    message: String,
    at: Option<String>,
    /// The npm package that failed as it was imported.
    library: Option<String>,
    /// The variables that the script's own code read, and found unset.
    #[serde(default)]
    variables: Vec<String>,
}

impl ScriptFailure {
    /// Returns the message that follows the script's name.
    pub(super) fn to_message(&self, grants: &DependencyGrants) -> String {
        let location = self.at.as_ref().map(|at| format!("\n  at {at}")).unwrap_or_default();
        let denial = PermissionDenial::find(&self.message);

        let message = match &denial {
            Some(denied) if denied.permission == "import" => {
                let host = denied.target.as_deref().unwrap_or("another host");
                return format!("the script imports code from {host}, which Deno does not allow by default{location}");
            }
            Some(denied) => {
                let entry = denied.allow_entry();
                let explanation = grants.explain(denied).map(|text| format!("\n{text}.")).unwrap_or_default();
                format!("the script requires the `{entry}` permission at load time{location}{explanation}")
            }
            // Deno's load errors already include the location.
            None if self.at.as_ref().is_some_and(|at| self.message.contains(at.as_str())) => self.message.clone(),
            None => format!("{}{location}", self.message),
        };
        Hinted::new(message).or_optional_hint(self.hint(denial.is_some())).to_string()
    }

    /// Returns `true` if a package in Deno's cache imports a missing module. Deno names the importer only in the text.
    fn is_missing_from_npm_package(&self) -> bool {
        let Some((_, details)) = self.message.split_once("Cannot find module") else { return false };
        let Some((_, importer)) = details.split_once("imported from").or(details.split_once("Require stack")) else {
            return false;
        };

        // The cache's layout is `npm/REGISTRY/NAME/VERSION`.
        let mut folders = importer.split(['/', '\\']).skip_while(|folder| *folder != "npm");
        folders.any(|folder| semver::Version::parse(folder).is_ok())
    }

    fn hint(&self, is_denial: bool) -> Option<String> {
        if self.is_missing_from_npm_package() {
            let hint = "Deno does not run the install scripts of npm packages; if such a script generates this module, \
                        install the package with npm, or use a prebuilt package, which a release requires";
            return Some(hint.to_owned());
        }

        if let Some(library) = &self.library {
            return Some(format!(
                "schemas are loaded without permissions or environment variables; if {library} needs them, import it \
                 (or the package that uses it) inside a method or a connection's `open`: \
                 `const library = await import(\"{library}\")`; a native addon also needs the `ffi` permission"
            ));
        }

        if is_denial {
            let hint = "schemas are loaded without permissions; move top-level code that needs them into a method, or \
                        load its module there with `await import(\"…\")`";
            return Some(hint.to_owned());
        }

        if self.variables.is_empty() {
            return None;
        }
        Some(format!(
            "environment variables are unset while schemas load; move top-level code that requires {} into a method",
            self.variables.join(" or ")
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggests_install_scripts_only_for_cached_packages() {
        for (details, expected) in [
            ("'file:///c/npm/host/a/1.0.0/built.js' imported from 'file:///c/npm/host/a/1.0.0/index.js'", true),
            ("'./built.js'\nRequire stack:\n- /c/npm/host/a/1.0.0/index.js", true),
            ("'file:///c/npm/host/a/1.0.0/typo.js' imported from 'file:///npm/infra/script.ts'", false),
            ("'./built.js'\nRequire stack:\n- /app/node_modules/a/index.js", false),
        ] {
            let message = format!("Cannot find module {details}");
            let failure = ScriptFailure { message, at: None, library: None, variables: Vec::new() };

            assert_eq!(
                failure.to_message(&DependencyGrants::default()).contains("install scripts"),
                expected,
                "{details}"
            );
        }
    }
}
