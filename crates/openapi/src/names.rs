//! Derives identifiers and file names. They contain only ASCII letters, digits and underscores.

use std::collections::{HashMap, HashSet};

use denobridge_core::mask::{ends_with_secret, names_a_secret};
use heck::{ToLowerCamelCase, ToSnakeCase};

use crate::operation::literal_segments;

const MAX_NAME_LENGTH: usize = 80;

/// The maximum length of a name that is derived from a path, which leaves room for prefixes and suffixes.
const MAX_DERIVED_LENGTH: usize = MAX_NAME_LENGTH / 2;

/// Names that the script library or JavaScript objects use.
const RESERVED_FIELDS: [&str; 7] =
    ["constructor", "diagnostics", "hasOwnProperty", "sensitive", "toString", "valueOf", "writeOnly"];

/// The last words of credentials' names, besides those that [`ends_with_secret`] knows.
const CREDENTIAL_WORDS: [&str; 6] = ["authorization", "jwt", "pass", "psk", "pwd", "secrets"];

/// More endings of credentials' names, which need no separators.
const CREDENTIAL_ENDINGS: &str = "\
    appkey authheader authkey clientkey encryptionkey licensekey masterkey privkey sharedkey signingkey sshkey \
    webhookurl";

/// The last words of names that refer to a credential or configure it, as in `secret_id` and `token_lifespan`.
const METADATA_WORDS: &str = "\
    alg algorithm arn at duration endpoint expiration expiry fingerprint id lifespan lifetime method mode name policy \
    scope strategy ttl type uri url uuid";

/// Names of products and protocols that only look like plurals.
const PROPER_NAMES: &str = "analytics atlas canvas cors https jenkins kubernetes news nodejs postgres redis saas";

/// The kinds of keys that are not credentials, as in `partition_key`.
const PUBLIC_KEY_KINDS: [&str; 17] = [
    "cache",
    "field",
    "foreign",
    "group",
    "idempotency",
    "issue",
    "label",
    "lookup",
    "object",
    "partition",
    "project",
    "pub",
    "public",
    "resource",
    "routing",
    "sort",
    "tag",
];

/// The lowercase words of a name in any case.
pub(crate) fn words(name: &str) -> Vec<String> {
    let ascii = name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
    ascii.to_snake_case().split_terminator('_').map(str::to_owned).collect()
}

/// The last word of a name, in lowercase.
pub(crate) fn last_word(name: &str) -> String {
    words(name).pop().unwrap_or_default()
}

/// A name without case and separators, for comparisons.
pub(crate) fn fold(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}

pub(crate) fn is_credential(name: &str) -> bool {
    let words = words(name);
    let words: Vec<_> = words.iter().map(String::as_str).collect();

    match words[..] {
        [.., "connection" | "database", "code" | "string" | "uri" | "url"] | [.., "dsn"] => true,
        [.., kind, "key" | "keys"] | [.., kind, "key", "data" | "pem"] => !PUBLIC_KEY_KINDS.contains(&kind),
        [.., word, "hash" | "header" | "value"] | [.., word] => {
            CREDENTIAL_WORDS.contains(&word) || ends_with_secret(word)
        }
        [] => false,
    }
}

/// Refines [`is_credential`] for a field that a schema declares.
pub(crate) fn is_credential_field(name: &str) -> bool {
    let words = words(name);
    let words: Vec<_> = words.iter().map(String::as_str).collect();

    match words[..] {
        [.., "authorized" | "ssh", "keys"] => false,
        [.., "auth", "header"] | [.., "webhook", "uri" | "url"] | [.., "pin"] => true,
        [.., last] if has_credential_ending(last) => true,
        _ => is_credential(name) || (names_a_secret(name) && !is_metadata(name)),
    }
}

fn has_credential_ending(letters: &str) -> bool {
    ends_with_secret(letters) || CREDENTIAL_ENDINGS.split_whitespace().any(|ending| letters.ends_with(ending))
}

