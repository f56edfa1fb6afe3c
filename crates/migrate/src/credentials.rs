//! Detects credentials that no schema or state marks as sensitive.
//!
//! A match is a guess. Callers may encrypt the value or move it to a variable, but must not drop it.

use std::path::Path;

use denobridge_core::mask::{ends_with_secret, names_a_secret};
use serde_json::Value as Json;

use crate::terraform::origins::Selector;

/// The endings that indicate a credential even without a word boundary, besides those that [`ends_with_secret`] knows.
const SECRET_SUFFIXES: [&str; 2] = ["pwd", "requirepass"];

/// Words that indicate a credential only when they are the entire last word of a name.
const SECRET_LAST_WORDS: [&str; 5] = ["authorization", "pass", "pat", "psk", "pw"];

/// A name with one of these last words describes a credential, as in `token_ttl`.
const DESCRIPTIVE_WORDS: &str = "algorithm arn arns count days duration enabled endpoint expiration file files format \
    length method mode name names path policies policy prefix region seconds size timeout ttl type units version";

/// Words for the owner of a setting.
const OWNER_WORDS: &str = "admin app client group role server service user";

/// The kinds of keys that are not credentials, as in `partition_key`.
const PUBLIC_KEY_KINDS: &str = "attribute bucket cache condition context foreign group hash idempotency index kms label \
    lookup map metadata object parameter partition project pub public publishable range route row s3 shard sort \
    source state tag topology";

/// The minimum length of a token in a URL.
pub(crate) const MIN_TOKEN_LENGTH: usize = 20;

/// Returns `true` if the name of a variable, a setting or a map key suggests that its value is a credential.
pub(crate) fn is_credential_name(name: &str) -> bool {
    let is_listed = |list: &str, word: &str| list.split(' ').any(|listed| listed == word);
    let words = lowercase_words(name);

    match words.as_slice() {
        [] => false,
        [.., last] if is_listed(DESCRIPTIVE_WORDS, last) => false,
        // The last word may only name the owner of a path or a type, as in `secret_path_admin`.
        [.., kind, last] if is_listed("path type", kind) && is_listed(OWNER_WORDS, last) => false,
        _ if names_a_secret(name) || has_secret_suffix(name) => true,
        [.., kind, last] if last == "key" => !is_listed(PUBLIC_KEY_KINDS, kind),
        [.., last] => SECRET_LAST_WORDS.contains(&last.as_str()),
    }
}

/// Returns `true` if `name` ends with a credential suffix. This stricter test is for resource attributes, whose schema
/// already marks most credentials.
pub(crate) fn has_secret_suffix(name: &str) -> bool {
    let letters = name.to_lowercase().replace(['_', '-'], "");
    ends_with_secret(name) || SECRET_SUFFIXES.iter().any(|suffix| letters.ends_with(suffix))
}

/// Returns `true` if any part of a value looks like a credential.
pub(crate) fn contains_credential(value: &Json) -> bool {
    !find_credentials(value).is_empty()
}

/// Returns the parts of a value that look like credentials.
pub(crate) fn find_credentials(value: &Json) -> Vec<String> {
    locate_credentials(value).into_iter().map(|(_, text)| text).collect()
}

/// Like [`find_credentials`], with the path of the string that holds each credential.
pub(crate) fn locate_credentials(value: &Json) -> Vec<(Vec<Selector>, String)> {
    let mut credentials = Vec::new();
    collect_credentials(value, false, &mut Vec::new(), &mut credentials);
    credentials
}

/// Returns the paths of the credentials in a user's data. Unlike [`locate_credentials`], this includes numbers, and
/// collections such as `passwords = { alice = "..." }`.
pub(crate) fn credential_paths(value: &Json) -> Vec<Vec<Selector>> {
    let mut paths: Vec<_> = locate_credentials(value).into_iter().map(|(path, _)| path).collect();

    let mut pending = vec![(Vec::new(), value)];
    while let Some((path, value)) = pending.pop() {
        let is_credential = match (path.last(), value) {
            (Some(Selector::Name(name)), Json::Number(_)) => has_secret_suffix(name),
            (Some(Selector::Name(name)), Json::Object(_)) => name.strip_suffix('s').is_some_and(has_secret_suffix),
            _ => false,
        };

        let child = |step| [path.as_slice(), &[step]].concat();
        match value {
            _ if is_credential => paths.push(path),
            Json::Array(items) => pending.extend((0..).map(Selector::Index).map(child).zip(items)),
            Json::Object(entries) => {
                pending.extend(entries.keys().cloned().map(Selector::Name).map(child).zip(entries.values()));
            }
            _ => {}
        }
    }
    paths
}

