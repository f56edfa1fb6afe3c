//! Enforces `env=…` denials on old Deno versions, whose `Deno.env.toObject()` returns denied variables.

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use semver::Version;

use super::rule::PermissionRule;
use crate::Permissions;
use crate::environment::is_required_by_deno;
use crate::version::query_version;

/// The oldest Deno that is known to hide denied variables itself.
const ENV_DENIAL_MIN_VERSION: Version = Version::new(2, 4, 0);

impl Permissions {
    /// Removes denied variables from the environment of an old Deno, except those that Deno itself needs.
    pub async fn remove_denied_env(&self, deno: &mut Command) {
        let mut denials = PermissionRule::parse(&self.deny);
        denials.retain(|denial| denial.kind == "env" && denial.target.is_some());
        if denials.is_empty() {
            return;
        }

        let is_denied = |name: &OsString| {
            let variable = PermissionRule::new("env", Some(&name.to_string_lossy()));
            !is_required_by_deno(name) && denials.iter().any(|denial| denial.covers(&variable, Path::new("")))
        };
        // Deno receives both the inherited variables and those that are set on the command.
        let denied: Vec<_> = std::env::vars_os()
            .map(|(name, _)| name)
            .chain(deno.get_envs().map(|(name, _)| name.to_owned()))
            .filter(is_denied)
            .collect();
        if denied.is_empty() {
            return;
        }

        // Newer versions hide denied variables themselves. If the version is unknown, remove the variables to be safe.
        let program = Path::new(deno.get_program());
        if query_version(program).await.is_ok_and(|version| version >= ENV_DENIAL_MIN_VERSION) {
            return;
        }

        for name in denied {
            deno.env_remove(name);
        }
    }
}
