//! Decides whether a name sounds like a credential. A caller may add words that only count in its context.

/// The words that suggest a secret in any context, in lowercase and without separators.
///
/// The script library has a copy. Both are tested against `libraries/typescript/tests/credential_names.json`.
pub const SECRET_WORDS: [&str; 12] = [
    "accesskey",
    "apikey",
    "connectionstring",
    "credential",
    "credentials",
    "passphrase",
    "passwd",
    "password",
    "privatekey",
    "secret",
    "secretkey",
    "token",
];

/// Returns `true` if a name contains a word that suggests a secret, singular or plural, in any case convention. Matches
/// `db_password`, `secretBase64`, `PGPASSWORD` and `API-KEYS`, but not `passwordless` or `tokenizer`.
#[must_use]
pub fn names_a_secret(name: &str) -> bool {
    // A secret word can span several words of the name, but must end where one of them ends.
    let mut letters = String::new();
    split_words(name).iter().any(|word| {
        letters.push_str(word.trim_end_matches(char::is_numeric));
        has_secret_ending(&letters) || letters.strip_suffix('s').is_some_and(has_secret_ending)
    })
}

/// Returns `true` if a name ends with a word that suggests a secret. Unlike [`names_a_secret`], this does not match
/// `token_type` or `max_tokens`.
#[must_use]
pub fn ends_with_secret(name: &str) -> bool {
    has_secret_ending(&split_words(name).concat())
}

fn has_secret_ending(letters: &str) -> bool {
    SECRET_WORDS.iter().any(|word| letters.ends_with(word))
}

/// Splits a name into lowercase words at punctuation and case boundaries.
fn split_words(name: &str) -> Vec<String> {
    let characters: Vec<char> = name.chars().collect();

    let mut words = vec![String::new()];
    for (index, character) in characters.iter().enumerate() {
        if !character.is_alphanumeric() {
            words.push(String::new());
            continue;
        }

        let previous = characters[..index].last();
        if is_word_start(previous, *character, characters.get(index + 1)) {
            words.push(String::new());
        }
        if let Some(word) = words.last_mut() {
            word.extend(character.to_lowercase());
        }
    }

    words.retain(|word| !word.is_empty());
    words
}

/// Detects the boundary before `Key` in both `apiKey` and `APIKey`.
fn is_word_start(previous: Option<&char>, character: char, next: Option<&char>) -> bool {
    let Some(previous) = previous else { return false };
    if !character.is_uppercase() {
        return false;
    }

    let follows_acronym = previous.is_uppercase() && next.is_some_and(|next| next.is_lowercase());
    previous.is_lowercase() || previous.is_numeric() || follows_acronym
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_secret_names_in_any_case() {
        for name in [
            "password",
            "PASSWORD",
            "db_password",
            "db-passwd.old",
            "clientSecret",
            "secrets",
            "access_token",
            "apiTokens",
            "private_key",
            "privateKeyPem",
            "PRIVATE_KEY",
            "api_key",
            "APIKey",
            "apikey",
            "my-Api-Keys",
            "credentials",
            "connection_string",
            "ConnectionString",
            "oauth2Token",
            "key_passphrase",
            "PGPASSWORD",
            "password2",
            "secretBase64",
        ] {
            assert!(names_a_secret(name), "{name}");
        }
        for name in ["passwordless", "tokenizer", "secretary", "key", "api", "private_network_key_id", "keyPrivate", ""]
        {
            assert!(!names_a_secret(name), "{name}");
        }
    }

    #[test]
    fn agrees_with_the_script_library() {
        let text = include_str!("../../../../libraries/typescript/tests/credential_names.json");
        let names: std::collections::BTreeMap<String, Vec<String>> = serde_json::from_str(text).unwrap();

        assert_eq!(names["words"], SECRET_WORDS);
        for name in names["words"].iter().chain(&names["credentials"]) {
            assert!(ends_with_secret(name) && names_a_secret(name), "{name}");
        }
        for name in &names["others"] {
            assert!(!ends_with_secret(name), "{name}");
        }
    }

    #[test]
    fn splits_words_at_case_boundaries() {
        assert_eq!(split_words("myHTTPServer2Key_x"), ["my", "http", "server2", "key", "x"]);
        assert_eq!(split_words("ÜberKey"), ["über", "key"]);
    }
}