/// Returns `true` if any part of a file looks like a credential.
pub(crate) fn file_has_credential(file: &Path, text: &str) -> bool {
    let is_word = |text: &str| !text.trim().contains(char::is_whitespace);
    let has_credential_name = file.file_stem().is_some_and(|name| is_credential_name(&name.to_string_lossy()));
    if has_credential_name && is_word(text) {
        return true;
    }

    // The first line of a table names its columns.
    let header = text.lines().next().unwrap_or_default();
    if header.contains(',') && header.split(',').any(|column| is_word(column) && is_credential_name(column)) {
        return true;
    }

    // A template's placeholder only stands for a credential.
    let is_template = |text: &str| text.contains("${") || text.contains("%{");
    if is_template(text) {
        return find_in_text(text).iter().any(|credential| !is_template(credential));
    }

    let document = yaml_serde::from_str::<Json>(text).unwrap_or_default();
    !find_in_text(text).is_empty() || !credential_paths(&document).is_empty()
}

/// `is_named` is set if the field that holds `value` has the name of a credential.
fn collect_credentials(
    value: &Json,
    is_named: bool,
    path: &mut Vec<Selector>,
    credentials: &mut Vec<(Vec<Selector>, String)>,
) {
    let children: Vec<_> = match value {
        Json::String(text) => {
            let whole = (is_named && can_be_credential(text)).then(|| text.clone());
            let found = whole.into_iter().chain(find_in_text(text));
            return credentials.extend(found.map(|credential| (path.clone(), credential)));
        }
        Json::Array(items) => {
            let mut children = Vec::new();
            let mut previous = "";
            for (index, item) in (0..).zip(items) {
                let text = item.as_str().unwrap_or_default();
                children.push((Selector::Index(index), item, is_named || is_credential_option(previous, text)));
                previous = text;
            }
            children
        }
        Json::Object(entries) => {
            // In `{ name = "API_TOKEN", value = "..." }`, one field marks the other as a credential.
            let is_pair = entries.iter().any(|(name, label)| is_credential_label(name, label.as_str()));
            let is_named = |name: &str| is_credential_key(name) || (is_pair && is_pair_value(name));
            entries.iter().map(|(name, entry)| (Selector::Name(name.clone()), entry, is_named(name))).collect()
        }
        _ => return,
    };

    for (selector, child, is_named) in children {
        path.push(selector);
        collect_credentials(child, is_named, path, credentials);
        path.pop();
    }
}

/// Returns the credentials inside a string: parts of URLs, assignments, private keys and the fields of a JSON document.
pub(crate) fn find_in_text(text: &str) -> Vec<String> {
    let mut credentials: Vec<_> = url_passwords(text)
        .chain(dsn_passwords(text))
        .chain(option_credentials(text))
        .chain(capability_paths(text))
        .chain(assigned_credentials(text))
        .chain(private_key(text))
        .filter(|part| can_be_credential(part))
        .map(str::to_owned)
        .collect();

    if text.trim_start().starts_with(['{', '['])
        && let Ok(document) = serde_json::from_str(text)
    {
        credentials.extend(find_credentials(&document));
    }
    credentials
}

/// Returns `true` if a field labels its object as a credential, as in `{ name = "API_TOKEN", value = "..." }`.
pub(crate) fn is_credential_label(field: &str, label: Option<&str>) -> bool {
    let field = field.to_lowercase();
    (field.ends_with("name") || field.ends_with("key")) && label.is_some_and(is_credential_name)
}

/// Returns `true` if `field` is the value of a name-value pair.
pub(crate) fn is_pair_value(field: &str) -> bool {
    field.eq_ignore_ascii_case("value") || field.eq_ignore_ascii_case("values")
}

/// Returns `false` for an empty string, a boolean, a placeholder such as `<password>`, and an ARN.
pub(crate) fn can_be_credential(text: &str) -> bool {
    let is_keyword =
        ["", "false", "no", "null", "off", "on", "true", "yes"].iter().any(|word| text.eq_ignore_ascii_case(word));
    let label = text.strip_prefix('<').and_then(|rest| rest.strip_suffix('>'));
    let is_placeholder =
        label.is_some_and(|label| label.chars().all(|next| next.is_alphabetic() || " -_".contains(next)));

    !is_keyword && !is_placeholder && !text.starts_with("arn:")
}

