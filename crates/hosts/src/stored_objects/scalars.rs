//! The scalar props of a stored object, which show whether it has a key.
//!
//! Only hashes are stored, so that a large state needs little memory and no secret stays in it.

use std::hash::{DefaultHasher, Hash, Hasher as _};

use serde_json::Value as Json;

/// The hashed name and text of each prop that is a plaintext string, integer or boolean.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scalars(Box<[(u64, u64)]>);

impl Scalars {
    /// Collects the fields of `objects`: a resource's attributes, and the `props` of a generic one.
    pub fn of<'a>(objects: impl IntoIterator<Item = &'a Json>) -> Self {
        let fields = objects.into_iter().filter_map(Json::as_object).flatten();
        Self(fields.filter_map(|(name, value)| Some((hash_name(name), hash_value(value)?))).collect())
    }

    pub(super) fn join(&self, other: &Self) -> Self {
        Self([&*self.0, &*other.0].concat().into())
    }

    /// Returns `true` if the prop's value is known. Either tool's spelling of `name` matches.
    pub fn has(&self, name: &str) -> bool {
        let name = hash_name(name);
        self.0.iter().any(|(other, _)| *other == name)
    }

    /// Returns `true` if the prop is known to have another value.
    pub fn differs(&self, name: &str, value: &Json) -> bool {
        self.has(name) && hash_value(value).is_some_and(|value| !self.0.contains(&(hash_name(name), value)))
    }
}

fn hash_name(name: &str) -> u64 {
    hash(name.replace(['_', '-'], "").to_lowercase())
}

/// Hashes the text of a value, because Pulumi stores a large integer as a string. Many servers ignore the case of a name.
fn hash_value(value: &Json) -> Option<u64> {
    match value {
        Json::String(text) => Some(hash(text.to_lowercase())),
        Json::Bool(flag) => Some(hash(flag.to_string())),
        Json::Number(number) => Some(hash(number.as_i64()?.to_string())),
        _ => None,
    }
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_known_value_differs() {
        let scalars = Scalars::of([&json!({ "user_name": "ada", "port": 443, "team": { "ciphertext": "x" } })]);

        assert!(scalars.differs("userName", &json!("bob")));
        assert!(scalars.differs("port", &json!(80)));

        for (name, value) in
            [("userName", json!("Ada")), ("port", json!(443)), ("team", json!("a")), ("zone", json!(1))]
        {
            assert!(!scalars.differs(name, &value), "{name}");
        }
    }
}
