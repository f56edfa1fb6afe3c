//! Explains how to give a script the permission that Deno denied during a check.

use std::path::Path;

use denobridge_core::hinted::HintLine;
use denobridge_deno::permission::PermissionRule;
use denobridge_deno::{ScriptError, ScriptErrorKind};
use denobridge_process::shell;
use denobridge_script_package::PackageScript;
use denobridge_script_package::folder::PackageRoot;
use denobridge_script_provider::generic::HintProvider;
use denobridge_script_provider::package::net_placeholders;

use crate::cli::local::permissions::PermissionFlags;

/// The requests and grants that decide which hint applies.
pub(super) struct PermissionHints {
    pub scripts: Vec<PackageScript>,
    pub flags: PermissionFlags,
    /// The name and value of each string setting, which requests such as `net={url}` refer to.
    pub settings: Vec<(String, String)>,
}

impl HintProvider for PermissionHints {
    fn hint(&self, error: &ScriptError) -> Option<String> {
        let ScriptErrorKind::PermissionDenied { denied, .. } = &error.kind else { return None };
        let script = self.scripts.iter().find(|script| script.location == error.script)?;

        let entry = denied.allow_entry();
        let root = PackageRoot::of_script(&script.location, &script.file);
        let requests = root.expand(&script.asks).unwrap_or_default();
        Some(denial_hint(&entry, &requests, &self.flags, &self.settings))
    }
}

fn denial_hint(entry: &str, requests: &[String], flags: &PermissionFlags, settings: &[(String, String)]) -> String {
    let covers = |entries: &[String]| covers(entries, entry, settings);

    let fix = if !covers(requests) {
        format!("add {entry:?} to `permissions` in denobridge.json, then grant it with --allow or --allow-requested")
    } else if flags.all || covers(&flags.allow) {
        format!("{entry:?} is granted, but Deno resolved it to another file or host; correct denobridge.json")
    } else {
        let quoted = shell::quote(entry);
        let grant =
            format!("the package requests this permission; grant it with --allow {quoted} or --allow-requested");
        return HintLine(grant).to_string();
    };

    let find = "find every permission with --allow-all --list-permissions";
    format!("{}\n{}", HintLine(fix), HintLine(find))
}

/// Whether `entries` include `entry`, directly or through a placeholder for a setting.
pub(super) fn covers(entries: &[String], entry: &str, settings: &[(String, String)]) -> bool {
    let rules = PermissionRule::parse(entries);

    PermissionRule::parse(&[entry.to_owned()]).iter().all(|needed| {
        let placeholder = net_placeholders::to_placeholder(needed, settings);
        rules.iter().any(|rule| rule.covers(needed, Path::new(".")) || placeholder.as_ref() == Some(rule))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hint(entry: &str) -> String {
        let flags = PermissionFlags { all: false, allow: vec!["env".to_owned()], deny: Vec::new() };
        let settings = [("url".to_owned(), "https://example.org/api".to_owned())];
        denial_hint(entry, &["net={url}".to_owned(), "write".to_owned()], &flags, &settings)
    }

    #[test]
    fn suggests_only_the_missing_step() {
        assert!(hint("write=a.json").contains("the package requests this permission"));
        assert!(hint("net=example.org:443").contains("the package requests this permission"));
        assert!(hint("net=example.com:443").contains("to `permissions` in denobridge.json"));
    }
}
