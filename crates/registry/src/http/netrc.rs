//! Finds the login for a provider archive in `.netrc`. Terraform uses this file for archives and for no other request.

use std::fs;
use std::path::{Path, PathBuf};

use denobridge_http::{OriginTokens, Token};
use reqwest::Url;

use crate::environment::Environment;

/// Returns the location of the user's `.netrc`, which need not exist.
pub(super) fn path(environment: &Environment) -> Option<PathBuf> {
    if let Some(path) = environment.path_variable("NETRC") {
        return Some(path);
    }

    let name = if cfg!(windows) { "_netrc" } else { ".netrc" };
    Some(environment.home()?.join(name))
}

/// Returns the `.netrc` login for the origin of `url`, unless the URL already contains a username.
///
/// OpenTofu never reads the file, so an unreadable file or unknown syntax is not an error.
pub(super) fn find_credentials(path: &Path, url: &Url) -> Option<OriginTokens> {
    let bytes = fs::read(path).ok()?;
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);

    let entry = find_entry(&text, url)?;
    let token = Token::basic(entry.login, entry.password, path.display().to_string());
    Some(OriginTokens::trusting(url, token))
}

#[derive(Default)]
struct Entry<'t> {
    /// The host that the entry applies to, or `None` for the `default` entry.
    machine: Option<&'t str>,
    login: &'t str,
    password: &'t str,
}

fn find_entry<'t>(text: &'t str, url: &Url) -> Option<Entry<'t>> {
    if !url.username().is_empty() {
        return None;
    }

    let host = url.host_str()?;
    let host_and_port = format!("{host}:{}", url.port_or_known_default()?);

    let candidates = parse(text).into_iter().filter(|entry| match entry.machine {
        Some(name) if name.eq_ignore_ascii_case(&host_and_port) => true,
        // As in Terraform, a name without a port matches only the scheme's default port.
        Some(name) => url.port().is_none() && name.eq_ignore_ascii_case(host),
        // The `default` login is never sent in plaintext.
        None => url.scheme() == "https",
    });

    // Prefer an entry for this host to the `default` entry.
    candidates.min_by_key(|entry| entry.machine.is_none())
}

fn parse(text: &str) -> Vec<Entry<'_>> {
    let mut entries = Vec::new();
    let mut lines = text.lines();
    // The keyword whose value comes next, possibly on another line.
    let mut keyword = None;

    while let Some(line) = lines.next() {
        for word in line.split_whitespace() {
            match (keyword.take(), word, entries.last_mut()) {
                (Some("machine"), ..) => entries.push(Entry { machine: Some(word), ..Entry::default() }),
                (Some("login"), _, Some(entry)) => entry.login = word,
                (Some("password"), _, Some(entry)) => entry.password = word,
                (None, "default", _) => entries.push(Entry::default()),
                (None, "machine" | "login" | "password" | "account", _) => keyword = Some(word),
                (None, "macdef", _) => {
                    // A macro ends at the next empty line.
                    lines.find(|line| line.trim().is_empty());
                    break;
                }
                (None, ..) if word.starts_with('#') => break,
                _ => {}
            }
        }
    }

    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefers_first_matching_machine_over_default() {
        let text = "default login anyone password any\r\n\
                    # machine a.example login commented password out\n\
                    macdef init\nmachine a.example login macro password body\n\n\
                    machine A.example\n  login\n ada account login password #1 # password comment\n\
                    machine a.example login second password entry\n\
                    machine a.example:8443 port 1 login default password machine";
        for (url, expected) in [
            ("https://a.example/x.zip", Some(("ada", "#1"))),
            ("http://a.example/x.zip", Some(("ada", "#1"))),
            ("https://a.example:8443/", Some(("default", "machine"))),
            ("https://a.example:9443/", Some(("anyone", "any"))),
            ("https://sub.a.example/", Some(("anyone", "any"))),
            ("http://b.example/", None),
            ("https://own:login@a.example/", None),
        ] {
            let entry = find_entry(text, &Url::parse(url).unwrap());
            assert_eq!(entry.map(|entry| (entry.login, entry.password)), expected, "{url}");
        }
    }
}
