//! Parses the `WWW-Authenticate` and `Link` headers of OCI registries.

use std::collections::BTreeMap;

/// An authentication scheme that a server offers.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Challenge {
    /// In lowercase, like the parameter names.
    pub(super) scheme: String,
    pub(super) parameters: BTreeMap<String, String>,
}

/// Parses a list such as `Bearer realm="https://auth.example", service="registry", Basic realm="registry"`.
pub(super) fn parse_challenges(header: &str) -> Vec<Challenge> {
    let mut challenges = Vec::new();
    for item in split_list(header) {
        let (before, value) = item.split_once('=').map_or((item.as_str(), None), |(name, value)| (name, Some(value)));
        let mut words = before.split_whitespace().map(str::to_ascii_lowercase);
        let name = value.and_then(|_| words.next_back());
        challenges.extend(words.next().map(|scheme| Challenge { scheme, ..Challenge::default() }));
        if let (Some(challenge), Some(name), Some(value)) = (challenges.last_mut(), name, value) {
            challenge.parameters.insert(name, value.trim().to_owned());
        }
    }
    challenges
}

/// Splits at commas outside quotes, and removes the quoting.
fn split_list(header: &str) -> Vec<String> {
    let (mut items, mut item, mut is_quoted) = (Vec::new(), String::new(), false);
    let mut letters = header.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '"' => is_quoted = !is_quoted,
            '\\' if is_quoted => item.extend(letters.next()),
            ',' if !is_quoted => items.push(std::mem::take(&mut item)),
            _ => item.push(letter),
        }
    }
    items.push(item);
    items
}

/// The target of the `rel="next"` link.
pub(super) fn parse_next_link(header: &str) -> Option<&str> {
    let mut links = header.split('<').filter_map(|link| link.split_once('>'));
    links.find(|(_, parameters)| parameters.replace('"', "").contains("rel=next")).map(|(target, _)| target)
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
