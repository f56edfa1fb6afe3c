//! Lets one list of permissions grant a Unix socket on every supported Deno.

use std::path::Path;

use semver::Version;

use super::rule::PermissionRule;
use crate::Permissions;
use crate::version::cached_version;

/// The first Deno that needs `net=unix:PATH`. Earlier versions do not start with such an entry.
const MIN_VERSION: Version = Version::new(2, 9, 0);

impl Permissions {
    /// Removes the socket grants that `deno` rejects. Denials stay, so a Deno that cannot enforce them does not start.
    pub(crate) async fn remove_unsupported_socket_grants(&mut self, deno: &Path) {
        let rules = PermissionRule::parse(&self.allow);

        if rules.iter().any(is_socket) && cached_version(deno).await.is_ok_and(|version| version < MIN_VERSION) {
            self.allow = rules.iter().filter(|rule| !is_socket(rule)).map(ToString::to_string).collect();
        }
    }
}

fn is_socket(rule: &PermissionRule) -> bool {
    let Some(path) = rule.target.as_deref().and_then(|target| target.strip_prefix("unix:")) else { return false };

    // `unix:80` is a host and a port.
    rule.kind == "net" && path.parse::<u16>().is_err()
}
