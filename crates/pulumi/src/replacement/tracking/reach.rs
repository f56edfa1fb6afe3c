//! Decides which users of an endangered resource the server may remove too.
//!
//! No server holds a resource that exists only in the state. Such a resource only passes the danger on with a name, as
//! `triggers` does. The names are hashed, because other processes read them from a file.

use serde::{Deserialize, Serialize};

use super::forecast::{interpolated_text, splits_word};
use crate::deployment::digest::Digest;
use crate::property_value::PropertyValue;

/// The inputs of other resources that an endangered resource puts at risk.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) enum Reach {
    /// Every input that uses the resource.
    #[default]
    All,
    /// The inputs that contain one of these strings. Each has its length, and a hash that is salted with the URN.
    Containing(Vec<(usize, Digest)>),
}

impl Reach {
    /// Reaches the inputs that contain a string or number from the `inputs` of the resource `urn`.
    pub(crate) fn containing<'a>(urn: &str, inputs: impl Iterator<Item = &'a PropertyValue>) -> Self {
        let names = inputs.flat_map(texts);
        Self::Containing(names.map(|name| (name.len(), Digest::from_parts([urn, &name]))).collect())
    }

    /// Returns `true` if an `input` that uses the resource `urn` is at risk.
    pub(crate) fn includes(&self, urn: &str, input: &PropertyValue) -> bool {
        let Self::Containing(names) = self else { return true };

        texts(input).iter().any(|text| {
            // A short name can occur inside a random ID by chance, so only whole words count.
            let is_boundary = |index: usize| text.is_char_boundary(index) && !splits_word(text, index);

            names.iter().any(|&(length, hash)| {
                let mut starts = (0..text.len()).filter(|&start| is_boundary(start) && is_boundary(start + length));
                starts.any(|start| Digest::from_parts([urn, &text[start..start + length]]) == hash)
            })
        })
    }
}

/// Returns the strings and numbers in a value, at any depth.
fn texts(value: &PropertyValue) -> Vec<String> {
    interpolated_text(value).into_iter().chain(value.children().flat_map(texts)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reaches_inputs_that_contain_a_name() {
        let triggers = PropertyValue::Object([("database".to_owned(), "db".into())].into()).into_secret();
        let reach = Reach::containing("urn", [&triggers].into_iter());

        for (text, expected) in [("db", true), ("größe/db_a", true), ("3fdb21", false), ("d", false), ("", false)] {
            let input = PropertyValue::Array(vec![PropertyValue::from(text).into_secret()]);
            assert_eq!(reach.includes("urn", &input), expected, "{text}");
        }
    }
}
