//! Decides whether the result of a rehearsal allows the migration to write the state.
//!
//! A rehearsal is a plan or preview of the destination against a scratch copy of its future state.

use denobridge_hosts::pulumi_state::MASKED_SECRET;
use denobridge_pulumi::property_value::wire::UNKNOWN;
use serde_json::Value as Json;

use crate::console::Console;
use crate::{Error, Result, invisible};

/// A resource that a plan or preview would change.
#[derive(Clone)]
pub(crate) struct PlannedChange {
    /// `create`, `update`, `replace`, `delete` or another action of the tool.
    pub action: String,
    /// The address or URN.
    pub id: String,
    pub title: String,
    /// The top-level attributes or properties that change.
    pub properties: Vec<String>,
    /// The stored values of the properties, without secrets.
    pub before: Json,
    /// The planned attributes, or the program's inputs.
    pub after: Json,
    /// The planned attributes that are unknown.
    pub unknown: Vec<String>,
}

impl PlannedChange {
    /// Returns `true` if this change is part of `source`, the source tool's change to the same resource. `translate`
    /// maps a property to its name in the source.
    pub(crate) fn is_covered_by(&self, source: &Self, translate: impl Fn(&str) -> Option<String>) -> bool {
        match (self.action.as_str(), source.action.as_str()) {
            ("update" | "replace", "replace") => true,
            ("update", "update") => self
                .properties
                .iter()
                .all(|property| translate(property).is_some_and(|name| source.properties.contains(&name))),
            _ => self.action == source.action,
        }
    }

    pub(crate) fn format_line(&self, console: &Console) -> String {
        let Self { action, title, properties, .. } = self;
        if properties.is_empty() {
            return format!("{action} {title}");
        }

        let properties = properties.join(", ");
        format!("{action} {title} ({})", console.secrets.mask(&properties))
    }

    /// Like [`Self::format_line`], followed by a line for each property that differs only in invisible characters.
    fn format_details(&self, console: &Console) -> String {
        let mut lines = vec![format!("\n  {}", self.format_line(console))];
        for name in &self.properties {
            if let Some(pair) = invisible::find_lookalikes(&self.before[name], &self.after[name])
                && !pair.iter().any(|text| console.secrets.contains(text))
            {
                lines.push(format!("\n    {name} differs in invisible characters: {}", invisible::describe(pair)));
            }
        }
        lines.concat()
    }
}

/// Returns `true` if an input from a Pulumi preview may equal an attribute from a Terraform plan.
///
/// The tools spell nested names differently, and the plan also includes defaults, so only sizes and scalars are
/// compared.
pub(crate) fn values_may_match(input: &Json, plan: &PlannedChange, attribute: &str) -> bool {
    fn collect_scalars<'j>(value: &'j Json, out: &mut Vec<&'j Json>) {
        match value {
            Json::Array(items) => {
                for item in items {
                    collect_scalars(item, out);
                }
            }
            Json::Object(entries) => {
                for entry in entries.values() {
                    collect_scalars(entry, out);
                }
            }
            // Treat zero values as unset.
            Json::Null | Json::Bool(false) => {}
            Json::String(text) if text.is_empty() => {}
            Json::Number(number) if number.as_f64() == Some(0.0) => {}
            _ => out.push(value),
        }
    }

    // Unknown values and masked secrets cannot be compared, so assume that they match.
    if plan.unknown.iter().any(|name| name == attribute) {
        return true;
    }

    let mut input_scalars = Vec::new();
    collect_scalars(input, &mut input_scalars);
    if input_scalars.iter().any(|scalar| **scalar == MASKED_SECRET || **scalar == UNKNOWN) {
        return true;
    }

    let planned = &plan.after[attribute];
    let mut planned_scalars = Vec::new();
    collect_scalars(planned, &mut planned_scalars);

    let has_same_size = match (input, planned) {
        (Json::Array(a), Json::Array(b)) => a.len() == b.len(),
        // An omitted input takes the provider's default.
        (Json::Null, _) => planned_scalars.is_empty() || !(planned.is_array() || planned.is_object()),
        _ => input_scalars.is_empty() == planned_scalars.is_empty(),
    };

    let is_equal = |a: &Json, b: &Json| a == b || a.as_f64().is_some_and(|a| b.as_f64() == Some(a));
    has_same_size && input_scalars.iter().all(|input| planned_scalars.iter().any(|planned| is_equal(input, planned)))
}

