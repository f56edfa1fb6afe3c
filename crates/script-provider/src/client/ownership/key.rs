//! The key that a script's `find` returns, and the entries of the state that can have it.

use denobridge_hosts::stored_objects::StoredObject;
use percent_encoding::percent_decode_str;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value as Json};

/// The format of the IDs that a key gives its objects.
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct KeyFormat {
    /// The props in an ID, in order. All but the last are percent-encoded.
    names: Vec<String>,
    /// The text before, between and after those props.
    literals: Vec<String>,
    /// The props whose letter case does not matter.
    case_insensitive: Vec<String>,
}

impl KeyFormat {
    /// Returns the text of each prop in `id`, if it has this format.
    fn parse(&self, id: &str) -> Option<Vec<String>> {
        let [first, separators @ .., last] = self.literals.as_slice() else { return None };
        let mut rest = id.strip_prefix(first)?.strip_suffix(last)?;

        let mut parts = Vec::new();
        for separator in separators {
            let (part, after) = rest.split_once(separator)?;
            parts.push(percent_decode_str(part).decode_utf8_lossy().into_owned());
            rest = after;
        }
        parts.push(rest.to_owned());
        Some(parts)
    }
}

/// The props that name an object.
pub(crate) struct Key<'k> {
    pub values: &'k Map<String, Json>,
    pub format: Option<KeyFormat>,
    /// The prefix with which the state has a prop whose name is reserved.
    pub prefix: &'k str,
}

impl Key<'_> {
    /// Returns `true` if `entry` may own the object that has this key and the ID `id`.
    ///
    /// If an entry's ID agrees with its stored key, it owns only that ID. An object that is older than its script's key
    /// may have any ID, so its entry counts unless its props rule it out.
    pub(super) fn may_belong_to(&self, entry: &StoredObject, id: &str) -> bool {
        if self.values.iter().any(|(name, value)| self.differs(entry, name, value)) {
            return false;
        }

        let Some(format) = &self.format else { return true };
        let Some((stored, own)) = format.parse(&entry.id).zip(format.parse(id)) else { return true };

        let is_older = format.names.iter().zip(&stored).any(|(name, part)| self.differs(entry, name, &(**part).into()));
        let is_same = |(name, (stored, own)): (&String, (&String, &String))| {
            stored == own || (format.case_insensitive.contains(name) && stored.to_lowercase() == own.to_lowercase())
        };
        is_older || format.names.iter().zip(stored.iter().zip(&own)).all(is_same)
    }

    /// Returns `true` if the entry is known to have another value for a prop.
    fn differs(&self, entry: &StoredObject, name: &str, value: &Json) -> bool {
        if entry.scalars.has(name) {
            return entry.scalars.differs(name, value);
        }
        entry.scalars.differs(&format!("{}{name}", self.prefix), value)
    }
}

#[cfg(test)]
mod tests {
    use denobridge_hosts::stored_objects::Scalars;
    use serde_json::json;

    use super::*;

    #[test]
    fn entry_with_a_regular_id_owns_only_that_id() {
        let values = json!({ "group": "a/b", "name": "web" });
        let secret = json!({ "ciphertext": "x" });

        for (entry_id, stored_name, ignores_case, is_owner) in [
            ("g/a%2Fb/Web", json!("Web"), false, false),
            ("g/a%2Fb/Web", json!("Web"), true, true),
            ("g/a%2Fb/api", secret.clone(), false, false),
            ("g/a%2Fb/1.5", json!(1.5), false, false),
            // These IDs are older than the key.
            ("7", secret, false, true),
            ("g/a%2Fb/7", json!("web"), false, true),
            ("7", json!("api"), false, false),
        ] {
            let names = ["group", "name"];
            let format = json!({ "names": names, "literals": ["g/", "/", ""], "caseInsensitive": names[..usize::from(ignores_case) * 2] });
            let key = Key {
                values: values.as_object().unwrap(),
                format: serde_json::from_value(format).unwrap(),
                prefix: "",
            };

            let scalars = Scalars::of([&json!({ "group": "a/b", "name": stored_name })]);
            let entry = StoredObject { id: entry_id.to_owned(), scalars, ..StoredObject::default() };
            assert_eq!(key.may_belong_to(&entry, "g/a%2Fb/web"), is_owner, "{entry_id} {stored_name}");
        }
    }
}
