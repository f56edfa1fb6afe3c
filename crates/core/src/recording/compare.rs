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
        let display = |json: &Option<Json>| match json {
            Some(json) => json.to_string(),
            None => "nothing".to_owned(),
        };

        let path = if self.path.is_empty() { "the whole message" } else { &self.path };
        write!(f, "{path}: recorded {}, now {}", display(&self.recorded), display(&self.now))
    }
}

/// Returns the differences at their most specific paths. Numbers are compared numerically, and strings that contain
/// JSON objects structurally. A hidden recorded value matches any value that is present.
#[must_use]
pub fn differences(recorded: &Json, now: &Json) -> Vec<Difference> {
    let mut differences = Vec::new();
    collect_differences(recorded, now, &mut String::new(), &mut differences);
    differences
}

fn collect_differences(recorded: &Json, now: &Json, path: &mut String, differences: &mut Vec<Difference>) {
    match (recorded, now) {
        // A value that was hidden in the recording matches any non-null value.
        (Json::Object(left), now) if left.contains_key(HIDDEN_KEY) && !now.is_null() => {}
        (Json::Object(left), Json::Object(right)) => {
            for (name, recorded) in left {
                with_segment(path, &field_segment(name), |path| match right.get(name) {
                    Some(now) => collect_differences(recorded, now, path, differences),
                    None => {
                        differences.push(Difference { path: path.clone(), recorded: Some(recorded.clone()), now: None })
                    }
                });
            }

            for (name, now) in right.iter().filter(|(name, _)| !left.contains_key(*name)) {
                with_segment(path, &field_segment(name), |path| {
                    differences.push(Difference { path: path.clone(), recorded: None, now: Some(now.clone()) });
                });
            }
        }
        (Json::Array(left), Json::Array(right)) if left.len() == right.len() => {
            for (index, (recorded, now)) in left.iter().zip(right).enumerate() {
                with_segment(path, &format!("[{index}]"), |path| collect_differences(recorded, now, path, differences));
            }
        }
        // Strings that contain JSON objects are compared structurally, ignoring formatting and key order.
        (Json::String(left), Json::String(right)) if left != right => match (parse_object(left), parse_object(right)) {
            (Some(recorded), Some(now)) => collect_differences(&recorded, &now, path, differences),
            _ => differences.push(new_difference(recorded, now, path)),
        },
        _ if json_eq(recorded, now) => {}
        _ => differences.push(new_difference(recorded, now, path)),
    }
}

fn new_difference(recorded: &Json, now: &Json, path: &str) -> Difference {
    Difference { path: path.to_owned(), recorded: Some(recorded.clone()), now: Some(now.clone()) }
}

fn json_eq(recorded: &Json, now: &Json) -> bool {
    if recorded == now {
        return true;
    }

    // Compare numbers by value, so that `1.0` equals `1`.
    let (Json::Number(left), Json::Number(right)) = (recorded, now) else { return false };
    let Ok(left) = left.to_string().parse::<Number>() else { return false };
    right.to_string().parse() == Ok(left)
}

fn parse_object(text: &str) -> Option<Json> {
    serde_json::from_str(text).ok().filter(Json::is_object)
}

fn field_segment(name: &str) -> String {
    let is_plain = name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    if is_plain { format!(".{name}") } else { format!("[{name:?}]") }
}

fn with_segment(path: &mut String, step: &str, visit: impl FnOnce(&mut String)) {
    let length = path.len();
    let step = if path.is_empty() { step.trim_start_matches('.') } else { step };

    path.push_str(step);
    visit(path);
    path.truncate(length);
}