/// Returns `true` if `key` names a credential, ignoring the namespace of a key such as `token.example.com:sub`.
pub(crate) fn is_credential_key(key: &str) -> bool {
    key.rsplit(':').next().is_some_and(is_credential_name)
}

/// Splits a name at punctuation and before a capital that follows a lowercase letter or a digit.
fn lowercase_words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for character in name.chars() {
        if character.is_uppercase() && !previous.is_uppercase() {
            spaced.push(' ');
        }
        spaced.push(if character.is_alphanumeric() { character } else { ' ' });
        previous = character;
    }

    spaced.split_whitespace().map(str::to_lowercase).collect()
}

/// Returns the values in connection strings, arguments and configuration files, such as `password=VALUE` or
/// `token: VALUE`.
fn assigned_credentials(text: &str) -> impl Iterator<Item = &str> {
    const QUOTES: [char; 3] = ['"', '\'', '\\'];

    let words = text.split([' ', '\n', ';', '&', '?', ',']).filter_map(|word| word.split_once('='));
    let lines = text
        .lines()
        .filter_map(|line| line.split_once(": ").or_else(|| line.split_once(" = ")))
        .filter(|(name, _)| !name.trim_start_matches([' ', '-']).trim().contains(' '));

    words
        .chain(lines)
        .filter(|(name, _)| is_credential_key(name.trim()))
        .filter_map(|(_, value)| value.trim().trim_start_matches(QUOTES).split(QUOTES).next())
        // Skip placeholders and nested values.
        .filter(|value| !value.starts_with(['$', '{', '[']))
}

/// Returns `true` if two consecutive arguments pass a credential, as in `--password VALUE`.
fn is_credential_option(flag: &str, value: &str) -> bool {
    let is_flag = flag.starts_with('-') && !flag.starts_with("--no-") && !flag.contains(['=', ' ', ':']);
    if !is_flag || value.starts_with(['-', '$', '{', '\\', '|', '&']) {
        return false;
    }

    // The last word decides, since a switch such as `--password-stdin` takes no value.
    let last = flag.rsplit(['-', '_', '.']).next().unwrap_or_default();
    is_credential_name(if last == "key" { flag } else { last })
}

/// Returns the credentials that follow a flag in a command line.
fn option_credentials(text: &str) -> impl Iterator<Item = &str> {
    text.lines().flat_map(|line| {
        let words = line.split_whitespace().map(|word| word.trim_matches(['"', '\'', ',', '[', ']']));
        words
            .clone()
            .zip(words.skip(1))
            .filter(|(flag, value)| is_credential_option(flag, value))
            .map(|(_, value)| value)
    })
}

/// Returns the passwords in connection strings without a scheme, such as `app:PASSWORD@tcp(db:3306)/app`.
fn dsn_passwords(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', '"', '\n']).filter(|word| !word.contains("://")).filter_map(|word| {
        let (user_info, server) = word.rsplit_once('@')?;
        let (_, password) = user_info.split_once(':')?;

        // An image digest and a principal such as `user:name@example.com` have no protocol, port or database.
        let has_port = server.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        let is_server = has_port || server.contains(['(', '/']);
        (is_server && !password.starts_with(['$', '{', ':'])).then_some(password)
    })
}

fn url_passwords(text: &str) -> impl Iterator<Item = &str> {
    text.split("://").skip(1).filter_map(|rest| {
        let authority = rest.split(['/', ' ', '"', '\n']).next()?;
        let (user_info, _) = authority.rsplit_once('@')?;
        let (_, password) = user_info.split_once(':')?;

        // A password such as `{{password}}` is a template placeholder.
        (!password.starts_with("{{")).then_some(password)
    })
}

