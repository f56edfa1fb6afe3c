//! Decides whether the value that a server gives to an omitted field is a constant.
//!
//! A constant becomes an `x-reset`, which is committed and offered to every user. A value that may be a secret, or
//! specific to the test server, its caller or the day, therefore does not count as a constant.

use std::fmt;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::Value as Json;

use crate::names;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const YEAR: Duration = Duration::from_secs(31_556_952);

/// How far in the future a time that derives from the present, such as an expiry, may lie.
const HORIZON_YEARS: u32 = 11;

/// The length from which a text is unlikely to occur inside another by chance.
const MIN_SUBSTRING: usize = 4;

/// The length from which a word with digits looks generated, like a hash or the end of a UUID.
const MIN_GENERATED: usize = 12;

/// The reason why a value is not a constant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    Varies,
    Sensitive,
    Secret,
    Time,
    Reference,
    /// The value repeats the one that is described.
    Derived(String),
    InUnion,
    Singleton,
    /// The value is a constant, but no update has reset the field to it.
    Unproved,
}

impl fmt::Display for Choice {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Varies => formatter.write_str("the server's value differs between objects"),
            Self::Sensitive => formatter.write_str("the prop is sensitive"),
            Self::Secret => formatter.write_str("the server's value may be a secret"),
            Self::Time => formatter.write_str("the server's value may depend on the time"),
            Self::Reference => formatter.write_str("the server's value may name the caller or another object"),
            Self::Derived(source) => write!(formatter, "the server's value repeats {source}"),
            Self::InUnion => formatter.write_str("the server's value may depend on the branch of a union"),
            Self::Unproved => formatter.write_str("no update could test a reset to the server's value"),
            Self::Singleton => formatter.write_str("a singleton has a value before it is configured"),
        }
    }
}

/// A known string, number or boolean that the server may have copied.
#[derive(Clone, Debug)]
pub(crate) struct Source {
    name: String,
    value: Json,
    kind: SourceKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SourceKind {
    Prop,
    Output,
    Parent,
    Setting,
}

impl Source {
    /// Returns a source for each scalar in `value`.
    pub(crate) fn all(kind: SourceKind, name: &str, value: &Json) -> Vec<Self> {
        let scalars = scalars(name, value).into_iter();
        scalars.map(|(name, value)| Self { name: name.to_owned(), value: value.clone(), kind }).collect()
    }

    /// Whether the field `name` may have taken `value` from this source.
    fn explains(&self, name: &str, value: &Json) -> bool {
        let is_inherited = self.kind == SourceKind::Parent && names::ends_alike(&self.name, name);
        if is_inherited && self.value == *value {
            return true;
        }

        // Unrelated fields often share a small number or a word such as "active".
        let is_distinctive = match self.kind {
            SourceKind::Prop | SourceKind::Setting => true,
            SourceKind::Parent => names::is_reference(&self.name) || (self.value.is_string() && value.is_string()),
            SourceKind::Output => names::is_reference(&self.name),
        };
        let (Some(text), Some(source)) = (distinctive_text(value), distinctive_text(&self.value)) else { return false };

        let is_substring = value.is_string() && source.len() >= MIN_SUBSTRING && text.contains(&source);
        let is_word = value.is_string() && words(&text).any(|word| word == source);
        is_distinctive && (text == source || is_substring || is_word)
    }

    fn describe(&self) -> String {
        match self.kind {
            SourceKind::Prop | SourceKind::Output => format!("`{}`", self.name),
            SourceKind::Parent => format!("`{}` of a parent", self.name),
            SourceKind::Setting => format!("the setting `{}`", self.name),
        }
    }
}

/// The value that one object had for an omitted field.
pub(crate) struct Observation<'s> {
    /// Null if the server left the field empty.
    pub value: &'s Json,
    pub is_secret: bool,
    /// The other values of the object, its parents and the provider.
    pub sources: Vec<&'s Source>,
}

/// Returns the reason why the observed values of the field `name` are not one constant, if there is one.
///
/// `is_member` is set if the schema lists the value in an enum.
pub(crate) fn find_choice(
    name: &str,
    is_member: bool,
    observations: &[Observation<'_>],
    now: SystemTime,
) -> Option<Choice> {
    let first = observations.first()?;
    if observations.iter().any(|observation| observation.is_secret) {
        return Some(Choice::Sensitive);
    }
    if observations.iter().any(|observation| observation.value != first.value) {
        return Some(Choice::Varies);
    }

    // A count is no reference, even if it equals an ID.
    let is_count = first.value.is_number() && names::is_count(name);
    let is_relevant =
        |source: &Source| !is_count || !names::is_reference(&source.name) || names::is_count(&source.name);

    for (name, value) in scalars(name, first.value) {
        // A source that matches in only some of the objects matches by chance.
        let find_source = |observation: &Observation<'_>| {
            let mut sources = observation.sources.iter().filter(|source| is_relevant(source));
            sources.find(|source| source.explains(name, value)).map(|source| source.describe())
        };
        if observations.iter().all(|observation| find_source(observation).is_some()) {
            return find_source(first).map(Choice::Derived);
        }

        match choice_by_appearance(name, value, now) {
            Some(Choice::Reference) if is_count => {}
            Some(choice) if !is_member => return Some(choice),
            _ => {}
        }
    }
    None
}

