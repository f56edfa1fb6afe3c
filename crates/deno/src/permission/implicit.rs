//! The facts about the machine that every script may read without a grant.
//!
//! Popular libraries read these facts as they load. Keep the list equal to the one in `docs/scripts/permissions.md`.

use std::path::Path;

use semver::Version;

use super::rule::PermissionRule;
use crate::Permissions;
use crate::version::{MINIMUM, cached_version};

const HOME_DIR_ENTRY: &str = "sys=homedir";

/// The variable from which Deno reads the home directory.
pub const HOME_VARIABLE: &str = if cfg!(windows) { "USERPROFILE" } else { "HOME" };

/// Each entry, and the first Deno that needs it. Deno does not start with a `sys` name that it does not know.
const IMPLICIT_GRANTS: [(&str, Version); 10] = [
    ("sys=cpus", MINIMUM),
    ("sys=systemMemoryInfo", MINIMUM),
    ("sys=osRelease", MINIMUM),
    ("sys=hostname", MINIMUM),
    ("sys=uid", MINIMUM),
    ("sys=gid", MINIMUM),
    (HOME_DIR_ENTRY, MINIMUM),
    ("sys=ca", Version::new(2, 8, 0)),
    // `node:tls` reads this variable when it lists the trusted certificates.
    ("env=NODE_USE_SYSTEM_CA", Version::new(2, 8, 0)),
    ("sys=umask", Version::new(2, 9, 4)),
];

impl Permissions {
    /// Adds the grants that every script has under `deno`. Denials still override them.
    pub(crate) async fn add_implicit_grants(&mut self, deno: &Path) {
        if self.is_unrestricted() {
            return;
        }

        let version = cached_version(deno).await.unwrap_or(MINIMUM);
        let is_home_denied = self.denies(&PermissionRule::new("env", Some(HOME_VARIABLE)), Path::new("."));

        for (entry, since) in IMPLICIT_GRANTS {
            let reveals_denied_variable = entry == HOME_DIR_ENTRY && is_home_denied;
            if version >= since && !reveals_denied_variable {
                self.allow.push(entry.to_owned());
            }
        }
    }
}

impl PermissionRule {
    /// Returns `true` if scripts have this permission without a grant.
    pub fn is_implicit(&self) -> bool {
        let entry = self.to_string();
        IMPLICIT_GRANTS.iter().any(|(implicit, _)| *implicit == entry)
    }
}
