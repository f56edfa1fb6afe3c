//! The Deno configuration of a release, which runs without the project around the package.

use std::path::Path;

use reqwest::Url;
use serde_json::json;

use super::project::settings;
use super::{Imports, node};

impl Imports {
    /// A `deno.json` for `folder` that replaces the surrounding `package.json` or workspace; `None` if the scripts' own
    /// configuration is enough.
    ///
    /// Packages from `node_modules` are pinned to their installed versions.
    pub fn standalone_config(&self, folder: &Path) -> Option<String> {
        let project = &self.project;
        let mut map = project.map.as_ref().ok()?.clone();
        let lock = settings(project.lock_file().as_deref());
        let mut is_needed = project.config != project.root_config || !lock["workspace"]["packageJson"].is_null();
        for import in self.scan.bare.iter().filter(|_| project.has_package_json) {
            if let Some((name, target)) = node::pinned(&import.module, &import.specifier) {
                map.insert_default(name.to_owned(), target);
                is_needed = true;
            }
        }
        let mut config = json!(map.relative_to(&Url::from_file_path(folder.join("deno.json")).ok()?));
        let own = settings(project.config.as_deref());
        for key in ["compilerOptions", "unstable"] {
            if let Some(value) = own.get(key) {
                config[key] = value.clone();
            }
        }
        // Deno would rewrite the project's lock file, and Terraform rejects a provider whose files have changed.
        config["lock"] = false.into();
        is_needed.then(|| format!("{config:#}\n"))
    }
}
