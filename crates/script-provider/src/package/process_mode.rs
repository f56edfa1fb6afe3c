//! Whether the scripts of a package share a process.
//!
//! Like the [edition](super::edition), the manifest's setting is copied into the schemas, so that it travels with them
//! into releases and SDKs.

use std::collections::BTreeMap;

use denobridge_deno::Permissions;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value as Json;

use super::{Description, PackageScript, ScriptPackage};
use crate::client::SharedScript;

/// The keyword that holds both facts below.
const KEYWORD: &str = "x-component";
/// The fact that the package sets.
const IS_REQUESTED: &str = "sharedPackage";
/// The fact that the script's library sets.
const IS_SUPPORTED: &str = "canShareProcess";

/// The manifest's `process`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ProcessMode {
    /// Each script has its own process.
    #[default]
    Isolated,
    /// Scripts with equal permissions and settings run in one process.
    Shared,
}

impl ProcessMode {
    /// Stores the mode in the schemas of the package.
    pub fn store(self, package: &mut ScriptPackage) {
        for PackageScript { description, .. } in &mut package.scripts {
            let results = description.functions.values_mut().map(|function| &mut function.returns);
            let schemas = description.props.iter_mut().chain(results);

            for facts in schemas.filter_map(|schema| schema.get_mut(KEYWORD)?.as_object_mut()) {
                match self {
                    Self::Isolated => facts.shift_remove(IS_REQUESTED),
                    Self::Shared => facts.insert(IS_REQUESTED.to_owned(), Json::Bool(true)),
                };
            }
        }
    }

    /// Returns `true` if `package` was loaded with this mode.
    pub fn is_stored_in(self, package: &ScriptPackage) -> bool {
        let mut updated = package.clone();
        self.store(&mut updated);
        updated == *package
    }
}

/// Returns the `scripts` that share a process. A file without an entry in `permissions` runs without any.
pub(super) fn shared_scripts<'s>(
    scripts: impl IntoIterator<Item = &'s PackageScript>,
    config_file: Option<&str>,
    permissions: &BTreeMap<String, Permissions>,
) -> Vec<SharedScript> {
    let to_shared = |script: &PackageScript| SharedScript {
        location: script.location.clone(),
        config_file: config_file.map(str::to_owned),
        permissions: permissions.get(&script.file).cloned().unwrap_or_default(),
    };

    scripts.into_iter().filter(|script| shares_process(&script.description)).map(to_shared).collect()
}

fn shares_process(description: &Description) -> bool {
    let results = description.functions.values().map(|function| &function.returns);
    let mut schemas = description.props.iter().chain(results);

    schemas.any(|schema| schema[KEYWORD][IS_REQUESTED] == true && schema[KEYWORD][IS_SUPPORTED] == true)
}
