//! Validates permissions, translates them into Deno's flags, and recognises Deno's permission errors.

mod denied_commands;
#[cfg(test)]
#[cfg(unix)]
mod enforcement_tests;
mod env_preload;
mod env_vars;
mod flags;
mod implicit;
mod rule;
pub(crate) mod temp_dir;
mod unix_sockets;
mod validate;

use std::path::Path;

use crate::Permissions;
use crate::dependencies::is_in_deno_cache;

pub(crate) use denied_commands::DeniedCommands;
pub use flags::DEFAULT_IMPORT_HOSTS;
pub use implicit::HOME_VARIABLE;
pub use rule::PermissionRule;
pub use temp_dir::TEMP_PLACEHOLDER;

/// A permission error from Deno.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PermissionDenial {
    /// The permission, such as `write`.
    pub permission: String,
    /// The path, host and port, or variable name, if Deno reports one.
    pub target: Option<String>,
}

impl PermissionDenial {
    /// Finds a refusal such as `NotCapable: Requires write access to "/a", run again with the --allow-write flag`
    /// (Deno 1 named the error `PermissionDenied`).
    pub fn find(text: &str) -> Option<Self> {
        let mut rest = text;
        while let Some(index) = rest.find("Requires ") {
            rest = &rest[index + "Requires ".len()..];
            if let Some(denied) = Self::parse(rest) {
                return Some(denied);
            }
        }
        None
    }

    /// Parses the text after `Requires `, such as `read access to "/a", run again with the --allow-read flag`.
    fn parse(text: &str) -> Option<Self> {
        let (permission, rest) = text.split_once(" access")?;
        if permission.is_empty() || !permission.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-') {
            return None;
        }

        let (target, hint) = rest.split_once(", run again with the")?;
        if !hint.trim_start().starts_with(&format!("--allow-{permission}")) {
            return None;
        }

        // Deno writes the target in quotes, or a placeholder such as <TMP> for a folder that it does not name.
        let target = match target.strip_prefix(" to ").map(str::trim) {
            Some(temp_dir::DENO_TEMP_TARGET) => Some(TEMP_PLACEHOLDER),
            quoted => quoted.and_then(|quoted| quoted.strip_prefix('"')?.strip_suffix('"')),
        };
        let target = target.filter(|target| !target.is_empty());
        Some(Self { permission: permission.to_owned(), target: target.map(str::to_owned) })
    }

    /// Returns the `permissions.allow` entry that grants access. Deno cannot escape commas in a target, so a path that
    /// contains one is widened to its parent directory, and any other such target to the whole permission. So is a
    /// path in Deno's cache, which differs between machines.
    pub fn allow_entry(&self) -> String {
        let Some(mut target) = self.target.as_deref() else { return self.permission.clone() };

        // Some files, such as those in `/proc`, require `all`, which takes no target.
        let is_path = matches!(self.permission.as_str(), "read" | "write" | "ffi");
        let is_cached = is_path && is_in_deno_cache(Path::new(target));
        if self.permission == rule::ALL || is_cached || (target.contains(',') && !is_path) {
            return self.permission.clone();
        }

        while target.contains(',') {
            target = match target.rsplit_once(['/', '\\']) {
                Some((parent, _)) => parent,
                None => ".",
            };
        }
        if target.is_empty() {
            target = "/";
        }

        format!("{}={target}", self.permission)
    }

    /// Returns `true` if the `deny` list caused the error, so that no grant can help. The script ran in `dir`.
    pub(crate) fn is_caused_by_deny(&self, permissions: &Permissions, dir: &Path) -> bool {
        let access = PermissionRule::new(&self.permission, self.target.as_deref());
        if permissions.denies(&access, dir) {
            return true;
        }

        // Deno also refuses a granted access that includes a denied one, such as the removal of a parent directory.
        let is_granted =
            permissions.all || PermissionRule::parse(&permissions.allow).iter().any(|grant| grant.covers(&access, dir));
        let has_related_denial = PermissionRule::parse(&permissions.deny)
            .iter()
            .any(|denial| access.kind == rule::ALL || denial.kind == access.kind);
        is_granted && has_related_denial
    }

    /// Returns `true` for a program such as `./deploy.sh`, which Deno resolves from the command's own directory.
    pub(crate) fn is_relative_program(&self) -> bool {
        let is_relative_path = |target: &str| target.contains(['/', '\\']) && Path::new(target).is_relative();
        self.permission == "run" && self.target.as_deref().is_some_and(is_relative_path)
    }

    /// Returns the equivalent Deno flag.
    pub fn flag(&self) -> String {
        // Deno knows no placeholder.
        match self.target.as_deref() {
            Some(TEMP_PLACEHOLDER) => format!("--allow-{}", self.permission),
            _ => format!("--allow-{}", self.allow_entry()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_denials_from_missing_grants() {
        for (allow, deny, access, expected) in [
            ("all", "write", "write=a", true),
            ("read", "write=a", "write=./a/b", true),
            ("read", "net=:80", "net=localhost:80", true),
            ("write", "write=a/b", "write=a", true),
            ("all", "net", "all=/proc/self/status", true),
            ("read", "write=b", "write=a", false),
            ("read", "net", "write=a", false),
        ] {
            let permissions = Permissions { all: false, allow: vec![allow.to_owned()], deny: vec![deny.to_owned()] };
            let (kind, target) = access.split_once('=').unwrap();
            let denial = PermissionDenial { permission: kind.to_owned(), target: Some(target.to_owned()) };

            assert_eq!(denial.is_caused_by_deny(&permissions, Path::new(".")), expected, "{deny}, {access}");
        }
    }

    #[test]
    fn recognizes_permission_errors() {
        let entry = |text: &str| PermissionDenial::find(text).map(|denied| denied.allow_entry());
        let refusal = |what: &str, name: &str| {
            format!("error: Uncaught NotCapable: Requires {name} access{what}, run again with the --allow-{name} flag")
        };
        assert_eq!(entry(&refusal(" to \"/a b\"", "write")).as_deref(), Some("write=/a b"));
        assert_eq!(entry(&refusal(" to \"example.com:443\"", "net")).as_deref(), Some("net=example.com:443"));
        let of_path = |path: &str| entry(&refusal(&format!(" to \"{path}\""), "write"));
        assert_eq!(of_path("c,o.txt").as_deref(), Some("write=."));
        assert_eq!(of_path("/a/c,d/o.txt").as_deref(), Some("write=/a"));
        assert_eq!(of_path("/c,d/o.txt").as_deref(), Some("write=/"));
        assert_eq!(entry(&refusal(" to \"A,B\"", "env")).as_deref(), Some("env"));
        assert_eq!(entry(&refusal(" to \"/proc/self/status\"", "all")).as_deref(), Some("all"));
        assert_eq!(entry(&refusal("", "env")).as_deref(), Some("env"));
        assert_eq!(entry(&refusal(" to <TMP>", "write")).as_deref(), Some("write={tmp}"));
        assert_eq!(entry("Requires care. Requires write access to the building"), None);
        assert_eq!(entry("PermissionDenied: Permission denied (os error 13)"), None);
    }
}
