//! Computes effective permissions: those that a package requests and its consumer grants.
//!
//! Requests and grants are Deno flags without `--allow-`. For example, `env` covers all environment variables, and
//! `env=HOME,PATH` covers two.

use std::path::Path;

use denobridge_deno::permission::PermissionRule;

/// The permissions that the provider configuration grants.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PermissionGrant {
    /// Grants every request.
    pub all: bool,
    /// Grants the matching requests.
    pub allow: Vec<String>,
}

/// Returns the intersection of the requests and the grant.
pub(super) fn effective_permissions(requests: &[String], grant: &PermissionGrant) -> Vec<String> {
    let allowed = parse_rules(&grant.allow);

    let mut granted = Vec::new();
    for request in parse_rules(requests) {
        if grant.all || allowed.iter().any(|rule| covers(rule, &request)) {
            granted.push(request.to_string());
        } else {
            // Narrow the request to the grants that it covers, for example `env` to `env=HOME`.
            granted.extend(allowed.iter().filter(|rule| covers(&request, rule)).map(PermissionRule::to_string));
        }
    }
    granted
}

/// Returns the requests that the consumer seems to have overlooked: they are not denied, and nothing of their kind is
/// granted.
pub(super) fn missing_grants(requests: &[String], grant: &PermissionGrant, deny: &[String]) -> Vec<String> {
    if grant.all {
        return Vec::new();
    }

    let allowed = parse_rules(&grant.allow);
    parse_rules(requests)
        .into_iter()
        .filter(|request| !request.is_implicit())
        .filter(|request| !allowed.iter().any(|rule| rule.kind == request.kind || rule.is_all() || request.is_all()))
        .map(|request| request.to_string())
        .filter(|request| !covers_entry(deny, request))
        .collect()
}

/// Returns `true` if `entries` match everything that `entry` matches.
pub(super) fn covers_entry(entries: &[String], entry: &str) -> bool {
    let rules = parse_rules(entries);
    let requests = parse_rules(&[entry.to_owned()]);
    requests.iter().all(|request| rules.iter().any(|rule| covers(rule, request)))
}

/// Parses entries, ignoring blanks and duplicates.
fn parse_rules(entries: &[String]) -> Vec<PermissionRule> {
    let entries: Vec<_> = entries.iter().map(|entry| entry.trim().to_owned()).collect();

    let mut rules = Vec::new();
    for rule in PermissionRule::parse(&entries) {
        let is_blank = rule.kind.is_empty() || rule.target.as_deref() == Some("");
        if !is_blank && !rules.contains(&rule) {
            rules.push(rule);
        }
    }
    rules
}

/// Returns `true` if `rule` covers `other`. Paths are relative to the provider's working directory, where scripts run.
fn covers(rule: &PermissionRule, other: &PermissionRule) -> bool {
    rule.covers(other, Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split_entries(text: &str) -> Vec<String> {
        text.split_ascii_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn machine_facts_are_never_missing() {
        let requests = split_entries("sys=hostname,loadavg");
        assert_eq!(missing_grants(&requests, &PermissionGrant::default(), &[]), ["sys=loadavg"]);
    }

    #[test]
    fn intersects_requests_and_grants() {
        // Requested, allowed, in force.
        let cases = [
            ("read=/srv write=/srv", "", ""),
            ("read=/srv write=/srv", "read=/srv", "read=/srv"),
            ("env=HOME env=PATH", "env", "env=HOME env=PATH"),
            ("env=HOME,PATH", "env=PATH", "env=PATH"),
            ("env=AWS_KEY", "env=AWS_*", "env=AWS_KEY"),
            ("env=AWS_*", "env=AWS_KEY", "env=AWS_KEY"),
            ("read", "read=/srv read=/tmp", "read=/srv read=/tmp"),
            ("read=/srv/data", "read=/srv", "read=/srv/data"),
            ("read=/srv", "read=/srv/data", "read=/srv/data"),
            ("read=/srvother", "read=/srv", ""),
            ("read=/srv/../etc", "read=/srv", ""),
            ("read=srv/data", "read=./srv", "read=srv/data"),
            ("read=srv", "read=/", "read=srv"),
            ("read=../data", "read=../data/a", "read=../data/a"),
            ("net=*.example.com", "net=a.example.com,badexample.com", "net=a.example.com"),
            ("net=example.com:443", "net=example.com", "net=example.com:443"),
            ("net=example.com", "net=example.com:443", "net=example.com:443"),
            ("net=example.com.evil", "net=example.com", ""),
            ("run=git", "run=gi", ""),
            ("all", "read", "read"),
            ("all", "all", "all"),
            ("run=git ffi", "all", "run=git ffi"),
            ("", "read write", ""),
            ("read=/srv", "write=/srv net", ""),
        ];
        for (requested, allow, expected) in cases {
            let found = effective_permissions(
                &split_entries(requested),
                &PermissionGrant { all: false, allow: split_entries(allow) },
            );
            assert_eq!(found, split_entries(expected), "asks for {requested}, granted {allow}");
        }
    }

    #[test]
    fn allow_all_grants_only_requested_permissions() {
        let found = effective_permissions(
            &split_entries("read=/srv env"),
            &PermissionGrant { all: true, allow: split_entries("net") },
        );
        assert_eq!(found, split_entries("read=/srv env"));
        assert_eq!(effective_permissions(&[], &PermissionGrant { all: true, allow: vec![] }), split_entries(""));
    }
}