/// Recognizes the values that are equal in all test objects, but would differ for another caller, server or day.
fn choice_by_appearance(name: &str, value: &Json, now: SystemTime) -> Option<Choice> {
    let text = distinctive_text(value)?;
    if text.split(|letter: char| !letter.is_ascii_digit()).any(|digits| is_recent_time(digits, now)) {
        return Some(Choice::Time);
    }

    let is_generated =
        |word: &str| word.len() >= MIN_GENERATED && word.contains(|letter: char| letter.is_ascii_digit());
    if value.is_string() && (names::is_secret(name) || words(&text).any(is_generated)) {
        return Some(Choice::Secret);
    }

    let is_address = text.contains("://") || text.trim_start_matches('@').contains('@');
    (is_address || names::is_reference(name)).then_some(Choice::Reference)
}

/// Whether `digits` are a year, a date such as `20300101`, or a Unix time in any unit, from about now to the horizon.
fn is_recent_time(digits: &str, now: SystemTime) -> bool {
    let now = now.duration_since(UNIX_EPOCH).unwrap_or_default();
    let earliest = now.saturating_sub(DAY * 2).as_secs();
    let latest = (now + YEAR * HORIZON_YEARS).as_secs();

    let year_of = |seconds: u64| 1970 + seconds / YEAR.as_secs();
    let (length, range) = match digits.len() {
        4 | 8 | 14 => (4, year_of(earliest)..=year_of(latest)),
        10 | 13 | 16 | 19 => (10, earliest..=latest),
        _ => return false,
    };
    digits[..length].parse().is_ok_and(|number| range.contains(&number))
}

/// Returns a string or number as lowercase text. Booleans, zero and the empty string identify nothing.
pub(crate) fn distinctive_text(value: &Json) -> Option<String> {
    match value {
        Json::String(text) if !text.is_empty() => Some(text.to_lowercase()),
        Json::Number(number) if *value != 0 => Some(number.to_string()),
        _ => None,
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric())
}

/// Returns the strings, numbers and booleans in `value`, each with the name of the innermost field that holds it.
pub(crate) fn scalars<'v>(name: &'v str, value: &'v Json) -> Vec<(&'v str, &'v Json)> {
    match value {
        Json::Null => Vec::new(),
        Json::Array(items) => items.iter().flat_map(|item| scalars(name, item)).collect(),
        Json::Object(fields) => fields.iter().flat_map(|(name, field)| scalars(name, field)).collect(),
        _ => vec![(name, value)],
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Judges two objects that were created on 15 January 2027.
    fn choice(name: &str, values: [&Json; 2]) -> Option<Choice> {
        let parent = json!({ "id": 7, "region": "eu-west", "default_private": true, "seats": 30 });
        let sources = [
            Source::all(SourceKind::Prop, "", &json!({ "title": "Check" })),
            Source::all(SourceKind::Output, "", &json!({ "created_by": "ann", "status": "active", "version": 1 })),
            Source::all(SourceKind::Parent, "", &parent),
            Source::all(SourceKind::Setting, "realm", &json!("acme")),
        ]
        .concat();

        let observations =
            values.map(|value| Observation { value, is_secret: false, sources: sources.iter().collect() });
        find_choice(name, false, &observations, UNIX_EPOCH + Duration::from_secs(1_800_000_000))
    }

    #[test]
    fn accepts_plain_constants() {
        let constants = json!({
            "admin": false, "enabled": true, "timeout": 30, "replicas": 1, "quota": 1_073_741_824, "state": "active",
            "userRole": "member", "ownerId": 0, "schedule": "@daily", "limits": { "cpu": 2, "zones": ["a"] },
            "maxUsers": 5, "maximumAnnotations": 7, "seatsPerTeam": 3,
        });
        for (name, value) in constants.as_object().unwrap() {
            assert_eq!(choice(name, [value, value]), None, "{name}");
        }
    }

    #[test]
    fn rejects_values_that_differ() {
        assert_eq!(choice("position", [&json!(1), &json!(2)]), Some(Choice::Varies));
        assert_eq!(choice("port", [&json!(80), &Json::Null]), Some(Choice::Varies));
    }

    #[test]
    fn rejects_copied_values() {
        for (name, value, source) in [
            ("slug", json!("my-check"), "`title`"),
            ("reviewer", json!("ann"), "`created_by`"),
            ("board", json!(7), "`id` of a parent"),
            ("prefix", json!("p-7"), "`id` of a parent"),
            ("location", json!("eu-west"), "`region` of a parent"),
            ("private", json!(true), "`default_private` of a parent"),
            ("labels", json!({ "scope": "acme" }), "the setting `realm`"),
        ] {
            assert_eq!(choice(name, [&value, &value]), Some(Choice::Derived(source.to_owned())), "{name}");
        }
    }

    #[test]
    fn rejects_values_specific_to_the_run() {
        for (name, value, expected) in [
            ("expires", json!("2027-02-14"), Choice::Time),
            ("start", json!("Fri, 15 Jan 2027 08:00:00 GMT"), Choice::Time),
            ("start", json!(1_800_000_000_123_u64), Choice::Time),
            ("signingKey", json!("abc"), Choice::Secret),
            ("pool", json!("3f2b8c1e-9d4a-4b6f-8e2d-5a7c9b1d3f50"), Choice::Secret),
            ("owner", json!(1), Choice::Reference),
            ("users", json!([1]), Choice::Reference),
            ("maxUserId", json!(1), Choice::Reference),
            ("contact", json!("root@example.org"), Choice::Reference),
            ("access", json!([{ "userId": 3 }]), Choice::Reference),
        ] {
            assert_eq!(choice(name, [&value, &value]), Some(expected), "{name}");
        }
    }
}
