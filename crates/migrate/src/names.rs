//! The user's name map, and the identifiers of generated code.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::Path;

use denobridge_core::syntax_hints::json_message;
use denobridge_process::user_file;
use denobridge_sdk_gen::python_name;

use crate::address::Address;
use crate::{Error, Result};

/// Pairs Terraform addresses with Pulumi names or URNs. One file serves both directions.
#[derive(Default)]
pub(crate) struct NameMap {
    to_pulumi: HashMap<Address, String>,
    /// The addresses by type and Pulumi name, since resources of different types can share a name.
    to_terraform: HashMap<(String, String), Address>,
}

impl NameMap {
    pub(crate) fn read(path: Option<&Path>) -> Result<Self> {
        let Some(path) = path else { return Ok(Self::default()) };

        let text = user_file::read_json(path).map_err(Error::io("read", path))?;
        let entries: BTreeMap<String, String> = serde_json::from_str(&text).map_err(|error| {
            Error::io("read", path)(json_message(&text, &error))
                .hint(r#"expected an object such as {"aws_vpc.main": "network"}"#)
        })?;

        let mut map = Self::default();
        for (text, name) in entries {
            let invalid = |problem: &str| Error::io("read", path)(format!("{text} {problem}"));
            let address = Address::parse(&text).ok_or_else(|| invalid("is not the address of a resource instance"))?;
            if name.is_empty() {
                return Err(invalid("has an empty name"));
            }

            // The map is used in both directions, so a name must be unique within its resource type.
            let key = (address.type_name.clone(), name.clone());
            if let Some(other) = map.to_terraform.insert(key, address.clone()) {
                return Err(invalid(&format!("has the same name as {other}")));
            }
            map.to_pulumi.insert(address, name);
        }

        Ok(map)
    }

    pub(crate) fn pulumi_name(&self, address: &Address) -> Option<&String> {
        self.to_pulumi.get(address)
    }

    pub(crate) fn address(&self, type_name: &str, urn: &str, name: &str) -> Option<&Address> {
        let lookup = |key: &str| self.to_terraform.get(&(type_name.to_owned(), key.to_owned()));
        lookup(urn).or_else(|| lookup(name))
    }

    /// Returns a note for each entry that is not among `used`. Such an entry may be a typo.
    pub(crate) fn unused_entry_notes<'a>(&self, used: impl IntoIterator<Item = &'a Address>) -> Vec<String> {
        let used: HashSet<_> = used.into_iter().collect();
        self.to_pulumi
            .keys()
            .filter(|address| !used.contains(address))
            .map(|address| format!("the name map's entry for {address} matches no selected resource"))
            .collect()
    }
}

/// Hands out unique identifiers.
#[derive(Default)]
pub(crate) struct IdentifierAllocator {
    /// The next suffix to try for each identifier that is taken.
    taken: HashMap<String, usize>,
}

impl IdentifierAllocator {
    pub(crate) fn reserve(&mut self, identifier: impl Into<String>) {
        const FIRST_SUFFIX: usize = 2;

        self.taken.entry(identifier.into()).or_insert(FIRST_SUFFIX);
    }

    pub(crate) fn is_taken(&self, identifier: &str) -> bool {
        self.taken.contains_key(identifier)
    }

    /// Returns `wanted`, with a numeric suffix if it is taken.
    pub(crate) fn allocate(&mut self, wanted: &str) -> String {
        let mut identifier = wanted.to_owned();
        while self.taken.contains_key(&identifier) {
            let suffix = self.taken.entry(wanted.to_owned()).or_default();
            identifier = format!("{wanted}_{suffix}");
            *suffix += 1;
        }

        self.reserve(&identifier);
        identifier
    }
}

fn split_words(text: &str) -> Vec<&str> {
    let mut words: Vec<_> = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    if words.len() > 1 {
        words.retain(|word| *word != "module");
    }

    // An identifier cannot be empty or start with a digit.
    if words.first().is_none_or(|word| word.starts_with(|first: char| first.is_ascii_digit())) {
        words.insert(0, "item");
    }
    words
}

/// Returns the last three steps of an attribute path, which are enough to name a value.
pub(crate) fn path_suffix(path: &str) -> &str {
    path.rmatch_indices('.').nth(2).map_or(path, |(position, _)| &path[position + 1..])
}

/// Returns an identifier for Terraform: `net_subnet_0` for `module.net.subnet[0]`.
pub(crate) fn snake_case(text: &str) -> String {
    split_words(text).join("_")
}

/// Returns a configuration key: `db-secret-string` for `db secretString`.
pub(crate) fn kebab_case(text: &str) -> String {
    split_words(text)
        .into_iter()
        .map(|word| python_name(word).trim_end_matches('_').replace('_', "-"))
        .collect::<Vec<_>>()
        .join("-")
}

/// Returns an identifier for Pulumi programs: `netSubnet0` for `module.net.subnet[0]`.
pub(crate) fn camel_case(text: &str) -> String {
    let mut identifier = String::new();
    for word in split_words(text) {
        let (first, rest) = word.split_at(1);
        if identifier.is_empty() {
            identifier.push_str(&first.to_ascii_lowercase());
        } else {
            identifier.push_str(&first.to_ascii_uppercase());
        }
        identifier.push_str(rest);
    }
    identifier
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identifiers_are_valid_and_unique() {
        assert_eq!(["module.net.a[0]", "1 b", "é"].map(snake_case), ["net_a_0", "item_1_b", "item"]);
        assert_eq!(["module.net.a[0]", "My-vpc"].map(camel_case), ["netA0", "myVpc"]);
        assert_eq!(["a", "a.b.c", "spec.pod.env[1].value"].map(path_suffix), ["a", "a.b.c", "pod.env[1].value"]);
        let mut identifiers = IdentifierAllocator::default();
        assert_eq!(["a_2", "a", "a", "a"].map(|name| identifiers.allocate(name)), ["a_2", "a", "a_3", "a_4"]);
    }

    #[test]
    fn invalid_name_maps_are_rejected() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (text, expected) in [
            ("[]", "expected an object"),
            (r#"{"vpc": "a"}"#, "vpc is not the address"),
            (r#"{"t.a": "x", "t.b": "x"}"#, "t.b has the same name as t.a"),
        ] {
            std::fs::write(&file, text).unwrap();
            let error = NameMap::read(Some(file.path())).err().unwrap().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
