//! Lists the local modules that a script imports, as `deno info` reports them.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::process::Stdio;

use reqwest::Url;
use tokio::process::Command;

use super::{Module, ModuleGraph};
use crate::command::ConfigurationFile;
use crate::library::VENDOR_DIR;

/// Keeps `deno info` from downloading dependencies and from writing to the project.
const OFFLINE_FLAGS: [&str; 4] = ["--no-remote", "--no-npm", "--no-lock", "--node-modules-dir=none"];

/// Returns the local modules whose code `script` imports, directly or transitively, as URLs relative to the script.
/// Omits the script library and installed packages.
///
/// Returns `None` if Deno fails.
pub async fn local_modules(deno: &Path, script: &Path, configuration: &ConfigurationFile) -> Option<Vec<String>> {
    let mut command = Command::new(deno);
    command.args(["info", "--quiet", "--json"]).args(OFFLINE_FLAGS).args(configuration.arguments());
    command.arg(Url::from_file_path(script).ok()?.as_str()).env("DENO_NO_UPDATE_CHECK", "1");

    // `deno info` discovers the configuration from its working directory.
    command.current_dir(script.parent()?).stdin(Stdio::null()).kill_on_drop(true);

    let output = command.output().await.ok()?;
    let graph: ModuleGraph = serde_json::from_slice(&output.stdout).ok()?;

    let root = graph.roots.first()?;
    let base = Url::parse(root).ok()?;
    let modules = graph.reachable_from(root).into_iter().filter(|module| module != root);
    Some(modules.filter_map(|module| super::relative_url(&base, &Url::parse(module).ok()?)).collect())
}

impl ModuleGraph {
    /// Returns `root` and the project's own modules that run with it.
    fn reachable_from<'g>(&'g self, root: &'g str) -> BTreeSet<&'g str> {
        let modules: HashMap<&str, &Module> =
            self.modules.iter().map(|module| (module.specifier.as_str(), module)).collect();

        let mut seen = BTreeSet::from([root]);
        let mut pending = vec![root];
        while let Some(specifier) = pending.pop() {
            for target in modules.get(specifier).into_iter().flat_map(|module| module.code_imports()) {
                if is_own_module(target) && seen.insert(target) {
                    pending.push(target);
                }
            }
        }
        seen
    }
}

fn is_own_module(url: &str) -> bool {
    url.starts_with("file:") && !url.split('/').any(|segment| segment == VENDOR_DIR || segment == "node_modules")
}
