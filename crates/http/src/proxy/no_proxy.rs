//! The hosts that bypass the proxy: loopback addresses, and the entries of `NO_PROXY` in Go's syntax.

use std::net::IpAddr;

use ipnet::IpNet;
use reqwest::Url;

/// The parsed entries of `NO_PROXY`. Malformed entries are ignored.
pub(super) struct NoProxy(Vec<NoProxyEntry>);

struct NoProxyEntry {
    hosts: HostPattern,
    /// The port that the entry applies to, or `None` for all ports.
    port: Option<u16>,
}

enum HostPattern {
    All,
    Network(IpNet),
    /// A domain and its subdomains.
    Domain(String),
    /// Only the subdomains of a domain.
    Subdomains(String),
}

impl NoProxy {
    pub(super) fn parse(list: &str) -> Self {
        Self(list.split(',').filter_map(|entry| NoProxyEntry::parse(entry.trim())).collect())
    }

    pub(super) fn matches(&self, url: &Url) -> bool {
        let host = url.host_str().unwrap_or_default();
        let address = parse_ip_address(host);
        if host == "localhost" || address.is_some_and(|address| address.is_loopback()) {
            return true;
        }

        let port = url.port_or_known_default();
        let is_subdomain_of = |domain: &str| host.strip_suffix(domain).is_some_and(|rest| rest.ends_with('.'));

        let mut entries = self.0.iter().filter(|entry| entry.port.is_none() || entry.port == port);
        entries.any(|entry| match (&entry.hosts, address) {
            (HostPattern::All, _) => true,
            (HostPattern::Network(network), Some(address)) => network.contains(&address),
            (HostPattern::Domain(domain), None) => host == domain || is_subdomain_of(domain),
            (HostPattern::Subdomains(domain), None) => is_subdomain_of(domain),
            _ => false,
        })
    }
}

impl NoProxyEntry {
    fn parse(text: &str) -> Option<Self> {
        if text == "*" {
            return Some(Self { hosts: HostPattern::All, port: None });
        }

        // Try a CIDR range or bare IP address first, since the colons in an IPv6 address do not introduce a port.
        if let Some(network) = text.parse().ok().or_else(|| parse_ip_address(text).map(IpNet::from)) {
            return Some(Self { hosts: HostPattern::Network(network), port: None });
        }

        let (host, port) = match text.rsplit_once(':') {
            Some((host, port)) => (host, Some(port.parse().ok()?)),
            None => (text, None),
        };

        // Parsed URLs have lowercase Punycode hosts, so convert domains to the same format.
        let to_ascii = |domain: &str| idna::domain_to_ascii(domain).ok().filter(|domain| !domain.is_empty());
        let hosts = if let Some(address) = parse_ip_address(host) {
            HostPattern::Network(address.into())
        } else if let Some(domain) = host.strip_prefix("*.").or_else(|| host.strip_prefix('.')) {
            HostPattern::Subdomains(to_ascii(domain)?)
        } else {
            HostPattern::Domain(to_ascii(host)?)
        };
        Some(Self { hosts, port })
    }
}

/// Parses an IP address, with or without the brackets of IPv6.
fn parse_ip_address(host: &str) -> Option<IpAddr> {
    let unbracketed = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
    let address: IpAddr = unbracketed.parse().ok()?;
    Some(address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_hosts_like_go() {
        for (list, direct, proxied) in [
            ("", "localhost 127.0.0.1 127.9.9.9:8443 [::1]", "a.example localhost.example a.example."),
            ("x, *", "a.example 192.0.2.1", ""),
            ("a.example", "a.example b.a.example:8443", "ba.example a.example.org"),
            (".a.example", "b.a.example", "a.example"),
            ("*.a.example", "c.b.a.example", "a.example"),
            (" other ,, A.Example ", "a.example", "b.example"),
            ("a.example:443", "a.example b.a.example", "a.example:8443"),
            ("bücher.example", "bücher.example", "bucher.example"),
            ("192.0.2.1", "192.0.2.1:8443", "192.0.2.10"),
            ("192.0.2.1:8443", "192.0.2.1:8443", "192.0.2.1"),
            ("192.0.2.7/24", "192.0.2.200", "198.51.100.1 a.example"),
            ("2001:db8::1", "[2001:db8:0::1]", "[2001:db8::2]"),
            ("[2001:db8::1]:8443", "[2001:db8::1]:8443", "[2001:db8::1]"),
            ("2001:db8::/32", "[2001:db8::2]", "192.0.2.1"),
            (".2.1, :443, a.example:x, https://a.example, 192.0.2.0/99", "", "192.0.2.1 a.example"),
        ] {
            let exceptions = NoProxy::parse(list);
            for (hosts, expected) in [(direct, true), (proxied, false)] {
                for host in hosts.split_whitespace() {
                    let url = Url::parse(&format!("https://{host}/")).unwrap();
                    assert_eq!(exceptions.matches(&url), expected, "{host} with NO_PROXY={list}");
                }
            }
        }
    }
}