/// Whether a name is that of a public fact about a secret, such as `private_key_id` or `public_key`.
pub(crate) fn is_metadata(name: &str) -> bool {
    let last = last_word(name);

    // `singular` leaves short words such as `ids` alone.
    let is_last = |word: &str| last == word || last.strip_suffix('s') == Some(word);
    METADATA_WORDS.split_whitespace().any(is_last) || fold(name).ends_with("publickey")
}

/// Whether a name ends in `key` without naming a known kind of credential: `flag_key`, but not `api_key`.
pub(crate) fn is_plain_key(name: &str) -> bool {
    last_word(name) == "key" && !has_credential_ending(&fold(name))
}

/// Whether a resource is a variable, such as `project_variable` or `env_var`.
pub(crate) fn is_variable(resource: &str) -> bool {
    is_environment(resource) || last_word(resource) == "variable"
}

/// Whether a name is that of environment variables, such as `env` or `buildEnvVars`.
pub(crate) fn is_environment(name: &str) -> bool {
    let words = words(name);
    let words: Vec<_> = words.iter().map(String::as_str).collect();

    matches!(
        words[..],
        [.., "env" | "envs" | "envvar" | "envvars"]
            | [.., "config" | "env" | "environment", "var" | "variable" | "variables" | "vars"]
    )
}

/// Whether a description shows that a value with an ambiguous name, such as `key`, is a credential.
pub(crate) fn describes_secret(name: &str, description: &str) -> bool {
    const PHRASES: [&str; 5] = ["secret key", "secret api", "api key", "bearer", "to authenticate"];

    let description = description.to_lowercase();
    matches!(fold(name).as_str(), "key" | "value") && PHRASES.iter().any(|phrase| description.contains(phrase))
}

pub(crate) fn singular(word: &str) -> String {
    let ends_with_any = |endings: &[&str]| endings.iter().any(|ending| word.ends_with(ending));

    // Short words such as `dns`, and words such as `status`, end in `s` without being plural.
    if word.len() <= 3 || ends_with_any(&["ss", "us", "sis", "alias", "series"]) {
        word.to_owned()
    } else if let Some(stem) = word.strip_suffix("ies") {
        format!("{stem}y")
    } else if ends_with_any(&["sses", "xes", "nches", "tches", "rches", "shes", "tuses", "aliases"]) {
        word.strip_suffix("es").unwrap_or(word).to_owned()
    } else {
        word.strip_suffix('s').unwrap_or(word).to_owned()
    }
}

/// The name for the objects at a path, such as `org_hook` for `/api/v1/orgs/{org}/hooks/{id}`.
pub(crate) fn resource_name(path: &str) -> String {
    let is_proper_name = |noun: &str| PROPER_NAMES.split_whitespace().any(|name| name == last_word(noun));

    join_nouns(path, |noun| if is_proper_name(noun) { noun.to_owned() } else { singular(noun) })
}

/// The noun that qualifies a part of an ID, such as `org` in `orgId` for the parent in `/orgs/{id}/hooks`.
///
/// Unlike in [`resource_name`], a proper name also loses its final `s`. Renaming such a prop would replace objects.
pub(crate) fn id_noun(path: &str) -> String {
    last_word(&join_nouns(path, singular))
}

fn join_nouns(path: &str, to_singular: impl Fn(&str) -> String) -> String {
    let is_version = |segment: &str| segment.trim_start_matches('v').starts_with(|first: char| first.is_ascii_digit());

    let mut nouns: Vec<_> = literal_segments(path)
        .filter(|segment| !is_version(segment) && !matches!(*segment, "api" | "rest"))
        .map(|segment| words(segment).join("_"))
        .map(|noun| to_singular(&noun))
        .filter(|noun| !noun.is_empty())
        .collect();
    nouns.dedup();

    // Shorten a long name by dropping the outermost parents first.
    while nouns.len() > 1 && nouns.join("_").len() > MAX_DERIVED_LENGTH {
        nouns.remove(0);
    }

    let mut name = nouns.join("_");
    name.truncate(MAX_DERIVED_LENGTH);

    // Add a suffix or a prefix if the plain name is reserved or invalid.
    [name.clone(), format!("{name}_object"), format!("api_{name}")]
        .into_iter()
        .find(|name| is_valid_resource_name(name))
        .unwrap_or_else(|| "object".to_owned())
}

