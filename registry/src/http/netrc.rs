//! Finds the login for a provider archive in `.netrc`. Terraform uses this file for archives and for no other request.

use std::fs;
use std::path::{Path, PathBuf};

use denobridge_download::{OriginTokens, Token};
use denobridge_process::user_file;
use reqwest::Url;

use crate::environment::Environment;

/// The location of the user's `.netrc`, which need not exist.
pub(super) fn path(environment: &Environment) -> Option<PathBuf> {
    let name = if cfg!(windows) { "_netrc" } else { ".netrc" };
    environment.path_variable("NETRC").or_else(|| Some(environment.home()?.join(name)))
}

/// Returns the login for the origin of `url`, unless the URL has its own.
///
/// OpenTofu never reads the file, so an unreadable file or unknown syntax is not an error.
pub(super) fn find_credentials(path: &Path, url: &Url) -> Option<OriginTokens> {
    let bytes = fs::read(path).ok()?;
    let text = user_file::decode(bytes.clone()).unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into_owned());
    let entry = find_entry(&text, url)?;
    Some(OriginTokens::trusting(url, Token::basic(entry.login, entry.password, path.display().to_string())))
}

#[derive(Default)]
struct Entry<'t> {
    /// `None` for the `default` entry.
    machine: Option<&'t str>,
    login: &'t str,
    password: &'t str,
}

fn find_entry<'t>(text: &'t str, url: &Url) -> Option<Entry<'t>> {
    let host = url.host_str().filter(|_| url.username().is_empty())?;
    let with_port = format!("{host}:{}", url.port_or_known_default()?);
    // As in Terraform, a name without a port matches only the scheme's default port.
    let is_host =
        |name: &str| name.eq_ignore_ascii_case(&with_port) || (url.port().is_none() && name.eq_ignore_ascii_case(host));
    // A login that does not name its host is never sent in plaintext.
    let applies = |entry: &Entry<'_>| entry.machine.map_or(url.scheme() == "https", is_host);
    parse(text).into_iter().filter(applies).min_by_key(|entry| entry.machine.is_none())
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
