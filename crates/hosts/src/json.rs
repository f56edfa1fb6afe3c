//! Reads the attributes of a stored object without its large parts, for the readers of both hosts' states.

use std::fmt;

use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value as Json};

/// The number of object levels to read. Terraform stores the generic resource's props in `props.value`.
const DEPTH: usize = 3;

/// A JSON value without the content of its arrays, fractions and deeply nested objects.
#[derive(Default)]
pub(crate) struct Shallow(pub Json);

impl Shallow {
    /// Removes an attribute, and returns it if it is a string.
    pub(crate) fn take_string(&mut self, name: &str) -> Option<String> {
        match self.0.as_object_mut()?.remove(name)? {
            Json::String(text) => Some(text),
            _ => None,
        }
    }
}

impl<'de> Deserialize<'de> for Shallow {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Levels(DEPTH).deserialize(deserializer).map(Self)
    }
}

/// Reads this many levels of objects.
struct Levels(usize);

impl<'de> DeserializeSeed<'de> for Levels {
    type Value = Json;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Json, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Levels {
    type Value = Json;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, _: f64) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_str<E>(self, value: &str) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<Json, A::Error> {
        IgnoredAny.visit_seq(items).map(|_| Json::Null)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Json, A::Error> {
        let Some(levels) = self.0.checked_sub(1) else {
            return IgnoredAny.visit_map(fields).map(|_| Json::Null);
        };

        let mut object = Map::new();
        while let Some(name) = fields.next_key()? {
            object.insert(name, fields.next_value_seed(Self(levels))?);
        }
        Ok(object.into())
    }
}
