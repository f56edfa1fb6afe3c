//! Parses permission entries and compares their scopes the way Deno does.

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use denobridge_process::files::without_dots;
use unicode_normalization::UnicodeNormalization as _;

use super::temp_dir::temp_dir;

/// The entry that covers every kind of permission.
pub(super) const ALL: &str = "all";

/// Deno's kinds of permission.
pub(super) const KINDS: [&str; 8] = ["read", "write", "net", "env", "run", "sys", "ffi", "import"];

/// One kind of permission for one target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PermissionRule {
    /// The kind of permission, such as `net`.
    pub kind: String,
    /// The target of the rule, or `None` if the rule applies to every target.
    pub target: Option<String>,
}

impl PermissionRule {
    /// Creates a rule for `target`, or for every target of `kind`.
    pub fn new(kind: &str, target: Option<&str>) -> Self {
        Self { kind: kind.to_owned(), target: target.map(str::to_owned) }
    }

    /// Parses entries such as `read` and `env=HOME,PATH` into one rule per target.
    pub fn parse(entries: &[String]) -> Vec<Self> {
        let mut rules = Vec::new();
        for entry in entries {
            if let Some((kind, targets)) = entry.split_once('=') {
                rules.extend(targets.split(',').map(|target| Self::new(kind, Some(target))));
            } else {
                rules.push(Self::new(entry, None));
            }
        }
        rules
    }

    /// Returns `true` if this is the rule `all`.
    pub fn is_all(&self) -> bool {
        self.kind == ALL && self.target.is_none()
    }

    /// Returns `true` if this rule matches everything that `other` matches. Relative paths start from `dir`.
    pub fn covers(&self, other: &Self, dir: &Path) -> bool {
        if self.kind != other.kind {
            return self.is_all();
        }

        // A rule without a target applies to all targets.
        let Some(outer) = &self.target else { return true };
        let Some(inner) = &other.target else { return false };

        match self.kind.as_str() {
            "read" | "write" | "ffi" => other.resolve_path(dir, inner).starts_with(self.resolve_path(dir, outer)),
            "net" | "import" => HostPattern::parse(outer).covers(&HostPattern::parse(inner)),
            "env" => crate::environment::matches_pattern(&fold_case(inner), &fold_case(outer)),
            _ => outer == inner,
        }
    }

    /// Resolves the rule's `target` against `dir` and normalizes it. Like Deno, this does not follow symbolic links.
    fn resolve_path(&self, dir: &Path, target: &str) -> PathBuf {
        let path = self.temp_path().map_or_else(|| dir.join(target), |path| temp_dir().join(path));
        let absolute = without_dots(&std::path::absolute(&path).unwrap_or(path));

        let fold = if cfg!(target_os = "macos") { fold_macos_path } else { fold_case };
        fold(&absolute.to_string_lossy()).into()
    }

    /// Returns the target of a `net` or `import` rule.
    pub(super) fn host_pattern(&self) -> Option<HostPattern> {
        match self.kind.as_str() {
            "net" | "import" => self.target.as_deref().map(HostPattern::parse),
            _ => None,
        }
    }
}

impl fmt::Display for PermissionRule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.target {
            Some(target) => write!(formatter, "{}={target}", self.kind),
            None => formatter.write_str(&self.kind),
        }
    }
}

/// Returns the form in which Deno compares paths on macOS, whose file systems ignore case and Unicode forms.
fn fold_macos_path(path: &str) -> String {
    let decomposed: String = path.nfkd().collect();
    decomposed.to_uppercase().to_lowercase()
}

/// Lowercases `name` on Windows, where paths and variable names are case-insensitive.
fn fold_case(name: &str) -> String {
    if cfg!(windows) { name.to_lowercase() } else { name.to_owned() }
}

/// A host name, `*.domain`, IP address or subnet, with an optional port.
pub(super) struct HostPattern {
    pub host: String,
    pub port: Option<u16>,
}

impl HostPattern {
    fn parse(target: &str) -> Self {
        // The colons in a bare IPv6 address do not introduce a port.
        let is_ip_address = target.parse::<IpAddr>().is_ok();
        let (host, port) = if !is_ip_address
            && let Some((host, port)) = target.rsplit_once(':')
            && let Ok(port) = port.parse()
        {
            (host, Some(port))
        } else {
            (target, None)
        };

        Self { host: host.trim_end_matches('.').to_lowercase(), port }
    }

    fn covers(&self, other: &Self) -> bool {
        (self.port.is_none() || self.port == other.port) && self.covers_host(other)
    }

    pub(super) fn covers_host(&self, other: &Self) -> bool {
        if let Some((outer, outer_bits)) = self.subnet()
            && let Some((inner, inner_bits)) = other.subnet()
        {
            let common_prefix_bits = (outer ^ inner).leading_zeros();
            return outer_bits <= inner_bits && common_prefix_bits >= outer_bits;
        }

        // `*.example.com` covers `example.com` and all of its subdomains.
        match self.host.strip_prefix("*.") {
            Some(domain) => other.host.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.')),
            None => self.host == other.host,
        }
    }

    /// Returns the address and prefix length, with IPv4 mapped into IPv6.
    fn subnet(&self) -> Option<(u128, u32)> {
        use std::net::{Ipv4Addr, Ipv6Addr};

        let (address, prefix_len) = match self.host.split_once('/') {
            Some((address, prefix_len)) => {
                let prefix_len: u8 = prefix_len.parse().ok()?;
                (address, Some(u32::from(prefix_len)))
            }
            None => (self.host.as_str(), None),
        };

        match address.trim_matches(['[', ']']).parse().ok()? {
            IpAddr::V4(address) => {
                let mapped_len = Ipv6Addr::BITS - Ipv4Addr::BITS + prefix_len.unwrap_or(Ipv4Addr::BITS);
                Some((address.to_ipv6_mapped().into(), mapped_len))
            }
            IpAddr::V6(address) => Some((address.into(), prefix_len.unwrap_or(Ipv6Addr::BITS))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn macos_paths_ignore_case_and_unicode_form() {
        assert_eq!(fold_macos_path("/SECRETS/Caf\u{e9}/Stra\u{df}e"), fold_macos_path("/secrets/cafe\u{301}/STRASSE"));
        assert_ne!(fold_macos_path("/caf\u{e9}"), fold_macos_path("/cafe"));
    }

    #[test]
    fn temp_placeholder_is_compared_as_its_folder() {
        let placeholder = PermissionRule::new("write", Some("{tmp}"));
        let file = PermissionRule::new("write", temp_dir().join("file").to_str());

        assert!(placeholder.covers(&file, Path::new("/")));
        assert!(!file.covers(&placeholder, Path::new("/")));
        assert!(!PermissionRule::new("write", Some(".")).covers(&placeholder, Path::new("/project")));
    }
}
