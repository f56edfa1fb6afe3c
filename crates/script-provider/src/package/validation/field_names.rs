//! Messages about the field names inside dynamic values.

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, PathStep, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::suggest::similar;

use super::describe_subject;
use crate::client::truncate_path;
use crate::package::names::snake_case;
use crate::package::rules::{DropCause, DroppedField};

impl DroppedField {
    /// Describes the problem. The name of an undeclared field in a `sensitive` value could be a secret.
    pub(in crate::package) fn describe(&self, subject: &str, sensitive: bool) -> Hinted {
        let name = &self.name;
        match &self.cause {
            DropCause::SetTwice(declared) => {
                let message = format!("{subject} sets both `{name}` and `{declared}`, which are the same field.");
                Hinted::new(message).or_hint("remove one of them")
            }
            DropCause::Undeclared(declared) => {
                let field = if sensitive { "a field".to_owned() } else { format!("the field `{name}`") };
                let message = format!("{subject} has {field}, which its schema does not declare.");
                Hinted::new(message).or_hint(suggest_field(name, declared))
            }
        }
    }

    /// Converts the problem to a diagnostic. `parent` is the attribute path of the enclosing object.
    pub(super) fn to_diagnostic(&self, parent: &Path, sensitive: bool) -> Diagnostic {
        let summary = match self.cause {
            DropCause::SetTwice(_) => "Duplicate field",
            DropCause::Undeclared(_) => "Undeclared field",
        };
        let detail = self.describe(&describe_subject(parent), sensitive).spaced();
        Diagnostic::error(summary, detail).at(truncate_path(parent))
    }
}

/// Returns a hint with the nearest declared field, or with all of them, in the spelling that `name` suggests.
fn suggest_field(name: &str, declared: &[String]) -> String {
    let prefers_snake_case = !name.contains(char::is_uppercase);
    let spell = |field: &String| match snake_case(field) {
        Some(alias) if prefers_snake_case && alias != name => alias,
        _ => field.clone(),
    };

    let mut fields: Vec<String> = declared.iter().map(spell).collect();
    fields.sort();
    fields.dedup();

    if let Some(nearest) = similar(name, fields.iter().map(String::as_str)) {
        return format!("did you mean `{nearest}`?");
    }
    if fields.is_empty() {
        return "remove the field".to_owned();
    }
    format!("remove the field, or use one of `{}`", fields.join("`, `"))
}

/// Spells the declared field names in `path` as `config` does.
pub(super) fn spell_as_configured(path: &Path, config: &Value) -> Path {
    let mut spelled = Path::root();
    let mut parent = Some(config);

    for step in path.steps() {
        let mut step = step.clone();
        if let PathStep::Key(name) = &step
            && let Some(fields) = parent.and_then(Value::as_entries)
            && !fields.contains_key(name)
            && let Some(alias) = snake_case(name).filter(|alias| fields.contains_key(alias.as_str()))
        {
            step = PathStep::Key(alias.into());
        }

        parent = parent.and_then(|value| match &step {
            PathStep::Attribute(name) | PathStep::Key(name) => value.as_entries()?.get(name),
            PathStep::Index(index) => value.as_elements()?.get(usize::try_from(*index).ok()?),
            PathStep::Element(_) => None,
        });
        spelled.push(step);
    }
    spelled
}
