//! Parses the `WWW-Authenticate` and `Link` headers of OCI registries.

use std::collections::BTreeMap;

/// An authentication scheme that a server offers.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Challenge {
    /// The scheme name. Scheme and parameter names are stored in lowercase.
    pub(super) scheme: String,
    pub(super) parameters: BTreeMap<String, String>,
}

/// Parses a list such as `Bearer realm="https://auth.example", service="registry", Basic realm="registry"`.
pub(super) fn parse_challenges(header: &str) -> Vec<Challenge> {
    let mut challenges = Vec::new();
    for item in split_list(header) {
        // An item is `SCHEME`, `NAME=VALUE` or `SCHEME NAME=VALUE`.
        let (head, value) = match item.split_once('=') {
            Some((head, value)) => (head, Some(value)),
            None => (item.as_str(), None),
        };
        let mut words = head.split_whitespace().map(str::to_ascii_lowercase);
        let name = if value.is_some() { words.next_back() } else { None };

        // A scheme starts a new challenge, and parameters belong to the most recent one.
        if let Some(scheme) = words.next() {
            challenges.push(Challenge { scheme, ..Challenge::default() });
        }
        if let Some(challenge) = challenges.last_mut()
            && let Some(name) = name
            && let Some(value) = value
        {
            challenge.parameters.insert(name, value.trim().to_owned());
        }
    }
    challenges
}

/// Splits at commas outside quotes, and removes the quoting.
fn split_list(header: &str) -> Vec<String> {
    let mut items = Vec::new();
    let mut item = String::new();
    let mut is_quoted = false;

    let mut chars = header.chars();
    while let Some(c) = chars.next() {
        match c {
            '"' => is_quoted = !is_quoted,
            '\\' if is_quoted => {
                if let Some(escaped) = chars.next() {
                    item.push(escaped);
                }
            }
            ',' if !is_quoted => items.push(std::mem::take(&mut item)),
            _ => item.push(c),
        }
    }

    items.push(item);
    items
}

/// Returns the target of the `rel="next"` link.
pub(super) fn parse_next_link(header: &str) -> Option<&str> {
    header
        .split('<')
        .filter_map(|link| link.split_once('>'))
        .find(|(_, parameters)| parameters.replace('"', "").contains("rel=next"))
        .map(|(target, _)| target)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_challenges_outside_quotes() {
        let found = parse_challenges(
            r#"Negotiate, BEARER Realm="https://a/?b=c",scope="x:pull,push" , n = 1, Basic realm="a\"b""#,
        );
        let found: Vec<_> = found.iter().map(|it| format!("{} {:?}", it.scheme, it.parameters)).collect();
        let bearer = r#"bearer {"n": "1", "realm": "https://a/?b=c", "scope": "x:pull,push"}"#;
        assert_eq!(found, ["negotiate {}", bearer, r#"basic {"realm": "a\"b"}"#]);
        assert_eq!(parse_challenges(""), []);
    }

    #[test]
    fn follows_only_next_link() {
        assert_eq!(parse_next_link(r#"</a>; rel="prev", </b?last=1,2>; rel="next""#), Some("/b?last=1,2"));
        assert_eq!(parse_next_link(r#"</a>; rel="prev""#), None);
    }
}
