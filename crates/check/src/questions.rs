//! The values that an author must supply, which an example marks with `{ "$ask": "what is needed" }`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use crate::problem::Problem;
use crate::{Cause, Environment, Finding};

const ASK_KEY: &str = "$ask";

const HINT: &str =
    "replace each `$ask` with a value that the check may use and delete, or with a `$parent` for another resource";

/// A field that awaits a value.
pub(crate) struct Question {
    file: String,
    path: String,
    needed: String,
}

impl Question {
    pub(crate) fn to_problem(&self) -> Problem {
        let Self { file, path, needed } = self;
        let message = format!("{file} needs an example value for `{path}`: {needed}");
        Problem::error(Cause::Setup, message).at(path).with_hint(HINT)
    }
}

/// Returns a question for each field that awaits a value in an example of `file`.
///
/// `examples` holds each example with the path of its field, which is empty for an example of the whole props.
pub(crate) fn unanswered(file: &str, examples: &[(&str, &Json)]) -> Vec<Question> {
    let mut questions: Vec<Question> = Vec::new();
    for (path, needed) in examples.iter().flat_map(|(path, example)| find(path, example)) {
        if !questions.iter().any(|known| known.path == path) {
            questions.push(Question { file: file.to_owned(), path, needed: needed.to_owned() });
        }
    }
    questions
}

/// The unanswered questions of several resources, grouped by the field and the value that it needs.
#[derive(Default)]
pub struct Questions(BTreeMap<(String, String), Group>);

#[derive(Default)]
struct Group {
    /// The scripts that have the `$ask`.
    files: BTreeSet<String>,
    /// The scripts that cannot be checked, which includes those whose parent has the `$ask`.
    blocked: BTreeSet<String>,
}

impl Questions {
    pub(crate) fn add(&mut self, blocked_file: &str, question: Question) {
        let group = self.0.entry((question.path, question.needed)).or_default();
        group.files.insert(question.file);
        group.blocked.insert(blocked_file.to_owned());
    }

    /// Returns one finding for each group, starting with the one that blocks the most resources.
    pub fn into_findings(self, environment: &dyn Environment) -> Vec<Finding> {
        self.into_problems().into_iter().map(|problem| problem.into_finding(None, environment)).collect()
    }

    fn into_problems(self) -> Vec<Problem> {
        let mut groups = Vec::from_iter(self.0);
        groups.sort_by_key(|(_, group)| std::cmp::Reverse(group.blocked.len()));

        let mut problems = Vec::new();
        for ((path, needed), Group { files, blocked }) in groups {
            let children: Vec<_> = blocked.difference(&files).map(String::as_str).collect();
            let verb = if files.len() == 1 { "needs" } else { "need" };
            let names = Vec::from_iter(files.iter().map(String::as_str)).join(", ");

            let mut problem =
                Problem::error(Cause::Setup, format!("{names} {verb} an example value for `{path}`: {needed}"));
            if !children.is_empty() {
                problem.details.push(format!("also blocks {}", children.join(", ")));
            }
            problems.push(problem);
        }

        if let Some(last) = problems.last_mut() {
            last.hint = Some(HINT);
        }
        problems
    }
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
    fn groups_resources_by_question() {
        let mut questions = Questions::default();
        for (blocked, file, path) in
            [("a.ts", "a.ts", "host"), ("b.ts", "b.ts", "zone"), ("c.ts", "c.ts", "zone"), ("d.ts", "c.ts", "zone")]
        {
            questions.add(blocked, unanswered(file, &[(path, &json!({ "$ask": "an ID" }))]).remove(0));
        }

        let [zone, host] = questions.into_problems().try_into().unwrap();
        assert_eq!(zone.message, "b.ts, c.ts need an example value for `zone`: an ID");
        assert_eq!(zone.details, ["also blocks d.ts"]);
        assert_eq!(host.message, "a.ts needs an example value for `host`: an ID");
        assert!(host.details.is_empty());
    }

    #[test]
    fn names_each_field_once() {
        let example = json!({ "name": "a", "rules": [{ "host": { "$ask": "the ID of a host" } }] });
        let zone = json!({ "$ask": "a zone" });

        let questions = unanswered("site.ts", &[("", &example), ("", &example), ("zone", &zone)]);
        let messages: Vec<_> = questions.iter().map(|question| question.to_problem().message).collect();
        assert_eq!(
            messages,
            [
                "site.ts needs an example value for `rules.host`: the ID of a host",
                "site.ts needs an example value for `zone`: a zone",
            ]
        );
    }
}
