//! Translates permissions into flags that have the same meaning on every supported Deno.
//!
//! Passing each entry as a flag would not work:
//! - Up to 2.8, Deno rejects some repeated flags.
//! - `--deny-write --deny-write=a` denies only `a`.
//! - Up to 2.4, `--allow-all` overrides some denials.
//! - In recent versions, a grant overrides a less specific denial.

use std::ffi::OsString;
use std::path::Path;

use super::rule::{ALL, KINDS, Rule};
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
const NO_HOST: &str = "none.invalid";

/// The hosts that Deno substitutes in `net=:PORT`.
const LOCAL_HOSTS: [&str; 3] = ["0.0.0.0", "127.0.0.1", "localhost"];

const IMPORT: &str = "import";

impl Permissions {
    /// At most one `--allow-` and one `--deny-` flag per kind, for a script that runs in `directory`.
    pub(crate) fn flags(&self, directory: &Path) -> Vec<OsString> {
        let allows_all = self.all || self.allow.iter().any(|entry| entry == ALL);
        if allows_all && self.deny.is_empty() {
            return vec!["--allow-all".into()];
        }
        let mut allow = if allows_all { expand(&[ALL.to_owned()]) } else { expand(&self.allow) };
        let mut deny = expand(&self.deny);

        let has_import = |rules: &[Rule]| rules.iter().any(|rule| rule.kind == IMPORT);
        if has_import(&deny) && !has_import(&allow) {
            allow.extend(DEFAULT_IMPORT_HOSTS.map(|host| Rule::new(IMPORT, Some(host))));
        }
        allow.retain(|grant| !deny.iter().any(|denial| denial.covers(grant, directory)));
        if has_import(&deny) && !has_import(&allow) {
            allow.push(Rule::new(IMPORT, Some(NO_HOST)));
            // The denials are now redundant, and Deno has no `--deny-import` before 2.4.
            deny.retain(|denial| denial.kind != IMPORT);
        }
        let ports = allow.iter().flat_map(|grant| deny.iter().filter_map(|denial| deny_granted_port(grant, denial)));
        deny.extend(ports.collect::<Vec<_>>());

        merge("allow", &allow).chain(merge("deny", &deny)).collect()
    }
}

/// Parses entries and replaces the shorthands `all` and `:PORT`.
fn expand(entries: &[String]) -> Vec<Rule> {
    let rules = Rule::parse(entries).into_iter().flat_map(|rule| {
        match rule.endpoint().and_then(|endpoint| endpoint.port.filter(|_| endpoint.host.is_empty())) {
            Some(port) => LOCAL_HOSTS.map(|host| Rule::new(&rule.kind, Some(&format!("{host}:{port}")))).into(),
            None if rule.is_all() => KINDS.map(|kind| Rule::new(kind, None)).into(),
            None => vec![rule],
        }
    });
    rules.collect()
}

/// Deno ranks a grant of `*.example.com:443` above a denial of `a.example.com`, so the denial needs the port too.
fn deny_granted_port(grant: &Rule, denial: &Rule) -> Option<Rule> {
    let (granted, denied) = (grant.endpoint()?, denial.endpoint()?);
    let port = granted.port?;
    (grant.kind == denial.kind && denied.port.is_none() && granted.covers_host(&denied))
        .then(|| Rule::new(&denial.kind, Some(&format!("{}:{port}", denied.host))))
}

/// One flag per kind. A rule without a target supersedes the others. Unknown kinds are left for Deno to reject.
fn merge(action: &str, rules: &[Rule]) -> impl Iterator<Item = OsString> {
    unique(rules.iter().map(|rule| &rule.kind)).into_iter().map(move |kind| {
        let targets = unique(rules.iter().filter(|rule| rule.kind == *kind).map(|rule| rule.target.as_deref()));
        match targets.into_iter().collect::<Option<Vec<_>>>() {
            Some(targets) => format!("--{action}-{kind}={}", targets.join(",")).into(),
            None => format!("--{action}-{kind}").into(),
        }
    })
}

fn unique<T: Copy + Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut seen = std::collections::BTreeSet::new();
    items.filter(|item| seen.insert(*item)).collect()
}
