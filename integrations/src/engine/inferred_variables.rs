//! Recognizes reads of the variables that are redacted only because a secret argument refers to them.
//!
//! A plan cannot tell the `stage` of `var.tokens[var.stage]` from a secret. Such a guess must not make a policy pass.

use std::collections::BTreeSet;

use serde::Deserialize as _;
use serde_json::Value as Json;

/// The field of an event that names the variables.
pub(super) const FIELD: &str = "inferred_secret_variables";

pub(super) const HINT: &str = "if the variable only selects a secret, move that expression to a local value, and mark \
    the secret's variable `sensitive`. If the variable is a secret, mark it `sensitive`";

/// The prefix that the TypeScript library up to 0.7.0 adds to a path of a stored stage event. An integration with a
/// `command` runs its own copy of the library.
const STORED_EVENT_PREFIX: &str = "undefined: ";

/// The names of such variables.
#[derive(Clone, Default)]
pub(super) struct InferredVariables(BTreeSet<String>);

impl InferredVariables {
    pub(super) fn of_event(event: &Json) -> Self {
        Self(BTreeSet::deserialize(&event[FIELD]).unwrap_or_default())
    }

    pub(super) fn extend(&mut self, other: &Self) {
        self.0.extend(other.0.iter().cloned());
    }

    /// Returns the name of a variable that the blind spot `path` is part of, or that it contains.
    pub(super) fn find(&self, path: &str) -> Option<&str> {
        let path = path.strip_prefix(STORED_EVENT_PREFIX).unwrap_or(path);

        // The name of a variable is an identifier, so it contains none of these separators.
        let mut steps = path.split(['.', '[', ']', '"']).filter(|step| !step.is_empty());
        let found = match (steps.next()?, steps.next()?, steps.next()) {
            ("plan", "variables", Some(name)) => self.0.get(name),
            ("plan", "variables", None) => self.0.first(),
            _ => None,
        };
        found.map(String::as_str)
    }

    /// Returns the variables as a phrase for a message, if there are any.
    pub(super) fn describe(&self) -> Option<String> {
        let names: Vec<_> = self.0.iter().map(|name| format!("`var.{name}`")).collect();
        let list = names.join(", ");

        (!names.is_empty())
            .then(|| format!("{list}, which a sensitive provider setting or a write-only argument refers to"))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn matches_every_spelling_of_a_path() {
        let variables = InferredVariables::of_event(&json!({ FIELD: ["app-stage"] }));
        let table = [
            ("plan.variables.app-stage.value", true),
            (r#"plan.variables["app-stage"].value.name"#, true),
            ("plan.variables.app-stage", true),
            ("plan.variables", true),
            ("undefined: plan.variables.app-stage.value", true),
            ("plan.variables.app.value", false),
            ("plan.configuration.root_module.variables.app-stage.default", false),
            ("planned_state.variables.app-stage", false),
        ];

        for (path, is_match) in table {
            assert_eq!(variables.find(path).is_some(), is_match, "{path}");
        }
    }
}
