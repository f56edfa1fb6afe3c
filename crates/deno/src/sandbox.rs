//! Completes a script's configured permissions with the settings that every Deno process needs.

#[cfg(test)]
#[cfg(unix)]
mod tests;

use std::ffi::OsString;
use std::path::Path;

use semver::Version;

use crate::command::RunMode;
use crate::permission::PermissionRule;
use crate::version::cached_version;
use crate::{Permissions, library, node_options};

/// The module that keeps `fetch` from repeating a write.
const FETCH_PRELOAD: &str = include_str!("sandbox/fetch_preload.js");

/// The first Deno whose `fetch` repeats a request if a reused connection breaks.
const FIRST_REPEATING_VERSION: Version = Version::new(2, 7, 6);

/// The effective permissions of a Deno process, and the additions to its command.
pub struct Sandbox {
    /// The configured permissions and the implicit grants.
    pub permissions: Permissions,
    /// Additional flags, which must precede the script.
    pub flags: Vec<OsString>,
    /// Variables that override the process's other variables.
    pub environment: Vec<(OsString, OsString)>,
}

impl Sandbox {
    /// Prepares a process of `deno`. `variable` looks up a variable in the environment that the process would receive.
    pub async fn new(
        deno: &Path,
        mode: RunMode,
        permissions: &Permissions,
        variable: impl FnOnce(&str) -> Option<OsString>,
    ) -> Self {
        let mut sandbox = Self { permissions: permissions.clone(), flags: Vec::new(), environment: Vec::new() };
        sandbox.permissions.add_implicit_grants(deno).await;
        sandbox.permissions.remove_unsupported_socket_grants(deno).await;

        if let Some(options) = variable(node_options::VARIABLE)
            && node_options::affects_deno(&options, mode)
            && cached_version(deno).await.is_ok_and(|version| version >= node_options::MIN_VERSION)
        {
            sandbox.hide_node_options(options);
        }

        // `deno serve` ignores preloaded modules.
        let may_use_network = permissions.all
            || PermissionRule::parse(&permissions.allow).iter().any(|rule| rule.is_all() || rule.kind == "net");
        if mode == RunMode::Run
            && may_use_network
            && cached_version(deno).await.is_ok_and(|version| version >= FIRST_REPEATING_VERSION)
        {
            sandbox.flags.extend(library::preload_flag(FETCH_PRELOAD));
        }
        sandbox
    }

    fn hide_node_options(&mut self, options: OsString) {
        use node_options::{SAVED_VARIABLE, VARIABLE};

        self.environment.push((VARIABLE.into(), OsString::new()));
        self.environment.push((SAVED_VARIABLE.into(), options));
        self.flags.push(node_options::restore_flag().into());

        // Even without this grant, Deno lets a script read the variable and set it for a command.
        self.permissions.allow.push(format!("env={VARIABLE},{SAVED_VARIABLE}"));
    }
}