/// Returns the path and query of each URL that grants access by itself, such as a webhook or a signed link.
fn capability_paths(text: &str) -> impl Iterator<Item = &str> {
    text.split("://").skip(1).filter_map(|rest| {
        let url = rest.split(|next: char| next.is_whitespace() || "\"'\\<>#".contains(next)).next()?;
        let (_, path) = url.split_once(['/', '?'])?;

        // In other URLs, a hexadecimal value is usually a public identifier, such as a commit or a tenant.
        let is_endpoint = lowercase_words(url).iter().any(|word| {
            matches!(word.as_str(), "hook" | "hooks" | "key" | "ping" | "sig" | "signature")
                || word.starts_with("webhook")
        });
        let is_token = |word: &str| {
            let is_opaque =
                !word.contains(['-', '_']) || word.chars().all(|next| next.is_ascii_hexdigit() || next == '-');
            word.len() >= MIN_TOKEN_LENGTH && (looks_random(word) || (is_endpoint && is_opaque))
        };

        path.split(|next: char| !next.is_ascii_alphanumeric() && !"-_".contains(next)).any(is_token).then_some(path)
    })
}

/// Returns `true` if a word alternates between capitals, lowercase letters and digits more often than a name does.
fn looks_random(word: &str) -> bool {
    let characters = word.bytes().filter(u8::is_ascii_alphanumeric);
    let kinds: Vec<_> = characters.map(|next| (next.is_ascii_uppercase(), next.is_ascii_digit())).collect();
    let changes = kinds.windows(2).filter(|pair| pair[0] != pair[1]).count();

    word.contains(char::is_uppercase) && word.contains(char::is_lowercase) && changes * 5 >= word.len() * 2
}

/// Returns the content of a private key in PEM format.
fn private_key(text: &str) -> Option<&str> {
    let (_, rest) = text.split_once("PRIVATE KEY-----").or_else(|| text.split_once("PRIVATE KEY BLOCK-----"))?;
    rest.split("-----END").next().map(str::trim)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn classifies_names() {
        for name in [
            "DB_PASS",
            "STRIPE_KEY",
            "stripeKey",
            "PGPASSWORD",
            "SECRET_KEY_BASE",
            "Authorization",
            "password_user",
            "secret_path_token",
        ] {
            assert!(is_credential_name(name), "{name}");
        }
        for name in
            ["partition_key", "kms_key_id", "token_ttl", "public_key", "S3Key", "key", "bypass", "secret_path_user", ""]
        {
            assert!(!is_credential_name(name), "{name}");
        }
    }

    #[test]
    fn classifies_attribute_names() {
        for name in ["connection_string", "secret_key", "admin_pwd", "PGPASSWORD"] {
            assert!(has_secret_suffix(name), "{name}");
        }
        for name in ["authorization", "encryption_key", "max_tokens", "secret_id"] {
            assert!(!has_secret_suffix(name), "{name}");
        }
    }

    #[test]
    fn classifies_values() {
        let cases = [
            (json!("https://host/ postgres://app:hunter2@host/db"), true),
            (json!(["export DB_PASS=hunter2"]), true),
            (json!("-----BEGIN EC PRIVATE KEY-----\nabc\n-----END EC PRIVATE KEY-----"), true),
            (json!({"env": {"STRIPE_KEY": "abc"}}), true),
            (json!(r#"[{"name":"DB_PASS","value":"abc"}]"#), true),
            (json!("https://hooks.example.com/services/T0/B0/aaaabbbbccccddddeeeeffff"), true),
            (json!("https://host/ping/0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f"), true),
            (json!("curl 'https://host/run?code=q8Zr3Vt1mK0s-Xw7Yb2Nc5Hd'"), true),
            (json!("https://host/0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f/v2.0"), false),
            (json!("https://host/AmazonEC2ContainerRegistryReadOnly.html"), false),
            (json!("https://host/webhooks/notify-the-platform-team"), false),
            (json!("https://user@host:443/"), false),
            (json!("app:hunter2@tcp(db:3306)/app"), true),
            (json!("app:hunter2@db:3306"), true),
            (json!(["--requirepass", "hunter2"]), true),
            (json!("serve --api-key hunter2"), true),
            (json!(["--password-stdin", "host", "--token", "--port", "1", "--token-file", "a"]), false),
            (json!(["user:a@example.com", "app:v1@sha256:0a1b", "git::git@host:a/b"]), false),
            (json!("lock_passwd: True\npassword: <your password>"), false),
            (json!("--token=$TOKEN"), false),
            (json!({"password": "", "secret": "arn:aws:x", "token": true, "token.example.com:sub": "x"}), false),
        ];

        for (value, expected) in cases {
            assert_eq!(contains_credential(&value), expected, "{value}");
        }
    }
}