pub(crate) fn rehearsal_error(error: &Error) -> Error {
    Error::new(format!("no state was written, because the rehearsal failed. {error}"))
        .with_resources(error.resources.clone())
        .hint("fix the error and run this command again, or pass --accept-changes to write the state anyway")
}

/// Fails if the rehearsal of `command` has `unexpected` changes. `source` is the result of the source's own plan.
pub(crate) fn ensure_unchanged(
    command: &str,
    unexpected: &[&PlannedChange],
    source: &Result<Vec<PlannedChange>>,
    console: &Console,
) -> Result<()> {
    if unexpected.is_empty() {
        return Ok(());
    }

    let lines: String = unexpected.iter().map(|change| change.format_details(console)).collect();
    let problem = match source {
        Ok(_) => format!("`{command}` would show changes that the source does not:{lines}"),
        Err(error) => {
            format!("`{command}` would show changes:{lines}\nThey could not be compared with the source. {error}")
        }
    };

    let resources = unexpected.iter().map(|change| {
        let reason = format!("`{command}` would {}", change.format_line(console));
        (change.id.clone(), reason)
    });
    Err(Error::new(format!("no state was written, because {problem}")).with_resources(resources).hint(
        "correct the code or the provider settings and run this command again, or pass --accept-changes to write the \
         state anyway. Until then, do not apply the destination, which would create the resources a second time",
    ))
}

/// Prints the result of the last plan or preview, which is `None` if it was skipped.
pub(crate) fn print_changes(command: &str, changes: Option<Result<Vec<PlannedChange>>>, console: &Console) {
    match changes {
        None => console.print(&format!("\nRun `{command}` to verify the migration.")),
        Some(Ok(changes)) if changes.is_empty() => console.print(&format!("\n`{command}` shows no changes.")),
        Some(Ok(changes)) => {
            let title = format!("`{command}` shows changes. Review them before you apply:");
            console.print_list(&title, changes.iter().map(|change| change.format_line(console)));
        }
        Some(Err(error)) => {
            console.print(&format!("\nThe migration is not verified. {}", console.redact_error(&error)))
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn change(action: &str, properties: &[&str]) -> PlannedChange {
        let properties = properties.iter().map(|name| (*name).to_owned()).collect();
        PlannedChange {
            action: action.to_owned(),
            id: String::new(),
            title: String::new(),
            properties,
            before: Json::Null,
            after: Json::Null,
            unknown: Vec::new(),
        }
    }

    #[test]
    fn different_values_do_not_match() {
        let agrees = |input, planned| {
            values_may_match(&input, &PlannedChange { after: json!({"a": planned}), ..change("update", &[]) }, "a")
        };
        assert!(agrees(json!([{"fromPort": 1}]), json!([{"from_port": 1, "mode": "default"}])));
        assert!(agrees(json!("[secret]"), json!("b")));
        assert!(!agrees(json!(1), json!(400)));
        assert!(!agrees(json!(false), json!(true)));
        assert!(!agrees(json!(["a"]), json!(["a", "b"])));
        assert!(!agrees(json!(null), json!(["a"])));
    }

    #[test]
    fn source_must_include_changed_attributes() {
        let is_part = |own: PlannedChange, source| own.is_covered_by(&source, |name| Some(name.to_lowercase()));
        assert!(is_part(change("update", &["A"]), change("update", &["a", "b"])));
        assert!(is_part(change("update", &["A"]), change("replace", &[])));
        assert!(!is_part(change("update", &["A", "C"]), change("update", &["a", "b"])));
        assert!(!is_part(change("replace", &["A"]), change("update", &["a"])));
        assert!(!is_part(change("delete", &[]), change("replace", &[])));
    }
}
