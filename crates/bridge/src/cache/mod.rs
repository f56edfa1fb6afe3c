//! Caches provider schemas on disk, for bridged providers and for saved plans.
//!
//! `key` decides whether a provider can be cached and names its entry, `env_vars` selects the environment variables
//! in that name, and `dir` lists and evicts files. The Terraform client encodes and verifies an entry's content.
//! `plan_key` and `plan_entry` do the same for the output of `providers schema -json`.

mod dir;
mod entry;
mod env_vars;
mod key;
mod plan_entry;
mod plan_key;
#[cfg(test)]
#[cfg(unix)]
mod tests;

use std::io;
use std::path::{Path, PathBuf};

use denobridge_deno::install::cache_folder_of;
use denobridge_registry::Environment;

use dir::CacheDir;
pub(crate) use entry::SchemaCache;
pub(crate) use key::CacheKeyInputs;
pub use plan_entry::open_plan_entry;

/// The subfolder for provider schemas.
const SCHEMAS_DIR: &str = "schemas";
/// The subfolder for the checksums that a read-only provider cache cannot store.
pub(crate) const CHECKSUMS_DIR: &str = "checksums";
/// The subfolder in which `denobridge_script_provider` stores script schemas.
const DESCRIPTIONS_DIR: &str = "descriptions";
/// The subfolder in which `denobridge_deno` stores the read grants of npm packages.
const DEPENDENCIES_DIR: &str = "dependencies";

/// Returns the user's cache folder, which may not exist yet.
pub fn root(environment: &Environment) -> Option<PathBuf> {
    cache_folder_of(std::env::consts::OS, &|name| environment.variable(name).map(Into::into))
}

/// The subfolder for the downloaded documentation of providers.
pub(crate) const DOCS_DIR: &str = "docs";

/// Removes cached schemas, documentation, checksums and read grants, and returns the size of each removed file.
///
/// Deno and the script library stay: running scripts use them, and restoring Deno needs the network.
pub fn clean(root: &Path) -> io::Result<Vec<u64>> {
    let mut sizes = Vec::new();
    for name in [SCHEMAS_DIR, CHECKSUMS_DIR, DESCRIPTIONS_DIR, DEPENDENCIES_DIR, DOCS_DIR] {
        for file in CacheDir(root.join(name)).files()? {
            file.remove()?;
            sizes.push(file.size);
        }
    }
    Ok(sizes)
}
