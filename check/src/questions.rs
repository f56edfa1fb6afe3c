//! The values that an author must supply, which an example marks with `{ "$ask": "what is needed" }`.

use serde_json::Value as Json;

use crate::Cause;
use crate::problem::Problem;

const ASK_KEY: &str = "$ask";

/// Returns an error for each field that awaits a value in an example of `file`.
///
/// `examples` holds each example with the path of its field, which is empty for an example of the whole props.
pub(crate) fn unanswered(file: &str, examples: &[(&str, &Json)]) -> Vec<Problem> {
    let mut problems: Vec<Problem> = Vec::new();
    for (path, needed) in examples.iter().flat_map(|(path, example)| find(path, example)) {
        let message = format!("{file} needs an example value for `{path}`: {needed}");
        let problem = Problem::error(Cause::Setup, message).at(path).with_hint(
            "replace each `$ask` with a value that the check may use and delete, or with a `$parent` for another resource",
        );

        if !problems.iter().any(|known| known.is_same(&problem)) {
            problems.push(problem);
        }
    }
    problems
}

/// Returns the path and the text of each `$ask` in `value`.
fn find<'v>(path: &str, value: &'v Json) -> Vec<(String, &'v str)> {
    if let Some(needed) = value[ASK_KEY].as_str() {
        return vec![(path.to_owned(), needed)];
    }

    let join = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
    match value {
        Json::Object(fields) => fields.iter().flat_map(|(name, field)| find(&join(name), field)).collect(),
        Json::Array(items) => items.iter().flat_map(|item| find(path, item)).collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn names_each_field_once() {
        let example = json!({ "name": "a", "rules": [{ "host": { "$ask": "the ID of a host" } }] });
        let zone = json!({ "$ask": "a zone" });

        let problems = unanswered("site.ts", &[("", &example), ("", &example), ("zone", &zone)]);
        let messages: Vec<_> = problems.iter().map(|problem| problem.message.as_str()).collect();
        assert_eq!(
            messages,
            [
                "site.ts needs an example value for `rules.host`: the ID of a host",
                "site.ts needs an example value for `zone`: a zone",
            ]
        );
    }
}