/// Whether a package would load `NAME.ts` as a resource on every platform.
pub(crate) fn is_valid_resource_name(name: &str) -> bool {
    // Windows reserves device names such as `nul` and `com1`, and `test.ts` is the name of a test file.
    let without_number = name.trim_end_matches(|last: char| last.is_ascii_digit());
    let is_reserved = ["aux", "com", "con", "lpt", "nul", "prn", "test"].contains(&without_number);

    name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.len() <= MAX_NAME_LENGTH
        && words(name).join("_") == name
        && !(is_reserved || name.starts_with("get_") || name.ends_with("_test"))
}

/// The names of an object's fields, grouped to find those that differ only in case or separators.
pub(crate) struct Siblings<'n>(HashMap<String, HashSet<&'n str>>);

impl<'n> Siblings<'n> {
    pub(crate) fn new(names: impl Iterator<Item = &'n str>) -> Self {
        let mut groups: HashMap<_, HashSet<_>> = HashMap::new();
        for name in names {
            groups.entry(fold(name)).or_default().insert(name);
        }
        Self(groups)
    }

    /// Returns the name of a field, with a checksum appended if a sibling differs only in case or separators.
    ///
    /// Both fields get a checksum, so that a field added in a later document cannot take over an existing prop.
    pub(crate) fn unambiguous(&self, name: &str) -> String {
        const MULTIPLIER: u32 = 31;
        const MODULUS: u32 = 997;

        if self.0.get(&fold(name)).is_none_or(|group| group.len() == 1) {
            return name.to_owned();
        }

        let checksum = name.bytes().fold(0, |sum, byte| (sum * MULTIPLIER + u32::from(byte)) % MODULUS);
        format!("{name}{checksum}")
    }
}

/// Assigns names that are unique even when case and separators are ignored.
#[derive(Default)]
pub(crate) struct Scope {
    /// Each name that is taken, with the last number that was appended to it.
    numbers: HashMap<String, usize>,
}

impl Scope {
    pub(crate) fn contains(&self, name: &str) -> bool {
        self.numbers.contains_key(&fold(name))
    }

    /// Returns `name`, with a number if it is taken.
    pub(crate) fn claim(&mut self, name: &str) -> String {
        let mut candidate = name.to_owned();
        let mut number = self.numbers.get(&fold(name)).copied().unwrap_or(1);
        while self.contains(&candidate) {
            number += 1;
            candidate = format!("{name}{number}");
        }

        self.numbers.insert(fold(&candidate), 1);
        self.numbers.insert(fold(name), number);
        candidate
    }

    /// Claims the script's name for a field of the API.
    pub(crate) fn claim_field(&mut self, api_name: &str) -> String {
        let mut name = words(api_name).join("_").to_lower_camel_case();
        if !name.starts_with(|first: char| first.is_ascii_alphabetic()) {
            name.insert_str(0, "field");
        }
        if RESERVED_FIELDS.contains(&name.as_str()) {
            name += "Value";
        }
        self.claim(&name)
    }
}

/// Whether the script library derives `api_name` from `name` without a mapping.
pub(crate) fn is_implied(name: &str, api_name: &str, is_snake_case: bool) -> bool {
    if !is_snake_case {
        return name == api_name;
    }

    // The script library splits consecutive capitals by its own rule, so such names always need an explicit mapping.
    let has_acronym = name.as_bytes().windows(2).any(|pair| pair.iter().all(u8::is_ascii_uppercase));
    !has_acronym && name.to_snake_case() == api_name
}
