//! Decides whether Deno's own cache can supply the dependencies of a release.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use serde_json::Value as Json;

use super::{CONFIG_FILE, PreparedRelease, ReleaseDir};
use crate::install::{CACHE_VARIABLE, cache_folder_of, is_writable};

impl ReleaseDir {
    /// Returns `true` if Deno's cache is writable, or already has the dependencies, as in a read-only image.
    pub(super) fn can_use_deno_cache(&self, deno: &Path, prepared: &PreparedRelease) -> bool {
        let Some(dir) = deno_dir() else { return true };
        if is_writable(&dir) {
            return true;
        }
        if !dir.is_dir() {
            return false;
        }

        // Check every script, because scripts can share a process. The command downloads and runs nothing.
        let mut command = Command::new(deno);
        command.args(["install", "--cached-only", "--allow-import", "--config", CONFIG_FILE]).args(&prepared.flags);
        command.arg("--entrypoint").args(self.script_paths());
        command.current_dir(&self.root).env("DENO_DIR", dir).env("DENO_NO_UPDATE_CHECK", "1").stdin(Stdio::null());
        command.output().is_ok_and(|output| output.status.success())
    }

    /// Returns the scripts that the sidecar file lists.
    fn script_paths(&self) -> Vec<PathBuf> {
        let text = fs::read(self.root.with_extension("denobridge.json")).unwrap_or_default();
        let sidecar: Json = serde_json::from_slice(&text).unwrap_or_default();

        let scripts = sidecar["package"]["scripts"].as_array().into_iter().flatten();
        scripts.filter_map(|script| script["location"].as_str()).map(|path| self.root.join(path)).collect()
    }
}

/// Returns Deno's cache, which by default is beside the default cache of denobridge.
pub(crate) fn deno_dir() -> Option<PathBuf> {
    let variable = |name: &str| env::var_os(name).filter(|value| name != CACHE_VARIABLE && !value.is_empty());

    match variable("DENO_DIR") {
        Some(dir) => std::path::absolute(dir).ok(),
        None => Some(cache_folder_of(env::consts::OS, &variable)?.with_file_name("deno")),
    }
}
