//! Shortens instance keys to the words that tell them apart.

use std::collections::{BTreeSet, HashMap, HashSet};

use crate::address::{Address, AddressStep, InstanceKey};

/// The length to which an instance key is shortened, unless it needs more words to differ from another key.
const MAX_KEY_LENGTH: usize = 32;

/// The length at which a single word, such as a checksum, is cut.
const MAX_WORD_LENGTH: usize = 48;

/// The type under which module calls are stored.
pub(super) const MODULE: &str = "module";

/// The words for each `for_each` key, by the type and name of its block and the key.
#[derive(Default)]
pub(super) struct KeyWords<'a>(HashMap<[&'a str; 3], String>);

impl<'a> KeyWords<'a> {
    pub(super) fn new(addresses: &'a [Address]) -> Self {
        let mut blocks = HashMap::<_, BTreeSet<&str>>::new();
        for address in addresses {
            let calls = address.module.0.iter().map(|call| (MODULE, call));
            for (kind, step) in calls.chain([(address.type_name.as_str(), &address.resource)]) {
                if let Some(InstanceKey::Name(key)) = &step.key {
                    blocks.entry((kind, step.name.as_str())).or_default().insert(key);
                }
            }
        }

        let mut words = HashMap::new();
        for ((kind, name), keys) in blocks {
            let keys = Vec::from_iter(keys);
            words.extend(keys.iter().map(|key| [kind, name, *key]).zip(shorten_all(&keys)));
        }
        Self(words)
    }

    /// Returns the words for the key of `step`, which is a block of the type `kind`.
    pub(super) fn get(&self, kind: &str, step: &AddressStep) -> String {
        match &step.key {
            None => String::new(),
            Some(InstanceKey::Index(index)) => index.to_string(),
            Some(InstanceKey::Name(key)) => {
                let known = self.0.get(&[kind, step.name.as_str(), key.as_str()]);
                known.cloned().unwrap_or_else(|| shorten_all(&[key]).concat())
            }
        }
    }
}

/// Shortens the keys of one block.
fn shorten_all(texts: &[&str]) -> Vec<String> {
    let keys: Vec<_> = texts.iter().map(|key| split_words(key)).collect();
    let shared = shared_words(keys.iter());

    let mut by_name = HashMap::<_, Vec<_>>::new();
    for (index, words) in keys.iter().enumerate() {
        let distinctive = drop_words(words, |word| shared.contains(word));
        by_name.entry(drop_words(&distinctive, |_| true)).or_default().push(index);
    }

    // Keys that would get the same name also keep the words in which they differ.
    let mut names = vec![String::new(); keys.len()];
    for (name, indexes) in by_name {
        if let [index] = indexes[..] {
            names[index] = name.join(" ");
            continue;
        }

        let shared = shared_words(indexes.iter().map(|index| &keys[*index]));
        for index in indexes {
            names[index] = drop_words(&keys[index], |word| shared.contains(word) && !name.contains(&word)).join(" ");
        }
    }

    // Except in a URL, path or ARN, the first word names the subject, even if all keys share that word.
    for ((name, words), text) in names.iter_mut().zip(&keys).zip(texts) {
        if let Some(first) = words.first()
            && !text.contains(['/', ':'])
            && name.split(' ').next() != Some(first)
        {
            *name = format!("{first} {name}");
        }
    }
    names
}

fn split_words(key: &str) -> Vec<&str> {
    let words = key.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(|word| &word[..word.len().min(MAX_WORD_LENGTH)]).collect()
}

fn shared_words<'k>(keys: impl Iterator<Item = &'k Vec<&'k str>>) -> HashSet<&'k str> {
    let sets = keys.map(|words| words.iter().copied().collect::<HashSet<_>>());
    sets.reduce(|shared, words| &shared & &words).unwrap_or_default()
}

/// Drops words until the rest fits or is one word. It starts at the front, since a URL or path has a distinctive end.
fn drop_words<'k>(words: &[&'k str], can_drop: impl Fn(&str) -> bool) -> Vec<&'k str> {
    let mut length: usize = words.iter().map(|word| word.len()).sum();
    let mut kept = Vec::new();
    for word in words {
        if length > MAX_KEY_LENGTH && length > word.len() && can_drop(word) {
            length -= word.len();
        } else {
            kept.push(*word);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_distinguishing_words() {
        let cases: [(&[&str], &[&str]); 6] = [
            (
                &["readonly_user-app-public-table", "readonly_user-app-public-materialized-view"],
                &["readonly user app public table", "readonly user app public materialized view"],
            ),
            (&["app-blue", "app-green"], &["app blue", "app green"]),
            (&["https://downloads.example.com/releases/latest"], &["example com releases latest"]),
            (
                &["readonly-analytics-warehouse-public-tables", "write-analytics-warehouse-public-tables"],
                &["readonly warehouse public tables", "write warehouse public tables"],
            ),
            (
                &[
                    "db-readonly-analytics-warehouse-public-tables",
                    "db-write-analytics-warehouse-public-tables",
                    "other",
                ],
                &[
                    "db readonly analytics warehouse public tables",
                    "db write analytics warehouse public tables",
                    "other",
                ],
            ),
            (
                &["AmazonEC2ContainerRegistryReadOnly", "AmazonEC2ContainerRegistryPowerUser"],
                &["AmazonEC2ContainerRegistryReadOnly", "AmazonEC2ContainerRegistryPowerUser"],
            ),
        ];

        for (keys, expected) in cases {
            assert_eq!(shorten_all(keys), expected);
        }
    }
}
