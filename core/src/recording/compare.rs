//! Compares recorded messages.

use serde_json::Value as Json;

use super::placeholders::HIDDEN_KEY;
use crate::cty::Number;

/// A difference between two messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The path, such as `config.tags["a"]`. Empty for the whole message.
    pub path: String,
    /// The recorded value, if any.
    pub recorded: Option<Json>,
    /// The current value, if any.
    pub now: Option<Json>,
}

impl std::fmt::Display for Difference {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let shown = |json: &Option<Json>| json.as_ref().map_or_else(|| "nothing".to_owned(), Json::to_string);
        let path = if self.path.is_empty() { "the whole message" } else { &self.path };
        write!(f, "{path}: recorded {}, now {}", shown(&self.recorded), shown(&self.now))
    }
}

/// Returns the differences at their most specific paths. Numbers are compared numerically, and strings that contain
/// JSON objects structurally. A hidden recorded value matches any value that is present.
#[must_use]
pub fn differences(recorded: &Json, now: &Json) -> Vec<Difference> {
    let mut found = Vec::new();
    collect_differences(recorded, now, &mut String::new(), &mut found);
    found
}

fn collect_differences(recorded: &Json, now: &Json, path: &mut String, found: &mut Vec<Difference>) {
    match (recorded, now) {
        (Json::Object(one), now) if one.contains_key(HIDDEN_KEY) && !now.is_null() => {}
        (Json::Object(one), Json::Object(other)) => {
            for (name, recorded) in one {
                with_segment(path, &field_segment(name), |path| match other.get(name) {
                    Some(now) => collect_differences(recorded, now, path, found),
                    None => found.push(Difference { path: path.clone(), recorded: Some(recorded.clone()), now: None }),
                });
            }
            for (name, now) in other.iter().filter(|(name, _)| !one.contains_key(*name)) {
                with_segment(path, &field_segment(name), |path| {
                    found.push(Difference { path: path.clone(), recorded: None, now: Some(now.clone()) });
                });
            }
        }
        (Json::Array(one), Json::Array(other)) if one.len() == other.len() => {
            for (index, (recorded, now)) in one.iter().zip(other).enumerate() {
                with_segment(path, &format!("[{index}]"), |path| collect_differences(recorded, now, path, found));
            }
        }
        (Json::String(one), Json::String(other)) if one != other => match (parse_object(one), parse_object(other)) {
            (Some(recorded), Some(now)) => collect_differences(&recorded, &now, path, found),
            _ => found.push(new_difference(recorded, now, path)),
        },
        _ if json_eq(recorded, now) => {}
        _ => found.push(new_difference(recorded, now, path)),
    }
}

fn new_difference(recorded: &Json, now: &Json, path: &str) -> Difference {
    Difference { path: path.to_owned(), recorded: Some(recorded.clone()), now: Some(now.clone()) }
}

fn json_eq(recorded: &Json, now: &Json) -> bool {
    let number = |json: &Json| match json {
        Json::Number(number) => number.to_string().parse::<Number>().ok(),
        _ => None,
    };
    recorded == now || number(recorded).is_some_and(|one| Some(one) == number(now))
}

fn parse_object(text: &str) -> Option<Json> {
    serde_json::from_str(text).ok().filter(Json::is_object)
}

fn field_segment(name: &str) -> String {
    let is_plain = name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    if is_plain { format!(".{name}") } else { format!("[{name:?}]") }
}

fn with_segment(path: &mut String, step: &str, then: impl FnOnce(&mut String)) {
    let length = path.len();
    let step = if path.is_empty() { step.trim_start_matches('.') } else { step };
    path.push_str(step);
    then(path);
    path.truncate(length);
}
