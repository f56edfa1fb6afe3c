//! Removes credentials from URLs before they appear in errors or logs.
//!
//! No URL parser is used, because errors must also name URLs that fail to parse.

/// Returns `url` without its user name, password, query and fragment. A query may hold a token or a signature.
#[must_use]
pub fn redact_url(url: &str) -> String {
    // A `://` inside the credentials, query or fragment does not end a scheme.
    let scheme_len = match url.split_once("://") {
        Some((scheme, _)) if !scheme.contains([':', '@', '?', '#']) => scheme.len() + "://".len(),
        _ => 0,
    };
    let (scheme, rest) = url.split_at(scheme_len);

    let location = strip_user_info(rest).split(['?', '#']).next().unwrap_or_default();
    format!("{scheme}{location}")
}

/// Redacts every `scheme://` URL in a message. `?…` marks a removed query; fragments are kept.
#[must_use]
pub fn redact_urls(text: &str) -> String {
    let mut redacted = String::with_capacity(text.len());
    for word in text.split_inclusive(is_url_terminator) {
        // A word can contain several URLs. The text before the first `://` is copied unchanged.
        let mut parts = word.split("://");
        redacted.push_str(parts.next().unwrap_or_default());

        for url in parts.map(strip_user_info) {
            redacted.push_str("://");

            // A query extends to the end of the word. A `?` followed only by punctuation belongs to the sentence.
            if let Some((location, query)) = url.split_once('?')
                && query != trailing_punctuation(query)
            {
                redacted.push_str(location);
                redacted.push_str("?…");
                redacted.push_str(trailing_punctuation(word));
                break;
            }
            redacted.push_str(url);
        }
    }

    redacted
}

fn is_url_terminator(character: char) -> bool {
    character.is_whitespace() || character.is_control() || matches!(character, '"' | '<' | '>')
}

/// Returns the punctuation that follows a URL in a sentence.
fn trailing_punctuation(word: &str) -> &str {
    let trimmed = word.trim_end_matches(|character| is_url_terminator(character) || ".,:;)]'`\\".contains(character));
    &word[trimmed.len()..]
}

/// Removes `user:password@` from the part of a URL that follows the scheme.
fn strip_user_info(rest: &str) -> &str {
    let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();

    // An unescaped `/`, `?` or `#` in a password ends the authority early, so the password looks like a port.
    let has_valid_port =
        authority.ends_with(']') || authority.rsplit_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_ok());
    let separator = match authority.rfind('@') {
        None if !has_valid_port => rest.rfind('@'),
        separator => separator,
    };

    match separator {
        Some(index) => &rest[index + 1..],
        None => rest,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redacts_valid_and_invalid_urls() {
        for user in ["", "token@", "u:pw@", ":pw@", "u:p@w@", "u:p/w@", "u:/pw@", "u:p?w@", "u:p#w@", "u:p w@", "ü:é@"]
        {
            for scheme in ["https://", "htps://", ""] {
                for host in ["host", "host:8443", "[::1]", "host:port"] {
                    let url = format!("{scheme}{user}{host}/a?sig=secret#secret");
                    assert_eq!(redact_url(&url), format!("{scheme}{host}/a"), "{url}");
                }
            }
        }
    }

    #[test]
    fn redacts_urls_in_messages() {
        for (text, expected) in [
            ("Import 'https://u:pw@h/a.ts?t=1' failed.", "Import 'https://h/a.ts?…' failed."),
            ("(http://h/?to=http://u:pw@i/&sig=1): 404", "(http://h/?…): 404"),
            ("socks5://u:pw@h,http://u:pw@i\n", "socks5://h,http://i\n"),
        ] {
            assert_eq!(redact_urls(text), expected);
            assert_eq!(redact_urls(expected), expected);
        }
    }

    #[test]
    fn preserves_text_without_credentials() {
        for text in ["https://h:8080/@std/a@1.0/b.ts:3:4", "jsr:@a/b@1", "a@b.c?d", "is it https://h/a#b? ", "://"] {
            assert_eq!(redact_urls(text), text);
        }
    }
}
