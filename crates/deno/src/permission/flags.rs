//! Translates permissions into flags that have the same meaning on every supported Deno.
//!
//! Passing each entry as a flag would not work:
//! - Up to 2.8, Deno rejects some repeated flags.
//! - `--deny-write --deny-write=a` denies only `a`.
//! - Up to 2.4, `--allow-all` overrides some denials.
//! - In recent versions, a grant overrides a less specific denial.

use std::ffi::OsString;
use std::path::Path;

use super::rule::{ALL, KINDS, PermissionRule};
use super::temp_dir;
use crate::Permissions;

/// The hosts that Deno imports from unless `--allow-import` lists others.
pub const DEFAULT_IMPORT_HOSTS: [&str; 7] = [
    "deno.land:443",
    "jsr.io:443",
    "esm.sh:443",
    "raw.esm.sh:443",
    "cdn.jsdelivr.net:443",
    "raw.githubusercontent.com:443",
    "gist.githubusercontent.com:443",
];

/// A reserved name that stands in for an empty list of import hosts, which would restore the default hosts.
const PLACEHOLDER_HOST: &str = "none.invalid";

/// The hosts that Deno substitutes in `net=:PORT`.
const LOCAL_HOSTS: [&str; 3] = ["0.0.0.0", "127.0.0.1", "localhost"];

const IMPORT_KIND: &str = "import";

impl Permissions {
    /// Returns the flags for a script that runs in `dir`, with at most one `--allow-` and one `--deny-` flag per kind.
    pub fn flags(&self, dir: &Path) -> Vec<OsString> {
        if self.is_unrestricted() {
            return vec!["--allow-all".into()];
        }

        let allows_all = self.all || self.allow.iter().any(|entry| entry == ALL);
        let mut allow = if allows_all { expand_shorthands(&[ALL.to_owned()]) } else { expand_shorthands(&self.allow) };
        let mut deny = expand_shorthands(&self.deny);
        temp_dir::expand(&mut allow, &mut deny, &temp_dir::temp_dir());

        // List Deno's default import hosts explicitly, so that denied hosts can be removed from them.
        let has_import = |rules: &[PermissionRule]| rules.iter().any(|rule| rule.kind == IMPORT_KIND);
        if has_import(&deny) && !has_import(&allow) {
            allow.extend(DEFAULT_IMPORT_HOSTS.map(|host| PermissionRule::new(IMPORT_KIND, Some(host))));
        }

        // Drop grants that a denial covers, since Deno would let the more specific grant win.
        allow.retain(|grant| !deny.iter().any(|denial| denial.covers(grant, dir)));

        // If every import host was denied, allow a placeholder so that Deno does not restore its defaults.
        if has_import(&deny) && !has_import(&allow) {
            allow.push(PermissionRule::new(IMPORT_KIND, Some(PLACEHOLDER_HOST)));
            // The denials are now redundant, and Deno has no `--deny-import` before 2.4.
            deny.retain(|denial| denial.kind != IMPORT_KIND);
        }

        // Repeat a denied host with a port wherever a grant for that port would otherwise override the denial.
        let mut port_denials = Vec::new();
        for grant in &allow {
            port_denials.extend(deny.iter().filter_map(|denial| port_specific_denial(grant, denial)));
        }
        deny.extend(port_denials);

        rules_to_flags("allow", &allow).chain(rules_to_flags("deny", &deny)).collect()
    }

    /// Returns `true` if a `deny` entry covers `access` for a script that runs in `dir`.
    pub(crate) fn denies(&self, access: &PermissionRule, dir: &Path) -> bool {
        expand_shorthands(&self.deny).iter().any(|denial| denial.covers(access, dir))
    }
}

/// Parses entries and replaces the shorthands `all` and `:PORT`.
fn expand_shorthands(entries: &[String]) -> Vec<PermissionRule> {
    let mut rules = Vec::new();

    for rule in PermissionRule::parse(entries) {
        if let Some(pattern) = rule.host_pattern()
            && let Some(port) = pattern.port
            && pattern.host.is_empty()
        {
            for host in LOCAL_HOSTS {
                rules.push(PermissionRule::new(&rule.kind, Some(&format!("{host}:{port}"))));
            }
        } else if rule.is_all() {
            rules.extend(KINDS.map(|kind| PermissionRule::new(kind, None)));
        } else {
            rules.push(rule);
        }
    }

    rules
}

/// Returns `denial` with the port of `grant`, if the grant would otherwise override the denial.
///
/// Deno ranks a grant of `*.example.com:443` above a denial of `a.example.com`, so the denial needs the port too.
fn port_specific_denial(grant: &PermissionRule, denial: &PermissionRule) -> Option<PermissionRule> {
    let granted = grant.host_pattern()?;
    let denied = denial.host_pattern()?;
    let port = granted.port?;
    if grant.kind != denial.kind || denied.port.is_some() || !granted.covers_host(&denied) {
        return None;
    }

    let target = format!("{}:{port}", denied.host);
    Some(PermissionRule::new(&denial.kind, Some(&target)))
}

/// Merges rules into one flag per kind. A rule without a target supersedes the other rules of its kind. Unknown kinds
/// are left for Deno to reject.
fn rules_to_flags(action: &str, rules: &[PermissionRule]) -> impl Iterator<Item = OsString> {
    let kinds = unique(rules.iter().map(|rule| &rule.kind));

    kinds.into_iter().map(move |kind| {
        let targets = rules.iter().filter(|rule| rule.kind == *kind).map(|rule| rule.target.as_deref());

        // This is `None` if any rule has no target, in which case the flag applies to all targets.
        let unique_targets: Option<Vec<_>> = unique(targets).into_iter().collect();

        match unique_targets {
            Some(targets) => format!("--{action}-{kind}={}", targets.join(",")).into(),
            None => format!("--{action}-{kind}").into(),
        }
    })
}

fn unique<T: Copy + Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut seen = std::collections::BTreeSet::new();
    items.filter(|item| seen.insert(*item)).collect()
}
