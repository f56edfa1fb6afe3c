//! Guesses the meaning of a field from its name. A guess only ever prevents a value from being sent.

use denobridge_core::mask::ends_with_secret;

/// The last words of names whose value refers to a user or another object.
const REFERENCES: [&str; 26] = [
    "account",
    "arn",
    "assignee",
    "author",
    "by",
    "company",
    "creator",
    "customer",
    "email",
    "group",
    "guid",
    "id",
    "login",
    "maintainer",
    "member",
    "namespace",
    "org",
    "organization",
    "owner",
    "parent",
    "project",
    "team",
    "tenant",
    "user",
    "uuid",
    "workspace",
];

/// The last words of names whose value is a credential, besides those that [`ends_with_secret`] knows.
const SECRETS: [&str; 2] = ["key", "salt"];

/// The words in names whose number is a count.
const COUNT_WORDS: [&str; 6] = ["max", "maximum", "min", "minimum", "num", "per"];

/// The last words of flags that only one object can have, so that setting one clears another's.
const EXCLUSIVE_FLAGS: [&str; 4] = ["current", "default", "exclusive", "primary"];

/// The first words of flags that let a write replace or delete other objects.
const FORCING_FLAGS: [&str; 8] = ["adopt", "cascade", "force", "overwrite", "prune", "purge", "replace", "upsert"];

/// The last words of flags that can prevent the object's deletion.
const PROTECTING_FLAGS: [&str; 6] = ["immutable", "lock", "locked", "protect", "protected", "protection"];

/// Whether a field such as `owner`, `teamIds` or `userName` may refer to a user or another object.
pub(crate) fn is_reference(name: &str) -> bool {
    REFERENCES.contains(&subject(name).as_str())
}

/// Whether a single number with a name such as `maxUsers` or `seatsPerTeam` counts objects, rather than naming one.
pub(crate) fn is_count(name: &str) -> bool {
    let words = words(name);
    let Some(last) = words.last().filter(|_| subject(name) != "id") else { return false };

    let is_plural = last.ends_with('s') && !["alias", "is", "os", "ss", "us"].iter().any(|end| last.ends_with(end));
    is_plural || words.iter().any(|word| COUNT_WORDS.contains(&word.as_str()))
}

/// Whether a field such as `apiKey` may hold a credential.
pub(crate) fn is_secret(name: &str) -> bool {
    let subject = subject(name);
    ends_with_secret(name) || ends_with_secret(&subject) || SECRETS.contains(&subject.as_str())
}

/// Whether setting a flag such as `isDefault` or `force` may change other objects.
pub(crate) fn affects_other_objects(name: &str) -> bool {
    let words = words(name);
    let is_among = |word: Option<&String>, list: &[&str]| word.is_some_and(|word| list.contains(&word.as_str()));

    is_among(words.last(), &EXCLUSIVE_FLAGS) || is_among(words.first(), &FORCING_FLAGS)
}

/// Whether setting a flag such as `locked` or `deletionProtectionEnabled` may prevent the cleanup.
pub(crate) fn prevents_deletion(name: &str) -> bool {
    words(name).iter().rfind(|word| *word != "enabled").is_some_and(|word| PROTECTING_FLAGS.contains(&word.as_str()))
}

/// Whether one name ends with the words of the other, as `default_visibility` and `visibility` do.
pub(crate) fn ends_alike(left: &str, right: &str) -> bool {
    let (left, right) = (words(left), words(right));
    left.ends_with(&right) || right.ends_with(&left)
}

/// Returns the singular noun that a name is about: `user` for `defaultUsers`, `user_name` and `username`.
pub(crate) fn subject(name: &str) -> String {
    let words = words(name);
    let singulars = words.iter().map(|word| word.strip_suffix('s').unwrap_or(word));
    let mut nouns = singulars.map(|word| word.strip_suffix("name").unwrap_or(word));

    nouns.rfind(|noun| !noun.is_empty()).unwrap_or("name").to_owned()
}

/// Splits a name in camel case or snake case into lowercase words.
fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut follows_lowercase = false;
    for letter in name.chars() {
        if letter.is_uppercase() && follows_lowercase {
            spaced.push(' ');
        }
        spaced.push(if letter.is_alphanumeric() { letter } else { ' ' });
        follows_lowercase = letter.is_lowercase();
    }

    spaced.split_whitespace().map(str::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn judges_names_by_their_subject() {
        for name in ["owner", "siteID", "team_ids", "createdBy", "username", "ownerName"] {
            assert!(is_reference(name), "{name}");
        }
        for name in ["valid", "userRole", "accountType", "name", "displayName"] {
            assert!(!is_reference(name), "{name}");
        }
    }

    #[test]
    fn recognizes_credentials() {
        for name in ["passwd", "connectionString", "apiTokens", "secretName", "streamKey", "salt"] {
            assert!(is_secret(name), "{name}");
        }
        assert!(!is_secret("tokenAuthMethod"));
    }

    #[test]
    fn recognizes_flags_with_side_effects() {
        assert!(affects_other_objects("isDefault") && affects_other_objects("force_delete"));
        assert!(!affects_other_objects("defaultDeleteBranch") && !affects_other_objects("allowForcePush"));

        assert!(prevents_deletion("isLocked") && prevents_deletion("deletion_protection_enabled"));
        assert!(!prevents_deletion("enabled") && !prevents_deletion("lockScreen"));
    }
}
