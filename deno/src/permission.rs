//! Validates permissions, translates them into Deno's flags, and recognises Deno's permission errors.

#[cfg(test)]
#[cfg(unix)]
mod enforcement_tests;
mod env_preload;
mod env_vars;
mod flags;
mod rule;
mod validate;

#[doc(hidden)]
pub use flags::DEFAULT_IMPORT_HOSTS;
#[doc(hidden)]
pub use rule::PermissionRule;

// Aliases for the names used by earlier releases.
#[doc(hidden)]
pub use self::PermissionDenial as Denied;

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
    #[doc(hidden)]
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
        let target = target
            .strip_prefix(" to ")
            .and_then(|quoted| quoted.trim().strip_prefix('"')?.strip_suffix('"'))
            .filter(|target| !target.is_empty());
        Some(Self { permission: permission.to_owned(), target: target.map(str::to_owned) })
    }

    /// Returns the `permissions.allow` entry that grants access. Deno cannot escape commas in a target, so a path that
    /// contains one is widened to its parent directory, and any other such target to the whole permission.
    pub fn allow_entry(&self) -> String {
        let Some(mut target) = self.target.as_deref() else { return self.permission.clone() };

        // Some files, such as those in `/proc`, require `all`, which takes no target.
        let is_path = matches!(self.permission.as_str(), "read" | "write" | "ffi");
        if self.permission == rule::ALL || (target.contains(',') && !is_path) {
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

    /// Returns `true` for a program such as `./deploy.sh`, which Deno resolves from the command's own directory.
    pub(crate) fn is_relative_program(&self) -> bool {
        let is_relative_path =
            |target: &str| target.contains(['/', '\\']) && std::path::Path::new(target).is_relative();
        self.permission == "run" && self.target.as_deref().is_some_and(is_relative_path)
    }

    /// Returns the equivalent Deno flag.
    pub fn flag(&self) -> String {
        format!("--allow-{}", self.allow_entry())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        assert_eq!(entry(&refusal(" to <TMP>", "write")).as_deref(), Some("write"));
        assert_eq!(entry("Requires care. Requires write access to the building"), None);
        assert_eq!(entry("PermissionDenied: Permission denied (os error 13)"), None);
    }
}
